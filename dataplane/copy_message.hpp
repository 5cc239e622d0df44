#pragma once

#include <algorithm>
#include <cstddef>
#include <cstring>

namespace bowline::dataplane {

[[nodiscard]] constexpr bool is_copied_inline(std::size_t size) { return size >= 32 && size <= 128; }

/// Copies a message. Short ones, of which there are many millions a second, take a few overlapping moves and no call.
inline void copy_message(std::byte* to, const std::byte* from, std::size_t size) {
    if (!is_copied_inline(size)) {
        std::copy_n(from, size, to);  // not memcpy: an empty message may have no address
    } else if (size <= 64) {
        std::memcpy(to, from, 32);
        std::memcpy(to + size - 32, from + size - 32, 32);
    } else {
        std::memcpy(to, from, 32);  // in pieces, or GCC may choose a slow `rep movs`
        std::memcpy(to + 32, from + 32, 32);
        if (size > 96) {
            std::memcpy(to + 64, from + 64, 32);
        }
        std::memcpy(to + size - 32, from + size - 32, 32);
    }
}

/// Copies in blocks of 80 bytes, at least one. Both buffers must reach to the end of the last block.
inline void copy_blocks(std::byte* to, const std::byte* from, std::size_t size) {
    for (const std::byte* const end = from + size;; to += 80) {
        std::memcpy(to, from, 32);  // in pieces, or GCC may choose a slow `rep movs`
        std::memcpy(to + 32, from + 32, 32);
        std::memcpy(to + 64, from + 64, 16);
        if (from += 80; from >= end) {
            return;
        }
    }
}

}  // namespace bowline::dataplane
