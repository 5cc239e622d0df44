#pragma once

#include <cstdint>
#include <limits>

namespace bowline::os {

/// A counter and a reference clock, read at the same moment to within `error_ns`.
struct ClockReading {
    std::uint64_t ticks = 0;
    std::uint64_t ns = 0;
    std::uint64_t error_ns = std::numeric_limits<std::uint64_t>::max();
};

/// The thread can be preempted between any two reads. So the counter is read between two reads of the reference,
/// several times, and the narrowest bracket counts.
template <typename ReadTicks, typename ReadNs>
ClockReading read_together(ReadTicks& read_ticks, ReadNs& read_ns) {
    constexpr int kAttempts = 8;
    ClockReading best;
    for (int attempt = 0; attempt < kAttempts; ++attempt) {
        const std::uint64_t before = read_ns();
        const std::uint64_t ticks = read_ticks();
        const std::uint64_t error = (read_ns() - before) / 2;
        if (error < best.error_ns) {
            best = {.ticks = ticks, .ns = before + error, .error_ns = error};
        }
    }
    return best;
}

/// Nanoseconds per tick of the counter. Spins for `span_ns`, and for longer (a second at most) if the readings are too
/// uncertain to give one part in a thousand.
template <typename ReadTicks, typename ReadNs>
double measure_ns_per_tick(ReadTicks read_ticks, ReadNs read_ns, std::uint64_t span_ns) {
    constexpr std::uint64_t kPrecision = 1000;
    constexpr std::uint64_t kLongestNs = 1'000'000'000;
    const ClockReading start = read_together(read_ticks, read_ns);
    for (;;) {
        const ClockReading end = read_together(read_ticks, read_ns);
        const std::uint64_t elapsed = end.ns - start.ns;
        const bool is_precise = elapsed >= (start.error_ns + end.error_ns) * kPrecision;
        if (elapsed > span_ns && (is_precise || elapsed >= kLongestNs)) {
            return static_cast<double>(elapsed) / static_cast<double>(end.ticks - start.ticks);
        }
    }
}

}  // namespace bowline::os
