#include "topics/common/journal_link.hpp"

#include <memory_resource>
#include <vector>

#include <gtest/gtest.h>

#include "../lone_parts.hpp"

namespace bowline::topics::test {
namespace {

/// The link's files have the messages up to 10.
class JournalLinkTest : public PartsTest {
public:
    int hurries = 0;
    JournalBells bells{.hurry = [this] { ++hurries; }};
    JournalLink link{bells, {}, 11, false};
};

TEST_F(JournalLinkTest, JoinsOnlyGapsThatTouch) {
    link.tell(Item::Kind::journal_gap, 11, 12);
    link.tell(Item::Kind::journal_gap, 13, 15);
    link.tell(Item::Kind::journal_gap, 17, 17);
    link.tell(Item::Kind::journal_full, 18);
    EXPECT_TRUE(bells.has_news);
    const std::vector<Item> events = link.take_events();
    ASSERT_EQ(events.size(), 3U);
    EXPECT_EQ(events[0].number, 11U);
    EXPECT_EQ(events[0].second, 15U);
    EXPECT_EQ(events[1].number, 17U);
    EXPECT_EQ(events[2].kind, Item::Kind::journal_full);
    EXPECT_TRUE(link.take_events().empty());
}

TEST_F(JournalLinkTest, HurriesOnceForEachHigherNumberThatIsNotSynced) {
    link.request_sync(10);
    EXPECT_EQ(hurries, 0);
    link.request_sync(12);
    link.request_sync(12);
    link.request_sync(11);
    EXPECT_EQ(hurries, 1);
    EXPECT_EQ(link.requests.sync_to, 12U);
    link.request_sync(13);
    EXPECT_EQ(hurries, 2);
}

// Guards R20.
TEST_F(JournalLinkTest, AProgramWaitsOnlyIfItFindsOneMessageUnsyncedTwice) {
    link.on_synced_read(11);
    link.synced = 11;
    link.on_synced_read(12);
    EXPECT_EQ(hurries, 0);
    link.on_synced_read(13);
    EXPECT_EQ(hurries, 1);
    EXPECT_EQ(link.requests.sync_to, 13U);
}

TEST_F(JournalLinkTest, HurriesOnceAnEighthOfTheLogIsNotSyncedUnlessItHasFailed) {
    dataplane::topics::TopicWriter log(memory.bytes(), kShape, 7, link.first);
    const auto fill_segment = [&] {
        log.commit(protocol::topics::RecordWord::of(8, false));
        log.begin_segment();
        link.on_segment(log.view());
    };
    for (int segment = 1; segment != 8; ++segment) {
        fill_segment();
    }
    EXPECT_EQ(hurries, 0);
    fill_segment();
    EXPECT_EQ(hurries, 1);
    link.synced = 11;
    EXPECT_FALSE(link.is_filling(log.view()));
    link.set_state(JournalLink::State::failed, "the disk is gone");
    fill_segment();
    EXPECT_TRUE(link.is_filling(log.view()));
    EXPECT_EQ(hurries, 1);
    EXPECT_EQ(link.error(), "the disk is gone");
}

TEST_F(JournalLinkTest, EachPeerHasOneReaderWhichReplaysWhileItWantsSomething) {
    EXPECT_FALSE(link.is_replaying(3));
    EXPECT_EQ(link.newest_reader(), nullptr);
    JournalLink::Reader& first = link.reader(3, std::pmr::new_delete_resource());
    const JournalLink::Reader& second = link.reader(4, std::pmr::new_delete_resource());
    EXPECT_EQ(&link.reader(3, std::pmr::new_delete_resource()), &first);
    EXPECT_TRUE(link.newest_reader() == &second && second.next == &first && first.next == nullptr);
    first.queue.request(5);
    EXPECT_TRUE(link.is_replaying(3));
    EXPECT_FALSE(link.is_replaying(4));
    first.queue.request(0);
    EXPECT_FALSE(link.is_replaying(3));
}

}  // namespace
}  // namespace bowline::topics::test
