#include "topics/replicas/replica_set.hpp"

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
