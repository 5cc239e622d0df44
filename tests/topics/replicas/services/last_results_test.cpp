#include "topics/replicas/services/last_results.hpp"

#include <cstddef>
#include <cstdint>

#include <gtest/gtest.h>

#include "topics/replicas/services/service.hpp"

namespace bowline::topics::replicas {
namespace {

constexpr std::uint64_t kOldHistory = kEpochsPerHistory;
constexpr std::uint64_t kForcedHistory = 2 * kEpochsPerHistory;

// Guards R43.
TEST(LastResults, EachEpochCountsByItself) {
    LastResults results;
    results.add({kOldHistory + 1, 90});
    results.add({kOldHistory + 2, 150});
    EXPECT_EQ(results.new_above(kOldHistory + 1), 90U);
    EXPECT_EQ(results.new_above(kOldHistory + 2), 150U);
    EXPECT_EQ(results.new_above(kForcedHistory + 1), 0U);
    std::size_t index = 0;
    EXPECT_EQ(LastResults::read([&] { return results.words().at(index++); }).words(), results.words());
}

// Guards R43.
TEST(LastResults, InstancesWithAndWithoutEpochsDoNotRepeatEachOther) {
    LastResults results;
    results.add({0, 10});
    EXPECT_EQ(results.new_above(kOldHistory + 1), 10U);
    results.add({kOldHistory + 1, 11});
    EXPECT_EQ(results.new_above(0), 11U);
    EXPECT_EQ(results.new_above(kOldHistory), 11U);
    results.add({0, 12});
    EXPECT_EQ(results.new_above(kOldHistory + 2), 12U);
    EXPECT_EQ(results.new_above(kForcedHistory + 1), 12U);  // it may be of that history
    results.add({kOldHistory + 2, 13});
    EXPECT_EQ(results.new_above(kForcedHistory + 1), 0U);
    results.add({kForcedHistory, 14});
    results.add({kOldHistory + 2, 15});  // the cause has survived
    EXPECT_EQ(judge(results, {kForcedHistory, 15}, nullptr), Verdict::taken);
}

// Guards R43.
TEST(LastResults, WhatItCannotTellIsDoubtfulAndNeverTakenAgain) {
    LastResults results;
    for (std::uint64_t epoch = 1; epoch <= LastResults::kEpochsKept + 1; ++epoch) {
        results.add({kOldHistory + epoch, 10 * epoch});
    }
    EXPECT_EQ(judge(results, {kOldHistory + 1, 11}, nullptr), Verdict::doubtful);
    EXPECT_EQ(judge(results, {kOldHistory, 50}, nullptr), Verdict::taken);
    EXPECT_EQ(judge(results, {kForcedHistory, 50}, nullptr), Verdict::doubtful);
    EXPECT_EQ(judge(results, {kForcedHistory, 51}, nullptr), Verdict::wanted);
}

TEST(LastResults, ARunHasTheEpochAndDiffersBetweenServices) {
    EXPECT_EQ(epoch_in_run("service a", run_for_epoch("service a", kOldHistory + 1)), kOldHistory + 1);
    EXPECT_NE(run_for_epoch("service a", kOldHistory + 1), run_for_epoch("service b", kOldHistory + 1));
    EXPECT_EQ(epoch_in_run("service a", 77), 0U);
}

}  // namespace
}  // namespace bowline::topics::replicas
