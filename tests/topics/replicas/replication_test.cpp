#include "topics/replicas/replication.hpp"

#include <cstddef>
#include <cstdint>
#include <string>

#include <gtest/gtest.h>
#include <malloc.h>

#include "../encoded_frame.hpp"
#include "lone_replica.hpp"

namespace bowline::topics::replicas::test {
namespace {

TEST(Replication, NeedsOnlyTheSlotsOfReplicasAndForgetsASubmittersSlot) {
    LoneReplica it;
    it.add_replica("fills");
    Replication& replication = it.replication();
    const auto submitters = [&] {
        it.pass(Duration::ms(100));
        replication.serve(it.now);
        replication.check_invariants();
        return replication.figures().replicas.at(0).submitters;
    };
    const auto join = topics::test::encoded(SubmitterJoinFrame{.key = hash_of("fills"), .run = 77});
    EXPECT_TRUE(replication.to_replica(it.now, LoneReplica::kGateway, join.frame(),
                                       &Replica::on_submitter_frame<SubmitterJoinFrame>));
    EXPECT_TRUE(replication.uses_peer(LoneReplica::kB));
    EXPECT_FALSE(replication.uses_peer(LoneReplica::kGateway));
    for (const bool is_up : {false, true, false}) {
        replication.on_liveness(LoneReplica::kGateway, is_up);
        EXPECT_EQ(submitters(), is_up ? 1U : 0U);
    }
    replication.forget_peer(LoneReplica::kGateway);
    replication.on_liveness(LoneReplica::kGateway, true);
    EXPECT_EQ(submitters(), 0U);
}

// Guards R38.
TEST(Replication, ASubmitterGoesOnWithALeaderThatReturnsInAnotherSlot) {
    LoneReplica it;
    Topic& log = it.add_submissions();
    Submitter& submitter = it.replication().add_submitter(log);
    const std::uint64_t run = it.take_sent().at(0).words.at(0);
    EXPECT_TRUE(submitter.on_frame(LoneReplica::kB, it.frame(ResumeFrame{.run = run, .serial = 1})));
    for (int sent = 0; sent != 3; ++sent) {
        ASSERT_EQ(it.node.publishing.writer.make_room(log, 8, std::nullopt), Refusal::none);
        it.node.publishing.writer.commit(log, 8, std::nullopt);
    }
    it.replication().forget_peer(LoneReplica::kB);
    it.replication().on_liveness(LoneReplica::kB, true);
    EXPECT_FALSE(submitter.leader());
    EXPECT_TRUE(submitter.on_frame(
        LoneReplica::kC, it.frame(ResumeFrame{.run = run, .serial = 2, .latest_run = run, .latest_number = 2})));
    EXPECT_EQ(it.take_sent().back().words, (LoneReplica::Words{2, 3, 0, 0}));
    EXPECT_EQ(submitter.reports().count(), 0U);
}

TEST(Replication, ServesAllReplicasAlthoughTheProgramHasFilledTheTable) {
    LoneReplica it;
    for (std::size_t topic = 0; topic != kReplicatedTopicsMax; ++topic) {
        it.add_replica("t" + std::to_string(topic));
    }
    std::size_t published = 0;
    for (; it.node.publishing.table.has_room_for_program(); ++published) {
        it.add_submissions();
    }
    EXPECT_EQ(published, 512U);
    it.settle();
    for (std::size_t topic = 0; topic != kReplicatedTopicsMax; ++topic) {
        EXPECT_TRUE(it.replication().replica_of("t" + std::to_string(topic))->log().is_ready()) << topic;
    }
}

TEST(Replication, AClosedSubmitterKeepsLittleMemory) {
    LoneReplica it;
    const auto open_and_close = [&](int times) {
        for (; times != 0; --times) {
            Topic& log = it.add_submissions();
            Submitter& submitter = it.replication().add_submitter(log, {.expire_after = Duration::s(5)});
            const std::uint64_t run = it.take_sent().at(0).words.at(0);
            EXPECT_TRUE(submitter.on_frame(LoneReplica::kB, it.frame(ResumeFrame{.run = run, .serial = 1})));
            it.node.publishing.table.close(log);
            it.settle();
            it.take_sent();
            it.node.publishing.table.discard(log);
        }
        return ::mallinfo2().uordblks;
    };
    const std::size_t before = open_and_close(5);
    EXPECT_LT(open_and_close(50), before + std::size_t{50} * 1024);
}

}  // namespace
}  // namespace bowline::topics::replicas::test
