#include "dataplane/udp/sender.hpp"

#include <array>
#include <cerrno>
#include <string>
#include <utility>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/dataplane/udp/udp_fixture.hpp"

namespace bowline::dataplane::test {
namespace {

class UdpSender : public UdpFixture {
protected:
    UdpSender() { kernel.calls.clear(); }
    void fail_towards_b(int error, std::size_t from_datagrams = 1) {
        kernel.send_error = [this, error, from_datagrams](std::uint16_t port, std::size_t datagrams) {
            return port == b.transport->port() && datagrams >= from_datagrams ? error : 0;
        };
    }
    Packet* to(const UdpNode& node, const Bytes& datagram) { return packet_of(a.port, a.way_to(node), datagram); }

    UdpNode a;
    UdpNode b;
    UdpNode c;
};

TEST_F(UdpSender, TakesTheCheapestCall) {
    a.send(a.way_to(b), run_of(1, 100));
    a.send(a.way_to(b), run_of(5, 100));
    a.send({to(b, numbered(1, 100)), to(c, numbered(2, 100))});
    EXPECT_EQ(kernel.calls, (Calls{"sendto", "sendmsg", "sendmmsg"}));
    EXPECT_EQ(a.transport->stats().tx_bytes, 8U * 142);
}

TEST_F(UdpSender, ATrainEndsAfterAShorterDatagramAndBeforeALongerOneOrAnotherWay) {
    std::vector<Bytes> sent;
    for (const std::size_t size : {500U, 500U, 100U, 100U, 100U, 600U}) {
        sent.push_back(numbered(static_cast<std::uint32_t>(sent.size()), size));
    }
    std::vector<Packet*> packets;
    for (const Bytes& datagram : sent) {
        packets.push_back(to(b, datagram));
    }
    packets.push_back(to(c, sent.back()));
    a.send(packets);
    EXPECT_EQ(kernel.trains, (Trains{3, 2, 1, 1}));
    EXPECT_EQ(datagrams_of(b.receive(6)), sent);
    EXPECT_EQ(c.receive(1)[0].datagram, sent.back());
}

TEST_F(UdpSender, EachDestinationGetsOneTrainAndALonePacketWaitsForNoMoreThanBefore) {
    const UdpNode d;
    const std::vector<Bytes> run = run_of(3, 100);
    a.send({to(b, run[0]), to(c, run[0]), to(b, run[1]), to(d, run[0]), to(c, run[1]), to(b, run[2])});
    EXPECT_EQ(kernel.trains, (Trains{1, 2, 3}));
    EXPECT_EQ(datagrams_of(b.receive(3)), run);
    EXPECT_EQ(datagrams_of(c.receive(2)), run_of(2, 100));
}

class UdpPadding : public UdpSender, public testing::WithParamInterface<const char*> {
protected:
    /// Checks that they arrive as they were sent. Returns the bytes of padding.
    std::uint64_t send(const std::vector<std::size_t>& sizes, wire::MacAddress next_hop = wire::kPaddedMac) {
        wire::Endpoints way = a.way_to(receiver);
        way.dst_mac = next_hop;
        std::vector<Bytes> sent;
        std::uint64_t unpadded = a.transport->stats().tx_bytes;
        for (const std::size_t size : sizes) {
            sent.push_back(numbered(static_cast<std::uint32_t>(sent.size()), size));
            unpadded += 42 + size;
        }
        kernel.trains.clear();
        a.send(way, sent);
        EXPECT_TRUE(datagrams_of(receiver.receive(sent.size())) == sent);
        EXPECT_EQ(receiver.transport->stats().rx_bytes, a.transport->stats().tx_bytes);
        return a.transport->stats().tx_bytes - unpadded;
    }

