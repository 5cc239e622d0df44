#include "topics/replicas/log/shown_topic.hpp"

#include <gtest/gtest.h>

#include "../lone_replica.hpp"

namespace bowline::topics::replicas::test {
namespace {

TEST(ShownTopic, HasOnlyWhatIsCommitted) {
    LoneReplica it;
    it.begin_epoch();
    it.append(5);
    ReplicaLog& log = it.self.log();
    log.show(it.now, 3);
    EXPECT_EQ(log.shown().last(), 3U);
    EXPECT_EQ(log.summary().number(), 3U);
    log.show(it.now, 5);
    EXPECT_EQ(log.shown().last(), 5U);
    log.shown().check_invariants();
    log.shown().close();
    EXPECT_FALSE(log.shown().is_open());
}

}  // namespace
}  // namespace bowline::topics::replicas::test
