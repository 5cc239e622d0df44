#include "topics/replicas/leader/commit.hpp"

#include <gtest/gtest.h>

#include "../lone_replica.hpp"

namespace bowline::topics::replicas::test {
namespace {

TEST(Commit, IsTheLeastAcknowledgementOfTheInSyncCopies) {
    LoneReplica it;
    ReplicaSet set(it.self);
    RecordKeeper keeper(it.self, set);
    it.store(keeper, LoneReplica::record_of(keeper));
    it.begin_epoch();
    it.self.set_leads(true);
    Fitness fitness(it.self, set, keeper);
    const CommitTimer timer(it.self, set, keeper, fitness);
    const InSyncSet in_sync(it.self, set, keeper, fitness, timer);
    Commit commit(it.self, set, keeper, in_sync);
    commit.begin_at(1);
    it.append(5);
    const auto after = [&](PeerIndex peer, const Status& status) {
        it.hear(set, peer, status);
        commit.serve();
        commit.check_invariants();
        return it.self.commit();
    };
    Status other_copy = LoneReplica::ack(5);
    ++other_copy.copy;
    EXPECT_EQ(after(LoneReplica::kB, LoneReplica::ack(9)), 0U);
    EXPECT_EQ(after(LoneReplica::kC, other_copy), 0U);
    EXPECT_EQ(after(LoneReplica::kC, LoneReplica::ack(5, 0)), 0U);
    EXPECT_EQ(after(LoneReplica::kC, LoneReplica::ack(3)), 3U);
    EXPECT_EQ(after(LoneReplica::kC, LoneReplica::ack(9)), 5U);
}

// Guards R42.
TEST(Commit, IsStalledByAFullDiskAndByAMessageThatHasWaitedForTheExpiry) {
    LoneReplica it;
    ReplicaSet set(it.self);
    RecordKeeper keeper(it.self, set);
    it.store(keeper, LoneReplica::record_of(keeper));
    it.begin_epoch();
    Fitness fitness(it.self, set, keeper);
    const CommitTimer timer(it.self, set, keeper, fitness);
    const InSyncSet in_sync(it.self, set, keeper, fitness, timer);
    Commit commit(it.self, set, keeper, in_sync);
    it.hear(set, LoneReplica::kB, LoneReplica::ack(0));
    it.hear(set, LoneReplica::kC, LoneReplica::ack(0, Status::kIsInEpoch | Status::kCannotStore));
    EXPECT_TRUE(commit.is_stalled(Duration::s(60)));
    it.hear(set, LoneReplica::kC, LoneReplica::ack(0));
    it.append(1);
    commit.time_last();
    it.pass(Duration::ms(20));
    EXPECT_TRUE(commit.is_stalled(Duration::ms(19)));
    EXPECT_FALSE(commit.is_stalled(Duration::ms(20)));
    it.self.raise_commit(1);
    EXPECT_FALSE(commit.is_stalled(Duration::ms(19)));
}

}  // namespace
}  // namespace bowline::topics::replicas::test
