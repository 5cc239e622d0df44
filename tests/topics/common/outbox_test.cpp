#include "topics/common/outbox.hpp"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string_view>

#include <gtest/gtest.h>

#include "../lone_parts.hpp"

namespace bowline::topics::test {
namespace {

class OutboxTest : public PartsTest {
public:
    void TearDown() override { outbox.check_invariants(); }

    /// Frames whose serial counts up from 1.
    void send(std::size_t frames) {
        for (; frames != 0; --frames) {
            outbox.send(kRemote, ProgressFrame{.serial = ++last_sent});
        }
    }
    /// The worker carries out so many commands, and the frames among them must be in order.
    void carry_out(std::size_t commands) {
        for (; commands != 0; --commands, mailbox.commands.pop()) {
            const Outbox::TopicCommand* const command = mailbox.commands.front();
            ASSERT_NE(command, nullptr);
            if (command->kind == Outbox::TopicCommand::Kind::send) {
                EXPECT_EQ(ProgressFrame::decode(command->frame()).serial, ++last_taken);
            }
        }
    }
    /// Runs a cursor with memory that only the outbox keeps.
    std::weak_ptr<const void> lend(TopicId topic) {
        const auto lent = std::make_shared<int>();
        outbox.run(kRemote, topic, 1, {}, {}, lent);
        return lent;
    }

    Outbox& outbox = node.outbox;
    dataplane::topics::Mailbox& mailbox = *shared.open_mailbox(kRemote);
    const std::size_t room = mailbox.commands.capacity();
    std::uint64_t last_sent = 0;
    std::uint64_t last_taken = 0;
};

TEST_F(OutboxTest, WhatFindsNoRoomWaitsAndIsNotOvertaken) {
    send(room);
    EXPECT_FALSE(outbox.has_backlog() || mailbox.wants_room);
    send(5);
    EXPECT_EQ(outbox.backlog(kRemote), 5U);
    EXPECT_TRUE(mailbox.wants_room);
    EXPECT_FALSE(outbox.has_own());
    carry_out(2);
    send(1);
    EXPECT_EQ(outbox.backlog(kRemote), 4U);
    carry_out(room);
    outbox.retry(kRemote);
    EXPECT_FALSE(outbox.has_backlog());
    carry_out(4);
    EXPECT_EQ(last_taken, last_sent);
}

TEST_F(OutboxTest, ANewGenerationVoidsTheHelloAndWhatHasNotLeft) {
    outbox.set_hello(kRemote, protocol::topics::kHelloReplicas);
    EXPECT_TRUE(outbox.knows_replicas(kRemote));
    EXPECT_FALSE(outbox.knows_symbols(kRemote) || outbox.knows_replicas(kSelf));
    const auto of_halted = lend(0);
    const auto of_running = lend(1);
    outbox.halt(kRemote, 0);
    send(room);
    outbox.begin_generation(kRemote, 2);
    EXPECT_FALSE(outbox.knows_replicas(kRemote) || outbox.has_backlog());
    EXPECT_TRUE(of_halted.expired() && of_running.expired());
    carry_out(room);
    send(1);
    ASSERT_NE(mailbox.commands.front(), nullptr);
    EXPECT_EQ(mailbox.commands.front()->generation, 2U);
}

// Guards R50.
TEST_F(OutboxTest, AStreamIsAbandonedOnceWhenMoreWaitsThanItsPeersStateAllows) {
    int abandoned = 0;
    outbox.on_abandoned = [&](PeerIndex peer) { abandoned += peer == kRemote ? 1 : 100; };
    outbox.limits = {.while_down = 3, .while_up = 6};
    outbox.begin_generation(kRemote, 1);
    mailbox.set_state({.generation = 1, .is_up = true}, 7);
    send(room + 6);
    EXPECT_FALSE(mailbox.is_abandoned(1));
    send(2);
    EXPECT_TRUE(mailbox.is_abandoned(1));
    EXPECT_EQ(abandoned, 1);

    outbox.begin_generation(kRemote, 2);
    mailbox.set_state({.generation = 2, .is_up = false}, 7);
    send(3);
    EXPECT_FALSE(mailbox.is_abandoned(2));
    send(1);
    EXPECT_TRUE(mailbox.is_abandoned(2));
    EXPECT_EQ(abandoned, 2);
}

TEST_F(OutboxTest, OnlyFramesComeBackToTheNodeItself) {
    outbox.halt(kSelf, 0);
    outbox.mark(kSelf, {});
    EXPECT_FALSE(outbox.has_own());
    outbox.send(kSelf, OfferFrame{.name = "md"});
    outbox.send(kSelf, CloseFrame{});
    ASSERT_TRUE(outbox.has_own());
    EXPECT_EQ(OfferFrame::decode(outbox.next_own().frame()).name, "md");
    EXPECT_EQ(sent(), (Sent{FrameKind::offer, FrameKind::close}));
    EXPECT_FALSE(outbox.has_backlog() || mailbox.commands.has_any());
}

TEST_F(OutboxTest, ACursorsMemoryLastsUntilTheWorkerHasTakenItsHaltFromTheBacklog) {
    const auto lent = lend(0);
    send(room);
    outbox.halt(kRemote, 0);
    carry_out(room);
    outbox.retry(kRemote);
    carry_out(1);
    send(1);
    EXPECT_FALSE(lent.expired());
    carry_out(1);
    send(1);
    EXPECT_TRUE(lent.expired());
}

TEST_F(OutboxTest, ANewCursorEndsOnlyTheOneOfItsTopic) {
    const auto replaced = lend(0);
    const auto of_other_topic = lend(1);
    const auto successor = lend(0);
    EXPECT_FALSE(replaced.expired());
    carry_out(3);
    send(1);
    EXPECT_TRUE(replaced.expired());
    EXPECT_FALSE(of_other_topic.expired() || successor.expired());
}

}  // namespace
}  // namespace bowline::topics::test
