#pragma once

#include <bit>
#include <cstddef>
#include <cstdint>

#include "processor/processor.hpp"

namespace bowline::dataplane {

/// Brings the cache lines of [begin, end) and their pages' translations into this core. Unlike a prefetch, a load is
/// never dropped, and it maps a page that has not been used yet. Nothing is done with the bytes, so they may be
/// uninitialized or another thread's.
inline void touch(const void* begin, const void* end) {
    constexpr std::uintptr_t kLine = processor::kLineBytesMin;
    const auto last = std::bit_cast<std::uintptr_t>(end);
    std::uint8_t sum = 0;
    for (auto at = std::bit_cast<std::uintptr_t>(begin); at < last; at = (at | (kLine - 1)) + 1) {
        processor::add_byte(sum, at);
    }
    [[maybe_unused]] const volatile std::uint8_t kept = sum;  // or callgrind, which counts these lines, drops the loads
}
inline void touch(const void* begin, std::size_t bytes) { touch(begin, static_cast<const std::byte*>(begin) + bytes); }
template <typename Object>
void touch(const Object& object) {
    touch(&object, sizeof object);  // NOLINT(bugprone-sizeof-expression): also of a pointer in a table
}

}  // namespace bowline::dataplane
