#include "topics/publish/read_permissions.hpp"

#include <cstdint>

#include <gtest/gtest.h>

#include "../lone_parts.hpp"

namespace bowline::topics::test {
namespace {

using ReadPermissionsTest = PublisherPartsTest;

TEST_F(ReadPermissionsTest, ReportsOnceThatASubscribersOwnRulesDecline) {
    const Topic& topic = read();
    const Frame declined{.kind = FrameKind::permission,
                         .flags = static_cast<std::uint8_t>(PermissionNotice::declined),
                         .b = static_cast<std::uint64_t>(Denial::subscriber)};
    EXPECT_TRUE(side.access.on_permission(now, kSelf, declined));
    EXPECT_TRUE(side.access.on_permission(now, kSelf, declined));
    EXPECT_EQ(told(), (Kinds{Item::Kind::left, Item::Kind::subscriber_denied}));
    EXPECT_TRUE(topic.subscribers.empty());
}

}  // namespace
}  // namespace bowline::topics::test
