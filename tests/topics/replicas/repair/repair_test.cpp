#include "topics/replicas/repair/repair.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "../lone_replica.hpp"

namespace bowline::topics::replicas::test {
namespace {

/// The messages 4 to 6 of 9 are damaged.
class RepairTest : public testing::Test {
public:
    using Kind = RepairAnswer::Kind;

    void SetUp() override {
        it.write_three_batches();
        it.damage(5);
    }

    /// As a replay does. Returns the number with which that goes on.
    std::uint64_t meet(std::uint64_t first = 4, std::uint64_t end = 7, bool is_damage = true) {
        return it.self.log().files().holes->meet({first, end, is_damage});
    }
    /// Whom it asks after that time, and for which range.
    std::string asks_after(Duration time = {}) {
        it.pass(time);
        for (int turn = 0; turn != 3; ++turn) {
            repair.serve(it.now, sources);
            repair.check_invariants();
            it.run_jobs();
        }
        std::string all;
        for (const LoneReplica::Sent& sent : it.take_sent()) {
            serial = sent.words.at(0);
            all += std::string(it.node.name_of(sent.peer)) + ' ' + std::to_string(sent.words.at(1)) + ".." +
                   std::to_string(sent.words.at(2));
        }
        return all;
    }
    /// To the last request. Its messages are empty.
    bool answer(PeerIndex peer, Kind kind, std::uint64_t count) {
        RepairAnswer said{kind, {.count = count}};
        said.patch.records.resize(kind == Kind::messages ? 4 * count : 0);
        for (std::size_t at = 0; at != said.patch.records.size(); at += 4) {
            protocol::wire::store_le32(&said.patch.records[at], protocol::topics::RecordWord::of(0, false).value);
        }
        return repair.on_answer(it.now, peer, it.whole<RepairFrame>(serial, said.encode()));
    }
    std::string asks_after(PeerIndex peer, Kind kind, std::uint64_t count) {
        EXPECT_TRUE(answer(peer, kind, count));
        return asks_after();
    }
    std::string first_asks() {
        EXPECT_EQ(meet(), 4U);
        return asks_after();
    }

