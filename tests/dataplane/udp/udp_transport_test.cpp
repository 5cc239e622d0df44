#include "dataplane/udp/udp_transport.hpp"

#include <array>
#include <atomic>
#include <cerrno>
#include <deque>
#include <string>
#include <thread>
#include <vector>

#include <fcntl.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <netinet/udp.h>
#include <sys/wait.h>
#include <unistd.h>

#include "dataplane/udp/socket_buffer.hpp"
#include "tests/dataplane/udp/udp_fixture.hpp"

namespace bowline::dataplane::test {
namespace {

using testing::HasSubstr;

class UdpTransportTest : public UdpFixture {
protected:
    static std::string refusal(const udp::Options& options) {
        const auto opened = udp::UdpTransport::open(*parse_device_spec("udp"), options);
        return opened ? "" : opened.error().message;
    }
    static int option_of(const UdpNode& node, std::size_t socket, int level, int name) {
        int value = -1;
        socklen_t size = sizeof value;
        getsockopt(node.transport->queue(0)->sockets()[socket].fd.get(), level, name, &value, &size);
        return value;
    }
};

TEST(UdpDeviceSpec, HasTwoOptionsAndNoTarget) {
    EXPECT_EQ(parse_device_spec("udp,gso=off,gro=on")->kind, DeviceKind::udp);
    EXPECT_THAT(parse_device_spec("udp:eth0").error().message, HasSubstr("write 'udp' alone"));
    EXPECT_THAT(parse_device_spec("udp,tso=off").error().message, HasSubstr("no option 'tso'; it has gso and gro"));
    EXPECT_THAT(parse_device_spec("udp,gso=0").error().message, HasSubstr("gso is 'on' or 'off', not '0'"));
    EXPECT_THAT(parse_device_spec("udp,gro=on,gro=off").error().message, HasSubstr("gro is given twice"));
}

TEST(UdpPort, WithoutAQueueReceivesNothingAndFreesWhatItIsGiven) {
    const std::unique_ptr<PacketPool> pool = *PacketPool::make(8, 1000, 1);
    udp::UdpPort port(*pool, nullptr);
    Packet* packet = port.alloc();
    EXPECT_EQ(port.tx_burst(&packet, 1), 1);
    EXPECT_EQ(port.alloc(), packet);
    EXPECT_EQ(port.rx_burst(&packet, 1), 0);
    EXPECT_FALSE(port.was_cut_short());
}

TEST_F(UdpTransportTest, LeavesRoutingToTheKernelAndNeverFragments) {
    const UdpNode node("udp", options_on({kAny4, kAny6}));
    const TransportInfo& info = node.transport->info();
    EXPECT_EQ(info.routing, TransportInfo::Routing::kernel);
    EXPECT_EQ(info.description,
              "kernel sockets, port " + std::to_string(node.transport->port()) + ", MTU 1500, GSO, GRO");
    EXPECT_EQ(info.window_pkts_max, 0U);
    EXPECT_TRUE(info.warnings.empty());
    EXPECT_EQ(option_of(node, 0, SOL_IP, IP_MTU_DISCOVER), IP_PMTUDISC_DO);
    EXPECT_EQ(option_of(node, 1, SOL_IPV6, IPV6_MTU_DISCOVER), IPV6_PMTUDISC_DO);
}

TEST_F(UdpTransportTest, APortIsOneNodesWithAnyNumberOfQueues) {
    for (const std::uint16_t first_queues : std::array<std::uint16_t, 2>{1, 3}) {
        udp::Options options = options_on({kLoopback4, kLoopback6});
        options.queues = first_queues;
        const UdpNode first("udp", options);
        options.port = first.transport->port();
        for (const std::uint16_t second_queues : std::array<std::uint16_t, 2>{1, 3}) {
            options.queues = second_queues;
            EXPECT_THAT(refusal(options),
                        HasSubstr("UDP port " + std::to_string(options.port) + " on 127.0.0.1: it is in use"));
        }
    }
}

TEST_F(UdpTransportTest, SeveralQueuesShareThePortAndEachSenderStaysWithOne) {
    udp::Options options = options_on({kLoopback4});
    options.queues = 2;
    UdpNode node("udp", options);
    udp::UdpPort second(node.transport->pool(), node.transport->queue(1));
    std::array<std::size_t, 2> senders_of{};
    std::deque<UdpNode> senders;
    while (senders_of[0] == 0 || senders_of[1] == 0) {
        ASSERT_LT(senders.size(), 64U);
        UdpNode& sender = senders.emplace_back("udp,gso=off");
        sender.send(sender.way_to(node), run_of(4, 100));
        std::array<std::vector<Arrival>, 2> at;
        ASSERT_TRUE(eventually([&] {
            take_burst(node.port, at[0]);
            take_burst(second, at[1]);
            return at[0].size() + at[1].size() == 4;
        }));
        EXPECT_TRUE(at[0].empty() || at[1].empty());
        ++senders_of[at[0].empty() ? 1 : 0];
    }
    Packet* reply = packet_of(second, node.way_to(senders[0]), numbered(1, 100));
    ASSERT_EQ(second.tx_burst(&reply, 1), 1);
    EXPECT_EQ(senders[0].receive(1)[0].way.src_port, node.transport->port());
}

TEST_F(UdpTransportTest, WithoutIpv6InTheKernelOnlyItsWildcardBesideIpv4IsNoError) {
    kernel.has_ipv6 = false;
    UdpNode node("udp", options_on({kAny6, kAny4}));
    node.send(node.way_to(node), run_of(1, 100));
    EXPECT_EQ(node.receive(1)[0].datagram, numbered(0, 100));
    EXPECT_THAT(refusal(options_on({kAny6})), HasSubstr("this machine has no IPv6"));
    EXPECT_THAT(refusal(options_on({kAny4, kLoopback6})), HasSubstr("on ::1: this machine has no IPv6"));
}

TEST_F(UdpTransportTest, WorksOnAKernelThatHasNoneOfTheFastWaysAndSaysSo) {
    kernel.unknown_options = {{SOL_UDP, UDP_SEGMENT}, {SOL_UDP, UDP_GRO}};
    kernel.has_batches = false;
    UdpNode node;
    node.send(node.way_to(node), run_of(3, 100));
    EXPECT_EQ(datagrams_of(node.receive(3)), run_of(3, 100));
    EXPECT_EQ(kernel.calls, (Calls{"sendto", "sendto", "sendto", "recvfrom", "recvfrom", "recvfrom"}));
    EXPECT_THAT(node.transport->info().warnings,
                testing::ElementsAre(HasSubstr("sendmmsg"), HasSubstr("UDP_SEGMENT"), HasSubstr("UDP_GRO")));
    EXPECT_EQ(UdpNode("udp,gso=off,gro=off").transport->info().warnings.size(), 1U);
}

TEST_F(UdpTransportTest, ASmallBufferLimitsTheWindowToWhatArrivesWithoutLossAndTheRestIsMissed) {
    kernel.rmem_max = 212'992;  // Debian's
    for (const auto& [mtu, fit] : {std::pair{1500U, 138U}, {9000U, 19U}, {576U, 249U}}) {
        udp::Options options = options_on({kLoopback4});
        options.mtu = mtu;
        options.window_pkts = 32768;
        UdpNode node("udp,gso=off", options);
        const TransportInfo& info = node.transport->info();
        ASSERT_EQ(info.window_pkts_max, fit);
        EXPECT_THAT(info.description,
                    HasSubstr("net.core.rmem_max=" + std::to_string(udp::rmem_bytes_for(32768, mtu))));
        EXPECT_TRUE(info.warnings.empty());
        // A window that stays full while it slides.
        const Bytes full = numbered(1, mtu - wire::ip_udp_bytes(false));
        node.send(node.way_to(node), std::vector(fit, full));
        std::vector<Arrival> arrivals;
        for (std::uint32_t i = 0; i < 2 * fit; ++i) {
            ASSERT_TRUE(eventually([&] { return take_burst(node.port, arrivals, 1) == 1; }));
            node.send(node.way_to(node), {full});
        }
        node.receive(fit);
        EXPECT_EQ(node.transport->stats().rx_missed, 0U) << "mtu " << mtu;

        node.send(node.way_to(node), std::vector(3 * fit, full));
        EXPECT_TRUE(eventually([&] { return node.transport->stats().rx_missed != 0; }));
    }
}

TEST(SocketBuffer, TheAdvisedLimitIsTheLeastThatFits) {
    for (const std::uint32_t mtu : {576U, 1500U, 9000U}) {
        for (const std::uint64_t packets : {1U, 64U, 1000U, 4096U}) {
            EXPECT_EQ(udp::packets_that_fit(udp::rmem_bytes_for(packets, mtu), mtu), packets);
            EXPECT_EQ(udp::packets_that_fit(udp::rmem_bytes_for(packets, mtu) - 1, mtu), packets - 1);
        }
    }
}

TEST_F(UdpTransportTest, AnAddressThatComesLateOrGoesIsAnOutageThatIsToldOnce) {
    kernel.has_addresses = false;
    UdpNode node;
    for (int round = 0; round < 2; ++round) {
        ASSERT_TRUE(eventually([&] { return !node.transport->link().up; }));
        const LinkStatus down = node.transport->link();
        EXPECT_THAT(down.trouble, HasSubstr("no interface of this machine has the address 127.0.0.1"));
        kernel.send_error = [](std::uint16_t /*port*/, std::size_t /*datagrams*/) { return ENETUNREACH; };
        node.send(node.way_to(node), run_of(1, 100));
        EXPECT_EQ(node.news(), down.trouble + "\n");
        EXPECT_EQ(node.news(), "");

        kernel.has_addresses = true;
        ASSERT_TRUE(eventually([&] { return node.transport->link().up; }));
        EXPECT_EQ(node.transport->link().epoch, down.epoch + 1);
        EXPECT_EQ(node.transport->link().trouble, "");
        EXPECT_EQ(node.news(), "this machine has the address 127.0.0.1 now\n");
        kernel.has_addresses = false;
    }
}

TEST_F(UdpTransportTest, AForkedChildHasNoneOfItsSockets) {
    const UdpNode node;
    const int fd = node.transport->queue(0)->sockets()[0].fd.get();
    const pid_t child = fork();
    if (child == 0) {
        _exit(fcntl(fd, F_GETFD) == -1 ? 0 : 1);
    }
    int status = -1;
    ASSERT_EQ(waitpid(child, &status, 0), child);
    EXPECT_EQ(status, 0);
    EXPECT_EQ(fcntl(fd, F_GETFD), FD_CLOEXEC);
}

TEST(UdpTransportThreads, TheColdHalfMayBeUsedWhileWorkersSendAndReceive) {
    struct CountingTap final : FrameTap {
        void on_frame(std::span<const std::byte> /*frame*/, bool /*outgoing*/) override { ++frames; }
        std::atomic<int> frames{0};
    } tap;
    udp::Options options = options_on({kLoopback4});
    options.queues = 2;
    const UdpEnd end("udp", options);
    std::atomic<bool> done{false};
    const auto work = [&](std::uint16_t queue) {
        udp::UdpPort port(end.transport->pool(), end.transport->queue(queue));
        while (!done) {
            std::array packets{packet_of(port, end.way_to(end), numbered(1, 100)),
                               packet_of(port, end.way_to(end, kLoopback6, kLoopback6), numbered(2, 100))};
            port.tx_burst(packets.data(), 2);
            std::vector<Arrival> arrivals;
            take_burst(port, arrivals);
            std::this_thread::yield();
        }
    };
    std::thread first(work, 0);
    std::thread second(work, 1);
    std::size_t lines = 0;
    EXPECT_TRUE(eventually([&] {
        EXPECT_TRUE(end.transport->set_tap(&tap) && end.transport->link().up);
        lines += end.transport->take_news().size();
        return end.transport->stats().rx_packets > 200 && tap.frames > 200 && lines != 0;
    }));
    done = true;
    first.join();
    second.join();
    EXPECT_EQ(lines, 1U);
}

}  // namespace
}  // namespace bowline::dataplane::test
