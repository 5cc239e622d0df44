#include "topics/replicas/record/record_keeper.hpp"

#include <gtest/gtest.h>

#include "../lone_replica.hpp"

namespace bowline::topics::replicas::test {
namespace {

TEST(RecordKeeper, TreatsAnOlderRecordAsLost) {
    LoneReplica it;
    ReplicaSet set(it.self);
    RecordKeeper keeper(it.self, set);
    const Record older = LoneReplica::record_of(keeper);
    it.store(keeper, older);
    it.store(keeper, LoneReplica::record_of(keeper));
    EXPECT_TRUE(keeper.has_won());
    it.store(keeper, older);
    EXPECT_TRUE(keeper.lacks_record());
    EXPECT_EQ(keeper.record()->version, 2U);
    keeper.check_invariants();
}

TEST(RecordKeeper, AsksOneThingAtATimeAndPausesAfterAnError) {
    LoneReplica it;
    ReplicaSet set(it.self);
    RecordKeeper keeper(it.self, set);
    keeper.read_if_due();
    keeper.read_if_due();
    keeper.on_answer(it.now, {.topic = "orders", .error = "unreachable"});
    keeper.read_if_due();
    EXPECT_EQ(it.requests.size(), 1U);
    it.pass(it.self.interval());
    keeper.read_if_due();
    EXPECT_EQ(it.requests.size(), 2U);
}

}  // namespace
}  // namespace bowline::topics::replicas::test
