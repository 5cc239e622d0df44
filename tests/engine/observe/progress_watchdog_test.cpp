#include "engine/observe/progress_watchdog.hpp"

#include <array>

#include <gtest/gtest.h>

namespace bowline::engine {
namespace {

using protocol::Duration;
using protocol::Time;

class ProgressWatchdogTest : public testing::Test {
protected:
    void pass(Duration time) {
        for (const Time end = now_ + time; now_ < end; now_ = now_ + Duration::ms(10)) {
            watchdog_.look(now_);
        }
    }
    Time now_ = Time::at_ns(1'000'000'000);
    std::array<dataplane::PeerActivity, 2> activity_;
    ProgressWatchdog watchdog_{activity_};
};

TEST_F(ProgressWatchdogTest, CountsAStallOnceHoweverLongItLasts) {
    activity_[1].settled = false;
    pass(Duration::ms(900));
    EXPECT_EQ(watchdog_.stalls(), 0U);
    pass(Duration::s(10));
    EXPECT_EQ(watchdog_.stalls(), 1U);
    activity_[1].acknowledged = 5;
    pass(Duration::ms(500));
    EXPECT_EQ(watchdog_.stalls(), 1U);
    pass(Duration::s(2));
    EXPECT_EQ(watchdog_.stalls(), 2U) << "another one, behind message 5";
}

TEST_F(ProgressWatchdogTest, LeavesAloneWhoIsOwedNothingAndWhoGoesOn) {
    activity_[1].settled = false;
    for (std::uint64_t message = 0; message < 50; ++message) {
        activity_[1].acknowledged = message;
        pass(Duration::ms(500));
    }
    activity_[1].settled = true;
    pass(Duration::s(10));
    EXPECT_EQ(watchdog_.stalls(), 0U);
}

}  // namespace
}  // namespace bowline::engine
