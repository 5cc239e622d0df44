#include "topics/subscribe/epoch_history.hpp"

#include <cstdint>
#include <span>
#include <vector>

#include <gtest/gtest.h>

namespace bowline::topics::test {
namespace {

bool take_list(EpochHistory& history, const std::vector<std::uint64_t>& words) {
    return history.take(EpochsFrame{.entries = Words(words)});
}

TEST(EpochHistory, FindsTheLastEpochThatTwoHistoriesShare) {
    EpochHistory history(std::pmr::new_delete_resource());
    history.begin(true);
    ASSERT_TRUE(take_list(history, {11, 1, 13, 40}));
    history.remember(13);
    history.begin(true);
    ASSERT_TRUE(take_list(history, {11, 1, 15, 30}));
    ASSERT_TRUE(history.find_fork({13, 90}, 15));
    EXPECT_EQ(history.fork().value_or(EpochHistory::Place()).epoch, 11U);
    EXPECT_EQ(history.fork().value_or(EpochHistory::Place()).first, 40U);
    EXPECT_FALSE(take_list(history, {11, 0}));
}

TEST(EpochHistory, KnowsWhereItLeftAnEpochThatReturns) {
    EpochHistory history(std::pmr::new_delete_resource());
    EXPECT_EQ(history.leave({11, 5}, 13), 0U);
    EXPECT_EQ(history.leave({13, 9}, 11), 5U);
    history.forget_place(13);
    EXPECT_EQ(history.leave({11, 6}, 13), 0U);
}

}  // namespace
}  // namespace bowline::topics::test
