// A leader whose own link is bad hands over, and one whose followers are only distant or busy does not.
#include <utility>

#include "tests/sick/desk.hpp"

namespace bowline::sick {
namespace {

std::size_t hand_overs(const Desk& desk) {
    std::size_t count = 0;
    for (const auto& [node, log] : desk.logs) {
        count += desk.count_logged(node, "to take over, because");
    }
    return count;
}

void set_delay_of_leader(Desk& desk, Duration delay) {
    desk.world.set_link("r1", "*", {.delay = delay});
    desk.world.set_link("*", "r1", {.delay = delay});
}

// Guards R53.
TEST(Link, ALeaderThatLosesManyPacketsHandsOverWithinASecond) {
    for (std::uint64_t seed = 1; seed <= 4; ++seed) {
        Desk desk(seed % 2 == 0 ? 3 : 5, {}, seed);
        desk.world.begin_fault({.kind = BOWLINE_FAULT_LOSS, .nodes = {"r1"}, .share = 0.4});
        desk.world.run_for(1s);
        EXPECT_NE(desk.leader("r2"), "r1") << seed;
    }
}

// The followers lag in turn, so in some of these runs the one that is asked leaves the set before it hears of that.
TEST(Link, AnUnfitLeaderAsksAnotherFollowerIfTheFirstLeavesTheInSyncSet) {
    for (std::uint64_t seed = 1; seed <= 10; ++seed) {
        Desk desk(
            3, [](Config& config) { EXPECT_TRUE(config.set("failover_after", "1s")); }, seed);
        desk["gateway"].order_bytes = 1000;
        desk.world.run_for(300ms);
        desk.world.begin_fault(
            {.kind = BOWLINE_FAULT_SLOW_LINK, .nodes = {"r1"}, .bits_per_second = 500'000, .buffer_bytes = 20'000});
        desk.world.run_for(3500ms);
        EXPECT_NE(desk.leader("r2"), "r1") << seed;
    }
}

TEST(Link, ALeaderWhoseLinkIsNarrowIsReplacedOnceWhateverItsFailoverAfter) {
    for (const Duration failover_after : {250ms, 1000ms}) {
        for (const auto& [from, to] : {std::pair("*", "r1"), {"r1", "*"}}) {
            Desk desk(3, [&](Config& config) {
                EXPECT_TRUE(config.set("failover_after", std::to_string(failover_after / 1ms) + "ms"));
            });
            desk["gateway"].order_bytes = 1000;
            desk.world.run_for(300ms);
            desk.world.begin_fault({.kind = BOWLINE_FAULT_SLOW_LINK,
                                    .nodes = {from},
                                    .others = {to},
                                    .bits_per_second = 500'000,
                                    .buffer_bytes = 20'000});
            desk.world.run_for(failover_after * 2 + 1500ms);
            EXPECT_LE(desk.longest_wait_in(1s), 25) << from << failover_after.count();
            // If its statuses are lost too, a follower takes over unasked.
            EXPECT_EQ(desk.view("r2").at("leader_changes"), 2) << from << failover_after.count();
            EXPECT_EQ(desk.count_logged("r1", "because its network loses or delays many packets"), hand_overs(desk));
        }
    }
}

TEST(Link, AnOperatorCanMoveTheLeadOfAPairOffANarrowLink) {
    Desk desk(2);
    desk["gateway"].order_bytes = 1000;
    desk.world.begin_fault({.kind = BOWLINE_FAULT_SLOW_LINK,
                            .nodes = {"gateway"},
                            .others = {"r1"},
                            .bits_per_second = 500'000,
                            .buffer_bytes = 8000});
    EXPECT_GT(desk.longest_wait_in(2s), 500);
    EXPECT_EQ(desk.ctl("r1", {{"command", "hand-over"}, {"topic", "orders"}, {"to", "r2"}}).value("error", ""), "");
    desk.world.run_for(500ms);
    EXPECT_LE(desk.longest_wait_in(1s), 15);
}

TEST(Link, AnOperatorCanMoveTheLeadOffALinkThatDropsMostOrders) {
    Desk desk(3);
    desk["gateway"].order_bytes = 1000;
    desk.world.begin_fault({.kind = BOWLINE_FAULT_SLOW_LINK,
                            .nodes = {"*"},
                            .others = {"r1"},
                            .bits_per_second = 200'000,
                            .buffer_bytes = 2000});
    EXPECT_GT(desk.longest_wait_in(2s), 500);
    EXPECT_EQ(desk.ctl("r1", {{"command", "hand-over"}, {"topic", "orders"}}).value("error", ""), "");
    desk.world.run_for(2s);
    EXPECT_LE(desk.longest_wait_in(1s), 25);
}

TEST(Link, DistantFollowersAreNoFault) {
    Desk desk(3);
    for (const char* const follower : {"r2", "r3"}) {
        desk.world.crash(follower);
        desk.world.set_link("r1", follower, {.delay = 70ms});
        desk.world.set_link(follower, "r1", {.delay = 70ms});
        desk.world.restart(follower);
    }
    desk.world.run_for(3s);
    EXPECT_LE(desk.longest_wait_in(2s), 150);
    EXPECT_EQ(desk.leader("r2"), "r1");
    EXPECT_EQ(desk.view("r1").at("unfit"), nullptr);
}

TEST(Link, AStreamThatIsNeverIdleIsNotLate) {
    for (const Duration delay : {3ms, 28ms}) {
        Desk desk(3);
        ASSERT_TRUE(desk["r2"].engine.subscribe("orders"));
        ASSERT_TRUE(desk["r3"].engine.subscribe("orders"));
        desk.world.run_for(200ms);
        set_delay_of_leader(desk, delay);
        desk["gateway"].order_every = 1ms;
        desk.world.run_for(1500ms);
        EXPECT_EQ(hand_overs(desk), 0U) << delay.count();
    }
}

TEST(Link, ARouteThatHasBecomeLongerIsNoFaultForEver) {
    Desk desk(3);
    desk["gateway"].order_every = {};
    desk.world.run_for(200ms);
    set_delay_of_leader(desk, 80ms);
    desk.world.run_for(2s);
    EXPECT_NE(desk.view("r1").at("unfit"), nullptr);
    desk.world.run_for(30s);
    EXPECT_EQ(desk.view("r1").at("unfit"), nullptr);
}

// With these settings, heartbeats put the looks at the streams 71 to 95 ms apart.
TEST(Link, ALongerRouteIsNoticedBetweenRareLooks) {
    for (const char* const failover_after : {"95ms", "150ms", "190ms"}) {
        Desk desk(3, [&](Config& config) { EXPECT_TRUE(config.set("failover_after", failover_after)); });
        desk["gateway"].order_every = {};
        desk.world.run_for(400ms);
        for (Duration delay = 20ms; delay <= 120ms; delay += 20ms) {  // a jump would look like a silence
            set_delay_of_leader(desk, delay);
            desk.world.run_for(60ms);
        }
        desk.world.run_for(2s);
        EXPECT_NE(desk.view("r1").at("unfit"), nullptr) << failover_after;
    }
}

TEST(Link, LongStepsOfAllFollowersProgramsAreNoFault) {
    Desk desk(3);
    for (int step = 0; step < 5; ++step) {
        desk.world.run_for(300ms);
        const std::uint64_t fault = desk.begin(BOWLINE_FAULT_STUCK_PROGRAM, "r2");
        desk.pause("r3", step % 2 == 0 ? 220ms : 500ms);
        desk.world.end_fault(fault);
    }
    EXPECT_EQ(hand_overs(desk), 0U);
}

TEST(Link, FollowersThatOftenStandStillTogetherAreNoFault) {
    Desk desk(3);
    while (desk.world.elapsed() < 10s) {
        const std::uint64_t fault = desk.begin(BOWLINE_FAULT_PAUSE, "r2");
        desk.pause("r3", 5ms + desk.world.random() % 40 * 1ms);
        desk.world.end_fault(fault);
        desk.world.run_for(1ms + desk.world.random() % 20 * 1ms);
    }
    EXPECT_EQ(hand_overs(desk), 0U);
}

TEST(Link, IfAllLoseManyPacketsEachReplicaHandsOverAtMostOnce) {
    Desk desk(3);
    for (const char* const node : {"r1", "r2", "r3"}) {
        desk.world.begin_fault({.kind = BOWLINE_FAULT_LOSS, .nodes = {node}, .share = 0.2});
    }
    desk.world.run_for(20s);
    EXPECT_LE(hand_overs(desk), 3U);
}

}  // namespace
}  // namespace bowline::sick
