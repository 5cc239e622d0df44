#include "topics/replicas/replica_set.hpp"

#include <cstdint>
#include <optional>
#include <vector>

#include <gtest/gtest.h>

#include "lone_replica.hpp"

namespace bowline::topics::replicas::test {
namespace {

TEST(ReplicaSet, HearsAReplicaUntilItHasBeenSilentForTheFailoverTime) {
    LoneReplica it;
    ReplicaSet set(it.self);
    it.hear(set, LoneReplica::kB, LoneReplica::ack(0));
    EXPECT_EQ(set.count_heard(), 2U);
    EXPECT_EQ(set.present({"b", LoneReplica::kCopy}), set.at(LoneReplica::kB));
    EXPECT_EQ(set.present({"b", LoneReplica::kCopy + 1}), nullptr);
    it.pass(it.self.failover_after());
    EXPECT_EQ(set.count_heard(), 1U);
    set.excuse(it.self.interval());
    EXPECT_EQ(set.count_heard(), 2U);
    set.check_invariants();
}

TEST(ReplicaSet, AFollowerTellsOnlyItsLeaderOfProgressBetweenHeartbeats) {
    LoneReplica it;
    ReplicaSet set(it.self);
    set.send(LoneReplica::ack(1), "", LoneReplica::kC);
    EXPECT_EQ(it.take_sent().size(), 2U);
    set.send(LoneReplica::ack(2), "", LoneReplica::kC);
    const auto sent = it.take_sent();
    ASSERT_EQ(sent.size(), 1U);
    EXPECT_EQ(sent[0].peer, LoneReplica::kC);
}

TEST(ReplicaSet, ACommitMarkWaitsOnlyForAFollowerWithoutSubscribers) {
    LoneReplica it;
    ReplicaSet set(it.self);
    it.self.set_leads(true);
    it.hear(set, LoneReplica::kB, LoneReplica::ack(2));
    it.hear(set, LoneReplica::kC, LoneReplica::ack(2, Status::kIsInEpoch | Status::kHasNoSubscribers));
    const auto told = [&](std::uint64_t mark) {
        set.send(LoneReplica::ack(mark, Status::kLeads), "", std::nullopt);
        std::vector<PeerIndex> peers;
        for (const LoneReplica::Sent& sent : it.take_sent()) {
            peers.push_back(sent.peer);
        }
        return peers;
    };
    EXPECT_EQ(told(0).size(), 2U);
    EXPECT_EQ(told(1), std::vector{LoneReplica::kB});
    EXPECT_EQ(told(2), std::vector{LoneReplica::kB});
    it.pass(it.self.slack());
    EXPECT_EQ(told(2), std::vector{LoneReplica::kC});
}

TEST(ReplicaSet, ReturnsThoseThatANewListLeavesOut) {
    LoneReplica it;
    ReplicaSet set(it.self);
    const auto removed = set.list({"a", "c"});
    ASSERT_EQ(removed.size(), 1U);
    EXPECT_EQ(removed[0].name, "b");
    EXPECT_EQ(set.in_sync_min(), 1U);
    set.check_invariants();
}

}  // namespace
}  // namespace bowline::topics::replicas::test
