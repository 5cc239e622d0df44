#include "control/link/next_hops.hpp"

#include <vector>

#include <gtest/gtest.h>

namespace bowline::control {
namespace {

using protocol::Duration;
using protocol::Random;
using protocol::Time;
using protocol::wire::Arp;
using protocol::wire::ArpOperation;
using protocol::wire::Ipv4Address;
using protocol::wire::MacAddress;

MacAddress mac(std::uint8_t last) { return {{0x02, 0, 0, 0, 0, last}}; }
Ipv4Address ip(const char* text) { return *Ipv4Address::parse(text); }

class NextHopsTest : public testing::Test {
protected:
    static constexpr std::size_t kB = 0;       // on-link
    static constexpr std::size_t kFar = 1;     // behind the gateway
    static constexpr std::size_t kFar2 = 2;    // also behind the gateway
    static constexpr std::size_t kStatic = 3;  // static MAC
    static OwnAddress own() {
        return {.mac = mac(1), .subnets = {{.ip = ip("10.0.0.1"), .prefix_bits = 24, .gateway = ip("10.0.0.254")}}};
    }
    static std::vector<NextHops::Wanted> wanted() {
        return {{.ip = ip("10.0.0.2"), .static_mac = {}},
                {.ip = ip("10.1.0.2"), .static_mac = {}},
                {.ip = ip("10.2.0.2"), .static_mac = {}},
                {.ip = ip("10.0.0.9"), .static_mac = mac(9)}};
    }

    NextHops made(const OwnAddress& address, const std::vector<NextHops::Wanted>& peers) {
        NextHops hops(address, peers.size(), random_, counters_);
        for (std::size_t i = 0; i < peers.size(); ++i) hops.set(i, peers[i]);
        return hops;
    }

    Arp reply(const char* from, std::uint8_t from_mac) const {
        return {.operation = ArpOperation::reply,
                .sender_mac = mac(from_mac),
                .sender_ip = ip(from),
                .target_mac = mac(1),
                .target_ip = ip("10.0.0.1")};
    }
    static Arp request(const char* from, std::uint8_t from_mac, const char* target) {
        return protocol::wire::make_arp_request(mac(from_mac), ip(from), ip(target));
    }

    std::vector<NextHops::Request> run_until(Time end) {
        std::vector<NextHops::Request> requests;
        while (next_hops_.next_deadline() <= end) {
            now_ = next_hops_.next_deadline();
            NextHops::Request request;
            while (next_hops_.poll_request(now_, request)) requests.push_back(request);
        }
        now_ = end;
        return requests;
    }

