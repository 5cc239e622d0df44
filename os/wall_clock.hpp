#pragma once

#include <cstdint>
#include <ctime>

namespace bowline::os {

/// The time of day, in nanoseconds since 1970. It may jump either way, so it is for records and never for timers.
[[nodiscard]] inline std::int64_t unix_time_ns() {
    timespec time;  // NOLINT(cppcoreguidelines-pro-type-member-init): this clock cannot fail
    clock_gettime(CLOCK_REALTIME, &time);
    return time.tv_sec * 1'000'000'000 + time.tv_nsec;
}

}  // namespace bowline::os
