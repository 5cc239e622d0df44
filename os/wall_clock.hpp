#pragma once

#include <chrono>
#include <cstdint>

namespace bowline::os {

/// The time of day, in nanoseconds since 1970. It may jump either way, so it is for records and never for timers.
[[nodiscard]] inline std::int64_t unix_time_ns() {
    return std::chrono::nanoseconds(std::chrono::system_clock::now().time_since_epoch()).count();
}

}  // namespace bowline::os
