#include "histories.hpp"

#include <cstdint>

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

TEST(Histories, KeepThemWithAPowerCutAtEveryWriteAndSync) {
    constexpr int kSteps = 16;
    std::uint64_t runs = 0;
    for (std::uint64_t seed = 1; seed <= 24; ++seed) {
        const std::uint64_t changes = run_history(seed, kSteps).changes;
        for (std::uint64_t cut = 0; cut < changes; ++cut, ++runs) {
            ASSERT_EQ(run_history(seed, kSteps, cut).failure, "") << "seed " << seed << ", change " << cut;
        }
    }
    EXPECT_GT(runs, 1500U);
}

}  // namespace
}  // namespace bowline::journal::test
