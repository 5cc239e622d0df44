#include "topics/common/holes.hpp"

#include <gtest/gtest.h>

namespace bowline::topics {
namespace {

// Guards R37.
TEST(Holes, AReplayWaitsAtAHoleWhichIsReportedOnce) {
    Holes holes;
    EXPECT_FALSE(holes.has_found());
    EXPECT_EQ(holes.meet({.first = 20, .end = 30}), 20U);
    EXPECT_EQ(holes.meet({.first = 5, .end = 8}), 5U);
    EXPECT_EQ(holes.meet({.first = 5, .end = 9, .is_damage = true}), 5U);
    EXPECT_TRUE(holes.has_found());
    const auto found = holes.take_found();
    ASSERT_EQ(found.size(), 2U);
    EXPECT_EQ(found.at(5).end, 9U);
    EXPECT_TRUE(found.at(5).is_damage);
    EXPECT_FALSE(found.at(20).is_damage);
    EXPECT_FALSE(holes.has_found());
    EXPECT_TRUE(holes.take_found().empty());
}

// Guards R37.
TEST(Holes, AReplayPassesOnlyWhatIsBothMissingAndGivenUp) {
    Holes holes;
    holes.set_given_up({{10, 20}, {30, 40}});
    EXPECT_EQ(holes.meet({.first = 10, .end = 35}), 20U);
    EXPECT_EQ(holes.meet({.first = 19, .end = 35}), 20U);
    EXPECT_EQ(holes.meet({.first = 32, .end = 35}), 35U);
    EXPECT_FALSE(holes.has_found());
    EXPECT_EQ(holes.meet({.first = 20, .end = 35}), 20U);
    EXPECT_EQ(holes.meet({.first = 9, .end = 15}), 9U);
    holes.set_given_up({{30, 40}});
    EXPECT_EQ(holes.meet({.first = 10, .end = 15}), 10U);
    EXPECT_EQ(holes.take_found().size(), 3U);
}

TEST(Holes, AFailureIsNoHoleAndStays) {
    Holes holes;
    EXPECT_FALSE(holes.has_failed());
    holes.fail("the head is gone");
    EXPECT_TRUE(holes.take_found().empty());
    EXPECT_TRUE(holes.has_failed());
    EXPECT_EQ(holes.failure(), "the head is gone");
}

}  // namespace
}  // namespace bowline::topics
