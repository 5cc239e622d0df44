#include "topics/replicas/leader/leader.hpp"

#include <gtest/gtest.h>

#include "../lone_replica.hpp"

namespace bowline::topics::replicas::test {
namespace {

TEST(Leader, BeginsItsEpochAndTellsAFollowerWhenItStepsDown) {
    LoneReplica it;
    ReplicaSet set(it.self);
    RecordKeeper keeper(it.self, set);
    const Repair repair(it.node, it.self.settings(), it.self.log());
    Fitness fitness(it.self, set, keeper);
    Leader leader(it.self, set, keeper, repair, fitness, [] { return nullptr; });
    it.store(keeper, LoneReplica::record_of(keeper));
    it.settle();
    it.self.enter_epoch(LoneReplica::kEpoch);
    leader.begin(it.now);
    leader.serve(true);
    it.settle();
    ASSERT_TRUE(it.self.is_leading_log());
    EXPECT_FALSE(leader.on_follow(LoneReplica::kB, it.frame(FollowFrame{.serial = 3, .first = 2})));
    EXPECT_TRUE(leader.on_follow(LoneReplica::kB, it.frame(FollowFrame{.serial = 4, .first = 1})));
    EXPECT_EQ(it.take_sent().at(0).words, (LoneReplica::Words{4, 1}));
    leader.step_down();
    EXPECT_EQ(it.take_sent().at(0).words, (LoneReplica::Words{4, kFollowNothing}));
    leader.check_invariants();
}

}  // namespace
}  // namespace bowline::topics::replicas::test
