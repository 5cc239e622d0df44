#include "topics/subscribe/log_reader.hpp"

#include <array>
#include <cstddef>

#include <gtest/gtest.h>

#include "../lone_parts.hpp"

namespace bowline::topics::test {
namespace {

using LogReaderTest = SubscriberPartsTest;

TEST_F(LogReaderTest, ReadsALogToItsEndAndLetsItGoIfThePublisherIsDown) {
    dataplane::topics::TopicWriter& log = share_log_of_peer();
    const Feed& feed = started();
    log.commit(protocol::topics::RecordWord::of(8, false));
    side.publishers.on_liveness(publisher, false);
    std::array<std::byte, 4096> buffer{};
    side.log_reader.read_all(buffer);
    EXPECT_EQ(told(), Kinds{Item::Kind::message});
    EXPECT_EQ(feed.state(), Feed::State::open);
    side.log_reader.read_all(buffer);
    EXPECT_EQ(feed.state(), Feed::State::away);
}

}  // namespace
}  // namespace bowline::topics::test
