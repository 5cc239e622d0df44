// A publisher whose program sends, and never polls.
#include <string>

#include <gtest/gtest.h>

#include "tests/testing/programs.hpp"

namespace bowline::testing {
namespace {

// Guards R57.
TEST(Unpolled, SendsReachASubscriberThatStartsAfterTheLastPoll) {
    for (const Config& config : {node("feed"), dedicated(node("feed"))}) {
        World world;
        const Node<Recorded> feed = world.start(config, record);
        Publisher prices = *feed.engine().publish("prices");
        world.run_for(1s);
        world.begin_fault({.kind = BOWLINE_FAULT_STUCK_PROGRAM, .nodes = {"feed"}});
        const Node<Recorded> risk = world.start(node("risk"), reader_of("prices"));
        for (int number = 1; number <= 40; ++number) {
            ASSERT_TRUE(prices.send(std::to_string(number)).accepted());
            world.run_for(50ms);
        }
        ASSERT_EQ(risk->texts.size(), 40U);
        EXPECT_EQ(risk->texts.back(), "40");
        EXPECT_EQ(feed->find(Kind::subscriber_joined), nullptr);
    }
}

TEST(Unpolled, APauseDoesNotDelayTheRepeatOfALostPacket) {
    World world;
    const Node<Recorded> feed =
        world.start({.name = "feed", .device = "udp", .address = "10.0.0.1", .peers = {{"risk", "10.0.0.2"}}}, record);
    const Node<Recorded> risk = world.start(
        {.name = "risk", .device = "udp", .address = "10.0.0.2", .peers = {{"feed", "10.0.0.1"}}}, reader_of("prices"));
    Publisher prices = *feed.engine().publish("prices");
    world.run_for(1s);
    const auto stuck = world.begin_fault({.kind = BOWLINE_FAULT_STUCK_PROGRAM, .nodes = {"feed"}});
    for (const auto pause : {500ms, 500ms, 500ms, 2000ms}) {
        ASSERT_TRUE(prices.send("slow").accepted());
        world.run_for(pause);
    }
    ASSERT_TRUE(prices.send("dropped, because this node counts as down").accepted());
    world.end_fault(stuck);
    world.run_for(50ms);
    EXPECT_EQ(risk->texts.size(), 5U);
}

}  // namespace
}  // namespace bowline::testing
