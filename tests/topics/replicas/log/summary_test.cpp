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

void commit_result(Summary& summary, std::uint64_t input, ResultId id) {
    using protocol::topics::RecordWord;
    using protocol::topics::Submission;
    const std::string name = "service a";
    std::array<std::byte, 128> record{};
    const RecordWord word = RecordWord::of_submission(0, false, 64);
    std::byte* const at = &record[word.message_offset() + RecordWord::kStampBytes];
    protocol::wire::store_le32(record.data(), word.value);
    protocol::wire::store_le64(at, id.number);
    protocol::wire::store_le64(at + 8, run_for_epoch(name, id.epoch));
    std::memcpy(at + Submission::kNameOffset, name.data(), name.size());
    protocol::wire::store_le64(at + 54, input != 0 ? input << 16U | 0x0200U : 0);
    summary.add(summary.number() + 1, record.data());
}

// Guards R43.
TEST(ReplicaSummary, StoresTheLastResultsOfEachInputOfAService) {
    constexpr std::uint64_t kMonday = 11;
    constexpr std::uint64_t kTuesday = 12;
    constexpr std::uint64_t kEpoch = kEpochsPerHistory + 1;
    Summary summary;
    const auto last_of = [&summary](std::uint64_t input, std::uint64_t epoch) {
        const bool is_latest = summary.is_latest("service a", input);
        return summary.results_of(is_latest ? "service a" : Summary::earlier_name("service a", input)).last_in(epoch);
    };
    commit_result(summary, 0, {kEpoch, 90});  // as from release 0.6.0
    commit_result(summary, kMonday, {kEpoch + 1, 100});
    commit_result(summary, kTuesday, {kEpoch + 1, 3});

    WordWriter stored;
    summary.write(stored);
    summary.write_results(stored);
    WordReader in(stored.bytes);
    summary = Summary::read(in);
    summary.read_results(in);
    ASSERT_TRUE(in.is_sound());
    EXPECT_EQ(last_of(kMonday, kEpoch), 90U);
    EXPECT_EQ(last_of(kMonday, kEpoch + 1), 100U);
    EXPECT_EQ(last_of(kTuesday, kEpoch), 0U);
    EXPECT_EQ(last_of(0, kEpoch + 1), 3U);
    EXPECT_EQ(last_of(13, kEpoch + 1), 0U);

    commit_result(summary, kMonday, {kEpoch + 1, 101});
    EXPECT_EQ(last_of(kMonday, kEpoch), 90U);
    EXPECT_EQ(last_of(0, kEpoch + 1), 101U);
    EXPECT_EQ(last_of(kTuesday, kEpoch + 1), 3U);
    summary.check_invariants();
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

// Guards R38.
TEST(ReplicaSummary, RemembersAQuietSubmitterAmongTenThousandThatComeAndGo) {
    Summary summary;
    commit_from(summary, 1, 7);
    for (std::uint64_t who = 10'001; who <= 20'000; ++who) {
        commit_from(summary, who, 1);
        if (summary.may_forget()) {
            summary.live().see(std::to_string(who), summary.forgotten_up_to());
            if (who % 1000 > 200) {  // they take a while to join the restarted replica
                summary.live().see("1", summary.forgotten_up_to());
                summary.live().see("standby", summary.forgotten_up_to());
            }
            summary.live().end_round();
        }
        if (who % 1000 == 0) {
            WordWriter stored;
            summary.write(stored);
            summary.write_results(stored);
            EXPECT_LT(stored.bytes.size(), 170'000U);
            WordReader in(stored.bytes);
            summary = Summary::read(in);
            EXPECT_EQ(summary.forgotten_up_to(), summary.has_forgotten() ? summary.number() : 0) << "as from 0.5.0";
            summary.read_results(in);
            ASSERT_TRUE(in.is_sound());
        }
    }
    EXPECT_EQ(summary.latest("1").number, 7U);
    EXPECT_EQ(summary.known_from("standby"), 1U);
    EXPECT_EQ(summary.latest("15905").run, 0U);
    EXPECT_EQ(summary.known_from("15905"), summary.latest("15906").at);
    summary.check_invariants();
}

}  // namespace
}  // namespace bowline::topics::replicas
