#include "topics/replicas/operate/trouble.hpp"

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
    Trouble trouble(it.self, set, keeper, follower, repair, snapshots);
    keeper.on_answer(it.now, {.topic = "orders", .error = "unreachable"});
    trouble.report();
    EXPECT_EQ(trouble.reported(), "");
    it.pass(Duration::s(1));
    trouble.report();
    EXPECT_TRUE(trouble.reported().ends_with("unreachable"));
    EXPECT_TRUE(it.logged.ends_with("unreachable\n"));
    trouble.check_invariants();
}

TEST(Trouble, AFollowerWithoutARecordAdvisesToForceItsLeader) {
    LoneReplica it;
    it.begin_epoch();
    ReplicaSet set(it.self);
    RecordKeeper keeper(it.self, set);
    const Repair repair(it.node, it.self.settings(), it.self.log());
    const Follower follower(it.self, set);
    const Snapshots snapshots(it.self, set);
    const Trouble trouble(it.self, set, keeper, follower, repair, snapshots);
    it.pass({});
    keeper.on_answer(it.now, {.topic = "orders"});
    Status leading = LoneReplica::ack(0, Status::kLeads | Status::kLacksRecord);
    leading.settings = set.settings_hash();
    it.hear(set, LoneReplica::kB, leading);
    EXPECT_EQ(trouble.present(),
              "its record is lost, and the leader goes on, but no other can take over; start replica 'c', or else run "
              "`bowline ctl force-leader orders` on the leader, 'b'");
}

}  // namespace
}  // namespace bowline::topics::replicas::test
