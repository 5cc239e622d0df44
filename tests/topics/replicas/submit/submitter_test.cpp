#include "topics/replicas/submit/submitter.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include <gtest/gtest.h>

#include "../lone_replica.hpp"

namespace bowline::topics::replicas::test {
namespace {

TEST(Submitter, GoesOnBehindTheLastMessageOfItsName) {
    LoneReplica it;
    Submitter submitter(it.node, it.add_submissions());
    const std::uint64_t run = it.take_sent().at(0).words.at(0);
    EXPECT_TRUE(submitter.on_frame(
        LoneReplica::kB, it.frame(ResumeFrame{.run = run, .serial = 3, .latest_run = run + 2, .latest_number = 40})));
    EXPECT_EQ(submitter.first(), 41U);
    EXPECT_EQ(it.take_sent().at(0).words, (LoneReplica::Words{3, 41, 0, 0}));
    EXPECT_FALSE(submitter.on_frame(LoneReplica::kB, it.frame(CommittedFrame{.run = run, .number = 41})));
    EXPECT_EQ(submitter.committed(), 40U);
    submitter.check_invariants();
}

TEST(Submitter, SaysOnceThatItsOwnRulesExcludeTheLeader) {
    const std::string advice =
        "topic 'orders' is led by 'b', which this node's rules do not allow, so it waits; add the replicas to "
        "`replicate` in the topic's [[permission]] on this node, and reload\n";
    LoneReplica it;
    Submitter submitter(it.node, it.add_submissions());
    const std::uint64_t run = it.take_sent().at(0).words.at(0);
    const auto allow = [&](const std::string& replica) {
        protocol::topics::PermissionRule rule;
        rule.topics = "orders";
        rule.submit = {"a"};
        rule.replicate = {replica};
        it.node.guard.replace_rules(protocol::topics::Permissions({rule}));
        submitter.on_rules();
    };
    const auto resume = [&] {
        EXPECT_TRUE(submitter.on_frame(LoneReplica::kB, it.frame(ResumeFrame{.run = run, .serial = 1})));
    };
    const auto logged_after_waiting = [&] {
        submitter.serve(it.now);
        it.pass(LeaderWatch::kFirstPatience);
        submitter.serve(it.now);
        return std::exchange(it.logged, "");
    };

    allow("c");
    resume();
    resume();
    EXPECT_EQ(logged_after_waiting(), advice);
    allow("b");
    resume();
    EXPECT_EQ(logged_after_waiting(), "topic 'orders' has a leader now: 'b'\n");
    allow("c");
    EXPECT_EQ(logged_after_waiting(), advice);
}

// Guards R42.
TEST(Submitter, DropsWhatIsWithdrawnOnlyOnceALeaderLacksIt) {
    LoneReplica it;
    Topic& log = it.add_submissions();
    Submitter submitter(it.node, log);
    const std::uint64_t run = it.take_sent().at(0).words.at(0);
    EXPECT_TRUE(submitter.on_frame(LoneReplica::kB, it.frame(ResumeFrame{.run = run, .serial = 1})));
    for (int sent = 0; sent != 6; ++sent) {
        ASSERT_EQ(it.node.publishing.writer.make_room(log, 8, std::nullopt), Refusal::none);
        it.node.publishing.writer.commit(log, 8, std::nullopt);
    }
    EXPECT_EQ(submitter.withdraw(1, 3) + submitter.withdraw(5, 5), "");
    EXPECT_EQ(it.take_sent().back().kind, FrameKind::submitter_join);
    EXPECT_EQ(submitter.reports().count(), 0U);
    EXPECT_TRUE(submitter.on_frame(
        LoneReplica::kB, it.frame(ResumeFrame{.run = run, .serial = 2, .latest_run = run, .latest_number = 1})));
    EXPECT_EQ(it.take_sent().at(0).words, (LoneReplica::Words{2, 4, 5, 0}));
    EXPECT_TRUE(submitter.is_committed(1));
    EXPECT_FALSE(submitter.is_committed(2) || submitter.is_committed(3) || submitter.is_committed(4));
}

// Guards R42, R43.
TEST(Submitter, GivesALeaderOfAnOlderVersionNothingThatHasTerms) {
    LoneReplica it;
    it.node.outbox.set_hello(LoneReplica::kB, protocol::topics::kHelloReplicas);
    Submitter submitter(it.node, it.add_submissions(), {.service = "matcher"});
    const std::uint64_t run = it.take_sent().at(0).words.at(0);
    EXPECT_TRUE(submitter.on_frame(LoneReplica::kB, it.frame(ResumeFrame{.run = run, .serial = 1})));
    EXPECT_TRUE(it.take_sent().empty());
    EXPECT_NE(it.logged.find("replica 'b' runs Bowline 0.4.0"), std::string::npos) << it.logged;
}

}  // namespace
}  // namespace bowline::topics::replicas::test
