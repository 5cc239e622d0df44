// What IPv6 adds to the controller. The table and timers that it shares with ARP are in link/next_hops_test.cpp.
#include <gtest/gtest.h>

#include "control/controller.hpp"
#include "control/membership.hpp"
#include "control_bench.hpp"

namespace bowline::control {
namespace {

using namespace test;

LocalNode dual_node(const std::string& own_name = "b") {
    LocalNode local = node(own_name.c_str(), "10.0.0.1", 1);
    local.address.subnets.push_back({.ip = ip("fd00::1"), .prefix_bits = 64, .gateway = ip("fe80::9")});
    return local;
}

class DualStack : public testing::Test {
protected:
    void start() {
        bench_.controller().start(bench_.now);
        bench_.run_for(Duration());
    }
    void hear(const wire::Arp& arp) {
        bench_.clear();
        bench_.notice(Notice::Kind::frame, bytes_of(make_arp_frame(arp, wire::MacAddress::broadcast(), wire::kNoVlan)));
        bench_.run_for(Duration());
    }
    /// A version 1 report has the layout of a query for its group.
    void hear_query_for_group_of(const char* address) {
        const auto report =
            wire::ListenerReport::of({wire::solicited_node_group(ip(address))}, wire::ListenerVersion::older);
        Bytes frame = bytes_of(make_listener_frame(report, mac(9), ip(address), wire::kNoVlan));
        const std::span<std::byte> message = std::span(frame).last(24);
        wire::store_u8(message.data(), 130);
        wire::store_be16(message.data() + 4, 1'000);
        wire::fill_icmpv6_checksum(&frame[wire::kEthernetBytes], message);
        bench_.notice(Notice::Kind::frame, frame);
    }
    std::uint64_t reports_after(Duration duration) {
        bench_.run_for(duration);
        return bench_.counter(Counter::mld_reports_sent);
    }

    Bench bench_{
        dual_node(),
        {{name("four"), ip("10.0.0.2"), {}}, {name("six"), ip("fd00::2"), {}}, {name("far"), ip("fd01::2"), {}}}};
};

TEST_F(DualStack, GreetsEachPeerFromItsFamilyThroughItsNextHop) {
    start();
    const auto greeting_after_hearing = [this](const char* hop) {
        hear(wire::make_arp_announcement(mac(2), ip(hop)));
        const wire::ParsedFrame& hello = bench_.sent(wire::Type::hello).at(0)->parsed;
        return hello.src_ip.to_string() + " > " + hello.dst_ip.to_string();
    };
    EXPECT_EQ(greeting_after_hearing("10.0.0.2"), "10.0.0.1 > 10.0.0.2");
    EXPECT_EQ(greeting_after_hearing("fd00::2"), "fd00::1 > fd00::2");
    EXPECT_EQ(greeting_after_hearing("fe80::9"), "fd00::1 > fd01::2");
}

TEST_F(DualStack, OnlyAnOverridingAdvertisementReplacesAWorkingMac) {
    start();
    hear(bench_.arp_reply(1, 2));
    wire::Arp proxy = bench_.arp_reply(1, 3);
    proxy.overrides = false;
    hear(proxy);
    EXPECT_TRUE(bench_.said(Command::Kind::set_endpoints).empty());
    hear(bench_.arp_reply(1, 3));
    EXPECT_EQ(bench_.said(Command::Kind::set_endpoints).at(0)->endpoints.dst_mac, mac(3));
}

TEST_F(DualStack, JoinsItsGroupThenProbesBothAddressesAndNamesTheTakenOne) {
    bench_.controller().probe_address_first(Duration::ms(100));
    start();
    ASSERT_EQ(bench_.frames.size(), 3U);
    EXPECT_EQ(bench_.frames[0].parsed.dst_ip, ip("ff02::16"));
    EXPECT_EQ(bench_.frames[0].parsed.src_ip, ip("fe80::ff:fe00:1"));
    EXPECT_TRUE(bench_.frames[1].arp.value().is_probe());
    EXPECT_TRUE(bench_.frames[2].arp.value().is_probe());
    hear(wire::make_arp_probe(mac(7), ip("fd00::1")));
    EXPECT_EQ(bench_.controller().address_status().state, AddressStatus::State::taken);
    EXPECT_EQ(bench_.controller().address_status().taken_of(dual_node().address), ip("fd00::1"));
}

TEST_F(DualStack, ReportsItsGroupOnANewLinkAndWhenAsked) {
    start();
    EXPECT_EQ(reports_after(Duration::s(5)), 2U);
    hear_query_for_group_of("fd00::7");
    EXPECT_EQ(reports_after(Duration::s(1)), 2U);
    hear_query_for_group_of("fd00::1");
    hear_query_for_group_of("fd00::1");
    EXPECT_EQ(reports_after(Duration::s(1)), 3U);
    bench_.controller().on_link_back(bench_.now);
    EXPECT_EQ(reports_after(Duration::s(5)), 5U);
}

TEST(Ipv6Peer, WithAStaticMacIsGreetedAtOnceEvenInTheLongestFrame) {
    LocalNode local = dual_node(std::string(63, 'b'));
    local.vlan = 7;
    Bench bench(local, {{name(std::string(63, 'a')), ip("fd00::2"), mac(2)}});
    bench.controller().start(bench.now);
    bench.run_for(Duration());
    EXPECT_EQ(bench.sent(wire::Type::hello).at(0)->parsed.dst_mac, mac(2));
    EXPECT_EQ(bench.counter(Counter::arp_requests_sent), 0U);
}

TEST(Ipv6Member, IsReachedInIpv4IfBothHaveIt) {
    const auto chosen = [](const LocalNode& local, const char* address, std::optional<wire::IpAddress> address6) {
        Bench bench(local, {}, {}, 1);
        Membership membership(
            bench.controller(), {}, Duration::s(1), [](const std::string&) { return PeerIndex{0}; },
            [](LogLevel, const std::string&) {});
        bench.controller().reserve_peer(static_cast<dataplane::PeerIndex>(bench.controller().peer_count()), name("a"));
        membership.set_entries({{.name = "a", .ip = ip(address), .ip6 = address6, .port = local.udp_port}});
        const std::vector<PeerChange> changes = membership.decide(bench.now);
        return changes.empty() ? "refused" : changes[0].spec->ip.to_string();
    };
    EXPECT_EQ(chosen(dual_node(), "10.0.0.2", ip("fd00::2")), "10.0.0.2");
    EXPECT_EQ(chosen(dual_node(), "fd00::2", {}), "fd00::2");
    EXPECT_EQ(chosen(node("b", "fd00::1", 1), "10.0.0.2", ip("fd00::2")), "fd00::2");
    EXPECT_EQ(chosen(node("b", "10.0.0.1", 1), "fd00::2", {}), "refused");
}

}  // namespace
}  // namespace bowline::control
