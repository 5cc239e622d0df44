#include "topics/replicas/log/replica_log.hpp"

#include <gtest/gtest.h>

#include "../lone_replica.hpp"

namespace bowline::topics::replicas::test {
namespace {

TEST(ReplicaLog, ANewEpochTruncatesFromItsFirstNumber) {
    LoneReplica it;
    it.begin_epoch();
    it.append(5);
    ReplicaLog& log = it.self.log();
    log.change({{LoneReplica::kEpoch + 1, 4}});
    EXPECT_FALSE(log.is_ready());
    it.settle();
    ASSERT_TRUE(log.is_ready());
    EXPECT_EQ(log.next(), 4U);
    EXPECT_EQ(log.epoch(), LoneReplica::kEpoch + 1);
    EXPECT_EQ(log.truncations(), 1U);
}

}  // namespace
}  // namespace bowline::topics::replicas::test
