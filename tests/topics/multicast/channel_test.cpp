#include <array>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "dataplane/multicast/peer.hpp"
#include "dataplane/topics/log_writer.hpp"
#include "lan.hpp"
#include "protocol/random.hpp"
#include "topics/poll/figures.hpp"

namespace bowline::topics::test {
namespace {

using dataplane::multicast::Way;
using protocol::wire::Header;

constexpr Lan::Duration kToSettle = Lan::Duration::ms(60);

bool is_to_group(const Header& header) { return header.type == Lan::Type::cast_data; }

/// What the publisher sends for a flood that begins as soon as all have subscribed.
double bytes_of_flood(const Lan::Options& options, std::uint64_t lost_of_1000) {
    Lan lan(options);
    protocol::Random random(7);
    lan.loses = [&](PeerIndex /*peer*/, const Header& /*header*/) { return random.below(1000) < lost_of_1000; };
    lan.run(kToSettle);
    lan.publish(3000, 1000);
    lan.finish();
    for (PeerIndex peer = 0; peer < options.subscribers; ++peer) {
        EXPECT_EQ(lan.subscriber(peer).missed, 0U);
    }
    return static_cast<double>(lan.sent_bytes);
}

TEST(Multicast, SixteenSubscribersCostThePublisherAsMuchAsOne) {
    const double one = bytes_of_flood({.subscribers = 1, .holds = true}, 0);
    EXPECT_LT(bytes_of_flood({.subscribers = 16, .holds = true}, 0) / one, 1.05);
    EXPECT_LT(bytes_of_flood({.subscribers = 16, .holds = true}, 10) / one, 1.25);
    EXPECT_LT(bytes_of_flood({.subscribers = 6, .workers = 3, .holds = true}, 10) / one, 1.15);
}

TEST(Multicast, ALostTailIsRepairedWithinAMillisecondEvenIfTheFirstBeatIsLostToo) {
    for (int lost = 1; lost <= 2; ++lost) {
        Lan lan({});
        lan.run(Lan::Duration::s(1));
        lan.loses = [left = lost](PeerIndex peer, const Header& header) mutable {
            return peer == 1 && is_to_group(header) && left-- > 0;
        };
        const Lan::Time begin = lan.now;
        lan.publish(1);
        lan.finish();
        EXPECT_LT(lan.subscriber(1).last_at - begin, Lan::Duration::us(lost == 1 ? 300 : 900));
        EXPECT_EQ(lan.publisher().figures().tx_repairs, 1U);
    }
}

TEST(Multicast, CuttingLineACausesNoRepairAndIsCounted) {
    Lan lan({.lines = 2});
    lan.run(kToSettle);
    lan.publish(300, 64, Lan::Duration::us(100));
    lan.run(Lan::Duration::us(9950));
    EXPECT_EQ(lan.subscriber(0).figures().ahead(), 0U);
    lan.loses = [](PeerIndex /*peer*/, const Header& header) { return is_to_group(header) && header.cum_ack == 0; };
    EXPECT_LT(lan.finish(), Lan::Duration::us(20'100));
    lan.run(Lan::Duration::ms(200));
    const dataplane::multicast::NodeCounters figures = lan.subscriber(0).figures();
    EXPECT_EQ(lan.publisher().figures().tx_repairs, 0U);
    EXPECT_EQ(figures.lines[0].first, 100U);
    EXPECT_EQ(figures.lines[0].lost, 200U);
    EXPECT_EQ(figures.lines[1].first, 200U);
    EXPECT_EQ(figures.lines[1].lost, 0U);
    EXPECT_EQ(figures.ahead(), 1U);
}

TEST(Multicast, WhoHearsNothingGetsUnicastAndComesBack) {
    for (const std::size_t size : {std::size_t{64}, std::size_t{5000}}) {
        Lan lan({.subscribers = 2, .workers = 2, .history_bytes = 16U << 20U});
        bool is_blocked = true;
        lan.loses = [&](PeerIndex peer, const Header& header) {
            return peer == 1 && is_to_group(header) && is_blocked;
        };
        lan.run(kToSettle);
        lan.publish(900, size, Lan::Duration::ms(1));
        for (int round = 0; round < 4; ++round, is_blocked = !is_blocked) {
            lan.run(Lan::Duration::ms(200));
            EXPECT_EQ(lan.way_to(0), Way::multicast);
            EXPECT_EQ(lan.way_to(1), is_blocked ? Way::unheard : Way::multicast);
            EXPECT_EQ(figures_of(lan.subscriber(1).manager).feeds[0].way, name_of(lan.way_to(1)));
        }
        lan.finish();
        EXPECT_EQ(lan.subscriber(1).missed, 0U);
    }
}

TEST(Multicast, PacketsThatOvertakeTheMoveToTheChannelNeedNoRepair) {
    Lan lan({});
    bool is_blocked = true;
    lan.loses = [&, losses = 1](PeerIndex peer, const Header& header) mutable {
        const bool has_cast = header.type == Lan::Type::topic_data && lan.way_to(1) == Way::multicast;
        return peer == 1 && (is_to_group(header) ? is_blocked : has_cast && losses-- > 0);
    };
    lan.run(kToSettle);
    lan.publish(500, 64, Lan::Duration::us(100));
    lan.run(Lan::Duration::ms(10));
    is_blocked = false;
    lan.finish();
    EXPECT_EQ(lan.way_to(1), Way::multicast);
    EXPECT_GT(lan.publisher().schedulers[0]->counters().retransmits, 0U);
    EXPECT_EQ(lan.publisher().figures().tx_repairs, 0U);
}

/// One receiver without a network. The content of each packet is its number.
class MulticastReordering : public testing::Test {
protected:
    using Numbers = std::vector<std::int64_t>;

    MulticastReordering() { receiver.set_source(1); }
    void receive(const Numbers& packets) {
        for (const std::int64_t& packet : packets) {
            receiver.receive({}, 0, static_cast<std::uint32_t>(packet), std::as_bytes(std::span(&packet, 1)));
            receiver.check_invariants();
        }
    }
    void start_at(std::int64_t first) {
        receiver.on_cast(first);
        receiver.begin({});
    }
    Numbers read() {
        Numbers packets;
        for (; position != remote.queue.published(); remote.queue.release(++position)) {
            std::memcpy(&packets.emplace_back(), remote.queue.entry(position).content.data(), sizeof(std::int64_t));
        }
        return packets;
    }
    void TearDown() override { EXPECT_EQ(remote.queue.room(), remote.queue.capacity()); }

    dataplane::multicast::MulticastPeer remote{0, Lan::kPacketBytes, 0, {1, 1}};
    dataplane::multicast::Counters counters;
    dataplane::multicast::MulticastReceiver& receiver = remote.receivers.find_or_make(
        0, remote, protocol::topics::TopicId{0}, std::size_t{1}, counters, remote.receivers.extra_of(0));
    std::uint64_t position = 0;
};

TEST_F(MulticastReordering, DeliversOnceAndInOrderWhereTheWireNumberWraps) {
    constexpr std::int64_t kWrap = std::int64_t{1} << 32U;
    receive({kWrap, kWrap - 2});
    start_at(kWrap - 2);
    receive({kWrap + 1, kWrap, kWrap - 2, kWrap - 1 + protocol::multicast::kHistory});
    EXPECT_EQ(read(), Numbers{kWrap - 2});
    receive({kWrap - 1});
    EXPECT_EQ(read(), (Numbers{kWrap - 1, kWrap, kWrap + 1}));
    EXPECT_EQ(counters.rx_duplicates.get(), 2U);
    EXPECT_EQ(counters.rx_no_room.get(), 1U);
}

TEST_F(MulticastReordering, KeepsTheNewestPacketsThatOvertakeTheCastFrame) {
    receive({44, 299, 300, 300, 44, 301, 9000});  // 44 and 300 are one window apart
    start_at(300);
    EXPECT_EQ(read(), (Numbers{300, 301}));
}

TEST_F(MulticastReordering, DropsWaitingPacketsOnTheMoveToUnicast) {
    start_at(1);
    receive({3, 4});
    receiver.on_uncast();
    receive({5});
    receiver.on_uncast();
    start_at(2);
    receive({2});
    EXPECT_EQ(read(), Numbers{2});
}

TEST(Multicast, WhoHearsTheGroupJustAfterASecondProbeIsNotDeaf) {
    Lan lan({});
    lan.run(kToSettle);
    lan.loses = [probes = 0](PeerIndex peer, const Header& header) mutable {
        probes += header.type == Lan::Type::cast_repair ? 1 : 0;
        return peer == 1 && probes < 2 && (is_to_group(header) || header.type == Lan::Type::cast_report);
    };
    lan.publish(1);
    lan.finish();
    lan.run(kToSettle);
    EXPECT_EQ(lan.publisher().figures().tx_probes, 2U);
    EXPECT_EQ(lan.publisher().figures().fallbacks, 0U);
}

TEST(Multicast, ABurstLeavesAtThePace) {
    Lan lan({.rate = 10'000'000});
    lan.run(kToSettle);
    lan.publish(532, 940);  // 32 may leave at once; each has 1,004 bytes
    const Lan::Duration took = lan.finish();
    EXPECT_GT(took, Lan::Duration::ms(48));
    EXPECT_LT(took, Lan::Duration::ms(52));
}

TEST(Multicast, ABadLinkGetsItsBudgetAndDelaysNobody) {
    Lan lan({.rate = 8'000'000});
    lan.run(kToSettle);
    lan.loses = [](PeerIndex peer, const Header& header) {
        return peer == 1 && is_to_group(header) && header.seqno % 2 == 0;
    };
    lan.publish(700, 940);
    lan.run(Lan::Duration::ms(100));
    EXPECT_EQ(lan.subscriber(0).next, 701U);
    EXPECT_LE(lan.publisher().figures().tx_repairs, 100U + 46U);  // an eighth of the rate, and the burst
    lan.finish();
    EXPECT_EQ(lan.subscriber(1).missed, 0U);
}

TEST(Multicast, AHundredThatLoseOnePacketShareOneRepair) {
    Lan lan({.subscribers = 100});
    lan.run(kToSettle);
    const std::uint64_t reports = lan.publisher().figures().rx_reports;
    lan.loses = [left = 100](PeerIndex /*peer*/, const Header& header) mutable {
        return is_to_group(header) && left-- > 0;
    };
    lan.publish(2, 1000);
    lan.finish();
    EXPECT_EQ(lan.publisher().figures().tx_repairs, 100U);
    EXPECT_EQ(lan.publisher().figures().tx_shared_repairs, 1U);
    EXPECT_LE(lan.publisher().figures().rx_reports - reports, 150U);
}

TEST(Multicast, SubscribersOfSeveralWorkersShareTheRepairsOfAHoleOnBothLines) {
    Lan lan({.subscribers = 6, .workers = 3, .lines = 2});
    lan.run(kToSettle);
    int by_unicast = 0;
    lan.loses = [&](PeerIndex peer, const Header& header) {
        by_unicast += header.type == Lan::Type::cast_repair ? 1 : 0;
        const bool is_first_copy = header.timestamp == protocol::multicast::kNoSerials;
        return peer != 0 && is_to_group(header) && (is_first_copy ? header.seqno <= 201 : header.cum_ack == 0);
    };
    lan.publish(300, 1000, Lan::Duration::us(20));
    EXPECT_LT(lan.finish(), Lan::Duration::ms(10));
    EXPECT_EQ(lan.publisher().figures().tx_shared_repairs, 200U);
    EXPECT_LE(by_unicast, 10);
    EXPECT_EQ(lan.publisher().figures().fallbacks, 0U);
}

/// Its log fills the ring of copies three times, with packets of many sizes.
TEST(MulticastChannel, GivesEachPacketAsItWasOrNotAtAll) {
    const dataplane::topics::LogShape shape{.history_bytes = 4U << 20U};
    const dataplane::LargeBuffer memory(shape.bytes());
    const dataplane::topics::TopicWriter writer(memory.bytes(), shape, 1);
    dataplane::multicast::MulticastChannel channel(0, writer.view(), 1400, 1);
    const auto content_of = [](std::int64_t packet) {
        return std::vector<std::byte>(static_cast<std::size_t>(1 + packet * 37 % 1400), static_cast<std::byte>(packet));
    };
    for (std::int64_t packet = 1; packet <= 18'000; ++packet) {
        channel.append(content_of(packet), {.number = static_cast<std::uint64_t>(10 * packet)});
    }
    std::size_t kept_bytes = 0;
    for (std::int64_t packet = 1; packet <= 18'000; ++packet) {
        std::vector<std::byte> copy(1400);
        copy.resize(channel.copy(packet, copy.data()));
        ASSERT_TRUE(copy == content_of(packet) || (copy.empty() && kept_bytes == 0)) << packet;
        kept_bytes += copy.size();
    }
    EXPECT_NEAR(static_cast<double>(kept_bytes), shape.history_bytes, 3 * 1400);
    EXPECT_EQ(channel.packet_for(170'005, 0), 17'001);
    EXPECT_EQ(channel.packet_for(170'005, 17'002), std::nullopt);
    EXPECT_EQ(channel.packet_for(121'000, 0), std::nullopt) << "it is about to be overwritten";
    channel.append({}, {.number = 180'000});
    EXPECT_EQ(channel.packet_for(170'005, 0), std::nullopt) << "a number after it was skipped";
}

TEST(Multicast, ASubscriberThatStandsStillHurtsOnlyItself) {
    Lan lan({});
    lan.run(kToSettle);
    lan.subscriber(1).polls = false;
    lan.publish(5000, 1000, Lan::Duration::us(20));
    EXPECT_LT(lan.finish(), Lan::Duration::ms(101));
    lan.subscriber(1).polls = true;
    lan.finish();
    EXPECT_EQ(lan.subscriber(0).missed, 0U);
    EXPECT_GT(lan.subscriber(1).missed, 0U);
    lan.run(Lan::Duration::s(1));
    EXPECT_EQ(lan.way_to(1), Way::multicast);
}

TEST(Multicast, NobodyJoinsAChannelThatLagsForASlowSubscriber) {
    Lan lan({.rate = 40'000'000, .history_bytes = 16U << 20U});
    bool is_blocked = true;
    lan.loses = [&](PeerIndex peer, const Header& header) { return peer == 1 && is_to_group(header) && is_blocked; };
    lan.run(kToSettle);
    lan.subscriber(0).polls = false;
    lan.publish(4000, 1000, Lan::Duration::us(30));
    lan.finish();
    is_blocked = false;
    lan.run(Lan::Duration::ms(50));
    ASSERT_EQ(lan.way_to(0), Way::multicast);
    EXPECT_EQ(lan.way_to(1), Way::catching_up);
    lan.publish(1);
    EXPECT_LT(lan.finish(), Lan::Duration::ms(2));
    lan.run(Lan::Duration::ms(300));
    EXPECT_EQ(lan.way_to(1), Way::multicast);
}

TEST(Multicast, TheStreamsTellTheGapWhenTheLogOverrunsTheChannel) {
    Lan lan({.history_bytes = 64U << 10U});
    lan.run(kToSettle);
    lan.publish(2000);
    lan.finish();
    EXPECT_EQ(lan.publisher().figures().breaks, 1U);
    EXPECT_GT(lan.subscriber(0).missed, 1000U);
    lan.run(Lan::Duration::s(1));
    EXPECT_EQ(lan.way_to(0), Way::multicast);
}

TEST(Multicast, AHolderThatIsLateForAFloodCatchesUp) {
    Lan lan({.rate = 100'000'000'000, .history_bytes = 4U << 20U, .holds = true});
    bool is_late = true;
    lan.loses = [&](PeerIndex peer, const Header& header) { return peer == 1 && is_to_group(header) && is_late; };
    lan.run(kToSettle);
    lan.publish(12'000, 1000);
    lan.run(Lan::Duration::us(200));
    is_late = false;
    lan.finish();
    EXPECT_EQ(lan.way_to(1), Way::multicast);
    EXPECT_EQ(lan.subscriber(1).missed, 0U);
}

TEST(Multicast, PacketsOfAnotherSourceOrTopicAreNotTaken) {
    Lan lan({});
    lan.run(kToSettle);
    for (const auto& [source, topic] : {std::pair{9, 0}, {1, 1}, {1, 65'535}}) {
        std::array<std::byte, 100> packet{};
        protocol::wire::encode(
            protocol::multicast::make_header(Lan::Type::cast_data, static_cast<std::uint64_t>(source),
                                             static_cast<std::uint16_t>(topic), 2),
            packet.data());
        lan.subscriber(0).schedulers[0]->receive_from_group(lan.now, packet);
    }
    EXPECT_EQ(lan.subscriber(0).figures().rx_foreign, 3U);
    lan.publish(1);
    lan.finish();
    EXPECT_EQ(lan.subscriber(0).figures().lines[0].first, 1U);
}

TEST(Multicast, GroupsAreLeftWithTheSubscriptionAndAnIdleTopicFallsSilent) {
    Lan lan({.lines = 2});
    lan.run(kToSettle);
    EXPECT_EQ(lan.subscriber(0).joined, 2);
    lan.subscriber(0).manager.cancel(lan.subscriber(0).subscription);
    lan.publish(1);
    lan.run(Lan::Duration::s(1));
    EXPECT_EQ(lan.subscriber(0).joined, 0);
    EXPECT_EQ(lan.way_to(0), Way::unicast);
    EXPECT_EQ(lan.subscriber(1).next, 2U);
    EXPECT_TRUE(lan.publisher().schedulers[0]->deadline().is_never());
    EXPECT_TRUE(lan.subscriber(1).schedulers[0]->deadline().is_never());
}

}  // namespace
}  // namespace bowline::topics::test
