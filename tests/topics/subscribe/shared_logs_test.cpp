#include "topics/subscribe/shared_logs.hpp"

#include <array>
#include <cstddef>

#include <gtest/gtest.h>

#include "../lone_parts.hpp"

namespace bowline::topics::test {
namespace {

using SharedLogsTest = SubscriberPartsTest;

TEST_F(SharedLogsTest, ReadsAnActiveLogUntilTheFeedIsClosed) {
    dataplane::topics::TopicWriter& log = share_log();
    Feed& feed = started();
    log.commit(protocol::topics::RecordWord::of(8, false));
    log.activate(ring, 0);
    ASSERT_TRUE(side.shared_logs.has_news());
    std::array<std::byte, 4096> buffer{};
    side.log_reader.read_all(buffer);
    log.commit(protocol::topics::RecordWord::of(8, false));
    EXPECT_TRUE(side.shared_logs.try_read(buffer, node.items));
    EXPECT_EQ(told(), (Kinds{Item::Kind::message, Item::Kind::message}));
    EXPECT_FALSE(side.shared_logs.has_news());
    side.opener.close(feed);
    EXPECT_FALSE(feed.log.shared);
}

}  // namespace
}  // namespace bowline::topics::test
