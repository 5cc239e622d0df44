#include "topics/replicas/leader/submissions.hpp"

#include <gtest/gtest.h>

#include "../lone_replica.hpp"

namespace bowline::topics::replicas::test {
namespace {

TEST(Submissions, ResumesASubmitterOnlyAfterALaterRoundIsConfirmed) {
    LoneReplica it;
    ReplicaSet set(it.self);
    RecordKeeper keeper(it.self, set);
    it.store(keeper, LoneReplica::record_of(keeper));
    it.begin_epoch();
    it.self.set_leads(true);
    Fitness fitness(it.self, set, keeper);
    const CommitTimer timer(it.self, set, keeper, fitness);
    const InSyncSet in_sync(it.self, set, keeper, fitness, timer);
    Commit commit(it.self, set, keeper, in_sync);
    Submissions submissions(it.self, set, commit, [] { return nullptr; });
    commit.begin_at(1);
    EXPECT_TRUE(submissions.on_frame(LoneReplica::kGateway, SubmitterJoinFrame{.run = 77}));
    EXPECT_EQ(submissions.submitters_up(), 1U);
    for (Status ack = LoneReplica::ack(0); ack.round < 2; ++ack.round) {
        EXPECT_TRUE(it.take_sent().empty());
        it.hear(set, LoneReplica::kB, ack);
        it.hear(set, LoneReplica::kC, ack);
        commit.serve();
        submissions.serve();
    }
    EXPECT_EQ(it.take_sent().at(0).kind, FrameKind::resume);
    submissions.end_leading();
    EXPECT_EQ(it.take_sent().at(0).kind, FrameKind::resigned);
    submissions.check_invariants();
}

// Guards R42.
TEST(Submissions, RefusesAnExpiryWhileAReplicaIsOfAnOlderVersion) {
    LoneReplica it;
    it.node.outbox.set_hello(LoneReplica::kC, protocol::topics::kHelloReplicas);
    ReplicaSet set(it.self);
    RecordKeeper keeper(it.self, set);
    it.store(keeper, LoneReplica::record_of(keeper));
    it.begin_epoch();
    it.self.set_leads(true);
    Fitness fitness(it.self, set, keeper);
    const CommitTimer timer(it.self, set, keeper, fitness);
    const InSyncSet in_sync(it.self, set, keeper, fitness, timer);
    Commit commit(it.self, set, keeper, in_sync);
    Submissions submissions(it.self, set, commit, [] { return nullptr; });
    EXPECT_FALSE(submissions.on_frame(LoneReplica::kGateway,
                                      SubmitterJoinFrame{.run = 77, .expire_after_ns = 1000, .service = "x"}));
    EXPECT_TRUE(submissions.on_frame(LoneReplica::kGateway, SubmitterJoinFrame{.run = 77, .expire_after_ns = 1000}));
    submissions.serve();
    const LoneReplica::Sent refusal = it.take_sent().at(0);
    EXPECT_EQ(refusal.kind, FrameKind::submitter_denied);
    EXPECT_EQ(refusal.words, (LoneReplica::Words{77, 'c'}));
}

TEST(Submissions, NoCommitWorksForADeadSubmitterAndOnlyALiveOneIsKept) {
    LoneReplica it;
    ReplicaSet set(it.self);
    RecordKeeper keeper(it.self, set);
    it.store(keeper, LoneReplica::record_of(keeper));
    it.begin_epoch();
    it.self.set_leads(true);
    Fitness fitness(it.self, set, keeper);
    const CommitTimer timer(it.self, set, keeper, fitness);
    const InSyncSet in_sync(it.self, set, keeper, fitness, timer);
    Commit commit(it.self, set, keeper, in_sync);
    Submissions submissions(it.self, set, commit, [] { return nullptr; });
    commit.begin_at(1);
    EXPECT_TRUE(submissions.on_frame(LoneReplica::kGateway, SubmitterJoinFrame{.run = 77, .expire_after_ns = 1000}));
    for (Status ack = LoneReplica::ack(0); ack.round < 2; ++ack.round) {
        it.hear(set, LoneReplica::kB, ack);
        it.hear(set, LoneReplica::kC, ack);
        commit.serve();
        submissions.serve();
    }
    WordWriter crowded;
    crowded.add(1U);
    crowded.add(std::uint64_t{0});
    crowded.add(it.self.log().summary().histories());
    crowded.add(Summary::kSubmittersMax);
    for (std::size_t who = 0; who != Summary::kSubmittersMax; ++who) {
        crowded.add(std::to_string(who));
        crowded.bytes.resize(crowded.bytes.size() + 3 * sizeof(std::uint64_t));  // run, number and place
    }
    WordReader in(crowded.bytes);
    it.self.log().adopt(Summary::read(in));
    for (const bool is_up : {false, true}) {
        it.node.common->is_up[LoneReplica::kGateway] = is_up;
        submissions.on_liveness(LoneReplica::kGateway);
        submissions.on_heartbeat();
        submissions.serve();
        EXPECT_EQ(submissions.follows_each_message(), is_up);
        EXPECT_EQ(it.self.log().live_submitters().find("gateway").has_value(), is_up);
        submissions.check_invariants();
    }
}

}  // namespace
}  // namespace bowline::topics::replicas::test
