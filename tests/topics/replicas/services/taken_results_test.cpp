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
    results.begin({});
    for (std::uint64_t cause = 1; cause <= kLast; ++cause) {
        results.add(id_of(cause, 1), with(cause));
    }
    for (std::uint64_t cause = 1; cause != kLast; ++cause) {
        EXPECT_FALSE(results.differs(id_of(cause, 1), with(cause))) << cause;
        EXPECT_EQ(results.differs(id_of(cause, 1), with(0)), cause > 10) << cause;
        EXPECT_EQ(results.differs(id_of(cause, 2), with(cause)), cause > 10) << cause;
    }
}

}  // namespace
}  // namespace bowline::topics::replicas
