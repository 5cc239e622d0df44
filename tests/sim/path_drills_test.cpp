#include "path_drills.hpp"

#include <gtest/gtest.h>

namespace bowline::sim {
namespace {

class SwiftOnUdp : public testing::Test {
protected:
    Arena arena_;
};

TEST_F(SwiftOnUdp, RunsAtFullSpeedOverVethWithBurstsAndPauses) { EXPECT_EQ(drill_veth(arena_), ""); }
TEST_F(SwiftOnUdp, RunsAtFullSpeedOverOneMillisecondWithPauses) { EXPECT_EQ(drill_idle_millisecond(arena_), ""); }
TEST_F(SwiftOnUdp, RunsAtFullSpeedOverThirtyMillisecondsWithPauses) {
    EXPECT_EQ(drill_pauses_on_a_long_path(arena_), "");
}
TEST_F(SwiftOnUdp, IsBackAtFullSpeedSoonAfterALongPause) { EXPECT_EQ(drill_long_pause(arena_), ""); }
TEST_F(SwiftOnUdp, FollowsAPathThatBecomesLonger) { EXPECT_EQ(drill_longer_path(arena_), ""); }
TEST_F(SwiftOnUdp, KeepsTheQueueOfADeepBufferShort) { EXPECT_EQ(drill_deep_buffer(arena_), ""); }
TEST_F(SwiftOnUdp, SharesWithAFlowThatWasThereFirst) { EXPECT_EQ(drill_latecomer(arena_), ""); }

}  // namespace
}  // namespace bowline::sim
