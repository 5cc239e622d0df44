// Followers are judged by their lag.
#include "tests/sick/desk.hpp"

namespace bowline::sick {
namespace {

/// It then stays out for several seconds.
void fail_again_and_again(Desk& desk, const std::string& node) {
    while (desk.count_logged("r1", "'" + node + "' is over 10ms behind") < 7 && desk.world.elapsed() < 30s) {
        desk.pause(node, 50ms);
        desk.world.run_for(50ms);
    }
    desk.world.run_for(200ms);
    ASSERT_FALSE(desk.in_sync("r1").contains(node));
}

// Guards R54.
TEST(Lag, AFollowerThatPausesOnceCostsLittleAndRejoinsAtOnce) {
    Desk desk(3);
    EXPECT_LE(desk.pause("r3", 100ms), 15);
    EXPECT_EQ(desk.in_sync("r1"), (Names{"r1", "r2"}));
    EXPECT_LE(desk.longest_wait_in(30ms), 15);
    EXPECT_EQ(desk.in_sync("r1").size(), 3U);
}

TEST(Lag, ANewSubmitterDoesNotWaitForAPausedFollowerOfAQuietTopic) {
    Desk desk(3);
    desk["gateway"].order_every = {};
    Program& second = desk.start("second");
    desk.world.run_for(500ms);
    desk.begin(BOWLINE_FAULT_PAUSE, "r3");
    second.orders = *second.engine.publish("orders", {.submit = true});
    second.step();
    EXPECT_TRUE(desk.world.run_until([&] { return second.count(Kind::submitter_ready) != 0; }, 15ms));
    desk.world.run_for(100ms);
    EXPECT_EQ(desk.in_sync("r1"), (Names{"r1", "r2"}));
}

TEST(Lag, AFollowerThatKeepsFailingStaysOutForAGrowingTimeAndIsNamed) {
    Desk desk(3);
    fail_again_and_again(desk, "r3");
    EXPECT_GT(desk.world.elapsed(), 7s);
    EXPECT_EQ(desk.those("r1", "slow"), Names{"r3"});
    desk.world.run_for(8s);
    EXPECT_EQ(desk.in_sync("r1").size(), 3U);
}

TEST(Lag, SuchAFollowerIsLetBackAtOnceWhenItIsNeeded) {
    Desk desk(3);
    fail_again_and_again(desk, "r3");
    desk.world.crash("r2");
    EXPECT_LE(desk.longest_wait_in(1s), 15);
    EXPECT_EQ(desk.in_sync("r1"), (Names{"r1", "r3"}));
}

TEST(Lag, AnOperatorCanHandOverToSuchAFollower) {
    Desk desk(3);
    fail_again_and_again(desk, "r3");
    EXPECT_EQ(desk.ctl("r1", {{"command", "hand-over"}, {"topic", "orders"}, {"to", "r3"}}).value("error", ""), "");
    EXPECT_EQ(desk.leader("r1"), "r3");
}

TEST(Lag, ALeaderThatStopsLetsItsOnlyFollowerBack) {
    Desk desk(2);
    while (desk.count_logged("r1", "leaves the in-sync set") < 5 && desk.world.elapsed() < 30s) {
        desk.pause("r2", 400ms);
        desk.world.run_for(100ms);
    }
    ASSERT_EQ(desk.in_sync("r1"), Names{"r1"});
    desk.world.stop("r1");
    EXPECT_LE(desk.longest_wait_in(1s), 15);
    EXPECT_EQ(desk.leader("r2"), "r2");
}

TEST(Lag, NoCommitWaitsWhileTheOnlyFollowerCatchesUpAfterARestart) {
    Desk desk(2);
    desk.world.crash("r2");
    desk["gateway"].order_bytes = 1000;
    desk["gateway"].order_every = 1ms;
    desk.world.run_for(2s);
    desk["gateway"].order_every = 10ms;
    desk.world.begin_fault({.kind = BOWLINE_FAULT_SLOW_LINK,
                            .nodes = {"r1"},
                            .others = {"r2"},
                            .bits_per_second = 20'000'000,
                            .buffer_bytes = 20'000});
    desk.world.restart("r2");
    EXPECT_LE(desk.longest_wait_in(3s), 100);
    EXPECT_EQ(desk.in_sync("r1").size(), 2U);
}

TEST(Lag, NeverLeavesTheLeaderAsTheOnlyCopyAndBothLogsExplainTheWait) {
    Desk desk(2);
    desk.begin(BOWLINE_FAULT_SLOW_DISK, "r2", 150ms);
    EXPECT_GT(desk.longest_wait_in(15s), 150);
    EXPECT_EQ(desk.count_logged("r1", "leaves the in-sync set"), 0U);
    EXPECT_EQ(desk.those("r1", "slow"), Names{"r2"});
    EXPECT_EQ(desk.count_logged("r1", "ms for its commit, and still waits for 'r2'"), 2U);
    EXPECT_EQ(desk.count_logged("gateway", "ms for its commit; the diagnostic log of 'r1'"), 2U);
    EXPECT_THAT(desk.logs["gateway"], ::testing::ContainsRegex("submission 2[0-9] has waited [1-3][0-9][0-9] ms"));
}

TEST(Lag, NeverShrinksTheSetBelowItsMinimum) {
    Desk desk(5, [](Config& config) { config.in_sync_min = 4; });
    desk.begin(BOWLINE_FAULT_SLOW_DISK, "r4", 30ms);
    desk.begin(BOWLINE_FAULT_SLOW_DISK, "r5", 100ms);
    desk.world.run_for(3s);
    EXPECT_THAT(desk.in_sync("r1"), ::testing::AnyOf(Names{"r1", "r2", "r3", "r4"}, Names{"r1", "r2", "r3", "r5"}));
}

TEST(Lag, ABusyMachineCausesNoStormOfSwaps) {
    Desk desk(3);
    const auto swaps = [&] { return desk.count_logged("r1", "leaves the in-sync set"); };
    const auto stall_by_turns = [&](Duration time) {
        for (const Duration end = desk.world.elapsed() + time; desk.world.elapsed() < end;) {
            desk.pause("r" + std::to_string(1 + desk.world.random() % 3), 5ms + desk.world.random() % 40 * 1ms);
            desk.world.run_for(desk.world.random() % 20 * 1ms);
        }
    };
    stall_by_turns(10s);
    const std::size_t at_first = swaps();
    stall_by_turns(30s);
    EXPECT_LE(at_first, 16U);
    EXPECT_LE(swaps() - at_first, 6U);
    EXPECT_EQ(desk.leader("r2"), "r1");
}

}  // namespace
}  // namespace bowline::sick
