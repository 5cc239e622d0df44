#include "topics/subscribe/feed_table.hpp"

#include <gtest/gtest.h>

#include "../lone_parts.hpp"

namespace bowline::topics::test {
namespace {

using FeedTableTest = PartsTest;

TEST_F(FeedTableTest, HasOneFeedForEachPublisherAndName) {
    FeedTable feeds(node);
    const Feed* const remote = feeds.feed_named(kRemote, "md");
    EXPECT_EQ(feeds.feed_named(kRemote, "md"), remote);
    EXPECT_EQ(feeds.feed_named(kSelf, "md")->label, 2U);
    EXPECT_EQ(feeds.replicated_feed("md")->label, 3U);
    EXPECT_EQ(&feeds.at(1), remote);
    feeds.choose_all_soon();
    EXPECT_TRUE(feeds.is_to_choose(feeds.at(3)));
    EXPECT_FALSE(feeds.is_to_choose(*remote));
    EXPECT_TRUE(node.agenda.is_due(Task::feeds, now));
    feeds.check_invariants();
}

}  // namespace
}  // namespace bowline::topics::test
