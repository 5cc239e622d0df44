#pragma once

#include <algorithm>
#include <cstdint>

#include "bench/limit/clock.hpp"
#include "tools/traffic/turns.hpp"

namespace bowline::bench {

/// A run of pings that takes no turns: its first tenth, up to 0.2 s, is not counted.
inline tools::Turn pings_for(double seconds) {
    const double lead = std::min(0.2, seconds / 10);
    return {lead, seconds - lead};
}

/// Schedules pings back to back or at a fixed rate. At a fixed rate, latency counts from the scheduled time, so a late
/// reply is charged to every ping it delays.
class Schedule {
public:
    Schedule(const Clock& clock, double rate, std::uint64_t begin)
        : interval_(rate > 0 ? clock.ticks(1 / rate) : 0), due_(begin) {}

    /// Calls `poll` until the next ping is due, or it returns false, and returns the time to count from. An engine
    /// never stops polling either, which keeps its way to the device in the caches.
    template <typename Poll>
    std::uint64_t next(Poll&& poll) {
        if (interval_ == 0) {
            return Clock::now();
        }
        due_ += interval_;
        while (Clock::now() < due_ && poll()) {
        }
        return due_;
    }
    /// Restarts the schedule after a loss, so that the timeout does not count as latency.
    void restart(std::uint64_t now) { due_ = now; }

private:
    std::uint64_t interval_;
    std::uint64_t due_;
};

}  // namespace bowline::bench
