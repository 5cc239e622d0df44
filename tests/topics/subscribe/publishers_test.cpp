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
    EXPECT_TRUE(side.publishers.on_offer(now, kSelf, {.kind = FrameKind::offer, .a = 7, .bytes = bytes_of("md")}));
    EXPECT_EQ(sent(), Sent{FrameKind::open});
    EXPECT_EQ(last.b, 2U);
    EXPECT_FALSE(side.publishers.on_offer(now, kSelf, {.kind = FrameKind::offer, .a = 9, .bytes = bytes_of("md")}));
}

}  // namespace
}  // namespace bowline::topics::test
