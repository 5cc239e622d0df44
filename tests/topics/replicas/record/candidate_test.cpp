#include "topics/replicas/record/candidate.hpp"

#include <gtest/gtest.h>

#include "../lone_replica.hpp"

namespace bowline::topics::replicas::test {
namespace {

TEST(Candidate, CreatesTheRecordOnlyWhenAllReplicasLackOne) {
    LoneReplica it;
    ReplicaSet set(it.self);
    RecordKeeper keeper(it.self, set);
    const Fitness fitness(it.self, set, keeper);
    Candidate candidate(it.self, set, keeper, fitness);
    it.settle();
    keeper.on_answer(it.now, {.topic = "orders"});
    for (const PeerIndex peer : {LoneReplica::kB, LoneReplica::kC}) {
        EXPECT_TRUE(it.requests.empty());
        it.hear(set, peer, {.flags = Status::kLacksRecord, .settings = set.settings_hash(), .log_end = 1});
        candidate.serve(it.now);
    }
    ASSERT_EQ(it.requests.size(), 1U);
    EXPECT_EQ(it.requests[0].wanted->in_sync.size(), 3U);
}

TEST(Candidate, ClaimsAfterTheLeadersSilenceIfItHearsEnoughReplicas) {
    LoneReplica it;
    ReplicaSet set(it.self);
    RecordKeeper keeper(it.self, set);
    const Fitness fitness(it.self, set, keeper);
    Candidate candidate(it.self, set, keeper, fitness);
    it.store(keeper, LoneReplica::record_of(keeper));
    it.begin_epoch();
    const Time heard_at = it.now;
    it.pass(it.self.failover_after());
    candidate.serve(heard_at);
    EXPECT_TRUE(it.requests.empty());
    it.hear(set, LoneReplica::kC, LoneReplica::ack(0));
    candidate.serve(heard_at);
    ASSERT_EQ(it.requests.size(), 1U);
    EXPECT_EQ(it.requests[0].wanted->epoch, LoneReplica::kEpoch + 1);
    EXPECT_FALSE(it.requests[0].wanted->is_in_sync({"b", LoneReplica::kCopy}));
    candidate.check_invariants();
}

// Guards R45.
TEST(Candidate, ClaimsOnlyIfEveryTopicOfItsGroupAllowsIt) {
    LoneReplica it;
    LoneReplica second;
    ReplicaSet set(it.self);
    ReplicaSet second_set(second.self);
    RecordKeeper keeper(it.self, set);
    RecordKeeper second_keeper(second.self, second_set);
    const Fitness fitness(it.self, set, keeper);
    Candidate candidate(it.self, set, keeper, fitness);
    const Fitness second_fitness(second.self, second_set, second_keeper);
    Candidate second_candidate(second.self, second_set, second_keeper, second_fitness);
    candidate.join(second_candidate);
    it.store(keeper, LoneReplica::record_of(keeper));
    it.begin_epoch();
    second.begin_epoch();
    candidate.set_asked(true);
    second_set.on_status(second.now, LoneReplica::kC, LoneReplica::ack(1),
                         CommitPoint{kEpochsPerHistory, 1, LoneReplica::kEpoch});
    candidate.serve(it.now);
    EXPECT_TRUE(it.requests.empty());
    second.append(1);
    candidate.serve(it.now);
    EXPECT_EQ(it.requests.size(), 1U);
}

}  // namespace
}  // namespace bowline::topics::replicas::test
