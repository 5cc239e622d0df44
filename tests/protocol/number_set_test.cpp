#include "protocol/number_set.hpp"

#include <set>

#include <gtest/gtest.h>

#include "protocol/random.hpp"

namespace bowline::protocol {
namespace {

TEST(NumberSet, AgreesWithASetOfSingleNumbers) {
    constexpr std::uint64_t kMost = 60;
    Random random(7);
    for (int round = 0; round < 200; ++round) {
        NumberSet ranges;
        std::set<std::uint64_t> singles;
        for (std::uint64_t inserts = random.below(12); inserts > 0; --inserts) {
            const std::uint64_t first = 1 + random.below(kMost - 5);
            const std::uint64_t last = first + random.below(5);
            ranges.insert({first, last}, NumberSet::make_spare());
            for (std::uint64_t number = first; number <= last; ++number) {
                singles.insert(number);
            }
        }
        for (std::uint64_t from = 1; from <= kMost; ++from) {
            ASSERT_EQ(ranges.contains(from), singles.contains(from));
            // The run that begins at `from`, of members or of others.
            std::uint64_t last = from;
            while (last < kMost && singles.contains(last + 1) == singles.contains(from)) {
                ++last;
            }
            const NumberSet::Range run =
                singles.contains(from) ? ranges.first_from(from) : ranges.first_missing({from, kMost});
            ASSERT_EQ(run.first, from);
            ASSERT_EQ(run.last, last);
        }
    }
}

TEST(NumberSet, DropsOnlyWholeRanges) {
    NumberSet ranges;
    ranges.insert({2, 3}, NumberSet::make_spare());
    ranges.insert({5, 8}, NumberSet::make_spare());
    ranges.drop_through(6);
    EXPECT_FALSE(ranges.contains(3));
    EXPECT_EQ(ranges.first_from(1).first, 5U);
    ranges.drop_through(8);
    EXPECT_TRUE(ranges.empty());
}

}  // namespace
}  // namespace bowline::protocol
