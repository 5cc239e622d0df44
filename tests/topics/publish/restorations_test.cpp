#include "topics/publish/restorations.hpp"

#include <cstdint>
#include <optional>

#include <gtest/gtest.h>

#include "../replicas/lone_replica.hpp"

namespace bowline::topics::replicas::test {
namespace {

/// A replica's topic has room for 8 keys.
class RestorationsTest : public testing::Test {
public:
    void SetUp() override { it.begin_epoch(); }

    void retire(std::uint64_t key) {
        ASSERT_EQ(it.node.publishing.writer.make_room_to_retire(log.stage(), 0), Refusal::none);
        it.node.publishing.writer.retire(log.stage(), key, {}, 0);
    }
    void commit() {
        for (int turn = 0; turn != 100 && log.shown().last() != log.last(); ++turn) {
            it.settle();
            log.show(it.now, log.last());
        }
    }
    /// As after a restart: a new topic begins behind all messages so far.
    void reopen() {
        commit();
        log.shown().close();
        it.settle();
        log.show(it.now, log.last());
    }
    /// Returns whether it has ended.
    bool run() {
        for (int turn = 0; turn != 30 && shown().replica.is_restoring; ++turn) {
            it.settle();
        }
        return !shown().replica.is_restoring;
    }
    [[nodiscard]] Topic& shown() const { return *it.node.publishing.table.topics().at(0); }
    /// 0 if the key has no slot.
    [[nodiscard]] std::uint64_t newest_of(std::uint64_t key) const {
        const std::optional<std::uint32_t> slot = shown().writer.find_slot(key);
        return slot ? shown().writer.view().number_in(*slot) : 0;
    }
    /// More than the stage holds, in messages that the shown topic can take.
    void flood() {
        for (int round = 0; round != 6; ++round) {
            it.append(50, 900);
            it.settle();
        }
    }

    LoneReplica it{100'000};
    ReplicaLog& log = it.self.log();
};

// Guards R31.
TEST_F(RestorationsTest, FindsTheNewestOfEachKeyWhileTheTopicIsOffered) {
    it.append(2, 8, 5);
    it.append(1, 8, 6);
    it.append(50, 900);
    it.append(1, 8, 6);
    reopen();
    EXPECT_TRUE(shown().replica.is_restoring && !shown().replica.is_withheld);
    ASSERT_TRUE(run());
    EXPECT_EQ(newest_of(5), 2U);
    EXPECT_EQ(newest_of(6), 54U);
    EXPECT_FALSE(shown().may_lack_values());
    EXPECT_TRUE(shown().writer.view().has_only_keyed(54, 55));
    EXPECT_FALSE(shown().journal->is_replaying(JournalLink::Reader::kRestorer));
}

// Guards R31, R48.
TEST_F(RestorationsTest, LeavesOutWhatIsRetiredOrReplacedBeforeOrMeanwhile) {
    for (std::uint64_t key = 1; key <= 100; ++key) {
        it.append(1, 8, key);
        if (key > 3) {
            retire(key);
        }
    }
    reopen();
    retire(1);
    it.append(1, 8, 2);
    log.show(it.now, log.last());
    ASSERT_TRUE(shown().replica.is_restoring && run());
    EXPECT_EQ(newest_of(2), log.last());
    EXPECT_EQ(newest_of(3), 3U);
    EXPECT_EQ(shown().writer.view().keys(), 2U);
    EXPECT_FALSE(shown().may_lack_values());
}

TEST_F(RestorationsTest, NotesAKeyTooMany) {
    for (std::uint64_t key = 1; key <= 9; ++key) {
        it.append(1, 8, key);
    }
    reopen();
    ASSERT_TRUE(run());
    EXPECT_TRUE(shown().replica.has_slotless_keys);
    EXPECT_EQ(newest_of(8), 8U);
    EXPECT_EQ(newest_of(9), 0U);
}

TEST_F(RestorationsTest, GoesOnInTheNextEpochAndEndsWithItsTopic) {
    it.append(4, 8, 5);
    reopen();
    reopen();
    log.change({{LoneReplica::kEpoch + 1, 5}});
    ASSERT_TRUE(run());
    EXPECT_EQ(newest_of(5), 4U);
}

// Guards R31.
TEST_F(RestorationsTest, MayLackValuesAfterRetention) {
    it.append(1, 8, 5);
    flood();
    it.append(1, 8, 6);
    commit();
    ASSERT_GT(it.retire(), 1U);
    reopen();
    ASSERT_TRUE(run());
    EXPECT_TRUE(shown().may_lack_values());
    EXPECT_EQ(newest_of(5), 0U);
    EXPECT_EQ(newest_of(6), 302U);
}

// Guards R37.
TEST_F(RestorationsTest, WaitsAtAHoleAndMayLackValuesOnceThatIsGivenUp) {
    it.append(3);
    commit();
    it.append(1, 8, 5);
    commit();
    it.damage(2);
    reopen();
    EXPECT_FALSE(run());
    log.files().holes->set_given_up({{1, 4}});
    it.pass(Duration::s(1));
    ASSERT_TRUE(run());
    EXPECT_TRUE(shown().may_lack_values());
    EXPECT_EQ(newest_of(5), 4U);
}

}  // namespace
}  // namespace bowline::topics::replicas::test
