#include "topics/replicas/log/log_scan.hpp"

#include <cstdint>
#include <optional>

#include <gtest/gtest.h>

#include "../lone_replica.hpp"

namespace bowline::topics::replicas::test {
namespace {

class LogScanTest : public testing::Test {
public:
    static constexpr dataplane::topics::LogShape kShape{
        .history_bytes = 64U << 10U, .keys_max = 2, .keyed_message_max = 100};

    void SetUp() override { it.begin_epoch(); }

    /// Of all messages so far, for a shown topic that begins behind them.
    void begin() {
        it.settle();
        link.emplace(it.node.agenda.journal_bells(), Epochs(), it.self.log().next(), false);
        shown.emplace(0, 0, "orders", TopicSettings{.shape = kShape, .hold_for = {}}, memory.bytes(), 7, it.now,
                      &*link);
        scan.begin(link->first);
        scan.attach(it.self.log().stage(), it.node.self());
    }
    /// Returns whether it has ended.
    bool run() {
        for (int turn = 0; turn != 30 && scan.is_running(); ++turn) {
            scan.step(&*shown);
            it.settle();
        }
        return !scan.is_running();
    }
    /// 0 if the key has no slot.
    [[nodiscard]] std::uint64_t newest_of(std::uint64_t key) const {
        const std::optional<std::uint32_t> slot = shown->writer.find_slot(key);
        return slot ? shown->writer.view().number_in(*slot) : 0;
    }

    LoneReplica it{100'000};
    dataplane::LargeBuffer memory{kShape.bytes()};
    std::optional<JournalLink> link;
    std::optional<Topic> shown;
    LogScan scan;
};

// Guards R31.
TEST_F(LogScanTest, FindsTheNewestOfEachKeyInTheFilesAndInTheStage) {
    it.append(2, 8, 5);
    it.append(1, 8, 6);
    it.flood();
    it.append(1, 8, 6);
    begin();
    ASSERT_TRUE(run());
    EXPECT_EQ(newest_of(5), 2U);
    EXPECT_EQ(newest_of(6), 304U);
    EXPECT_FALSE(scan.has_gap() || shown->replica.has_slotless_keys);
    EXPECT_FALSE(it.self.log().stage().journal->is_replaying(it.node.self() + 1));
}

// Guards R31.
TEST_F(LogScanTest, LeavesAKeyThatHasHadANewerMessageMeanwhile) {
    it.append(2, 8, 5);
    begin();
    ASSERT_EQ(it.node.publishing.writer.make_room(*shown, 8, 5), Refusal::none);
    shown->writer.commit_keyed(protocol::topics::RecordWord::of(8, true), 5);
    ASSERT_TRUE(run());
    EXPECT_EQ(newest_of(5), 3U);
}

TEST_F(LogScanTest, NotesAMessageThatIsTooLongForASlotAndAKeyTooMany) {
    it.append(1, 200, 5);
    for (const std::uint64_t key : {6U, 7U, 8U, 6U}) {
        it.append(1, 8, key);
    }
    begin();
    ASSERT_TRUE(run());
    EXPECT_TRUE(shown->replica.has_slotless_keys);
    EXPECT_EQ(newest_of(5) + newest_of(8), 0U);
    EXPECT_EQ(newest_of(6), 5U);
}

TEST_F(LogScanTest, ReadsLittleAtATimeAndGoesOnInTheNextStageUpToATruncation) {
    it.append(50, 1000);
    it.append(4, 8, 5);
    begin();
    EXPECT_TRUE(scan.step(nullptr));
    scan.detach(53);
    it.self.log().change({{LoneReplica::kEpoch + 1, 53}});
    it.settle();
    EXPECT_FALSE(scan.step(&*shown));
    it.append(2, 8, 5);
    scan.attach(it.self.log().stage(), it.node.self());
    ASSERT_TRUE(run());
    EXPECT_EQ(newest_of(5), 52U);
    EXPECT_FALSE(scan.has_gap());
}

// Guards R31.
TEST_F(LogScanTest, HasAGapAfterRetention) {
    it.append(1, 8, 5);
    it.flood();
    it.append(1, 8, 6);
    ASSERT_GT(it.retire(), 1U);
    begin();
    ASSERT_TRUE(run());
    EXPECT_TRUE(scan.has_gap());
    EXPECT_EQ(newest_of(5), 0U);
    EXPECT_EQ(newest_of(6), 302U);
}

// Guards R37.
TEST_F(LogScanTest, WaitsAtAHoleAndHasAGapOnceThatIsGivenUp) {
    it.self.log().change({{LoneReplica::kEpoch + 1, 4}});
    it.settle();
    it.append(1, 8, 5);
    begin();
    EXPECT_FALSE(run() || scan.has_gap());
    it.self.log().holes().set_given_up({{1, 4}});
    it.pass(Duration::s(1));
    ASSERT_TRUE(run());
    EXPECT_TRUE(scan.has_gap());
    EXPECT_EQ(newest_of(5), 4U);
}

}  // namespace
}  // namespace bowline::topics::replicas::test
