#include "topics/subscribe/shared_logs.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "../lone_parts.hpp"

namespace bowline::topics::test {
namespace {

using SharedLogsTest = SubscriberPartsTest;

TEST_F(SharedLogsTest, ReadsAnActiveLogUntilTheFeedIsClosed) {
    dataplane::topics::TopicWriter& log = share_log_of_peer();
    Feed& feed = started();
    log.commit(protocol::topics::RecordWord::of(8, false));
    log.activate(ring, 0);
    ASSERT_TRUE(side.shared_logs.has_news());
    std::array<std::byte, 4096> buffer{};
    side.log_reader.read_all(buffer);
    log.commit(protocol::topics::RecordWord::of(8, false));
    EXPECT_TRUE(side.shared_logs.take_lone(buffer, [](const Item& /*message*/) {}));
    EXPECT_EQ(told(), (Kinds{Item::Kind::message, Item::Kind::message}));
    EXPECT_FALSE(side.shared_logs.has_news());
    side.opener.close(feed);
    EXPECT_FALSE(feed.log.is_shared());
}

TEST_F(SharedLogsTest, TakesARecordByItselfOnlyIfNoOtherFollows) {
    dataplane::topics::TopicWriter& log = share_log_of_peer();
    started();
    log.commit(protocol::topics::RecordWord::of(8, false));
    log.activate(ring, 0);
    ASSERT_TRUE(side.shared_logs.has_news());
    std::array<std::byte, 4096> buffer{};
    side.log_reader.read_all(buffer);
    std::vector<std::pair<std::uint64_t, std::uint32_t>> taken;
    const auto take_lone = [&] {
        return side.shared_logs.take_lone(buffer,
                                          [&](const Item& item) { taken.emplace_back(item.number, item.size); });
    };
    EXPECT_TRUE(take_lone());
    EXPECT_TRUE(taken.empty());
    log.commit(protocol::topics::RecordWord::of(5, false));
    EXPECT_TRUE(take_lone());
    log.commit(protocol::topics::RecordWord::of(6, false));
    log.commit(protocol::topics::RecordWord::of(7, false));
    EXPECT_FALSE(take_lone());
    EXPECT_EQ(taken, (decltype(taken){{2, 5}}));
    EXPECT_TRUE(side.shared_logs.has_news());
}

}  // namespace
}  // namespace bowline::topics::test