    Time now_ = Time::at_ns(1'000'000'000);
    Random random_{1};
    Counters counters_;
    NextHops next_hops_ = made(own(), wanted());
};

TEST_F(NextHopsTest, FindsTheNextHop) {
    EXPECT_EQ(next_hops_.hops(), 3U);
    EXPECT_EQ(next_hops_.ip_of(next_hops_.hop_of(kB)), ip("10.0.0.2"));
    EXPECT_EQ(next_hops_.ip_of(next_hops_.hop_of(kFar)), ip("10.0.0.254"));
    EXPECT_EQ(next_hops_.hop_of(kFar), next_hops_.hop_of(kFar2));
    EXPECT_EQ(next_hops_.find(ip("10.1.0.2")), NextHops::kNoHop);

    OwnAddress alone = own();
    alone.subnets[0].gateway.reset();
    const NextHops without = made(alone, wanted());
    EXPECT_EQ(without.hop_of(kFar), NextHops::kNoHop);
    EXPECT_NE(without.hop_of(kB), NextHops::kNoHop);
}

TEST_F(NextHopsTest, OfAPeerThatGoesOnlyTheHopOfOthersStays) {
    const auto gateway = next_hops_.hop_of(kFar);
    ASSERT_TRUE(next_hops_.on_verified(now_, gateway, mac(0xFE)));
    ASSERT_TRUE(next_hops_.on_verified(now_, next_hops_.hop_of(kB), mac(2)));
    next_hops_.unset(kFar);
    EXPECT_EQ(next_hops_.hop_of(kFar), NextHops::kNoHop);
    EXPECT_EQ(next_hops_.mac_of(next_hops_.hop_of(kFar2)), mac(0xFE));
    // A new address reuses the entry and inherits none of its state.
    next_hops_.set(kB, {.ip = ip("10.0.0.5"), .static_mac = {}});
    EXPECT_EQ(next_hops_.find(ip("10.0.0.2")), NextHops::kNoHop);
    EXPECT_EQ(next_hops_.find(ip("10.0.0.5")), next_hops_.hop_of(kB));
    EXPECT_FALSE(next_hops_.mac_of(next_hops_.hop_of(kB)).has_value());
    // However often addresses change, there are never more hops than peers.
    for (std::uint8_t i = 10; i < 100; ++i) {
        next_hops_.set(kB, {.ip = Ipv4Address{ip("10.0.0.0").value + i}, .static_mac = {}});
    }
    EXPECT_EQ(next_hops_.hops(), 3U);
    EXPECT_LT(next_hops_.hop_of(kB), 4U);
    const auto requests = run_until(now_ + NextHops::kLifetime);
    ASSERT_FALSE(requests.empty());
    for (const NextHops::Request& request : requests) EXPECT_EQ(request.arp.target_ip, ip("10.0.0.254"));
}

TEST_F(NextHopsTest, PrefixesOfAnyLengthCount) {
    for (std::uint8_t bits = 0; bits <= 32; ++bits) {
        OwnAddress address = own();
        address.subnets[0].prefix_bits = bits;
        address.subnets[0].gateway.reset();
        // 10.0.0.1 and 10.0.0.2 differ in their last two bits.
        const NextHops some = made(address, {{.ip = ip("10.0.0.2"), .static_mac = {}}});
        EXPECT_EQ(some.hop_of(0) != NextHops::kNoHop, bits <= 30) << int{bits};
    }
}

TEST_F(NextHopsTest, AsksNobodyUntilSomethingIsToBeSent) {
    EXPECT_TRUE(next_hops_.next_deadline().is_never());
    const auto hop = next_hops_.hop_of(kB);
    next_hops_.want(now_, hop);
    NextHops::Request request;
    ASSERT_TRUE(next_hops_.poll_request(now_, request));
    EXPECT_EQ(request.to, MacAddress::broadcast());
    EXPECT_EQ(request.arp.target_ip, ip("10.0.0.2"));
    EXPECT_EQ(request.arp.sender_mac, mac(1));
    EXPECT_FALSE(next_hops_.poll_request(now_, request));
}

TEST_F(NextHopsTest, RepeatsItsQuestionWithBackoffFromOneMillisecondToOneSecond) {
    const auto hop = next_hops_.hop_of(kB);
    next_hops_.want(now_, hop);
    Duration expected = Duration::ms(1);
    NextHops::Request request;
    for (int i = 0; i < 30; ++i) {
        ASSERT_TRUE(next_hops_.poll_request(now_, request));
        next_hops_.want(now_, hop);  // more frames do not speed up retries
        ASSERT_EQ(next_hops_.next_deadline() - now_, expected) << i;
        now_ = next_hops_.next_deadline();
        expected = std::min(expected * 2, Duration::s(1));
    }
}

TEST_F(NextHopsTest, AnAnswerEndsTheQuestionAndIsRefreshedDirectlyBeforeItsEnd) {
    const auto hop = next_hops_.hop_of(kB);
    next_hops_.want(now_, hop);
    NextHops::Request request;
    ASSERT_TRUE(next_hops_.poll_request(now_, request));
    EXPECT_EQ(next_hops_.on_arp(now_, reply("10.0.0.2", 2)).changed, hop);
    EXPECT_EQ(next_hops_.mac_of(hop), mac(2));
    const Time learned = now_;
    EXPECT_GE(next_hops_.next_deadline() - learned, Duration::s(20));
    EXPECT_LT(next_hops_.next_deadline() - learned, Duration::s(30));
    now_ = next_hops_.next_deadline();
    ASSERT_TRUE(next_hops_.poll_request(now_, request));
    EXPECT_EQ(request.to, mac(2));
    // A repeated reply changes nothing but renews the lifetime.
    EXPECT_EQ(next_hops_.on_arp(now_, reply("10.0.0.2", 2)).changed, NextHops::kNoHop);
    EXPECT_GE(next_hops_.next_deadline() - now_, Duration::s(20));
}

TEST_F(NextHopsTest, WhoConfirmsNoMoreIsAskedForFromEverybodyButKeptUntilAnotherAnswers) {
    const auto hop = next_hops_.hop_of(kB);
    (void)next_hops_.on_arp(now_, reply("10.0.0.2", 2));
    const auto requests = run_until(now_ + Duration::s(60));
    std::size_t direct = 0;
    std::size_t broadcast = 0;
    for (const auto& request : requests) ++(request.to == MacAddress::broadcast() ? broadcast : direct);
    EXPECT_GE(direct, 5U);
    EXPECT_LE(direct, 11U);
    EXPECT_GE(broadcast, 30U);
    EXPECT_LE(broadcast, 45U);
    EXPECT_EQ(next_hops_.mac_of(hop), mac(2));
    EXPECT_EQ(next_hops_.on_arp(now_, reply("10.0.0.2", 3)).changed, hop);
    EXPECT_EQ(next_hops_.mac_of(hop), mac(3));
}

TEST_F(NextHopsTest, LearnsFromRequestsRepliesAndAnnouncementsOfKnownAddressesOnly) {
    const auto hop = next_hops_.hop_of(kB);
    EXPECT_EQ(next_hops_.on_arp(now_, request("10.0.0.2", 2, "10.0.0.77")).changed, hop);
    EXPECT_EQ(next_hops_.on_arp(now_, request("10.0.0.2", 4, "10.0.0.2")).changed, hop);
    EXPECT_EQ(next_hops_.mac_of(hop), mac(4));
    EXPECT_EQ(next_hops_.on_arp(now_, reply("10.0.0.254", 5)).changed, next_hops_.hop_of(kFar));
    EXPECT_EQ(next_hops_.on_arp(now_, reply("10.0.0.66", 6)).changed, NextHops::kNoHop);
    EXPECT_EQ(counters_.get(Counter::arp_unknown_sender), 1U);
    EXPECT_EQ(next_hops_.hops(), 3U);
}

TEST_F(NextHopsTest, AConfiguredMacIsNeverAskedForAndNeverChanges) {
    const auto hop = next_hops_.hop_of(kStatic);
    EXPECT_EQ(next_hops_.mac_of(hop), mac(9));
    next_hops_.want(now_, hop);
    EXPECT_TRUE(next_hops_.next_deadline().is_never());
    EXPECT_EQ(next_hops_.on_arp(now_, reply("10.0.0.9", 66)).changed, NextHops::kNoHop);
    EXPECT_FALSE(next_hops_.on_verified(now_, hop, mac(66)));
    EXPECT_FALSE(next_hops_.on_heard(now_, hop, mac(66)));
    EXPECT_EQ(next_hops_.mac_of(hop), mac(9));
    EXPECT_EQ(counters_.get(Counter::arp_static_ignored), 1U);
    EXPECT_TRUE(next_hops_.next_deadline().is_never());
}

TEST_F(NextHopsTest, AnswersForItsOwnAddressWhoeverAsks) {
    const auto outcome = next_hops_.on_arp(now_, request("10.0.0.66", 66, "10.0.0.1"));
    ASSERT_TRUE(outcome.reply);
    EXPECT_EQ(outcome.reply->operation, ArpOperation::reply);
    EXPECT_EQ(outcome.reply->sender_mac, mac(1));
    EXPECT_EQ(outcome.reply->sender_ip, ip("10.0.0.1"));
    EXPECT_EQ(outcome.reply->target_mac, mac(66));
    EXPECT_FALSE(next_hops_.on_arp(now_, request("10.0.0.66", 66, "10.0.0.2")).reply);
    EXPECT_FALSE(next_hops_.on_arp(now_, reply("10.0.0.66", 66)).reply) << "a reply is not answered";
    // An address probe (RFC 5227) for our address gets a reply.
    EXPECT_TRUE(next_hops_.on_arp(now_, request("0.0.0.0", 66, "10.0.0.1")).reply);
}

TEST_F(NextHopsTest, NoticesAnotherWithItsAddressAndItsOwnEcho) {
    const auto conflict = next_hops_.on_arp(now_, request("10.0.0.1", 66, "10.0.0.1"));
    EXPECT_TRUE(conflict.conflict);
    EXPECT_FALSE(conflict.reply);
    EXPECT_EQ(counters_.get(Counter::duplicate_address), 1U);
    EXPECT_FALSE(next_hops_.on_arp(now_, protocol::wire::make_arp_announcement(mac(1), ip("10.0.0.1"))).conflict);
    EXPECT_EQ(counters_.get(Counter::own_frame), 1U);
}

TEST_F(NextHopsTest, RefusesGroupAddressesAsHops) {
    Arp arp = reply("10.0.0.2", 2);
    arp.sender_mac = MacAddress::broadcast();
    EXPECT_EQ(next_hops_.on_arp(now_, arp).changed, NextHops::kNoHop);
    arp.sender_mac = {};
    EXPECT_EQ(next_hops_.on_arp(now_, arp).changed, NextHops::kNoHop);
    EXPECT_EQ(counters_.get(Counter::bad_source_mac), 2U);
    EXPECT_FALSE(next_hops_.on_verified(now_, next_hops_.hop_of(kB), MacAddress::broadcast()));
    EXPECT_FALSE(next_hops_.mac_of(next_hops_.hop_of(kB)));
}

TEST_F(NextHopsTest, WhatIsOnlyHeardFillsAGapAndIsAskedAboutAtOnce) {
    const auto hop = next_hops_.hop_of(kB);
    EXPECT_TRUE(next_hops_.on_heard(now_, hop, mac(2)));
    EXPECT_EQ(next_hops_.mac_of(hop), mac(2));
    NextHops::Request request;
    ASSERT_TRUE(next_hops_.poll_request(now_, request));
    EXPECT_EQ(request.to, mac(2));
    EXPECT_FALSE(next_hops_.on_heard(now_, hop, mac(66))) << "it replaces nothing";
    EXPECT_EQ(next_hops_.mac_of(hop), mac(2));
    EXPECT_TRUE(next_hops_.on_verified(now_, hop, mac(3)));
    EXPECT_EQ(next_hops_.mac_of(hop), mac(3));
}

}  // namespace
}  // namespace bowline::control
