#include "engine/config/address.hpp"

#include <gtest/gtest.h>

namespace bowline::engine {
namespace {

IpAddress ip(const char* text) { return IpAddress::parse(text).value(); }
control::Subnet subnet(const char* text) { return parse_subnets(text).at(0); }

TEST(Subnet, EndsAtItsPrefix) {
    EXPECT_EQ(subnet("10.1.2.3/20").ip, ip("10.1.2.3"));
    EXPECT_TRUE(subnet("10.1.2.3/20").is_on_link(ip("10.1.15.255")));
    EXPECT_FALSE(subnet("10.1.2.3/20").is_on_link(ip("10.1.16.0")));
    EXPECT_FALSE(subnet("10.1.2.3/32").is_on_link(ip("10.1.2.2")));
    EXPECT_FALSE(subnet("10.1.2.3/1").is_on_link(ip("fe80::1")));
    EXPECT_TRUE(subnet("fd00::1/63").is_on_link(ip("fd00:0:0:1::1")));
    EXPECT_FALSE(subnet("fd00::1/64").is_on_link(ip("fd00:0:0:1::1")));
    EXPECT_FALSE(subnet("2001:db8::1/1").is_on_link(ip("10.0.0.1")));
    EXPECT_TRUE(subnet("fd00::1/128").is_on_link(ip("fe80::1")));
}

TEST(Subnet, ThereIsAtMostOneOfEachFamily) {
    const std::vector<control::Subnet> both = parse_subnets("FD00:0::1/64, 10.0.0.1/24");
    ASSERT_EQ(both.size(), 2U);
    EXPECT_EQ(both[0].to_string(), "10.0.0.1/24");
    EXPECT_EQ(both[1].to_string(), "fd00::1/64");
    for (const char* text : {"", "/24", "10.1.2.3", "10.1.2.3/", "10.1.2.3/0", "10.1.2.3/33", "10.1.2.3/024",
                             "10.1.2.3/-1", "10.1.2/24", "fd00::1", "fd00::1/129", "fd00::1/64,",
                             "fd00::1/64,fd01::1/64", "10.0.0.1/24,10.1.0.1/24", "10.0.0.1/24,fd00::1/64,fd01::1/64"}) {
        EXPECT_TRUE(parse_subnets(text).empty()) << text;
    }
}

TEST(Subnet, KnowsWhatNoNodeCanHave) {
    const control::Subnet wide = subnet("10.0.0.1/24");
    EXPECT_TRUE(is_network_address(wide, ip("10.0.0.0")));
    EXPECT_TRUE(is_broadcast(wide, ip("10.0.0.255")));
    EXPECT_FALSE(is_network_address(wide, ip("10.0.0.1")));
    EXPECT_FALSE(is_broadcast(wide, ip("11.0.0.255"))) << "another network's";
    EXPECT_FALSE(is_network_address(subnet("10.0.0.0/31"), ip("10.0.0.0"))) << "RFC 3021";
    EXPECT_FALSE(is_broadcast(subnet("10.0.0.0/31"), ip("10.0.0.1")));
    for (const char* text : {"10.0.0.1", "fd00::1", "fe80::1"}) {
        EXPECT_TRUE(is_unicast(ip(text))) << text;
    }
    for (const char* text : {"127.0.0.1", "224.0.0.1", "0.0.0.1", "::", "::1", "ff02::1"}) {
        EXPECT_FALSE(is_unicast(ip(text))) << text;
    }
}

/// Why an IPv6 node is refused after `change`; empty if it is not.
std::string refusal(void (*change)(Config&)) {
    Config config;
    config.name = "a";
    config.device = "af_packet:eth1";
    config.address = "fd00::1/64";
    config.gateway = "fe80::1";
    config.peers = {{"b", "fd01::2"}};
    change(config);
    const Result<void> valid = config.validate();
    return valid ? "" : valid.error().message;
}

TEST(Ipv6Config, IsRefusedWhereItCannotWork) {
    EXPECT_EQ(refusal([](Config&) {}), "");
    EXPECT_EQ(refusal([](Config& c) {
                  c.peers.push_back({"c", "FD01:0::2"});
              }),
              "peers 'b' and 'c' have the same address FD01:0::2");
    EXPECT_EQ(refusal([](Config& c) { c.peers[0].address = "10.0.0.2"; }),
              "peer 'b': address 10.0.0.2 is IPv4, which this node lacks: add such an address to 'address'");
    EXPECT_TRUE(refusal([](Config& c) { c.gateway += ",10.0.0.9"; }).starts_with("key 'gateway': 10.0.0.9 is IPv4"));
    EXPECT_TRUE(refusal([](Config& c) { c.gateway = "fd02::1"; }).starts_with("key 'gateway'"));
    EXPECT_TRUE(refusal([](Config& c) { c.gateway = ""; }).ends_with("there is no 'gateway'"));
    EXPECT_TRUE(refusal([](Config& c) { c.mtu = 1279; }).starts_with("key 'mtu'"));
    EXPECT_TRUE(refusal([](Config& c) { c.integrity = Config::Integrity::never; }).starts_with("key 'integrity'"));
}

}  // namespace
}  // namespace bowline::engine
