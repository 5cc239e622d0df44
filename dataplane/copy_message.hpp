#pragma once

#include <algorithm>
#include <cstddef>
#include <cstring>

namespace bowline::dataplane {

/// Short messages, of which there are many millions a second, take a few overlapping moves and no call. The moves are
/// spelled out, or GCC may choose a slow `rep movs`.
inline void copy_32_to_64(std::byte* to, const std::byte* from, std::size_t size) {
    std::memcpy(to, from, 32);
    std::memcpy(to + (size - 32), from + (size - 32), 16);
    std::memcpy(to + (size - 16), from + (size - 16), 16);
}
inline void copy_65_to_128(std::byte* to, const std::byte* from, std::size_t size) {
    std::memcpy(to, from, 32);
    std::memcpy(to + 32, from + 32, 32);
    if (size > 96) {
        std::memcpy(to + 64, from + 64, 32);
    }
    std::memcpy(to + size - 32, from + size - 32, 32);
}

inline void copy_message(std::byte* to, const std::byte* from, std::size_t size) {
    if (size >= 32 && size <= 64) [[likely]] {
        copy_32_to_64(to, from, size);
    } else if (size > 64 && size <= 128) {
        copy_65_to_128(to, from, size);
    } else {
        std::copy_n(from, size, to);  // not memcpy: an empty message may have no address
    }
}

/// Copies in blocks of 80 or 112 bytes, at least one. Both buffers must reach to the end of the last block.
template <std::size_t kBlock = 80>
inline void copy_blocks(std::byte* to, const std::byte* from, std::size_t size) {
    static_assert(kBlock == 80 || kBlock == 112);
    const auto copy_block = [&](std::size_t at) {
        std::memcpy(to + at, from + at, 32);  // in pieces, or GCC may choose a slow `rep movs`
        std::memcpy(to + at + 32, from + at + 32, 32);
        std::memcpy(to + at + 64, from + at + 64, 16);
        std::memcpy(to + at + 80, from + at + 80, kBlock - 80);
    };
    copy_block(0);
    for (std::size_t at = kBlock; at < size; at += kBlock) {
        copy_block(at);
    }
}

}  // namespace bowline::dataplane
