#pragma once

#include <cstdint>

#include "os/cycle_clock.hpp"
#include "protocol/time.hpp"

namespace bowline::engine {

/// The engine's time: nanoseconds since the clock was made. Copyable; any thread; all copies agree.
class Clock {
public:
    /// Spins for 2 ms to calibrate.
    Clock() : cycles_(os::CycleClock::calibrate(2'000'000)), origin_(cycles_.ticks()) {}

    [[nodiscard]] protocol::Time now() const {
        return protocol::Time::at_ns(static_cast<std::int64_t>(cycles_.to_ns(cycles_.ticks() - origin_)));
    }

private:
    os::CycleClock cycles_;
    std::uint64_t origin_;
};

}  // namespace bowline::engine
