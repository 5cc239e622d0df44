#include "topics/publish/subscribers.hpp"

#include <gtest/gtest.h>

#include "../lone_parts.hpp"

namespace bowline::topics::test {
namespace {

using SubscribersTest = PublisherPartsTest;

TEST_F(SubscribersTest, AHolderBlocksSendsUntilItsHoldExpires) {
    Topic& topic = read({.hold_for = {"self"}});
    for (int count = 0; count < 100 && send(topic) == Refusal::none; ++count) {
    }
    EXPECT_EQ(send(topic), Refusal::held);
    side.subscribers.serve(now);
    EXPECT_FALSE(side.subscribers.take_room());
    side.subscribers.serve(now + topic.settings.hold_limit);
    EXPECT_EQ(told(), Kinds{Item::Kind::hold_expired});
    EXPECT_TRUE(side.subscribers.take_room());
    EXPECT_EQ(send(topic), Refusal::none);
}

}  // namespace
}  // namespace bowline::topics::test
