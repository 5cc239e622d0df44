#include "topics/poll/mailbox_reader.hpp"

#include <gtest/gtest.h>

#include "../lone_parts.hpp"

namespace bowline::topics::test {
namespace {

using MailboxReaderTest = SubscriberPartsTest;

TEST_F(MailboxReaderTest, LeavesAControlFrameForALaterPollWhileTheFiguresAreCopied) {
    Publishing publishing(node, ring);
    FrameRouter router(node, shared, publishing, side);
    MailboxReader mailboxes(node, shared, publishing, side, router);
    node.lock.lock();
    mailboxes.read_own(now);
    node.lock.unlock();
    EXPECT_TRUE(publishing.offers.greeted().empty());
    mailboxes.read_own(now);
    EXPECT_TRUE(publishing.offers.greeted().contains(kSelf));
    EXPECT_FALSE(node.outbox.has_own());
}

}  // namespace
}  // namespace bowline::topics::test