    LoneReplica it;
    const Duration wait = it.self.settings().repair_wait;
    std::vector<Repair::Source> sources{{"b", LoneReplica::kB, it.now}, {"c", LoneReplica::kC, it.now}};
    Repair repair{it.node, it.self.settings(), it.self.log()};
    std::uint64_t serial = 0;
};

// Guards R41.
TEST_F(RepairTest, ACheckAsksOneReplicaAfterTheOtherUntilTheFilesAreWhole) {
    EXPECT_FALSE(repair.has_work());
    repair.check();
    EXPECT_EQ(asks_after(), "b 4..7");
    EXPECT_EQ(asks_after(LoneReplica::kB, Kind::lacks, 3), "c 4..7");
    EXPECT_EQ(asks_after(LoneReplica::kC, Kind::messages, 1), "b 5..7");
    EXPECT_EQ(asks_after(LoneReplica::kB, Kind::messages, 2), "");
    EXPECT_TRUE(it.logged.ends_with("has repaired all damage\n")) << it.logged;
    EXPECT_FALSE(repair.has_work());
    repair.check();
    EXPECT_EQ(asks_after(), "");
    EXPECT_TRUE(it.logged.ends_with("has found no damage\n")) << it.logged;
    EXPECT_EQ(repair.damages(), 1U);
    EXPECT_EQ(it.self.log().last(), 9U);
}

// Guards R37.
TEST_F(RepairTest, GivesUpOnlyWhatAllLackAndAsksForThatAgainLater) {
    EXPECT_EQ(first_asks(), "b 4..7");
    EXPECT_EQ(asks_after(LoneReplica::kB, Kind::damaged, 2), "c 4..6");
    EXPECT_EQ(asks_after(LoneReplica::kC, Kind::lacks, 2), "b 6..7");
    EXPECT_EQ(asks_after(LoneReplica::kB, Kind::messages, 1), "");
    EXPECT_EQ(meet(), 6U);
    EXPECT_TRUE(repair.trouble().starts_with("messages 4 to 5 are damaged or missing on every replica"));
    EXPECT_EQ(asks_after(wait - Duration::ns(1)), "");
    EXPECT_EQ(asks_after(Duration::ns(1)), "b 4..6");
    EXPECT_EQ(asks_after(LoneReplica::kB, Kind::messages, 2), "");
    EXPECT_EQ(repair.trouble(), "");
    EXPECT_EQ(meet(), 4U);
}

// Guards R37.
TEST_F(RepairTest, WaitsForAReplicaThatIsAwayButNotForEver) {
    sources[0].peer.reset();
    EXPECT_EQ(first_asks(), "c 4..7");
    EXPECT_EQ(asks_after(LoneReplica::kC, Kind::lacks, 3), "");
    EXPECT_TRUE(repair.is_waiting());
    EXPECT_TRUE(repair.trouble().ends_with("subscribers wait; start or upgrade 'b', which may have them"));
    EXPECT_EQ(meet(), 4U);
    EXPECT_EQ(asks_after(wait), "c 4..7");
    EXPECT_EQ(asks_after(LoneReplica::kC, Kind::lacks, 3), "");
    EXPECT_FALSE(repair.is_waiting());
    EXPECT_EQ(meet(), 7U);
    EXPECT_EQ(repair.damages(), 1U);
    sources[0].peer = LoneReplica::kB;
    repair.try_again();
    EXPECT_EQ(asks_after(), "b 4..7");
}

TEST_F(RepairTest, PassesOverASilentReplicaAndTakesOnlyTheAnswerThatIsDue) {
    EXPECT_EQ(first_asks(), "b 4..7");
    EXPECT_EQ(asks_after(wait / 4 - Duration::ns(1)), "");
    EXPECT_EQ(asks_after(Duration::ns(1)), "c 4..7");
    EXPECT_EQ(asks_after(LoneReplica::kB, Kind::messages, 1), "");
    repair.on_new_stream(LoneReplica::kC);
    EXPECT_EQ(asks_after(), "b 4..7");
    --serial;
    EXPECT_EQ(asks_after(LoneReplica::kB, Kind::messages, 1), "");
    ++serial;
    EXPECT_FALSE(answer(LoneReplica::kB, Kind::messages, 4));
    EXPECT_FALSE(answer(LoneReplica::kB, Kind::lacks, 0));
    EXPECT_EQ(asks_after(LoneReplica::kB, Kind::messages, 1), "b 5..7");
}

TEST_F(RepairTest, WhatItNeverHadIsGivenUpForGoodOnceAnotherHasRetiredIt) {
    meet(4, 7, false);
    EXPECT_EQ(asks_after(), "b 4..7");
    EXPECT_EQ(asks_after(LoneReplica::kB, Kind::retired, 3), "");
    EXPECT_EQ(meet(), 7U);
    repair.try_again();
    EXPECT_EQ(asks_after(wait * 2), "");
    EXPECT_EQ(repair.trouble() + it.logged, "");
}

TEST_F(RepairTest, TellsOfAFullDiskAndFetchesTheMessagesAgain) {
    EXPECT_EQ(first_asks(), "b 4..7");
    it.disk.refuse_after(0, journal::Fault::Kind::full);
    EXPECT_EQ(asks_after(LoneReplica::kB, Kind::messages, 3), "");
    EXPECT_TRUE(repair.trouble().starts_with("this replica cannot store")) << repair.trouble();
    it.disk.stop_refusing();
    EXPECT_EQ(asks_after(it.self.failover_after()), "b 4..7");
    EXPECT_EQ(asks_after(LoneReplica::kB, Kind::messages, 3), "");
    EXPECT_FALSE(repair.has_work());
}

// Guards R41.
TEST_F(RepairTest, ATruncationVoidsTheHolesAndARequestStaysWithinAnEpochAndTheLog) {
    EXPECT_EQ(first_asks(), "b 4..7");
    it.self.log().change({{LoneReplica::kEpoch + 1, 8}});
    it.settle();
    it.append(2);
    EXPECT_EQ(asks_after(), "");
    EXPECT_FALSE(repair.has_work());
    meet(4, 100);
    EXPECT_EQ(asks_after(), "b 4..8");
    EXPECT_EQ(asks_after(LoneReplica::kB, Kind::messages, 4), "b 8..10");
}

}  // namespace
}  // namespace bowline::topics::replicas::test
