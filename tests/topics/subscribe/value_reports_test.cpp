#include "topics/subscribe/value_reports.hpp"

#include <gtest/gtest.h>

#include "../lone_parts.hpp"

namespace bowline::topics::test {
namespace {

using ValueReportsTest = SubscriberPartsTest;

TEST_F(ValueReportsTest, TellsOfCompleteValuesOnlyAfterTheLastOfThem) {
    Feed& feed = started({.pattern = {}, .wants_latest = true, .positions = {}, .reports_values = true});
    side.values.serve();
    ASSERT_EQ(sent(), Sent{FrameKind::value_request});
    EXPECT_FALSE(
        side.values.on_values_end(feed, ValuesEndFrame{.token = last<ValueRequestFrame>().token + 1, .end = 2}));
    EXPECT_TRUE(side.values.on_values_end(feed, ValuesEndFrame{.token = last<ValueRequestFrame>().token, .end = 2}));
    side.values.serve();
    EXPECT_EQ(told(), Kinds{});
    receive(feed, 1);
    side.values.serve();
    EXPECT_EQ(told(), (Kinds{Item::Kind::message, Item::Kind::values_complete}));
    EXPECT_EQ(last_item.size, 0U);
    EXPECT_TRUE(side.values.is_idle());
}

}  // namespace
}  // namespace bowline::topics::test
