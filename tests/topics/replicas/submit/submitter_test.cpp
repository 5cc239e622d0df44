#include "topics/replicas/submit/submitter.hpp"

#include <cstdint>

#include <gtest/gtest.h>

#include "../lone_replica.hpp"

namespace bowline::topics::replicas::test {
namespace {

TEST(Submitter, GoesOnBehindTheLastMessageOfItsName) {
    LoneReplica it;
    Submitter submitter(it.node, it.add_submissions());
    const std::uint64_t run = it.take_sent().at(0).words.at(0);
    EXPECT_TRUE(submitter.on_frame(LoneReplica::kB, it.frame(FrameKind::resume, {run, 3, run + 2, 40, 0})));
    EXPECT_EQ(submitter.first(), 41U);
    EXPECT_EQ(it.take_sent().at(0).words, (LoneReplica::Words{3, 41}));
    EXPECT_FALSE(submitter.on_frame(LoneReplica::kB, it.frame(FrameKind::committed, {run, 41})));
    EXPECT_EQ(submitter.committed(), 40U);
    submitter.check_invariants();
}

}  // namespace
}  // namespace bowline::topics::replicas::test
