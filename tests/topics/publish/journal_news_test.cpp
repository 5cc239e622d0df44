#include "topics/publish/journal_news.hpp"

#include <vector>

#include <gtest/gtest.h>

#include "../lone_parts.hpp"

namespace bowline::topics::test {
namespace {

using JournalNewsTest = PublisherPartsTest;

TEST_F(JournalNewsTest, ShowsAStagedMessageOnlyOnceItIsSynced) {
    dataplane::LargeBuffer stage(kShape.bytes());
    JournalLink& journal = link.emplace(node.agenda.journal_bells(), std::vector<JournalLink::Epoch>{{7, 1}}, 1, false);
    Topic& topic = publish({}, {.link = &journal, .stage = stage.bytes()});
    ASSERT_EQ(send(topic.front()), Refusal::none);
    ASSERT_EQ(send(topic.front()), Refusal::none);
    side.journal_news.take();
    EXPECT_EQ(topic.writer.next_number(), 1U);
    journal.synced = 1;
    journal.tell(Item::Kind::journal_full, 2);
    side.journal_news.take();
    EXPECT_EQ(topic.writer.next_number(), 2U);
    EXPECT_EQ(told(), Kinds{Item::Kind::journal_full});
    EXPECT_EQ(last_item.label, topic.label);
}

}  // namespace
}  // namespace bowline::topics::test
