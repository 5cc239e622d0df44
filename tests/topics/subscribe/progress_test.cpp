#include "topics/subscribe/progress.hpp"

#include <gtest/gtest.h>

#include "../lone_parts.hpp"

namespace bowline::topics::test {
namespace {

using ProgressTest = SubscriberPartsTest;

TEST_F(ProgressTest, TellsThePublisherAtMostOnceInAPause) {
    Feed& feed = started();
    receive(feed, 1);
    receive(feed, 2);
    side.progress.advance(now, feed, 1);
    side.progress.advance(now, feed, 2);
    EXPECT_EQ(sent(), Sent{FrameKind::progress});
    EXPECT_EQ(last<ProgressFrame>().handled, 1U);
    EXPECT_EQ(side.progress.positions(id).at(0).next, 3U);
    EXPECT_EQ(node.agenda.deadline(), now + Duration::ms(100));
    side.on_deadline(now + Duration::ms(100));
    EXPECT_EQ(sent(), Sent{FrameKind::progress});
    EXPECT_EQ(last<ProgressFrame>().handled, 2U);
}

TEST_F(ProgressTest, ReportsOnlyWhatIsStoredInThePresentEpoch) {
    Feed& feed = started({.pattern = {}, .positions = {}, .holds_until_stored = true});
    receive(feed, 1);
    side.progress.advance(now, feed, 1);
    EXPECT_FALSE(side.progress.mark_stored(id, {"self", "md", 9, 2}));
    EXPECT_EQ(feed.released(), 0U);
    EXPECT_TRUE(side.progress.mark_stored(id, {"self", "md", 7, 2}));
    EXPECT_EQ(feed.released(), 1U);
}

}  // namespace
}  // namespace bowline::topics::test
