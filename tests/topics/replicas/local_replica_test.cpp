#include "topics/replicas/local_replica.hpp"

#include <gtest/gtest.h>

#include "lone_replica.hpp"

namespace bowline::topics::replicas::test {
namespace {

TEST(LocalReplica, KeepsItsCommitMarkOnlyWithinAHistory) {
    LoneReplica it;
    it.self.enter_epoch(LoneReplica::kEpoch);
    it.self.raise_commit(5);
    it.self.raise_commit(3);
    it.self.enter_epoch(LoneReplica::kEpoch + 1);
    EXPECT_EQ(it.self.commit(), 5U);
    it.self.enter_epoch(LoneReplica::kEpoch + kEpochsPerHistory);
    EXPECT_EQ(it.self.commit(), 0U);
}

}  // namespace
}  // namespace bowline::topics::replicas::test
