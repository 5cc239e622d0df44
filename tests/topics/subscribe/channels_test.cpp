#include "topics/subscribe/channels.hpp"

#include <array>
#include <span>

#include <gtest/gtest.h>

#include "../lone_parts.hpp"

namespace bowline::topics::test {
namespace {

using ChannelsTest = SubscriberPartsTest;

TEST_F(ChannelsTest, TakesNothingFromAChannelThatItHasNotJoined) {
    const Feed& feed = started();
    const std::array record{protocol::topics::RecordWord::of(0, false).value};
    side.channels.on_cast(kSelf, CastFrame{});
    EXPECT_TRUE(side.channels.on_data(
        kSelf, encoded(RecordsFrame{.number = 1, .bytes = std::as_bytes(std::span(record))}).frame()));
    EXPECT_FALSE(side.channels.on_data(kSelf, encoded(StartFrame{}).frame()));
    EXPECT_EQ(feed.channel.state(), FeedChannel::State::none);
    EXPECT_EQ(told(), Kinds{});
}

}  // namespace
}  // namespace bowline::topics::test
