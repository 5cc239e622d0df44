#include "topics/publish/opens.hpp"

#include <gtest/gtest.h>

#include "../lone_parts.hpp"

namespace bowline::topics::test {
namespace {

using OpensTest = PublisherPartsTest;

TEST_F(OpensTest, RefusesOpensThatNoSubscriberSends) {
    EXPECT_FALSE(open(1));
    const Topic& topic = publish();
    EXPECT_FALSE(open(protocol::topics::kFromTime));
    EXPECT_TRUE(topic.subscribers.empty());
}

TEST_F(OpensTest, ACloseRemovesTheSubscriber) {
    const Topic& topic = read();
    EXPECT_TRUE(side.opens.on_close(now, kSelf, CloseFrame{.serial = 5}));
    EXPECT_EQ(told(), Kinds{Item::Kind::left});
    EXPECT_TRUE(topic.subscribers.empty());
}

}  // namespace
}  // namespace bowline::topics::test
