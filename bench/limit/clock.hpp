#pragma once

#include <cstdint>

#include "os/cycle_clock.hpp"

namespace bowline::bench {

/// The engine's cycle clock, in the seconds that benchmarks are specified in.
class Clock {
public:
    static std::uint64_t now() { return kCycles.ticks(); }
    /// For the end of a round trip: see os::CycleClock::ticks_after_reading().
    static std::uint64_t now_after_reading() { return kCycles.ticks_after_reading(); }
    [[nodiscard]] std::uint64_t ticks(double seconds) const { return kCycles.to_ticks(seconds * 1e9); }
    [[nodiscard]] double seconds(std::uint64_t ticks) const { return static_cast<double>(kCycles.to_ns(ticks)) / 1e9; }

private:
    static inline const os::CycleClock kCycles = os::CycleClock::calibrate();
};

}  // namespace bowline::bench
