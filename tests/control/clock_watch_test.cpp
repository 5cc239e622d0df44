#include "control/clock_watch.hpp"

#include <atomic>
#include <cstdint>

#include <gtest/gtest.h>

namespace bowline::control {
namespace {

constexpr protocol::Time after_ms(std::int64_t ms) { return protocol::Time::at_ns(ms * 1'000'000); }

TEST(ClockWatch, NoticesAJumpOfEitherClockInEitherDirectionOnce) {
    ClockWatch watch;
    const auto has_jumped = [&](std::int64_t ms, std::int64_t wall_ms) {
        return watch.has_jumped(after_ms(ms), wall_ms * 1'000'000);
    };
    EXPECT_FALSE(has_jumped(5'000, 900'000));
    EXPECT_FALSE(has_jumped(6'900, 901'000));
    EXPECT_TRUE(has_jumped(9'000, 901'100));
    EXPECT_FALSE(has_jumped(9'100, 901'200));
    EXPECT_TRUE(has_jumped(9'200, 904'000));
    EXPECT_TRUE(has_jumped(9'300, 901'000));
    EXPECT_TRUE(has_jumped(7'000, 901'100));
    EXPECT_FALSE(has_jumped(7'100, 901'200));
}

TEST(PauseGuard, AllowsNothingAfterAPauseUntilControlVouches) {
    std::atomic<protocol::Time> vouched{after_ms(10'000)};
    dataplane::PauseGuard guard;
    guard.follow(vouched);
    EXPECT_TRUE(guard.allows(after_ms(10'100)));
    EXPECT_FALSE(guard.allows(after_ms(12'200)));
    EXPECT_FALSE(guard.allows(after_ms(12'201)));
    vouched = after_ms(12'300);
    EXPECT_TRUE(guard.allows(after_ms(12'300)));
}

TEST(PauseGuard, StopsNoStreamWhileOnlyControlIsHeldUp) {
    const std::atomic<protocol::Time> vouched{after_ms(0)};
    dataplane::PauseGuard guard;
    guard.follow(vouched);
    for (std::int64_t ms = 0; ms < 60'000; ms += 100) {
        ASSERT_TRUE(guard.allows(after_ms(ms))) << ms;
    }
}

}  // namespace
}  // namespace bowline::control
