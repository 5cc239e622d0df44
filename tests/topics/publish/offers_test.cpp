#include "topics/publish/offers.hpp"

#include <gtest/gtest.h>

#include "../lone_parts.hpp"

namespace bowline::topics::test {
namespace {

using OffersTest = PublisherPartsTest;

TEST_F(OffersTest, OffersEachTopicAgainAfterTheHelloOfANewStream) {
    const Topic& topic = publish();
    EXPECT_EQ(sent(), Sent{FrameKind::offer});
    EXPECT_FALSE(side.offers.on_hello(kSelf));
    side.offers.on_new_stream(kSelf);
    EXPECT_TRUE(side.offers.on_hello(kSelf));
    EXPECT_FALSE(side.offers.is_introduced(topic, kSelf));
    side.offers.offer_next(now, kSelf);
    EXPECT_EQ(sent(), Sent{FrameKind::offer});
    EXPECT_FALSE(side.offers.owes_offers(kSelf));
}

TEST_F(OffersTest, OffersAReplicatedTopicOnlyOnceItIsAnnounced) {
    Topic& topic = publish({.hold_for = {}, .role = Role::replicated});
    EXPECT_EQ(sent(), Sent{});
    side.offers.announce(now, topic, 2);
    EXPECT_EQ(sent(), (Sent{FrameKind::offer, FrameKind::lead}));
}

}  // namespace
}  // namespace bowline::topics::test
