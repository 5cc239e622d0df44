#include "topics/journal/job_queues.hpp"

#include <atomic>
#include <string>

#include <gtest/gtest.h>

namespace bowline::topics::journaling {
namespace {

TEST(JobQueues, AJobThatMustBeRepeatedHoldsUpOnlyItsOwnLog) {
    std::atomic<bool> has_jobs = false;
    JobQueues jobs(has_jobs);
    journal::TaskRunner runner;
    std::string calls;
    bool is_blocked = true;
    for (const char name : {'1', '2', '3', '4'}) {
        jobs.post(name <= '2' ? "a" : "b", [&, name] {
            calls += name;
            return name != '1' || !is_blocked;
        });
    }
    EXPECT_TRUE(jobs.run(runner));
    EXPECT_FALSE(jobs.run(runner));
    EXPECT_EQ(calls, "1341");
    EXPECT_TRUE(has_jobs);
    is_blocked = false;
    EXPECT_TRUE(jobs.run(runner));
    EXPECT_EQ(calls, "134112");
    EXPECT_FALSE(has_jobs);
}

}  // namespace
}  // namespace bowline::topics::journaling
