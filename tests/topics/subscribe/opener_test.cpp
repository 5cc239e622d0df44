#include "topics/subscribe/opener.hpp"

#include <gtest/gtest.h>

#include "../lone_parts.hpp"

namespace bowline::topics::test {
namespace {

using OpenerTest = SubscriberPartsTest;

TEST_F(OpenerTest, SendsNoOpenWhileTheNeighboursHaveNotAnswered) {
    neighbours_answer.is_pending = true;
    const Feed& feed = offered();
    side.on_deadline(now);
    EXPECT_EQ(feed.state(), Feed::State::sharing);
    EXPECT_EQ(sent(), Sent{});
    EXPECT_EQ(node.agenda.deadline(), now + Duration::us(200));
    neighbours_answer.is_pending = false;
    side.on_deadline(now);
    EXPECT_EQ(sent(), Sent{FrameKind::open});
}

TEST_F(OpenerTest, TakesOnlyTheStartThatAnswersItsOpen) {
    const Feed& feed = offered();
    EXPECT_TRUE(side.opener.on_start(kSelf, StartFrame{.serial = feed.position.serial() + 1, .first = 3}));
    EXPECT_FALSE(side.opener.on_start(kSelf, StartFrame{.serial = feed.position.serial(), .first = 0}));
    EXPECT_TRUE(side.opener.on_start(kSelf, StartFrame{.serial = feed.position.serial(), .first = 9}));
    EXPECT_EQ(told(), Kinds{Item::Kind::started});
    EXPECT_EQ(last_item.number, 9U);
}

TEST_F(OpenerTest, APauseKeepsTheCountOfMissedMessages) {
    Feed& feed = started();
    receive(feed, 4);
    side.progress.on_handled(now, feed.event(Item::Kind::gap, 1, 3), 1);
    for (int pauses = 0; pauses != 2; ++pauses) {
        sent();
        side.opener.pause(feed);
        EXPECT_EQ(sent(), Sent{FrameKind::close});
        EXPECT_EQ(last<CloseFrame>().missed, 3U);
        side.opener.open(feed);
        EXPECT_TRUE(side.opener.on_start(kSelf, StartFrame{.serial = feed.position.serial(), .first = 4}));
    }
}

}  // namespace
}  // namespace bowline::topics::test
