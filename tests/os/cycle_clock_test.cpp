#include "os/cycle_clock.hpp"

#include <gtest/gtest.h>

#include "os/clock_calibration.hpp"

namespace bowline::os {
namespace {

TEST(CycleClock, ElapsedTimeIsTheDifference) {
    EXPECT_EQ(CycleClock::elapsed(40, 42), 2U);
    EXPECT_EQ(CycleClock::elapsed(0, ~std::uint64_t{0}), ~std::uint64_t{0});
}

// A reading taken before the event it is compared with must not look like centuries of silence.
TEST(CycleClock, NothingHasElapsedBetweenReadingsOutOfOrder) {
    EXPECT_EQ(CycleClock::elapsed(42, 42), 0U);
    EXPECT_EQ(CycleClock::elapsed(43, 42), 0U);
    EXPECT_EQ(CycleClock::elapsed(~std::uint64_t{0}, 0), 0U);
}

TEST(CycleClock, TicksAndNanosecondsAgree) {
    const CycleClock clock = CycleClock::calibrate();
    const std::uint64_t start = clock.ticks();
    const std::uint64_t ticks = clock.to_ticks(1e9);
    EXPECT_NEAR(static_cast<double>(clock.to_ns(ticks)), 1e9, 1e3);
    EXPECT_GE(clock.ticks(), start);
}

/// Calibrates a 2.5 GHz counter on a machine where a read takes 20 ns, and `stall_ns` more for reads `first` to `last`.
double calibrated_with_stalls(int first, int last, std::uint64_t stall_ns) {
    std::uint64_t now = 0;
    int reads = 0;
    const auto read_ns = [&] {
        ++reads;
        return now += 20 + (reads >= first && reads <= last ? stall_ns : 0);
    };
    return measure_ns_per_tick([&] { return read_ns() * 5 / 2; }, read_ns, 50'000);
}

TEST(CycleClock, CalibrationIsRightWhereverTheThreadIsPreempted) {
    for (int read = 1; read <= 2600; ++read) {
        ASSERT_NEAR(calibrated_with_stalls(read, read, 4'000'000), 0.4, 0.0004) << "preempted before read " << read;
    }
}

TEST(CycleClock, CalibrationIsRightWhenEveryReadAtItsStartIsSlow) {
    EXPECT_NEAR(calibrated_with_stalls(1, 23, 10'000), 0.4, 0.0004);
}

}  // namespace
}  // namespace bowline::os
