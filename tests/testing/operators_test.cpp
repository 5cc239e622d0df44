// The commands of `bowline ctl` in a world.
#include "two_nodes.hpp"

namespace bowline::testing {
namespace {

TEST(Operator, AForcedLeaderRewindsTheTopic) {
    World world;
    const ReplicaSet set(world, 200);
    ASSERT_TRUE(world.run_until([&] { return set.reader->texts.size() >= 20; }, 10s));
    world.crash("r3");
    ASSERT_TRUE(world.run_until([&] { return set.reader->texts.size() == 200; }, 10s));
    world.remove("r1");
    world.crash("r2");
    world.restart("r3");
    world.run_for(5s);
    EXPECT_EQ(set.reader->find(Kind::topic_rewound), nullptr);
    EXPECT_THAT(world.ctl("r3", R"({"command":"force-leader","topic":"orders"})"), HasSubstr(R"("ok":true)"));
    world.restart("r2");
    EXPECT_TRUE(world.run_until([&] { return set.reader->find(Kind::topic_rewound) != nullptr; }, 10s));
    EXPECT_THAT(world.ctl("r2", R"({"command":"replicas"})"), HasSubstr(R"("leader":"r3")"));
}

TEST(Operator, ACommandFailsIfTheProgramIsStuckOrCrashes) {
    World world;
    const ReplicaSet set(world, 0);
    world.run_for(1s);
    world.begin_fault({BOWLINE_FAULT_STUCK_PROGRAM, {"r1"}});
    const std::string repair = R"({"command":"repair","topic":"orders"})";
    EXPECT_THAT(world.ctl("r1", repair), HasSubstr("does not poll"));
    EXPECT_EQ(world.elapsed() / 1s, 6);
    world.begin_fault({.kind = BOWLINE_FAULT_CRASH_IN_STEP, .nodes = {"r2"}, .point = "wait"});
    EXPECT_THAT(world.ctl("r2", repair), HasSubstr("has crashed"));
}

TEST_F(TwoNodes, AnOperatorSeesAndChangesANode) {
    for (const std::string command : {"peers", "connections", "view", "members", "topics", "limits", "ingests",
                                      "replicas", "counters", "timings", "events"}) {
        EXPECT_THAT(world.ctl("a", R"({"command":")" + command + "\"}"), HasSubstr(R"("ok":true)")) << command;
    }
    send("one");
    ASSERT_TRUE(arrives(1));
    EXPECT_THAT(world.ctl("a", R"({"command":"rotate","peer":"b"})"), HasSubstr(R"("ok":true)"));
    EXPECT_THAT(world.ctl("a", R"({"command":"stop"})"), HasSubstr("does not check"));
    EXPECT_FALSE(a.engine().stop_requested());
    world.ctl("a", R"({"command":"stop"})");
    EXPECT_TRUE(a.engine().stop_requested());
    world.run_for(1ms);
    EXPECT_FALSE(a.is_up());
    world.heal();
    send("two");
    EXPECT_TRUE(arrives(2));
}

TEST_F(TwoNodes, AProgramThatAsksItselfToStopGoesOnTakingSteps) {
    a.engine().open_waker()->request_stop();
    EXPECT_TRUE(a.engine().stop_requested());
    world.run_for(1s);
    ASSERT_TRUE(a.is_up());
    send("still draining");
    EXPECT_TRUE(arrives(1));
}

TEST_F(TwoNodes, AWrongCommandIsRefused) {
    EXPECT_THAT(world.ctl("a", "peers"), HasSubstr("a request is a JSON object"));
    EXPECT_THAT(world.ctl("a", R"({"command":"capture"})"), HasSubstr("no command 'capture'"));
    EXPECT_THAT(world.ctl("a", R"({"command":"reload"})"), HasSubstr(R"("ok":false)"));
    EXPECT_THAT(refusal_of([&] { world.ctl("c", "{}"); }), HasSubstr("no node 'c'"));
    world.pause("a");
    EXPECT_THAT(refusal_of([&] { world.ctl("a", "{}"); }), HasSubstr("down or paused"));
}

}  // namespace
}  // namespace bowline::testing
