#include "protocol/multicast/prefix.hpp"

#include <set>
#include <string>

#include <gtest/gtest.h>

#include "protocol/multicast/packets.hpp"

namespace bowline::protocol::multicast {
namespace {

TEST(Prefix, TakesOnlyRangesOfGroups) {
    for (const char* const good :
         {"239.9.0.0/24", "239.9.0.7", "232.0.0.0/8", "ff15::900/120", "ff15::/16", "ff15::1"}) {
        EXPECT_TRUE(Prefix::parse(good)) << good;
    }
    for (const char* const bad : {"", "10.0.0.0/24", "239.9.0.1/24", "239.9.0.0/", "239.9.0.0/33", "239.9.0.0/24x",
                                  "224.0.0.0/3", "fd00::/64", "ff15:1::/16", "ff00::/8", "239.9.0.0/-1"}) {
        EXPECT_FALSE(Prefix::parse(bad)) << bad;
    }
}

TEST(Prefix, SpreadsTopicsOverAllItsGroups) {
    for (const char* const text : {"239.9.0.16/28", "ff15::910/124"}) {
        const Prefix prefix = *Prefix::parse(text);
        std::set<wire::IpAddress> groups;
        for (int topic = 0; topic < 200; ++topic) {
            groups.insert(prefix.group_of("", "md." + std::to_string(topic)));
        }
        EXPECT_EQ(groups.size(), 16U);
        EXPECT_EQ(*groups.begin(), prefix.first);
    }
}

/// Nodes of different versions have to agree on these.
TEST(Prefix, GivesATopicTheSameGroupForEver) {
    EXPECT_EQ(Prefix::parse("239.9.0.0/16")->group_of("", "md.xnas").to_string(), "239.9.157.231");
    EXPECT_EQ(Prefix::parse("ff15::/16")->group_of("desk", "md.xnas").to_string(), "ff15::9dca:3985");
}

TEST(ChannelPackets, NumbersGoOnWhereTheirLowBitsWrap) {
    constexpr PacketNumber kWrap = PacketNumber{1} << 32U;
    EXPECT_EQ(expand(on_wire(kWrap + 5), kWrap - 5), kWrap + 5);
    EXPECT_EQ(expand(on_wire(kWrap - 5), kWrap + 5), kWrap - 5);
    EXPECT_EQ(expand(UINT32_MAX, 1), -1);
}

}  // namespace
}  // namespace bowline::protocol::multicast
