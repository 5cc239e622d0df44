#include "topics/replicas/services/taken_results.hpp"

#include <array>
#include <cstddef>
#include <cstdint>

#include <gtest/gtest.h>

namespace bowline::topics::replicas {
namespace {

TEST(TakenResults, NoticesAnotherContentOrOneResultMoreAmongTheLatest) {
    std::array<std::byte, 20> record{};
    const auto with = [&record](std::uint64_t content) {
        protocol::wire::store_le32(record.data(), protocol::topics::RecordWord::of(8, false, true).value);
        protocol::wire::store_le64(&record[4], content);
        return record.data();
    };
    const auto id_of = [](std::uint64_t cause, std::uint64_t place) {
        return ResultId{1, cause * kNumbersPerCause + place};
    };
    constexpr std::uint64_t kLast = TakenResults::kCompared + 10;
    TakenResults results;
    results.begin(0, {});
    for (std::uint64_t cause = 1; cause <= kLast; ++cause) {
        results.add(0, id_of(cause, 1), with(cause));
    }
    for (std::uint64_t cause = 1; cause != kLast; ++cause) {
        EXPECT_FALSE(results.differs(0, id_of(cause, 1), with(cause))) << cause;
        EXPECT_EQ(results.differs(0, id_of(cause, 1), with(0)), cause > 10) << cause;
        EXPECT_EQ(results.differs(0, id_of(cause, 2), with(cause)), cause > 10) << cause;
    }
}

// Guards R43.
TEST(TakenResults, KeepsTheLastResultsOfEachInputApart) {
    constexpr std::uint64_t kMonday = 11;
    constexpr std::uint64_t kTuesday = 12;
    const std::array<std::byte, 20> record{};
    TakenResults results;
    const auto last_of = [&results](std::uint64_t input) { return results.last(input)->last_in(1); };
    results.begin(0, {});
    results.add(0, {1, 90}, record.data());
    EXPECT_EQ(last_of(kMonday), 90U) << "results without an input count for the first that follows";
    results.add(kMonday, {1, 100}, record.data());
    EXPECT_EQ(results.last(kTuesday), nullptr);

    results.begin_earlier(kTuesday, {});
    results.add(kTuesday, {1, 3}, record.data());
    results.begin_earlier(kMonday, {});
    EXPECT_EQ(last_of(kMonday), 100U);
    EXPECT_EQ(last_of(0), 3U);
    results.add(kMonday, {1, 101}, record.data());
    EXPECT_EQ(last_of(kTuesday), 3U);
    EXPECT_EQ(last_of(0), 101U);
}

}  // namespace
}  // namespace bowline::topics::replicas
