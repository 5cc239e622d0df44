#include "topics/subscribe/acceptor.hpp"

#include <gtest/gtest.h>

#include "../lone_parts.hpp"

namespace bowline::topics::test {
namespace {

using AcceptorTest = SubscriberPartsTest;

TEST_F(AcceptorTest, AsksForTheGivenPositionInItsEpoch) {
    offered({.pattern = {}, .positions = {{"self", "md", 7, 40}}});
    EXPECT_EQ(sent(), Sent{FrameKind::open});
    EXPECT_EQ(last<OpenFrame>().from, 40U);
}

TEST_F(AcceptorTest, AsksForAllOfAnotherEpochWithoutAJournal) {
    offered({.pattern = {}, .positions = {{"self", "md", 5, 40}}});
    EXPECT_EQ(sent(), Sent{FrameKind::open});
    EXPECT_EQ(last<OpenFrame>().from, 1U);
}

}  // namespace
}  // namespace bowline::topics::test
