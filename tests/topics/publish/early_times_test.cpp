#include "topics/publish/early_times.hpp"

#include <cstdint>
#include <memory_resource>

#include <gtest/gtest.h>

namespace bowline::topics {
namespace {

class EarlyTimesTest : public testing::Test {
public:
    void mark(std::int64_t age, std::uint64_t number) { times.mark(protocol::Duration::ms(age), number); }
    /// The topic's next number is 1000.
    [[nodiscard]] std::uint64_t first_since(std::int64_t age) const {
        return times.first_since(protocol::Duration::ms(age), 1000);
    }

    EarlyTimes times{std::pmr::new_delete_resource()};
};

// Guards R15.
TEST_F(EarlyTimesTest, GivesNoMessageThatMayBeOlderThanTheAge) {
    times.reserve();
    mark(-5, 1);
    mark(10, 4);
    mark(20, 9);
    EXPECT_EQ(first_since(0), 1U);
    EXPECT_EQ(first_since(1), 4U);
    EXPECT_EQ(first_since(10), 4U);
    EXPECT_EQ(first_since(11), 9U);
    EXPECT_EQ(first_since(21), 1000U);
}

TEST_F(EarlyTimesTest, ANumberHasOneMarkWithItsHighestAge) {
    times.reserve();
    for (std::int64_t age = 1; age <= 100; ++age) {
        mark(age, 1);
    }
    mark(50, 1);
    EXPECT_EQ(first_since(100), 1U);
    EXPECT_TRUE(times.wants_every_poll());
}

TEST_F(EarlyTimesTest, AsksForSixteenMarksAndKeepsSixtyFour) {
    times.reserve();
    for (std::uint32_t number = 1; number <= 70; ++number) {
        EXPECT_EQ(times.wants_every_poll(), number <= 16) << number;
        mark(number, number);
    }
    EXPECT_EQ(first_since(64), 64U);
    EXPECT_EQ(first_since(65), 1000U);
}

TEST_F(EarlyTimesTest, TakesNoMarkBeforeItsReserveOrAfterItsRelease) {
    mark(10, 1);
    EXPECT_FALSE(times.wants_every_poll());
    times.reserve();
    mark(10, 2);
    EXPECT_EQ(first_since(0), 2U);
    times.release();
    mark(10, 3);
    EXPECT_FALSE(times.wants_every_poll());
    EXPECT_EQ(first_since(0), 1000U);
}

}  // namespace
}  // namespace bowline::topics
