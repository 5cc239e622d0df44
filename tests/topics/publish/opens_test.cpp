#include "topics/publish/opens.hpp"

#include <gtest/gtest.h>

#include "../lone_parts.hpp"

namespace bowline::topics::test {
namespace {

using OpensTest = PublisherPartsTest;

TEST_F(OpensTest, RefusesOpensThatNoSubscriberSends) {
    EXPECT_FALSE(open(1));
    const Topic& topic = publish();
    EXPECT_FALSE(open(protocol::topics::kFromTime));
    EXPECT_TRUE(topic.subscribers.empty());
}

TEST_F(OpensTest, ACloseRemovesTheSubscriber) {
    const Topic& topic = read();
    EXPECT_TRUE(side.opens.on_close(now, kSelf, CloseFrame{.serial = 5}));
    EXPECT_EQ(told(), Kinds{Item::Kind::left});
    EXPECT_TRUE(topic.subscribers.empty());
}

// Guards R17.
TEST_F(OpensTest, APausedSubscriberHoldsTheTopicAndTheStop) {
    Topic& topic = read({.hold_for = {}, .hold_for_all = true});
    EXPECT_TRUE(side.opens.on_close(now, kSelf, CloseFrame{.serial = 5, .is_pause = true}));
    for (int left = 100; send(topic) == Refusal::none;) {
        ASSERT_NE(--left, 0) << "the hold has ended";
    }
    side.begin_stop();
    EXPECT_FALSE(side.is_drained());
    EXPECT_TRUE(open(1));
    EXPECT_TRUE(topic.subscribers.at(kSelf).holds);
    EXPECT_EQ(told(), Kinds{});
}

}  // namespace
}  // namespace bowline::topics::test
