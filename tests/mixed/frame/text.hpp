#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>

namespace bowline::mixed {

inline void append(std::string& to, std::string_view part) { to += part; }
inline void append(std::string& to, std::uint64_t number) { to += std::to_string(number); }
inline void append(std::string& to, std::chrono::nanoseconds time) {
    const std::int64_t us = time.count() / 1000;
    to += std::to_string(us / 1000) + "." + std::to_string(1000 + us % 1000).substr(1) + " ms";
}

/// Joins strings, unsigned numbers and durations.
template <typename... Parts>
std::string text(const Parts&... parts) {
    std::string all;
    (append(all, parts), ...);
    return all;
}

}  // namespace bowline::mixed
