#include "dataplane/log/flood_watch.hpp"

#include <cstdint>

#include <gtest/gtest.h>

#include "protocol/time.hpp"

namespace bowline::dataplane {
namespace {

class FloodWatching : public testing::Test {
protected:
    /// Each record takes the time of the way that the watch has chosen. Returns how many were streamed.
    std::uint32_t flood(std::uint32_t records, std::int64_t straight_ns, std::int64_t streamed_ns) {
        std::uint32_t streamed = 0;
        for (; records > 0; --records) {
            streamed += watch.streams() ? 1U : 0U;
            now = now + protocol::Duration::ns(watch.streams() ? streamed_ns : straight_ns);
            watch.on_record(now, FloodWatch::kLongBytes, 0);
        }
        return streamed;
    }

    FloodWatch watch;
    protocol::Time now = protocol::Time::at_ns(1);
};

TEST_F(FloodWatching, TriesBothWaysAndFollowsTheFasterWhenThatChanges) {
    constexpr std::uint32_t kChoice = FloodWatch::kRecordsPerChoice;
    constexpr std::uint32_t kTrial = FloodWatch::kRecordsPerTrial;
    EXPECT_EQ(flood(kChoice, 1000, 2000), kTrial);
    EXPECT_EQ(flood(kChoice, 1000, 990), kTrial) << "too small a gain";
    EXPECT_EQ(flood(kChoice, 2000, 1000), kChoice - kTrial);
    EXPECT_EQ(flood(kChoice, 2000, 1000), kChoice - kTrial);
    EXPECT_EQ(flood(kChoice, 1000, 2000), kTrial);
    EXPECT_TRUE(watch.take_flood());
    EXPECT_FALSE(watch.take_flood());
}

TEST_F(FloodWatching, NeitherShortRecordsNorLongQuestionsAreAFlood) {
    for (std::uint32_t i = 1; i <= 3 * FloodWatch::kRecordsPerTrial; ++i) {
        watch.on_record(now, FloodWatch::kLongBytes, i);
        watch.on_record(now, FloodWatch::kLongBytes - 1, i);
        ASSERT_FALSE(watch.streams() || watch.take_flood());
    }
}

TEST_F(FloodWatching, StreamingOutlastsOneShortRecordButNotTwo) {
    flood(2 * FloodWatch::kRecordsPerTrial, 2000, 1000);
    watch.on_record(now, 64, 0);
    EXPECT_TRUE(watch.streams());
    watch.on_record(now, 64, 0);
    EXPECT_FALSE(watch.streams());
    EXPECT_EQ(flood(3, 2000, 1000), 2U);
}

}  // namespace
}  // namespace bowline::dataplane
