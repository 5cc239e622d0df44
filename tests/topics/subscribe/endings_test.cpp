#include "topics/subscribe/endings.hpp"

#include <gtest/gtest.h>

#include "../lone_parts.hpp"

namespace bowline::topics::test {
namespace {

using EndingsTest = SubscriberPartsTest;

TEST_F(EndingsTest, TellsOfTheEndAfterTheLastMessage) {
    Feed& feed = started();
    EXPECT_TRUE(side.endings.on_end(kSelf, EndFrame{.epoch = 7, .end = 2}));
    side.endings.serve();
    EXPECT_EQ(told(), Kinds{});
    EXPECT_EQ(sent(), Sent{FrameKind::end_ack});
    receive(feed, 1);
    side.endings.serve();
    EXPECT_EQ(told(), (Kinds{Item::Kind::message, Item::Kind::ended}));
}

TEST_F(EndingsTest, ReportsTheRestOfATopicThatIsGone) {
    const Feed& feed = started();
    EXPECT_TRUE(side.endings.on_end(kSelf, EndFrame{.flags = protocol::topics::kEndGone, .epoch = 7, .end = 4}));
    EXPECT_EQ(told(), (Kinds{Item::Kind::gap, Item::Kind::ended}));
    EXPECT_EQ(feed.counts().missed, 3U);
    EXPECT_TRUE(side.endings.is_idle());
}

}  // namespace
}  // namespace bowline::topics::test
