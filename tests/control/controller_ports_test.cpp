// Peers with ports of their own, and several at one IP address.
#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "control/membership.hpp"
#include "control_bench.hpp"
#include "protocol/wire/host_mac.hpp"

namespace bowline::control::test {
namespace {

PeerSpec at_port(const char* peer_name, const char* peer_ip, std::uint16_t port) {
    return {.name = name(peer_name), .ip = ip(peer_ip), .static_mac = {}, .port = port};
}

class PortsTest : public testing::Test {
protected:
    PortsTest() {
        bench_.controller().start(bench_.now);
        bench_.run_for(Duration());
    }
    void hello_from(PeerIndex peer, std::uint16_t port) {
        wire::Endpoints from = bench_.from(peer, 2);
        from.src_port = port;
        bench_.notice(Notice::Kind::frame,
                      Bench::hello_frame(wire::Type::hello, bench_.hello_of(peer, 77, 1, 5), from));
    }

    static constexpr PeerIndex kLone = 2;
    static constexpr PeerIndex kHere = 3;
    Bench bench_{node("m", "10.0.0.1", 1),
                 {at_port("a", "10.0.0.2", 1), at_port("b", "10.0.0.2", 2), at_port("c", "10.0.0.3", 3),
                  at_port("d", "10.0.0.1", 4)}};
};

TEST_F(PortsTest, OneArpReplyServesAllPeersAtTheAddress) {
    bench_.notice(Notice::Kind::frame, bench_.arp_frame(bench_.arp_reply(kA, 2)));
    bench_.run_for(Duration());
    std::set<int> ports;
    for (const SentFrame* hello : bench_.sent(wire::Type::hello)) {
        EXPECT_EQ(hello->parsed.src_port, 7727);
        ports.insert(hello->parsed.dst_port);
    }
    EXPECT_EQ(ports, (std::set<int>{1, 2}));
}

TEST_F(PortsTest, ThePortTellsPeersAtOneAddressApart) {
    bench_.associate(1, 2, 77, 1, 5);
    EXPECT_FALSE(bench_.controller().associated(kA));
    EXPECT_EQ(bench_.logged(LogLevel::info).back(), "peer 'b' at 10.0.0.2:2 is up");
    hello_from(kA, 9);
    EXPECT_EQ(bench_.warnings_with("'a' greets from 10.0.0.2:9, which is the address of no configured peer"), 1U);
    EXPECT_EQ(bench_.warnings_with("The configuration has that peer at 10.0.0.2"), 1U);
}

TEST_F(PortsTest, APeerAloneAtItsAddressMayGreetFromAnyPortAndIsAnsweredAtItsOwn) {
    hello_from(kLone, 9);
    ASSERT_EQ(bench_.sent(wire::Type::hello_ack).size(), 1U);
    EXPECT_EQ(bench_.sent(wire::Type::hello_ack)[0]->parsed.dst_port, 3);
}

TEST_F(PortsTest, APeerAtOurAddressIsNotAloneThereAndIsNeverAskedForByArp) {
    bench_.clear();
    hello_from(kHere, 9);
    EXPECT_EQ(bench_.counter(Counter::hello_unknown_address), 1U);
    hello_from(kHere, 7727);
    EXPECT_EQ(bench_.counter(Counter::own_frame), 1U);
    bench_.run_for(Duration::s(3));
    for (const SentFrame& frame : bench_.frames) EXPECT_NE(frame.arp.value().target_ip, ip("10.0.0.1"));
    const wire::Endpoints incoming = bench_.controller().on_host_link(bench_.now, kHere, {{ip("10.0.0.1"), 4}, 1400});
    bench_.notice(Notice::Kind::frame,
                  Bench::hello_frame(wire::Type::hello, bench_.hello_of(kHere, 77, 1, 5), incoming));
    EXPECT_EQ(bench_.sent(wire::Type::hello_ack).size(), 1U);
}

TEST_F(PortsTest, SharedMemoryWithOnePeerDoesNotRerouteAnotherAtItsAddress) {
    bench_.notice(Notice::Kind::frame, bench_.arp_frame(bench_.arp_reply(kA, 2)));
    bench_.controller().on_host_link(bench_.now, kA, {{ip("10.0.0.2"), 1}, 1400});
    bench_.run_for(Duration::s(1));
    ASSERT_GE(bench_.sent(wire::Type::hello).size(), 2U);
    for (const SentFrame* hello : bench_.sent(wire::Type::hello)) {
        EXPECT_EQ(hello->parsed.dst_mac, hello->parsed.dst_port == 1 ? wire::host_mac(kA) : mac(2));
    }
}

TEST_F(PortsTest, AConfiguredMacIsAskedAboutOnceItsPeerHasGone) {
    PeerSpec with_mac = at_port("a", "10.0.0.2", 1);
    with_mac.static_mac = mac(9);
    bench_.change({{kA, with_mac}});
    bench_.change({{kA, {}}});
    bench_.notice(Notice::Kind::frame, bench_.arp_frame(bench_.arp_reply(1, 2)));
    bench_.run_for(Duration());
    EXPECT_EQ(bench_.said(Command::Kind::set_endpoints).back()->endpoints.dst_mac, mac(2));
}

TEST(MembersWithPorts, ShareAnIpAddressButNoPortAndMoveWithTheirPort) {
    LocalNode local = kernel_node("m");
    local.address.subnets = {{.ip = ip("127.0.0.1"), .prefix_bits = 0}};
    Bench bench(local, {}, {}, 4);
    const auto slot_of = [](const std::string& member) { return static_cast<PeerIndex>(member[0] - 'a'); };
    Membership membership(bench.controller(), {}, Duration::s(1), slot_of, {});
    const auto entry = [](const char* member, std::uint16_t port) {
        return MemberEntry{.name = member, .incarnation = port, .ip = ip("127.0.0.1"), .port = port};
    };
    membership.set_entries({entry("a", 1), entry("b", 2), entry("c", 2), entry("d", 7727)});
    bench.change(membership.decide(bench.now));
    EXPECT_EQ(bench.controller().address_of(1).value().port, 2);
    EXPECT_EQ(membership.refusals().at("c").reason, "its address 127.0.0.1:2 belongs to 'b'");
    EXPECT_EQ(membership.refusals().at("d").reason, "its address 127.0.0.1 belongs to 'm'");
    membership.set_entries({entry("a", 3), entry("b", 2)});
    bench.change(membership.decide(bench.now));
    EXPECT_EQ(bench.controller().address_of(kA).value().port, 3);
    EXPECT_FALSE(entry("a", 1).shares_address(entry("b", 2))) << "or they would be rivals in the store";
}

}  // namespace
}  // namespace bowline::control::test
