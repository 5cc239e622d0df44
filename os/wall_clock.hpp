#pragma once

#include <atomic>
#include <cstdint>
#include <ctime>

namespace bowline::os {

/// clock_gettime(), until a thread of the process has a Simulation. The call costs no more than one through the
/// procedure linkage table.
[[gnu::visibility("hidden")]] extern std::atomic<int (*)(clockid_t, timespec*) noexcept> read_clock;

[[nodiscard, gnu::always_inline]] inline std::int64_t read_clock_ns(clockid_t clock) {
    timespec time;  // NOLINT(cppcoreguidelines-pro-type-member-init): these clocks cannot fail
    read_clock.load(std::memory_order_relaxed)(clock, &time);
    return time.tv_sec * 1'000'000'000 + time.tv_nsec;
}

/// The time of day, in nanoseconds since 1970. It may jump either way, so it is for records and never for timers.
[[nodiscard]] inline std::int64_t unix_time_ns() { return read_clock_ns(CLOCK_REALTIME); }

/// The time of std::chrono::steady_clock, or of this thread's Simulation.
[[nodiscard]] inline std::int64_t steady_time_ns() { return read_clock_ns(CLOCK_MONOTONIC); }

}  // namespace bowline::os
