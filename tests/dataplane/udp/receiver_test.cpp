#include "dataplane/udp/receiver.hpp"

#include <cerrno>
#include <cstdint>
#include <vector>

#include <gtest/gtest.h>
#include <poll.h>

#include "tests/dataplane/udp/udp_fixture.hpp"

namespace bowline::dataplane::test {
namespace {

class UdpReceiver : public UdpFixture {
protected:
    static void await_datagram(const UdpNode& node, std::size_t socket = 0) {
        pollfd readable{node.transport->queue(0)->sockets()[socket].fd.get(), POLLIN, 0};
        ASSERT_EQ(poll(&readable, 1, 30'000), 1);
    }

    UdpNode a{"udp", options_on({kLoopback4, kLoopback6})};
    UdpNode b;
    std::vector<Arrival> arrivals;
};

TEST_F(UdpReceiver, ALoneDatagramTakesTheCheapestCallAndLandsOnACacheLine) {
    UdpNode plain("udp,gro=off");
    for (UdpNode* const node : {&b, &plain}) {
        a.send(a.way_to(*node), run_of(1, 100));
        await_datagram(*node);
        kernel.calls.clear();
        Packet* packets[32];
        ASSERT_EQ(node->port.rx_burst(packets, 32), 1);
        EXPECT_EQ(kernel.calls, Calls{node == &b ? "recvmsg" : "recvfrom"});
        EXPECT_EQ(reinterpret_cast<std::uintptr_t>(udp::UdpPort::rx_frame(packets[0]).data + 42) % kCacheLine, 0U);
        EXPECT_EQ(node->transport->stats().rx_bytes, 142U);
        EXPECT_EQ(node->transport->pool().touched(), 1U);
        node->port.free(packets[0]);
    }
}

TEST_F(UdpReceiver, ManyDatagramsTakeFewCallsAndItSaysWhileMoreMayWait) {
    UdpNode plain("udp,gro=off");
    a.send(a.way_to(plain), run_of(60, 100));
    await_datagram(plain);
    kernel.calls.clear();
    std::vector<std::size_t> bursts;
    do {
        bursts.push_back(take_burst(plain.port, arrivals));
    } while (plain.port.was_cut_short());
    EXPECT_EQ(kernel.calls.size(), bursts.size());
    EXPECT_LE(bursts.size(), 5U);
    // The kernel may still be delivering the last.
    plain.receive(60 - arrivals.size());
}

TEST_F(UdpReceiver, ATrainIsReadOnceAndHandedOutOverSeveralBursts) {
    a.send(a.way_to(b), run_of(40, 1000));
    await_datagram(b);
    kernel.calls.clear();
    EXPECT_EQ(take_burst(b.port, arrivals), 32U);
    EXPECT_TRUE(b.port.was_cut_short());
    EXPECT_EQ(take_burst(b.port, arrivals), 8U);
    EXPECT_FALSE(b.port.was_cut_short());
    EXPECT_EQ(kernel.calls, Calls{"recvmsg"});
    EXPECT_TRUE(datagrams_of(arrivals) == run_of(40, 1000));
}

TEST_F(UdpReceiver, WhatIsReadBehindATrainWaitsItsTurnAndKeepsItsSender) {
    UdpNode other("udp", options_on({kOtherLoopback4}));
    a.send(a.way_to(b), run_of(1, 50));
    a.send(a.way_to(b), run_of(1, 60));
    other.send(other.way_to(b, kOtherLoopback4), run_of(40, 70));
    a.send(a.way_to(b), run_of(1, 80));
    other.send(other.way_to(b, kOtherLoopback4), run_of(2, 90));
    std::vector<std::size_t> sizes;
    for (const Arrival& arrival : b.receive(45)) {
        sizes.push_back(arrival.datagram.size());
        EXPECT_EQ(arrival.way.src_ip, sizes.back() == 70 || sizes.back() == 90 ? kOtherLoopback4 : kLoopback4);
    }
    std::vector<std::size_t> expected{50, 60, 80, 90, 90};
    expected.insert(expected.begin() + 2, 40, 70);
    EXPECT_EQ(sizes, expected);
}

TEST_F(UdpReceiver, ATrainWaitsWhileThePoolIsEmpty) {
    a.send(a.way_to(b), run_of(10, 100));
    await_datagram(b);
    EXPECT_EQ(take_burst(b.port, arrivals, 4), 4U);
    std::vector<Packet*> all;
    while (Packet* const packet = b.port.alloc()) {
        all.push_back(packet);
    }
    EXPECT_EQ(take_burst(b.port, arrivals), 0U);
    b.port.free_bulk(all.data(), static_cast<std::uint32_t>(all.size()));
    EXPECT_EQ(take_burst(b.port, arrivals), 6U);
    EXPECT_EQ(datagrams_of(arrivals), run_of(10, 100));
}

TEST_F(UdpReceiver, EmptyDatagramsAndThoseLongerThanAPacketAreCountedAndDropped) {
    udp::Options jumbo = options_on({kLoopback4});
    jumbo.mtu = 9000;
    UdpNode sender("udp", jumbo);
    for (const char* const device : {"udp", "udp,gro=off"}) {
        UdpNode node(device);
        const std::vector<Bytes> fitting{Bytes(1, std::byte{7}), numbered(1, 1514)};
        sender.send(sender.way_to(node), {Bytes()});
        sender.send(sender.way_to(node), run_of(1, 1515));
        sender.send(sender.way_to(node), run_of(3, 8000));
        sender.send(sender.way_to(node), fitting);
        EXPECT_EQ(datagrams_of(node.receive(2)), fitting) << device;
        EXPECT_EQ(node.transport->stats().rx_errors, 5U) << device;
    }
}

TEST_F(UdpReceiver, AnErrorIsCountedAndTheNextPollGoesOn) {
    a.send(a.way_to(b), run_of(1, 100));
    kernel.receive_error = ECONNREFUSED;
    EXPECT_EQ(take_burst(b.port, arrivals), 0U);
    EXPECT_EQ(b.receive(1)[0].datagram, numbered(0, 100));
    EXPECT_EQ(b.transport->stats().rx_errors, 1U);
}

TEST_F(UdpReceiver, OnAWildcardAFrameHasTheAddressThatWasAsked) {
    UdpNode any("udp", options_on({kAny4, kAny6}));
    for (const wire::IpAddress asked : {kOtherLoopback4, kLoopback4, kLoopback6}) {
        a.send(a.way_to(any, asked.is_v6() ? kLoopback6 : kLoopback4, asked), run_of(2, 100));
        for (const Arrival& arrival : any.receive(2)) {
            EXPECT_EQ(arrival.way.dst_ip, asked);
        }
    }
}

TEST_F(UdpReceiver, AnIdleFamilyIsPolledLessOftenYetHeard) {
    UdpNode both("udp", options_on({kLoopback4, kLoopback6}));
    a.send(a.way_to(both), run_of(1, 100));
    both.receive(1);
    EXPECT_TRUE(eventually([&] {
        kernel.empty_polls = 0;
        for (int i = 0; i < 100; ++i) {
            Packet* none = nullptr;
            both.port.rx_burst(&none, 1);
        }
        return kernel.empty_polls < 200;
    }));
    a.send(a.way_to(both, kLoopback6, kLoopback6), run_of(1, 100));
    EXPECT_EQ(both.receive(1)[0].way.src_ip, kLoopback6);
}

TEST_F(UdpReceiver, ABusyFamilyDoesNotStarveTheOther) {
    UdpNode both("udp,gro=off", options_on({kLoopback4, kLoopback6}));
    a.send(a.way_to(both), run_of(50, 100));
    a.send(a.way_to(both, kLoopback6, kLoopback6), run_of(50, 100));
    await_datagram(both, 0);
    await_datagram(both, 1);
    take_burst(both.port, arrivals, 1);
    take_burst(both.port, arrivals, 1);
    ASSERT_EQ(arrivals.size(), 2U);
    EXPECT_NE(arrivals[0].way.src_ip, arrivals[1].way.src_ip);
}

}  // namespace
}  // namespace bowline::dataplane::test
