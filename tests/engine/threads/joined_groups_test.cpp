#include "engine/threads/joined_groups.hpp"

#include <vector>

#include <gtest/gtest.h>

namespace bowline::engine {
namespace {

TEST(JoinedGroups, AGroupStaysUntilItsLastUserHasLeft) {
    const protocol::wire::Group first{protocol::wire::Ipv4Address{0xEF09'0001}, 7726};
    const protocol::wire::Group on_vlan{first.ip, first.port, 20};
    JoinedGroups groups;
    EXPECT_TRUE(groups.join({&first, 1}));
    EXPECT_FALSE(groups.join({&first, 1}));
    EXPECT_TRUE(groups.join({&on_vlan, 1}));
    EXPECT_TRUE(groups.has_changed());
    EXPECT_EQ(groups.take(), (std::vector{on_vlan, first}));
    EXPECT_FALSE(groups.leave(first));
    EXPECT_FALSE(groups.has_changed());
    EXPECT_TRUE(groups.leave(first));
    EXPECT_TRUE(groups.has_changed());
    EXPECT_EQ(groups.take(), std::vector{on_vlan});
}

}  // namespace
}  // namespace bowline::engine
