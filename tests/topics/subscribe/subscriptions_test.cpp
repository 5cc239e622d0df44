#include "topics/subscribe/subscriptions.hpp"

#include <gtest/gtest.h>

namespace bowline::topics::test {
namespace {

TEST(Subscriptions, ATopicFollowsTheEarliestMatchUntilTheNodeLeaves) {
    Subscriptions all;
    for (const char* const pattern : {"other", "md.*", "md.a"}) {
        all.add(all.next_serial(), {.pattern = pattern, .positions = {}});
    }
    EXPECT_EQ(all.reader_of("md.a"), 2U);
    EXPECT_TRUE(all.erase(2));
    EXPECT_EQ(all.reader_of("md.a"), 3U);
    all.leave();
    EXPECT_EQ(all.reader_of("md.a"), 0U);
    all.check_invariants();
}

TEST(Subscriptions, AdoptsOnlyAPositionInAReplicatedTopic) {
    Subscriptions all;
    const Interest& interest =
        all.add(all.next_serial(), {.pattern = "*", .positions = {{"x", "plain", 7, 3}, {"x", "orders", 8, 3}}});
    all.adopt_position(1, "plain", "self");
    all.adopt_position(1, "orders", "self");
    EXPECT_EQ(interest.given.size(), 2U);
    EXPECT_NE(all.given(1, "x", "plain"), nullptr);
    EXPECT_NE(all.given(1, "self", "orders"), nullptr);
}

}  // namespace
}  // namespace bowline::topics::test
