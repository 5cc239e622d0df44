#include "topics/subscribe/replica_choice.hpp"

#include <gtest/gtest.h>

#include "../lone_parts.hpp"

namespace bowline::topics::test {
namespace {

using ReplicaChoiceTest = SubscriberPartsTest;

TEST_F(ReplicaChoiceTest, OpensAReplicaAndTellsThatItHasNoLeader) {
    const Feed& feed = offered({}, protocol::topics::kOfferReplicated | protocol::topics::kOfferJournaled);
    EXPECT_EQ(sent(), Sent{});
    side.replicas.serve(now);
    EXPECT_EQ(sent(), Sent{FrameKind::open});
    side.replicas.serve(now + LeaderWatch::kFirstPatience);
    EXPECT_EQ(told(), Kinds{Item::Kind::leader_down});
    side.replicas.on_lead(kSelf, LeadFrame{.epoch = 7, .leader_epoch = 2});
    side.replicas.serve(now + LeaderWatch::kFirstPatience);
    EXPECT_EQ(told(), Kinds{Item::Kind::leader_up});
    EXPECT_TRUE(side.replicas.leader_of(feed).has_leader());
}

}  // namespace
}  // namespace bowline::topics::test
