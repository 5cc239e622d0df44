#include "topics/replicas/log/summary.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <string>

#include <gtest/gtest.h>

#include "protocol/topics/records.hpp"

namespace bowline::topics::replicas {
namespace {

/// Commits an empty message of submitter number `who`, whose name is that number.
void commit_from(Summary& summary, std::uint64_t who, std::uint64_t submission) {
    using protocol::topics::RecordWord;
    using protocol::topics::Submission;
    const std::string name = std::to_string(who);
    std::array<std::byte, 64> record{};
    const RecordWord word = RecordWord::of_submission(0, false, Submission::bytes_for(name.size()));
    std::byte* const at = &record[word.message_offset() + RecordWord::kStampBytes];
    protocol::wire::store_le32(record.data(), word.value);
    protocol::wire::store_le64(at, submission);
    protocol::wire::store_le64(at + 8, who);
    std::memcpy(at + Submission::kNameOffset, name.data(), name.size());
    summary.add(summary.number() + 1, record.data());
}

// Guards R38.
TEST(ReplicaSummary, ForgetsTheSubmitterThatHasBeenSilentForLongestAndSaysSo) {
    Summary summary;
    for (std::uint64_t who = 1; who <= 4096; ++who) {
        commit_from(summary, who, 1);
    }
    commit_from(summary, 1, 2);
    EXPECT_FALSE(summary.has_forgotten());
    commit_from(summary, 4097, 1);

    WordWriter stored;
    summary.write(stored);
    WordReader in(stored.bytes);
    const Summary read = Summary::read(in);
    EXPECT_TRUE(read.has_forgotten());
    EXPECT_EQ(read.latest("1").number, 2U);
    EXPECT_EQ(read.latest("2").run, 0U);
    EXPECT_EQ(read.latest("3").number, 1U);
    EXPECT_EQ(read.latest("4097").at, 4098U);
}

}  // namespace
}  // namespace bowline::topics::replicas
