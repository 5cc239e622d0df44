#pragma once

#include <cstdint>

#include "processor/processor.hpp"

namespace bowline::os {

/// The processor's counter as a clock: a read costs half of clock_gettime(). A machine whose counter
/// stops or changes speed gets clock_gettime() instead. Copyable; any thread.
class CycleClock {
public:
    /// Compares the counter with CLOCK_MONOTONIC without sleeping. 20 ms put it within a few parts in a million.
    static CycleClock calibrate(std::uint64_t span_ns = 20'000'000);
    /// CLOCK_MONOTONIC, or the clock that a test has injected (os/injected_clock.hpp). Needs no calibration.
    static std::uint64_t monotonic_ns();

    [[nodiscard]] std::uint64_t ticks() const {
        if (!counter_) [[unlikely]] {
            return monotonic_ns();
        }
        return processor::read_counter();
    }
    /// Reads the counter after all earlier loads complete, to time the end of a round trip. An unfenced read does not
    /// wait for reply bytes still in transit from the other core.
    [[nodiscard]] std::uint64_t ticks_after_reading() const {
        processor::finish_loads();
        return ticks();
    }
    [[nodiscard]] std::uint64_t to_ns(std::uint64_t ticks) const {
        __extension__ using Wide = unsigned __int128;
        return static_cast<std::uint64_t>((static_cast<Wide>(ticks) * ns_per_tick_) >> 32U);
    }
    /// Ticks from `earlier` to `later`, clamped at 0: readings may be out of order, or from cores whose counters
    /// differ.
    [[nodiscard]] static std::uint64_t elapsed(std::uint64_t earlier, std::uint64_t later) {
        return later > earlier ? later - earlier : 0;
    }
    [[nodiscard]] std::uint64_t to_ticks(double ns) const {
        return static_cast<std::uint64_t>(ns * kOne / static_cast<double>(ns_per_tick_));
    }

private:
    static constexpr double kOne = 0x1p32;

    CycleClock(bool counter, double ns_per_tick)
        : counter_(counter), ns_per_tick_(static_cast<std::uint64_t>(ns_per_tick * kOne)) {}
    bool counter_;
    std::uint64_t ns_per_tick_;  ///< 32.32 fixed point
};

}  // namespace bowline::os
