#include "topics/subscribe/publishers.hpp"

#include <gtest/gtest.h>

#include "../lone_parts.hpp"

namespace bowline::topics::test {
namespace {

using PublishersTest = SubscriberPartsTest;

TEST_F(PublishersTest, StatesItsPositionAgainOnANewStream) {
    Feed& feed = started();
    receive(feed, 1);
    side.publishers.on_new_stream(kSelf, false);
    EXPECT_EQ(feed.state(), Feed::State::opening);
    EXPECT_TRUE(side.publishers.on_offer(now, kSelf, OfferFrame{.epoch = 7, .name = "md"}));
    EXPECT_EQ(sent(), Sent{FrameKind::open});
    EXPECT_EQ(last<OpenFrame>().from, 2U);
    EXPECT_FALSE(side.publishers.on_offer(now, kSelf, OfferFrame{.epoch = 9, .name = "md"}));
}

}  // namespace
}  // namespace bowline::topics::test
