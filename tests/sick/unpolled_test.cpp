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

}  // namespace
}  // namespace bowline::testing
