#include "topics/publish/read_permissions.hpp"

#include <cstdint>

#include <gtest/gtest.h>

#include "../lone_parts.hpp"

namespace bowline::topics::test {
namespace {

using ReadPermissionsTest = PublisherPartsTest;

TEST_F(ReadPermissionsTest, ReportsOnceThatASubscribersOwnRulesDecline) {
    const Topic& topic = read();
    const DeclinedFrame declined{.denial = Denial::subscriber};
    EXPECT_TRUE(side.access.on_declined(now, kSelf, declined));
    EXPECT_TRUE(side.access.on_declined(now, kSelf, declined));
    EXPECT_EQ(told(), (Kinds{Item::Kind::left, Item::Kind::subscriber_denied}));
    EXPECT_TRUE(topic.subscribers.empty());
}

}  // namespace
}  // namespace bowline::topics::test
