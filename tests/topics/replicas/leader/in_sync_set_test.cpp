#include "topics/replicas/leader/in_sync_set.hpp"

#include <cstdint>

#include <gtest/gtest.h>

#include "../lone_replica.hpp"

namespace bowline::topics::replicas::test {
namespace {

TEST(InSyncSet, EvictsSilentFollowersDownToTheMinimum) {
    LoneReplica it;
    ReplicaSet set(it.self);
    RecordKeeper keeper(it.self, set);
    it.store(keeper, LoneReplica::record_of(keeper));
    it.begin_epoch();
    it.self.set_leads(true);
    Fitness fitness(it.self, set, keeper);
    const CommitTimer timer(it.self, set, keeper, fitness);
    InSyncSet in_sync(it.self, set, keeper, fitness, timer);
    in_sync.begin_leading(it.now);
    in_sync.serve(0, true);
    EXPECT_TRUE(it.requests.empty());
    it.pass(it.self.failover_after());
    in_sync.serve(0, true);
    ASSERT_EQ(it.requests.size(), 1U);
    EXPECT_EQ(it.requests[0].wanted->in_sync.size(), 2U);
}

TEST(InSyncSet, AFollowerJoinsInTwoSteps) {
    LoneReplica it;
    ReplicaSet set(it.self);
    RecordKeeper keeper(it.self, set);
    it.store(keeper, LoneReplica::record_of(keeper));
    it.begin_epoch();
    it.self.set_leads(true);
    Record record = LoneReplica::record_of(keeper);
    record.in_sync.pop_back();
    it.store(keeper, record);
    Fitness fitness(it.self, set, keeper);
    const CommitTimer timer(it.self, set, keeper, fitness);
    InSyncSet in_sync(it.self, set, keeper, fitness, timer);
    in_sync.begin_leading(it.now);
    it.hear(set, LoneReplica::kB, LoneReplica::ack(5));
    it.append(5);
    it.self.raise_commit(3);
    in_sync.serve(0, true);
    it.self.raise_commit(5);
    for (const std::uint64_t number : {2U, 3U, 5U}) {
        it.hear(set, LoneReplica::kC, LoneReplica::ack(number));
        in_sync.serve(0, false);
        EXPECT_EQ(in_sync.joining().size(), number >= 3 ? 1U : 0U);
        EXPECT_EQ(in_sync.asked().size(), number == 5 ? 1U : 0U);
    }
    in_sync.check_invariants();
}

}  // namespace
}  // namespace bowline::topics::replicas::test
