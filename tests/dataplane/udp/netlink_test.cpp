#include "dataplane/udp/netlink.hpp"

#include <gtest/gtest.h>
#include <linux/rtnetlink.h>

namespace bowline::dataplane::udp {
namespace {

TEST(Netlink, FindsNestedAttributesAfterPadding) {
    const std::array<std::uint16_t, 10> words{6, 1, 77, 0, 12, 2 | NLA_F_NESTED, 6, 1, 88, 0};
    const NetlinkValue list{std::as_bytes(std::span(words))};
    EXPECT_EQ(list.attribute(1).as<std::uint16_t>(), 77);
    EXPECT_EQ(list.attribute(2).attribute(1).as<std::uint16_t>(), 88);
    EXPECT_EQ(list.attribute(1).as<std::uint32_t>(), 0U);
    EXPECT_EQ(list.attribute(3).attribute(1).text(), "");
}

TEST(Netlink, StopsAtAnImpossibleLength) {
    for (const std::uint16_t length : std::array<std::uint16_t, 3>{0, 3, 9}) {
        const std::array<std::uint16_t, 4> words{length, 1, 77, 0};
        EXPECT_FALSE(NetlinkValue{std::as_bytes(std::span(words))}.attribute(1)) << length;
    }
}

TEST(Netlink, AsksTheKernelAboutAnInterface) {
    NetlinkQuery query(RTM_GETLINK, sizeof(ifinfomsg));
    query.add_attribute(IFLA_IFNAME, std::as_bytes(std::span("lo")));
    ASSERT_TRUE(query.ask(open_netlink()));
    EXPECT_EQ(query.header<ifinfomsg>().ifi_index, 1);
    EXPECT_EQ(query.attribute(IFLA_IFNAME).text(), "lo");

    NetlinkQuery in_vain(RTM_GETLINK, sizeof(ifinfomsg));
    in_vain.add_attribute(IFLA_IFNAME, std::as_bytes(std::span("no such name")));
    EXPECT_FALSE(in_vain.ask(open_netlink()));
    EXPECT_FALSE(in_vain.attribute(IFLA_IFNAME));
}

}  // namespace
}  // namespace bowline::dataplane::udp
