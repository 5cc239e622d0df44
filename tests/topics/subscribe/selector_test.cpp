#include "topics/subscribe/selector.hpp"

#include <gtest/gtest.h>

#include "../lone_parts.hpp"

namespace bowline::topics::test {
namespace {

using SelectorTest = SubscriberPartsTest;

TEST_F(SelectorTest, CountsFilteredNumbersAsHandledOnlyAfterTheItemsBeforeThem) {
    Feed& feed = started({.pattern = {}, .positions = {}, .keys = {{1}}});
    receive(feed, 1);
    side.selector.pass_over(feed, 5, protocol::topics::kPassedFiltered);
    side.selector.select_items(now);
    side.selector.advance_over_passed(now);
    EXPECT_EQ(feed.counts().filtered, 3U);
    EXPECT_EQ(feed.progress.handled(), 0U);
    EXPECT_EQ(told(), Kinds{Item::Kind::message});
    side.selector.advance_over_passed(now);
    EXPECT_EQ(feed.progress.handled(), 4U);
}

}  // namespace
}  // namespace bowline::topics::test
