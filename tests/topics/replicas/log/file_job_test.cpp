#include "topics/replicas/log/file_job.hpp"

#include <optional>

#include <gtest/gtest.h>

#include "../lone_replica.hpp"

namespace bowline::topics::replicas::test {
namespace {

/// Work that gives that value, and counts its calls.
FileJob<int>::Work work_giving(journal::Outcome<int> outcome, int& calls) {
    return [outcome, &calls](journal::Disk& /*disk*/, journal::Writer& /*writer*/) {
        ++calls;
        return outcome;
    };
}

TEST(FileJob, GivesItsOutcomeOnceAfterTheJournalsThreadHasRung) {
    LoneReplica it;
    int calls = 0;
    FileJob<int> job;
    EXPECT_FALSE(job.take());
    job.start(it.files(), work_giving(7, calls));
    EXPECT_FALSE(job.take() || it.node.agenda.journal_bells().has_news);
    it.run_jobs();
    EXPECT_TRUE(job.is_running() && it.node.agenda.journal_bells().has_news);
    const std::optional<journal::Outcome<int>> outcome = job.take();
    ASSERT_TRUE(outcome && *outcome);
    EXPECT_EQ(**outcome, 7);
    EXPECT_FALSE(job.is_running() || job.take());
}

TEST(FileJob, IsNotTriedAgainEvenAfterAFaultThatMayPass) {
    LoneReplica it;
    int calls = 0;
    FileJob<int> job;
    job.start(it.files(), work_giving(journal::Fault{journal::Fault::Kind::busy, "busy"}, calls));
    it.settle();
    EXPECT_EQ(calls, 1);
    const std::optional<journal::Outcome<int>> outcome = job.take();
    EXPECT_TRUE(outcome && outcome->is(journal::Fault::Kind::busy));
}

TEST(FileJob, WorkThatIsReplacedOrAbandonedIsDoneButItsOutcomeIsDropped) {
    LoneReplica it;
    int calls = 0;
    FileJob<int>().start(it.files(), work_giving(1, calls));
    FileJob<int> job;
    job.start(it.files(), work_giving(2, calls));
    it.run_jobs();
    job.start(it.files(), work_giving(3, calls));
    EXPECT_FALSE(job.take());
    it.run_jobs();
    EXPECT_EQ(calls, 3);
    const std::optional<journal::Outcome<int>> outcome = job.take();
    EXPECT_TRUE(outcome && *outcome && **outcome == 3);
}

TEST(FileJob, WakesTheJournalUnlessTheHostDefersWork) {
    int wakes = 0;
    int calls = 0;
    LoneReplica it;
    it.node.host.wake = [&wakes] { ++wakes; };
    for (const bool defers : {false, true}) {
        it.node.host.defers_work = defers;
        FileJob<int>().start(it.files(), work_giving(1, calls));
        EXPECT_EQ(wakes, 1);
    }
}

}  // namespace
}  // namespace bowline::topics::replicas::test
