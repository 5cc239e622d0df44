#include "histories.hpp"

#include <cstdint>
#include <optional>

#include <gtest/gtest.h>

namespace bowline::journal::test {
namespace {

TEST(Histories, KeepEveryPromiseThroughEveryKindOfFault) {
    HistoryResult sum;
    for (std::uint64_t seed = 1; seed <= 80; ++seed) {
        const HistoryResult result = run_history(seed, 60);
        ASSERT_EQ(result.failure, "") << "seed " << seed;
        sum.messages_read += result.messages_read;
        sum.cuts += result.cuts;
        sum.harm_gaps += result.harm_gaps;
    }
    EXPECT_GT(sum.messages_read, 30'000U);
    EXPECT_GT(sum.cuts, 100U);
    EXPECT_GT(sum.harm_gaps, 100U);
}

TEST(Histories, KeepThemWhenSegmentsAreStartedEarly) {
    std::uint64_t early_rolls = 0;
    for (std::uint64_t seed = 1; seed <= 48; ++seed) {
        const HistoryResult result = run_history(seed, 60, std::nullopt, Rolling::early);
        ASSERT_EQ(result.failure, "") << "seed " << seed;
        early_rolls += result.early_rolls;
    }
    EXPECT_GT(early_rolls, 100U);
}

void cut_power_at_every_change(Rolling rolling) {
    constexpr int kSteps = 16;
    std::uint64_t runs = 0;
    for (std::uint64_t seed = 1; seed <= 24; ++seed) {
        const std::uint64_t changes = run_history(seed, kSteps, std::nullopt, rolling).changes;
        for (std::uint64_t cut = 0; cut < changes; ++cut, ++runs) {
            ASSERT_EQ(run_history(seed, kSteps, cut, rolling).failure, "") << "seed " << seed << ", change " << cut;
        }
    }
    EXPECT_GT(runs, 1500U);
}

TEST(Histories, KeepThemWithAPowerCutAtEveryWriteAndSync) { cut_power_at_every_change(Rolling::on_demand); }

TEST(Histories, KeepThemWithAPowerCutWhileSegmentsAreStartedEarly) { cut_power_at_every_change(Rolling::early); }

}  // namespace
}  // namespace bowline::journal::test
