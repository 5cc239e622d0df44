#include "topics/publish/topic_table.hpp"

#include <gtest/gtest.h>

#include "../lone_parts.hpp"

namespace bowline::topics::test {
namespace {

using TopicTableTest = PartsTest;

TEST_F(TopicTableTest, ReusesAnIdOnlyWhenItsTopicIsFree) {
    TopicTable table(node);
    Topic& topic = table.add(now, "md", {.shape = kShape, .hold_for = {}}, memory.bytes(), 7);
    table.close(topic);
    topic.phase = Topic::Phase::gone;
    table.withdraw(topic);
    table.free_if([](Topic& /*topic*/) { return false; });
    EXPECT_EQ(table.find("md"), &topic);
    EXPECT_EQ(table.next_id(), 1U);
    table.free_if([](Topic& /*topic*/) { return true; });
    EXPECT_EQ(table.find("md"), nullptr);
    EXPECT_EQ(table.labelled(topic.label), &topic);
    EXPECT_EQ(table.next_id(), 0U);
    table.meet_old_peer();
    EXPECT_EQ(table.next_id(), 1U);
    table.check_invariants();
}

}  // namespace
}  // namespace bowline::topics::test
