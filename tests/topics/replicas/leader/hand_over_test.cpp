#include "topics/replicas/leader/hand_over.hpp"

#include <gtest/gtest.h>

#include "../lone_replica.hpp"

namespace bowline::topics::replicas::test {
namespace {

TEST(HandOver, AStoppingLeaderAsksTheFollowerWhoseLogIsFurthest) {
    LoneReplica it;
    ReplicaSet set(it.self);
    RecordKeeper keeper(it.self, set);
    it.store(keeper, LoneReplica::record_of(keeper));
    it.begin_epoch();
    it.self.set_leads(true);
    const Repair repair(it.node, it.self.settings(), it.self.log());
    const Fitness fitness(it.self, set, keeper);
    HandOver hand_over(it.self, set, keeper, repair, fitness);
    hand_over.begin_leading(it.now);
    it.hear(set, LoneReplica::kB, LoneReplica::ack(1));
    it.hear(set, LoneReplica::kC, LoneReplica::ack(2));
    hand_over.serve(Status::kHasSubmitters, false);
    EXPECT_EQ(hand_over.successor(), "");
    it.self.begin_stop();
    hand_over.serve(Status::kHasSubmitters, false);
    EXPECT_EQ(hand_over.successor(), "c");
    hand_over.check_invariants();
}

}  // namespace
}  // namespace bowline::topics::replicas::test
