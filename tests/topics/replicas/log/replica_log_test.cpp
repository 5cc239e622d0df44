#include "topics/replicas/log/replica_log.hpp"

#include <cstdint>
#include <string>
#include <utility>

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

// Guards R41.
TEST(ReplicaLog, AFailedCheckStopsItAndKeepsItsFiles) {
    const std::pair<Epoch, const char*> wrong[] = {{{LoneReplica::kEpoch + 1, 3}, "remove a committed message"},
                                                   {{LoneReplica::kEpoch - 1, 6}, "an older epoch would follow"}};
    for (const auto& [step, why] : wrong) {
        LoneReplica it;
        it.write_three_batches();
        ReplicaLog& log = it.self.log();
        log.show(it.now, 3);
        log.change({step});
        it.settle();
        EXPECT_TRUE(log.has_failed() && !log.is_ready() && !log.shown().is_open());
        EXPECT_NE(log.trouble().find(why), std::string::npos);
        EXPECT_NE(it.logged.find(why), std::string::npos);
        EXPECT_EQ(it.files().writer.lock()->end(), 10U);
    }
}

// Guards R44.
TEST(ReplicaLog, IsWholeFromBehindItsLastGapOrWhatRetentionHasRemoved) {
    LoneReplica it(100'000);
    it.write_three_batches();
    EXPECT_EQ(it.self.log().whole_from(), 1U);
    it.self.log().change({{LoneReplica::kEpoch, 10}, {LoneReplica::kEpoch, 20}});
    it.settle();
    EXPECT_EQ(it.self.log().whole_from(), 20U);
    it.flood();
    const std::uint64_t oldest = it.retire();
    ASSERT_GT(oldest, 20U);
    EXPECT_EQ(it.self.log().whole_from(), oldest);
}

}  // namespace
}  // namespace bowline::topics::replicas::test
