// A peer is up only while it shows that it hears this node.
#include "tests/sick/desk.hpp"

namespace bowline::sick {
namespace {

// Guards R51.
TEST(Liveness, ASubscriberThatIsNotHeardIsToldOnceAndComesBack) {
    Desk desk(2);
    Program& screen = desk.start("screen");
    ASSERT_TRUE(screen.engine.subscribe("orders", {.from = From::first}));
    desk.world.run_for(1s);
    const std::uint64_t cut = desk.world.begin_fault({.kind = BOWLINE_FAULT_ONE_WAY_CUT, .nodes = {"screen"}});
    desk.world.run_for(2200ms);
    EXPECT_EQ(screen.count(Kind::peer_down), 3U);
    EXPECT_EQ(desk.count_logged("screen", "is heard, but does not hear this node"), 3U);
    desk.world.run_for(5s);
    EXPECT_EQ(screen.count(Kind::peer_up), 3U);
    EXPECT_EQ(screen.count(Kind::leader_down), 1U);
    EXPECT_FALSE(screen.engine.peer("r1")->status().up);

    desk.world.end_fault(cut);
    desk.world.run_for(300ms);
    EXPECT_EQ(screen.count(Kind::peer_up), 6U);
    desk.world.run_for(1s);
    EXPECT_GT(screen.numbers["orders"].size(), 900U);
    EXPECT_TRUE(are_consecutive(screen.numbers["orders"]));
}

TEST(Liveness, NodesThatHaveLostEachOtherMeetAtTheFirstHeartbeat) {
    Desk desk(2);
    Program& screen = desk.start("screen");
    desk.world.run_for(1s);
    const std::uint64_t cut = desk.begin(BOWLINE_FAULT_DATA_CUT, "screen");
    desk.world.run_for(3s);
    desk.world.end_fault(cut);
    desk.world.run_for(210ms);
    EXPECT_EQ(screen.count(Kind::peer_up), 6U);
    EXPECT_EQ(screen.count(Kind::peer_down), 3U);
    EXPECT_EQ(desk.count_logged("screen", "does not hear this node"), 0U);
}

TEST(Liveness, ANodeThatWasSuspendedDoesNotBlameItsPeers) {
    Desk desk(2);
    Program& screen = desk.start("screen");
    desk.world.run_for(1s);
    desk.pause("screen", 3s);
    desk.world.run_for(2s);
    EXPECT_EQ(screen.count(Kind::peer_down), 0U);
}

}  // namespace
}  // namespace bowline::sick
