#include "topics/replicas/repair/log_check.hpp"

#include <cstdint>
#include <string>

#include <gtest/gtest.h>

#include "../lone_replica.hpp"

namespace bowline::topics::replicas::test {
namespace {

class LogCheckTest : public testing::Test {
public:
    void SetUp() override { it.write_three_batches(); }

    std::string holes_below(std::uint64_t end) {
        check.begin(end);
        return finish();
    }
    /// Returns the holes, each with its first number and its end.
    std::string finish() {
        check.serve(it.files(), holes);
        for (steps = 0; steps != 10 && it.run_jobs(); ++steps) {
            check.serve(it.files(), holes);
        }
        EXPECT_FALSE(check.is_running());
        std::string all;
        for (const auto& [first, hole] : holes.take_found()) {
            all += (hole.is_damage ? "damaged " : "missing ") + std::to_string(first) + ".." +
                   std::to_string(hole.end) + ';';
        }
        return all;
    }

    LoneReplica it{100'000};
    Holes holes;
    LogCheck check;
    int steps = 0;
};

// Guards R37.
TEST_F(LogCheckTest, FindsDamageThatTheStageHidesButNothingFromItsEndOn) {
    EXPECT_EQ(holes_below(100), "");
    it.damage(5);
    EXPECT_EQ(holes_below(10), "damaged 4..7;");
    EXPECT_EQ(holes_below(6), "damaged 4..6;");
    EXPECT_EQ(holes_below(4), "");
    EXPECT_EQ(check.failure(), "");
}

TEST_F(LogCheckTest, WhatTheReplicaNeverHadIsNoDamage) {
    it.self.log().change({{LoneReplica::kEpoch + 1, 15}});
    it.settle();
    it.append(1);
    it.settle();
    EXPECT_EQ(holes_below(16), "missing 10..15;");
}

TEST_F(LogCheckTest, ReadsALongLogInStepsAndWhatRetentionRemovesMeanwhileIsNoHole) {
    it.flood();
    it.flood();
    check.begin(610);
    check.serve(it.files(), holes);
    it.run_jobs();
    ASSERT_GT(it.retire(), 300U);
    EXPECT_EQ(finish(), "");
    EXPECT_NE(steps, 0);
    EXPECT_EQ(check.failure(), "");
}

TEST_F(LogCheckTest, AFaultEndsItAndIsForgottenByTheNext) {
    it.disk.refuse_after(0, journal::Fault::Kind::busy);
    EXPECT_EQ(holes_below(10), "");
    EXPECT_NE(check.failure().find("busy"), std::string::npos);
    it.disk.stop_refusing();
    check.begin(10);
    EXPECT_EQ(check.failure(), "");
}

}  // namespace
}  // namespace bowline::topics::replicas::test
