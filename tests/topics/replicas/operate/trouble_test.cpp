#include "topics/replicas/operate/trouble.hpp"

#include <string>

#include <gtest/gtest.h>

#include "../lone_replica.hpp"

namespace bowline::topics::replicas::test {
namespace {

TEST(Trouble, IsReportedOnlyOnceItHasLasted) {
    LoneReplica it;
    ReplicaSet set(it.self);
    RecordKeeper keeper(it.self, set);
    const Repair repair(it.node, it.self.settings(), it.self.log());
    const Follower follower(it.self, set);
    const Snapshots snapshots(it.self, set);
    const Fitness fitness(it.self, set, keeper);
    Trouble trouble(it.self, set, keeper, follower, repair, snapshots, fitness);
    keeper.on_answer(it.now, {.topic = "orders", .error = "unreachable"});
    trouble.report();
    EXPECT_EQ(trouble.reported(), "");
    it.pass(Duration::s(1));
    trouble.report();
    EXPECT_TRUE(trouble.reported().ends_with("unreachable"));
    EXPECT_TRUE(it.logged.ends_with("unreachable\n"));
    trouble.check_invariants();
}

/// A replica that has no leader.
struct TroubleAdvice : testing::Test {
    void hear(PeerIndex peer, Status status) {
        status.settings = set.settings_hash();
        it.hear(set, peer, status);
    }
    [[nodiscard]] bool says(const char* words) const { return trouble.present().find(words) != std::string::npos; }

    LoneReplica it;
    ReplicaSet set{it.self};
    RecordKeeper keeper{it.self, set};
    const Repair repair{it.node, it.self.settings(), it.self.log()};
    const Follower follower{it.self, set};
    const Snapshots snapshots{it.self, set};
    const Fitness fitness{it.self, set, keeper};
    Trouble trouble{it.self, set, keeper, follower, repair, snapshots, fitness};
};

TEST_F(TroubleAdvice, WithoutARecordIsToForceTheLeaderOnceAllAreHeard) {
    it.begin_epoch();
    keeper.on_answer(it.now, {.topic = "orders"});
    hear(LoneReplica::kB, LoneReplica::ack(0, Status::kLeads | Status::kLacksRecord));
    EXPECT_TRUE(says("does not hear 'c'") && !says("force-leader"));
    hear(LoneReplica::kC, LoneReplica::ack(0, 0));
    EXPECT_TRUE(says("'c' has not read one yet") && !says("journal away"));
    hear(LoneReplica::kC, LoneReplica::ack(0, Status::kLacksRecord));
    EXPECT_TRUE(says("run `bowline ctl force-leader orders` on the leader, 'b'"));
    keeper.ask(LoneReplica::record_of(keeper));
    EXPECT_FALSE(says("force-leader"));
}

TEST_F(TroubleAdvice, IsNotToForceWhileAReplicaCanTakeOver) {
    it.store(keeper, LoneReplica::record_of(keeper));
    hear(LoneReplica::kB, LoneReplica::ack(0, 0));
    EXPECT_FALSE(says("force-leader"));
    keeper.ask(LoneReplica::record_of(keeper));
    EXPECT_TRUE(says("waits for the record store"));
}

TEST_F(TroubleAdvice, IsToForceOnlyOnceTheOthersAndTheStoreHaveConfirmedALoss) {
    Record record = LoneReplica::record_of(keeper);
    record.in_sync = {{"b", LoneReplica::kCopy + 1}};
    it.store(keeper, record);
    EXPECT_TRUE(says("have refused this node") && !says("force-leader") && !says("has stopped"));
    hear(LoneReplica::kB, LoneReplica::ack(0, 0));
    EXPECT_TRUE(says("force-leader orders --discard-better-copy` on 'b'"));
    for (int second = 0; second != 6; ++second) {
        EXPECT_EQ(trouble.reported(), "");
        it.pass(Duration::s(1));
        hear(LoneReplica::kB, LoneReplica::ack(5, 0));
        if (second >= 4) {
            it.store(keeper, record);
        }
        trouble.report();
    }
    EXPECT_NE(trouble.reported().find("force-leader orders` on 'b'"), std::string::npos);
    it.pass(it.self.failover_after());
    trouble.report();
    EXPECT_EQ(trouble.reported(), "");
}

}  // namespace
}  // namespace bowline::topics::replicas::test