    UdpNode receiver{GetParam()};
};
INSTANTIATE_TEST_SUITE_P(Receivers, UdpPadding, testing::Values("udp", "udp,gro=off"));

TEST_P(UdpPadding, MakesOneTrainOfPacketsThatAreNearlyFull) {
    EXPECT_EQ(send({1400, 1472, 1471, 1380, 1464, 36}), 72U + 1 + 92 + 8);
    EXPECT_EQ(kernel.trains, (Trains{6}));
}

TEST_P(UdpPadding, AddsAtMostATenth) {
    EXPECT_EQ(send({1000, 1100}), 100U);
    EXPECT_EQ(kernel.trains, (Trains{2}));
    EXPECT_EQ(send({1000, 1101}), 0U);
    EXPECT_EQ(kernel.trains, (Trains{1, 1}));
    EXPECT_EQ(send({1400, 100, 1400, 1300, 1400}), 100U);
    EXPECT_EQ(kernel.trains, (Trains{2, 3}));
}

TEST_P(UdpPadding, IsNeitherForALonePacketNorForAPeerThatHasNotAskedForIt) {
    EXPECT_EQ(send({1000}), 0U);
    EXPECT_EQ(send({1400, 1472, 1471, 1380}, wire::kKernelMac), 0U);
    EXPECT_EQ(kernel.trains, (Trains{1, 2, 1}));
}

TEST_P(UdpPadding, LeavesOutAGreetingWhoseReceiverMayHaveBecomeAnOlderRelease) {
    wire::Endpoints padded = a.way_to(receiver);
    padded.dst_mac = wire::kPaddedMac;
    a.send({to(receiver, numbered(0, 140)), packet_of(a.port, padded, numbered(1, 150))});
    EXPECT_EQ(kernel.trains, (Trains{1, 1}));
}

TEST_P(UdpPadding, NeitherLosesAPacketThatFitsANarrowPathNorBlamesTheRoute) {
    for (const int error : {EINVAL, EMSGSIZE}) {
        kernel.send_error = [left = error](std::uint16_t /*port*/, std::size_t /*datagrams*/) mutable {
            return std::exchange(left, 0);
        };
        send({1400, 1472, 1472});
        EXPECT_EQ(kernel.trains, (Trains{1, 2}));
        EXPECT_EQ(a.news(), "");
    }
}

TEST_P(UdpPadding, CountsTowardsTheLengthOfATrain) {
    std::vector<std::size_t> sizes(50, 1400);
    sizes[1] = 1472;
    send(sizes);
    EXPECT_EQ(kernel.trains, (Trains{44, 6}));
}

TEST_P(UdpPadding, IsLeftOutWhereARouteRefusesTrains) {
    kernel.send_error = [](std::uint16_t /*port*/, std::size_t datagrams) { return datagrams > 1 ? EIO : 0; };
    EXPECT_EQ(send({1400, 1472, 1380}), 0U);
    EXPECT_EQ(kernel.trains, (Trains{1, 1, 1}));
}

TEST_F(UdpSender, ATrainIsNoLongerThanTheKernelTakes) {
    a.send(a.way_to(b), run_of(50, 1472));
    a.send(a.way_to(c), run_of(100, 40));
    EXPECT_EQ(kernel.trains, (Trains{44, 6, 63, 37}));
    EXPECT_TRUE(datagrams_of(b.receive(50)) == run_of(50, 1472));
    EXPECT_TRUE(datagrams_of(c.receive(100)) == run_of(100, 40));
}

TEST_F(UdpSender, ARouteThatRefusesTrainsGetsSingleDatagramsFromThenOnAndOthersDoNot) {
    const UdpNode elsewhere("udp", options_on({kOtherLoopback4}));
    fail_towards_b(EIO, 2);
    a.send(a.way_to(b), run_of(3, 100));
    kernel.send_error = {};
    a.send(a.way_to(b), run_of(2, 100));
    a.send(a.way_to(elsewhere, kLoopback4, kOtherLoopback4), run_of(4, 100));
    EXPECT_EQ(kernel.trains, (Trains{1, 1, 1, 1, 1, 4}));
    EXPECT_EQ(b.receive(5)[2].datagram, numbered(2, 100));
    EXPECT_EQ(a.transport->stats().tx_errors, 0U);
    EXPECT_THAT(a.news(), testing::HasSubstr("the route to 127.0.0.1 refuses UDP segmentation"));
}

TEST_F(UdpSender, WhatFailsForOneDestinationIsDroppedCountedAndToldAndHoldsUpNoOther) {
    std::uint64_t dropped = 0;
    for (const int error : {ENOBUFS, ENOMEM, ECONNREFUSED, ENETUNREACH, EHOSTUNREACH, EPERM, EINVAL, EIO, EMSGSIZE}) {
        fail_towards_b(error);
        kernel.trains.clear();
        const Bytes one = numbered(static_cast<std::uint32_t>(error), 100);
        a.send({to(c, one), to(b, one), to(b, one), to(b, one), to(c, one), to(c, one)});
        EXPECT_EQ(datagrams_of(c.receive(3)), std::vector(3, one));
        EXPECT_EQ(kernel.trains, (Trains{3})) << "errno " << error << " says nothing about trains";
        EXPECT_EQ(a.transport->stats().tx_errors, dropped += 3);
        EXPECT_THAT(a.news(),
                    testing::StartsWith("cannot send to 127.0.0.1 port " + std::to_string(b.transport->port())));
    }
}

TEST_F(UdpSender, AShortDatagramIsNotLostWithTheLongOnesOfItsTrain) {
    kernel.send_error = [](std::uint16_t /*port*/, std::size_t datagrams) { return datagrams > 1 ? EMSGSIZE : 0; };
    a.send(a.way_to(b), {numbered(1, 1472), numbered(2, 1472), numbered(3, 36)});
    EXPECT_EQ(b.receive(1)[0].datagram, numbered(3, 36));
    EXPECT_THAT(a.news(), testing::HasSubstr("the path does not carry packets of 1500 bytes: lower mtu"));
}

TEST_F(UdpSender, AFullSocketLeavesTheRestWithTheCaller) {
    fail_towards_b(EAGAIN);
    std::array<Packet*, 3> packets{to(c, numbered(0, 100)), to(b, numbered(0, 100)), to(b, numbered(1, 100))};
    EXPECT_EQ(a.port.tx_burst(packets.data(), 3), 1);
    EXPECT_EQ(a.port.tx_burst(&packets[1], 2), 0);
    kernel.send_error = {};
    EXPECT_EQ(a.port.tx_burst(&packets[1], 2), 2);
    EXPECT_EQ(datagrams_of(b.receive(2)), run_of(2, 100));
    EXPECT_EQ(a.transport->stats().tx_errors, 0U);
    EXPECT_EQ(a.news(), "");
}

TEST_F(UdpSender, HandshakesWithSilentAddressesLeaveHalfOfTheBufferToTheOthers) {
    Bytes hello = numbered(1, 100);
    hello[wire::offset::kType] = static_cast<std::byte>(wire::Type::hello);
    const auto half = static_cast<int>(a.transport->queue(0)->sockets()[0].wmem_bytes);
    const auto passes = [&](const Bytes& datagram) {
        kernel.trains.clear();
        a.send({to(b, datagram)});
        return !kernel.trains.empty();
    };
    kernel.waiting_bytes = half - 1;
    EXPECT_TRUE(passes(hello));
    kernel.waiting_bytes = half;
    EXPECT_FALSE(passes(hello));
    EXPECT_TRUE(passes(numbered(2, 100)));
    b.receive(2);
    b.send(b.way_to(a), {hello});
    a.receive(1);
    EXPECT_TRUE(passes(hello)) << "whoever knocks is answered";
    EXPECT_FALSE(passes(hello));
}

TEST_F(UdpSender, DropsWhatIsNotUdpOrOfAFamilyThatItHasNot) {
    Packet* const arp = a.port.alloc();
    const std::size_t bytes = wire::encode_arp_frame(wire::make_arp_request(wire::kOwnMac, kLoopback4, kLoopback4),
                                                     wire::kNoVlan, udp::UdpPort::payload(arp));
    a.port.seal(arp, 0, static_cast<std::uint32_t>(bytes));
    Packet* const stump = a.port.alloc();
    a.port.seal(stump, 0, 3);
    a.send({arp, to(b, numbered(0, 50)), stump, packet_of(a.port, a.way_to(b, kLoopback6, kLoopback6), numbered(9, 50)),
            to(b, numbered(1, 50))});
    EXPECT_EQ(datagrams_of(b.receive(2)), run_of(2, 50));
    EXPECT_EQ(a.transport->stats().tx_errors, 3U);
    EXPECT_THAT(a.news(), testing::HasSubstr("this node has no IPv6 address"));
}

TEST_F(UdpSender, OnAWildcardADatagramLeavesFromTheAddressInItsFrame) {
    UdpNode any("udp", options_on({kAny4}));
    any.send({packet_of(any.port, any.way_to(b, kOtherLoopback4), numbered(0, 50)),
              packet_of(any.port, any.way_to(b, kOtherLoopback4), numbered(1, 50)),
              packet_of(any.port, any.way_to(b, kAny4), numbered(2, 50))});
    const std::vector<Arrival> arrivals = b.receive(3);
    EXPECT_EQ(arrivals[0].way.src_ip, kOtherLoopback4);
    EXPECT_EQ(arrivals[1].way.src_ip, kOtherLoopback4);
    EXPECT_EQ(arrivals[2].way.src_ip, kLoopback4) << "the kernel's choice";
}

TEST_F(UdpSender, OneBurstMayHaveBothFamilies) {
    UdpNode from("udp", options_on({kLoopback4, kLoopback6}));
    UdpNode both("udp", options_on({kLoopback4, kLoopback6}));
    std::vector<Packet*> packets;
    for (const wire::IpAddress address : {kLoopback4, kLoopback6, kLoopback6, kLoopback4}) {
        packets.push_back(packet_of(from.port, from.way_to(both, address, address), numbered(address.bits(), 50)));
    }
    from.send(packets);
    for (const Arrival& arrival : both.receive(4)) {
        EXPECT_EQ(arrival.datagram, numbered(arrival.way.dst_ip.bits(), 50));
    }
}

}  // namespace
}  // namespace bowline::dataplane::test
