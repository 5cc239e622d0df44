#include "topics/poll/frame_router.hpp"

#include <array>
#include <span>

#include <gtest/gtest.h>

#include "../lone_parts.hpp"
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

}  // namespace
}  // namespace bowline::topics::test
