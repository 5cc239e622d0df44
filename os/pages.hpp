#pragma once

#include <bit>
#include <cstddef>
#include <cstdint>
#include <span>

#include <unistd.h>

namespace bowline::os {

/// The size of an ordinary page: 4 KiB on x86, and 4, 16 or 64 KiB on arm64.
inline std::size_t page_bytes() { return static_cast<std::size_t>(getpagesize()); }

/// The pages that lie wholly within `memory`. madvise() would round a length up, and so reach what lies behind.
inline std::span<std::byte> whole_pages(std::span<std::byte> memory, std::size_t page = page_bytes()) {
    const std::size_t before = (0 - std::bit_cast<std::uintptr_t>(memory.data())) % page;
    return before < memory.size() ? memory.subspan(before, (memory.size() - before) / page * page) : memory.first(0);
}

}  // namespace bowline::os
