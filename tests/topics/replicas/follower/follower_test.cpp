#include "topics/replicas/follower/follower.hpp"

#include <gtest/gtest.h>

#include "../lone_replica.hpp"

namespace bowline::topics::replicas::test {
namespace {

TEST(Follower, AcknowledgesOnlyOnceItsLogHasTheLeadersEpoch) {
    LoneReplica it;
    ReplicaSet set(it.self);
    Follower follower(it.self, set);
    it.settle();
    it.self.enter_epoch(LoneReplica::kEpoch);
    it.hear(set, LoneReplica::kB, LoneReplica::ack(0, Status::kLeads | Status::kIsInEpoch));
    follower.on_leader(it.now, LoneReplica::kB);
    follower.serve();
    EXPECT_EQ(it.take_sent().at(0).words, (LoneReplica::Words{1, kFollowState}));

    // The serial and the size; one epoch; a summary of no messages, one history and no submitters.
    EXPECT_TRUE(follower.on_frame(
        it.piece<ReplicaStateFrame>({1, 72, 1, LoneReplica::kEpoch, 1, 0, 0, 1, kEpochsPerHistory, 1, 0})));
    follower.serve();
    EXPECT_FALSE(follower.is_following_log());
    it.settle();
    follower.serve();
    EXPECT_TRUE(follower.is_following_log());
    EXPECT_EQ(it.take_sent().at(0).words, (LoneReplica::Words{2, 1}));

    EXPECT_TRUE(follower.on_frame(it.frame(ReplicaStartFrame{.serial = 2, .first = 1, .log = 9})));
    EXPECT_TRUE(follower.reads(LoneReplica::kB, 9));
    follower.check_invariants();
    follower.stop();
    EXPECT_EQ(it.take_sent().at(0).words, (LoneReplica::Words{3, kFollowNothing}));
}

}  // namespace
}  // namespace bowline::topics::replicas::test
