// What holds for the cold half of every transport.
#include <array>
#include <cstddef>
#include <memory>
#include <span>
#include <vector>

#include <gtest/gtest.h>
#include <sys/epoll.h>

#include "dataplane/frame_tap.hpp"
#include "os/descriptor.hpp"
#include "tests/dataplane/conformance/conformance.hpp"

namespace bowline::dataplane::test {
namespace {

struct RecordingTap final : FrameTap {
    void on_frame(std::span<const std::byte> frame, bool outgoing) override {
        (outgoing ? sent : received).push_back(arrival_of(frame).datagram);
    }
    std::vector<Bytes> sent;
    std::vector<Bytes> received;
};

bool rings(const os::Descriptor& epoll, int timeout_ms) {
    epoll_event event{};
    return epoll_wait(epoll.get(), &event, 1, timeout_ms) == 1;
}

TEST_P(TransportConformance, SaysWhatItIsAndThatItsLinkIsUp) {
    const TransportInfo& info = transport(0).info();
    EXPECT_EQ(info.mtu, Rig::kMtu);
    EXPECT_FALSE(info.mac.is_multicast());
    const LinkStatus link = transport(0).link();
    EXPECT_TRUE(link.up);
    EXPECT_EQ(link.mac, info.mac.bytes);
    EXPECT_EQ(link.trouble, "");
    carry(0, {datagram(0, 1, 100)});
    EXPECT_EQ(transport(0).link().epoch, link.epoch);
}

TEST_P(TransportConformance, CountsEachPacketOnce) {
    carry(0, std::vector(40, datagram(0, 1, 100)));
    carry(1, std::vector(3, datagram(1, 1, 100)));
    const DeviceStats stats = transport(0).stats();
    EXPECT_EQ(stats.tx_packets, 40U);
    EXPECT_EQ(stats.rx_packets, 3U);
    EXPECT_EQ(transport(1).stats().rx_packets, 40U);
    EXPECT_EQ(stats.rx_missed + stats.rx_errors + stats.tx_errors + stats.rx_no_buffer, 0U);
}

TEST_P(TransportConformance, ATapSeesTheFramesOfBothDirectionsWhileItIsSet) {
    RecordingTap tap;
    const std::vector<Bytes> out{datagram(0, 1, 300), datagram(0, 2, 300), datagram(0, 3, 50)};
    const std::vector<Bytes> in{datagram(1, 4, longest()), datagram(1, 5, longest())};
    carry(0, out);
    ASSERT_TRUE(transport(0).set_tap(&tap));
    EXPECT_EQ(datagrams_of(carry(0, out)), out);
    EXPECT_EQ(datagrams_of(carry(1, in)), in);
    ASSERT_TRUE(transport(0).set_tap(nullptr));
    carry(0, out);
    carry(1, in);
    EXPECT_EQ(tap.sent, out);
    EXPECT_EQ(tap.received, in);
}

TEST_P(TransportConformance, AnArmedAlarmRingsForAPacketAndOnlyThen) {
    const os::Descriptor epoll(epoll_create1(EPOLL_CLOEXEC));
    std::unique_ptr<DeviceAlarm> alarm = transport(1).make_alarm(epoll.get());
    EXPECT_TRUE(alarm->may_take_packets());
    for (std::uint32_t round = 0; round < 3; ++round) {
        ASSERT_EQ(alarm->arm(), GetParam().wakes);
        turn(1);
        EXPECT_FALSE(rings(epoll, 0)) << "round " << round;
        Packet* one = packet(0, datagram(0, round, 100));
        ASSERT_EQ(port(0).tx_burst(&one, 1), 1);
        EXPECT_EQ(rings(epoll, GetParam().wakes ? 30'000 : 0), GetParam().wakes);
        alarm->disarm();
        std::vector<Arrival> arrivals;
        ASSERT_TRUE(eventually([&] { return take_burst(port(1), arrivals) == 1; }));
    }
    alarm.reset();
    Packet* one = packet(0, datagram(0, 9, 100));
    ASSERT_EQ(port(0).tx_burst(&one, 1), 1);
    EXPECT_FALSE(rings(epoll, 0)) << "an alarm that is gone leaves nothing in the epoll instance";
    std::vector<Arrival> arrivals;
    EXPECT_TRUE(eventually([&] { return take_burst(port(1), arrivals) == 1; }));
}

TEST_P(TransportConformance, WhoeverArmsAndPollsOnceMoreSleepsOnNoPacket) {
    const os::Descriptor epoll(epoll_create1(EPOLL_CLOEXEC));
    const std::unique_ptr<DeviceAlarm> alarm = transport(1).make_alarm(epoll.get());
    std::array<Packet*, 20> burst{};
    for (Packet*& one : burst) {
        one = packet(0, datagram(0, 1, 1000));
    }
    ASSERT_EQ(port(0).tx_burst(burst.data(), burst.size()), burst.size());
    std::vector<Arrival> arrivals;
    ASSERT_TRUE(eventually([&] {
        const bool wakes = alarm->arm();
        if (take_burst(port(1), arrivals, 3) == 0 && wakes) {
            EXPECT_TRUE(rings(epoll, 30'000));
        }
        alarm->disarm();
        return arrivals.size() == burst.size();
    }));
}

}  // namespace
}  // namespace bowline::dataplane::test
