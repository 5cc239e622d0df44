// What holds for every Port.
#include <algorithm>
#include <cstring>
#include <set>
#include <span>

#include <gtest/gtest.h>

#include "protocol/wire/plain_packet.hpp"
#include "tests/dataplane/conformance/conformance.hpp"

namespace bowline::dataplane::test {

void PortConformance::SetUp() {
    rig = GetParam().make();
    ASSERT_NE(rig, nullptr);
    free_at_first_ = {count_free(0), count_free(1)};
}

void PortConformance::TearDown() {
    for (std::size_t end = 0; end < 2 && rig != nullptr && !HasFailure(); ++end) {
        EXPECT_TRUE(eventually([&] {
            turn(end);
            return count_free(end) == free_at_first_[end];
        })) << count_free(end)
            << " of " << free_at_first_[end] << " packets are back at end " << end;
    }
}

std::size_t PortConformance::longest() const { return Rig::kMtu - wire::ip_udp_bytes(rig->way_from(0).dst_ip.is_v6()); }

Bytes PortConformance::datagram(std::size_t from, std::uint32_t number, std::size_t size) {
    return numbered(number, size, static_cast<std::uint16_t>(2 * from));
}

Packet* PortConformance::packet(std::size_t from, const Bytes& bytes) {
    return packet_of(port(from), rig->way_from(from), bytes);
}

std::vector<Packet*> PortConformance::take_all(std::size_t end) {
    std::vector<Packet*> all;
    while (Packet* const one = port(end).alloc()) {
        all.push_back(one);
    }
    return all;
}

/// Leaves in `packets` what the port has refused.
template <typename P>
void offer(P& port, std::vector<Packet*>& packets) {
    if (!packets.empty()) {
        const std::uint16_t taken = port.tx_burst(packets.data(), static_cast<std::uint16_t>(packets.size()));
        packets.erase(packets.begin(), packets.begin() + taken);
    }
}

std::size_t PortConformance::count_free(std::size_t end) {
    std::vector<Packet*> all = take_all(end);
    port(end).free_bulk(all.data(), static_cast<std::uint32_t>(all.size()));
    return all.size();
}

void PortConformance::turn(std::size_t from) {
    rig->advance();
    std::vector<Arrival> unexpected;
    EXPECT_EQ(take_burst(port(from), unexpected), 0U);
}

std::vector<Arrival> PortConformance::carry(std::size_t from, const std::vector<Bytes>& datagrams, std::uint16_t most) {
    std::vector<Arrival> arrivals;
    for (std::size_t made = 0; made < datagrams.size() && !HasFailure();) {
        std::vector<Packet*> burst;
        while (made < datagrams.size() && burst.size() < 32) {
            burst.push_back(packet(from, datagrams[made++]));
        }
        EXPECT_TRUE(eventually([&] {
            offer(port(from), burst);
            turn(from);
            EXPECT_LE(take_burst(port(1 - from), arrivals, most), most);
            return arrivals.size() >= made;
        }));
    }
    return arrivals;
}

TEST_P(PortConformance, AnIdlePortReceivesNothingAndFreesNothing) {
    Packet* none = nullptr;
    EXPECT_EQ(port(0).rx_burst(&none, 1), 0);
    port(0).free_bulk(&none, 0);
}

TEST_P(PortConformance, ThePoolHandsOutEachPacketOnceRunsDryAndRefills) {
    std::vector<Packet*> all = take_all(0);
    EXPECT_GE(all.size(), Rig::kPoolPackets);
    EXPECT_EQ(std::set(all.begin(), all.end()).size(), all.size());
    EXPECT_FALSE(has_packet(port(0)));
    port(0).free(all.back());
    EXPECT_TRUE(has_packet(port(0)));
    EXPECT_EQ(port(0).alloc(), all.back());
    EXPECT_EQ(port(0).alloc(), nullptr);
    port(0).free_bulk(all.data(), static_cast<std::uint32_t>(all.size()));
}

TEST_P(PortConformance, APacketReturnsWithItsLastReferenceAndIsExclusiveWithOne) {
    std::vector<Packet*> all = take_all(0);
    Packet* one = all.back();
    EXPECT_TRUE(port(0).exclusive(one));
    port(0).ref(one);
    port(0).ref(one);
    port(0).free(one);
    EXPECT_FALSE(port(0).exclusive(one));
    port(0).free_bulk(&one, 1);
    EXPECT_TRUE(port(0).exclusive(one));
    EXPECT_EQ(port(0).alloc(), nullptr);
    port(0).free(one);
    ASSERT_EQ(port(0).alloc(), one);
    EXPECT_TRUE(port(0).exclusive(one));
    port(0).free_bulk(all.data(), static_cast<std::uint32_t>(all.size()));
}

TEST_P(PortConformance, HeadroomAndCapacityBelongToThePacketAlone) {
    const std::uint32_t capacity = port(0).payload_capacity();
    ASSERT_GE(capacity, Rig::kMtu);
    std::vector<Packet*> all = take_all(0);
    const auto content = [&](std::size_t i) { return Bytes(kTxHeadroom + capacity, static_cast<std::byte>(i % 251)); };
    for (std::size_t i = 0; i < all.size(); ++i) {
        std::memcpy(port(0).payload(all[i]) - kTxHeadroom, content(i).data(), kTxHeadroom + capacity);
        port(0).seal(all[i], kTxHeadroom, capacity);
    }
    for (std::size_t i = 0; i < all.size(); ++i) {
        const RxFrame frame = port(0).rx_frame(all[i]);
        ASSERT_EQ(frame.data, port(0).payload(all[i]) - kTxHeadroom);
        ASSERT_EQ(frame.length, kTxHeadroom + capacity);
        ASSERT_EQ(std::memcmp(frame.data, content(i).data(), frame.length), 0) << "packet " << i;
    }
    port(0).free_bulk(all.data(), static_cast<std::uint32_t>(all.size()));
}

TEST_P(PortConformance, ADatagramArrivesWithItsAddressesInBothDirections) {
    for (const std::size_t from : {0U, 1U}) {
        const Bytes sent = datagram(from, 1, 100);
        const std::vector<Arrival> arrivals = carry(from, {sent});
        ASSERT_EQ(arrivals.size(), 1U);
        const wire::Endpoints& way = arrivals[0].way;
        EXPECT_EQ(arrivals[0].datagram, sent);
        EXPECT_EQ(way.src_ip, rig->way_from(from).src_ip);
        EXPECT_EQ(way.dst_ip, rig->way_from(from).dst_ip);
        EXPECT_EQ(way.src_port, rig->way_from(from).src_port);
        EXPECT_EQ(way.dst_port, rig->way_from(from).dst_port);
        EXPECT_EQ(way.src_mac, rig->way_from(1 - from).dst_mac) << "a reply goes to where a frame has come from";
    }
}

TEST_P(PortConformance, AReceivedFrameIsFitForTheFastPath) {
    const wire::Endpoints way = rig->way_from(0);
    const wire::PlainMatcher matcher = way.dst_ip.is_v6() ? wire::PlainMatcher({}, way.dst_port, way.dst_ip)
                                                          : wire::PlainMatcher(way.dst_ip.v4(), way.dst_port);
    Packet* one = packet(0, datagram(0, 77, 200));
    ASSERT_EQ(port(0).tx_burst(&one, 1), 1);
    ASSERT_TRUE(eventually([&] {
        turn(0);
        return port(1).rx_burst(&one, 1) == 1;
    }));
    const RxFrame frame = port(1).rx_frame(one);
    const wire::PlainPacket plain = matcher.match({frame.data, frame.length});
    ASSERT_TRUE(plain);
    EXPECT_EQ(plain.seqno(), 77U);
    EXPECT_EQ(plain.payload().size(), 200U);
    EXPECT_TRUE(port(1).exclusive(one)) << "an envelope is opened in place";
    port(1).free(one);
}

TEST_P(PortConformance, EveryLengthUpToTheMtuArrivesIntactAndInOrder) {
    std::vector<Bytes> sent;
    for (std::size_t size = wire::kHeaderBytes; size <= longest(); ++size) {
        // Growing and shrinking by turns.
        sent.push_back(datagram(0, static_cast<std::uint32_t>(size), size ^ (size + 4 < longest() ? 3U : 0U)));
    }
    EXPECT_TRUE(datagrams_of(carry(0, sent)) == sent);
}

TEST_P(PortConformance, RunsOfEqualPacketsKeepTheirOrderHoweverFewAreTakenAtATime) {
    std::vector<Bytes> sent;
    for (const std::size_t run : {1U, 2U, 40U, 1U, 1U, 7U, 33U}) {
        for (std::size_t i = 0; i <= run; ++i) {
            sent.push_back(datagram(0, static_cast<std::uint32_t>(sent.size()), i < run ? longest() : 36 + run));
        }
    }
    for (const std::uint16_t most : std::array<std::uint16_t, 4>{1, 3, 32, 64}) {
        EXPECT_TRUE(datagrams_of(carry(0, sent, most)) == sent) << most << " at a time";
    }
}

TEST_P(PortConformance, APacketThatTheCallerKeepsIsUnchangedAndCanBeSentAgainShorter) {
    const Bytes first = datagram(0, 1, 500);
    Packet* kept = packet(0, first);
    const wire::HeaderTemplate headers(rig->way_from(0));
    std::vector<Arrival> arrivals;
    for (const std::uint32_t size : {500U, 90U}) {
        headers.write(port(0).payload(kept) - wire::kHeaderBytes, size);
        port(0).seal(kept, static_cast<std::uint32_t>(headers.size() + wire::kHeaderBytes),
                     static_cast<std::uint32_t>(size - wire::kHeaderBytes));
        port(0).ref(kept);
        ASSERT_EQ(port(0).tx_burst(&kept, 1), 1);
        arrivals.clear();
        ASSERT_TRUE(eventually([&] {
            turn(0);
            take_burst(port(1), arrivals);
            return !arrivals.empty() && port(0).exclusive(kept);
        }));
        EXPECT_EQ(arrivals[0].datagram, Bytes(first.begin(), first.begin() + size));
    }
    port(0).free(kept);
}

TEST_P(PortConformance, WhatIsRefusedStaysTheCallersAndArrivesOnceWhenOfferedAgain) {
    std::vector<Bytes> sent;
    std::vector<Packet*> waiting;
    for (std::uint32_t number = 0; number < 2 * Rig::kRingPackets; ++number) {
        waiting.push_back(packet(0, sent.emplace_back(datagram(0, number, 60))));
    }
    std::vector<Arrival> arrivals;
    ASSERT_TRUE(eventually([&] {
        offer(port(0), waiting);
        EXPECT_TRUE(std::ranges::all_of(waiting, [&](Packet* refused) { return port(0).exclusive(refused); }));
        turn(0);
        take_burst(port(1), arrivals);
        return arrivals.size() >= sent.size();
    }));
    EXPECT_TRUE(datagrams_of(arrivals) == sent);
}

TEST_P(PortConformance, AReceiverWithoutPacketsLosesAtMostWhatCameMeanwhile) {
    const Bytes meanwhile = datagram(0, 1, 100);
    const Bytes later = datagram(0, 2, 100);
    std::array<Packet*, 2> packets{packet(0, meanwhile), packet(0, later)};
    std::vector<Packet*> all = take_all(1);
    std::vector<Arrival> arrivals;
    ASSERT_EQ(port(0).tx_burst(packets.data(), 1), 1);
    turn(0);
    take_burst(port(1), arrivals);
    port(1).free_bulk(all.data(), static_cast<std::uint32_t>(all.size()));
    ASSERT_EQ(port(0).tx_burst(&packets[1], 1), 1);
    ASSERT_TRUE(eventually([&] {
        turn(0);
        take_burst(port(1), arrivals);
        return !arrivals.empty() && arrivals.back().datagram == later;
    }));
    EXPECT_TRUE(arrivals.size() == 1 || datagrams_of(arrivals) == std::vector({meanwhile, later}));
}

}  // namespace bowline::dataplane::test
