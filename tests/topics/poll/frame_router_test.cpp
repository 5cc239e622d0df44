#include "topics/poll/frame_router.hpp"

#include <array>
#include <span>

#include <gtest/gtest.h>

#include "../lone_parts.hpp"
#include "../replicas/lone_replica.hpp"
#include "topics/poll/mailbox_reader.hpp"

namespace bowline::topics::test {
namespace {

using FrameRouterTest = SubscriberPartsTest;

TEST_F(FrameRouterTest, GivesEachFrameToTheSideThatItConcerns) {
    Publishing publishing(node, ring);
    FrameRouter router(node, shared, publishing, side);
    Topic& topic = publishing.add(now, "md", {.shape = kShape, .hold_for = {}}, memory.bytes(), 7);
    side.subscribe(now, {.pattern = "md", .positions = {}});
    MailboxReader mailboxes(node, shared, publishing, side, router);
    mailboxes.read_own(now);
    EXPECT_EQ(told(), (Kinds{Item::Kind::joined, Item::Kind::started}));
    EXPECT_TRUE(topic.subscribers.contains(kSelf));
    const std::array record{protocol::topics::RecordWord::of(0, false).value};
    for (const TopicId number : {TopicId{1}, TopicId{0}}) {
        EXPECT_TRUE(router.on_data(
            kSelf,
            encoded(RecordsFrame{.topic = number, .number = 1, .bytes = std::as_bytes(std::span(record))}).frame()));
    }
    EXPECT_EQ(told(), Kinds{Item::Kind::message});
    EXPECT_TRUE(router.route(now, kSelf, {{.kind = FrameKind::committed}}));
    mailboxes.check_invariants();
}

TEST(FrameRouter, ATopicsNumberGoesToAReplicaAtItsStartAndToAFeedAtItsOffer) {
    using replicas::test::LoneReplica;
    constexpr std::uint64_t kKey = replicas::hash_of("fills");
    constexpr std::uint64_t kEpoch = LoneReplica::kEpoch;
    LoneReplica it;
    it.add_replica("fills");
    TopicManager& manager = it.manager();
    FrameRouter router(manager.context(), manager.context().shared, manager.publishing(), manager.subscribing());
    router.set_replication(it.replication());
    const auto receive = [&](const auto& frame) {
        const EncodedFrame sent = encoded(frame);
        EXPECT_TRUE(router.route(it.now, LoneReplica::kB, sent.frame()));
        it.settle();
    };
    const std::array record{protocol::topics::RecordWord::of(0, false).value};
    const auto receive_message = [&](std::uint64_t number) {
        receive(RecordsFrame{.topic = 9, .number = number, .bytes = std::as_bytes(std::span(record))});
    };
    const replicas::ReplicaLog& log = it.replication().replica_with(kKey)->log();

    receive(HelloFrame{protocol::topics::kHelloReplicas});
    receive(replicas::ReplicaStatusFrame{
        .key = kKey, .status = LoneReplica::ack(0, replicas::Status::kLeads | replicas::Status::kIsInEpoch)});
    // One epoch, and a summary of no messages, one history and no submitters.
    const std::array<std::uint64_t, 9> state{1, kEpoch, 1, 0, 0, 1, replicas::kEpochsPerHistory, 1, 0};
    receive(replicas::ReplicaStateFrame{
        .key = kKey, .epoch = kEpoch, .serial = 1, .size = sizeof(state), .bytes = Words(state).bytes()});
    receive_message(1);
    EXPECT_EQ(log.next(), 1U);
    receive(replicas::ReplicaStartFrame{.key = kKey, .epoch = kEpoch, .serial = 2, .first = 1, .log = 9});
    receive_message(1);
    EXPECT_EQ(log.next(), 2U);

    manager.subscribe(it.now, {.pattern = "md", .positions = {}});
    receive(OfferFrame{.topic = 9, .epoch = 7, .name = "md"});
    const Feed& feed = manager.subscribing().feeds.all().at(0);
    receive(StartFrame{.topic = 9, .serial = feed.position.serial(), .first = 2});
    receive_message(2);
    EXPECT_EQ(feed.next(), 3U);
    EXPECT_EQ(log.next(), 2U);
}

}  // namespace
}  // namespace bowline::topics::test
