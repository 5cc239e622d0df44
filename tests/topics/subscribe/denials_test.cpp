#include "topics/subscribe/denials.hpp"

#include <gtest/gtest.h>

#include "../lone_parts.hpp"

namespace bowline::topics::test {
namespace {

using DenialsTest = SubscriberPartsTest;

TEST_F(DenialsTest, ClosesAnOrdinaryTopicThatHasTheNameOfAReplicatedOne) {
    const Feed& feed = started();
    side.denials.know_as_replicated("md");
    side.denials.know_as_replicated("md");
    EXPECT_EQ(feed.state(), Feed::State::closed);
    EXPECT_EQ(sent(), Sent{FrameKind::close});
    EXPECT_EQ(told(), Kinds{Item::Kind::publisher_denied});
}

}  // namespace
}  // namespace bowline::topics::test
