#include "dataplane/udp/hotline.hpp"

#include <cerrno>
#include <cstdint>
#include <ostream>
#include <vector>

#include <gtest/gtest.h>

#include "tests/dataplane/udp/udp_fixture.hpp"

namespace bowline::dataplane::test {
namespace {

struct Place {
    const char* name;
    std::vector<wire::IpAddress> own;  ///< of the node under test
    wire::IpAddress asked;
    wire::IpAddress peers;

    friend std::ostream& operator<<(std::ostream& out, const Place& place) { return out << place.name; }
};

class UdpHotline : public UdpFixture, public testing::WithParamInterface<Place> {
protected:
    [[nodiscard]] wire::Endpoints way_in(const UdpNode& from) const {
        return from.way_to(node, GetParam().peers, GetParam().asked);
    }
    [[nodiscard]] wire::Endpoints way_out(const UdpNode& to) const {
        return node.way_to(to, GetParam().asked, GetParam().peers);
    }
    /// One round trip. Returns the node's two calls.
    Calls ask(UdpNode& from) {
        const Bytes question = numbered(++number, 100);
        from.send(way_in(from), {question});
        kernel.calls.clear();
        const Arrival asked = node.receive(1)[0];
        node.send(way_out(from), {question});
        Calls calls = kernel.calls;
        const Arrival answer = from.receive(1)[0];
        EXPECT_TRUE(asked.datagram == question && answer.datagram == question);
        EXPECT_EQ(asked.way.src_port, from.transport->port());
        EXPECT_EQ(asked.way.src_ip, GetParam().peers);
        EXPECT_EQ(asked.way.dst_ip, GetParam().asked);
        EXPECT_EQ(answer.way.src_ip, GetParam().asked);
        EXPECT_EQ(answer.way.src_port, node.transport->port());
        std::vector<Arrival> none;
        EXPECT_EQ(take_burst(node.port, none), 0U);
        return calls;
    }
    [[nodiscard]] bool converse(UdpNode& with) {
        return eventually([&] { return HasFailure() || ask(with) == Calls{"recv", "send"}; });
    }
    static udp::Options peer_options() { return options_on({GetParam().peers}); }

    UdpNode node{"udp", options_on(GetParam().own)};
    UdpNode peer{"udp", peer_options()};
    UdpNode other{"udp", peer_options()};
    std::uint32_t number = 0;
};

TEST_P(UdpHotline, AConversationGetsTheCheapestCallsAndOthersAreStillAnswered) {
    for (std::uint32_t i = 1; i < udp::Hotline::kConversation; ++i) {
        ASSERT_EQ(ask(peer)[0], "recvmsg");
    }
    ASSERT_TRUE(converse(peer));
    EXPECT_EQ(ask(other)[0], "recvmsg");
    EXPECT_EQ(ask(peer), (Calls{"recv", "send"}));
    udp::Options same_port = options_on({GetParam().asked});
    same_port.port = node.transport->port();
    EXPECT_FALSE(udp::UdpTransport::open(*parse_device_spec("udp"), same_port));
}

TEST_P(UdpHotline, PeersThatTakeTurnsGetNone) {
    for (std::uint32_t i = 0; i < 2 * udp::Hotline::kConversation; ++i) {
        ASSERT_EQ(ask(i % 2 == 0 ? peer : other)[0], "recvmsg");
    }
}

TEST_P(UdpHotline, ItPassesToWhoeverConversesNext) {
    ASSERT_TRUE(converse(peer));
    ASSERT_TRUE(converse(other));
    EXPECT_EQ(ask(peer)[0], "recvmsg");
}

TEST_P(UdpHotline, AStreamEndsItWithoutReorderingAndAConversationBringsItBack) {
    ASSERT_TRUE(converse(peer));
    const std::vector<Bytes> stream = run_of(160, 200);
    peer.send(way_in(peer), {stream.begin(), stream.begin() + 100});
    std::vector<Arrival> arrivals = node.receive(40);
    peer.send(way_in(peer), {stream.begin() + 100, stream.end()});
    kernel.calls.clear();
    for (const Arrival& arrival : node.receive(stream.size() - arrivals.size())) {
        arrivals.push_back(arrival);
    }
    EXPECT_TRUE(datagrams_of(arrivals) == stream);
    EXPECT_EQ(kernel.calls.back(), "recvmsg") << "the rest has come as a train";
    EXPECT_TRUE(converse(peer));
}

TEST_P(UdpHotline, TrainsLeaveThroughItToo) {
    ASSERT_TRUE(converse(peer));
    kernel.send_error = [](std::uint16_t port, std::size_t /*datagrams*/) { return port == 0 ? 0 : EPERM; };
    node.send(way_out(peer), run_of(10, 300));
    EXPECT_EQ(datagrams_of(peer.receive(10)), run_of(10, 300));
}

TEST_P(UdpHotline, AnErrorOnItLosesNoDatagram) {
    ASSERT_TRUE(converse(peer));
    kernel.send_error = [](std::uint16_t port, std::size_t /*datagrams*/) { return port == 0 ? ECONNREFUSED : 0; };
    node.send(way_out(peer), run_of(3, 100));
    EXPECT_EQ(datagrams_of(peer.receive(3)), run_of(3, 100));
    EXPECT_EQ(ask(peer)[0], "recvmsg");
    EXPECT_EQ(node.transport->stats().tx_errors, 0U);
    EXPECT_EQ(node.news(), "");
}

INSTANTIATE_TEST_SUITE_P(On, UdpHotline,
                         testing::Values(Place{"Ipv4", {kLoopback4}, kLoopback4, kLoopback4},
                                         Place{"Ipv6", {kLoopback6}, kLoopback6, kLoopback6},
                                         Place{"AWildcard", {kAny4, kAny6}, kOtherLoopback4, kLoopback4}),
                         testing::PrintToStringParamName());

}  // namespace
}  // namespace bowline::dataplane::test
