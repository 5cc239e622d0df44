// tests/e2e/multicast/multicast_switch.sh checks the encodings against Linux's bridge.
#include "protocol/wire/listeners.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "protocol/wire/group.hpp"
#include "protocol/wire/header_template.hpp"
#include "protocol/wire/ipv6.hpp"

namespace bowline::protocol::wire {
namespace {

class Listening : public testing::Test {
protected:
    using Octets = std::vector<std::byte>;
    using Kind = ListenerRecord::Kind;
    static constexpr MacAddress kMac = {{2, 0, 0, 0, 0, 1}};

    static IpAddress at(const char* text) { return *IpAddress::parse(text); }
    static Octets octets(std::initializer_list<std::uint8_t> values) {
        Octets all;
        for (const std::uint8_t value : values) all.push_back(std::byte{value});
        return all;
    }
    static Octets frame_of(const ListenerReport& report, std::uint16_t vlan = kNoVlan) {
        Octets frame(kListenerFrameMax, std::byte{0xEE});
        const IpAddress own = at(report.records[0].group.is_v6() ? "fd00::1" : "10.0.0.1");
        frame.resize(encode_listener_report(report, kMac, own, vlan, frame.data()));
        return frame;
    }
    /// An IGMP message as a switch without an address sends it, with both checksums filled in.
    static Octets igmp(const Octets& message, const char* to = "224.0.0.1") {
        Octets frame = octets({1, 0, 0x5E, 0, 0, 1, 2, 0, 0, 0, 0, 9, 8, 0, 0x45, 0, 0, 0, 0, 0, 0, 0, 1, 2});
        frame.resize(kEthernetBytes + kIpv4Bytes);
        frame.insert(frame.end(), message.begin(), message.end());
        std::byte* const ip = &frame[kEthernetBytes];
        store_be16(ip + 2, static_cast<std::uint16_t>(kIpv4Bytes + message.size()));
        at(to).store(ip + 16);
        store_le16(ip + 10, internet_checksum({ip, kIpv4Bytes}));
        store_le16(ip + kIpv4Bytes + 2, internet_checksum(message));
        return frame;
    }
    static ListenerQuery query_of(const Octets& frame) {
        const ParsedFrame parsed = parse_frame(frame, {});
        EXPECT_EQ(parsed.kind, FrameClass::listener_query);
        return parsed.kind == FrameClass::listener_query ? parse_listener_query(parsed) : ListenerQuery{};
    }
};

TEST_F(Listening, AGroupHasItsEthernetAddressAndHopLimit) {
    EXPECT_EQ(multicast_mac(at("239.137.2.3")).to_string(), "01:00:5e:09:02:03");
    EXPECT_EQ(multicast_mac(at("ff15::8:1234:5678")).to_string(), "33:33:12:34:56:78");
    for (const auto& [own, group] : {std::pair{"10.0.0.1", "239.9.0.7"}, {"fd00::1", "ff15::7"}}) {
        const HeaderTemplate headers(endpoints_to_group(kMac, {at(own), 7727}, {at(group), kGroupPort, 20}, 3));
        Octets buffer(HeaderTemplate::kWriteBytes + 8);
        const ParsedFrame frame =
            parse_frame({headers.write(&buffer[HeaderTemplate::kWriteBytes], 8), headers.size() + 8}, {});
        ASSERT_EQ(frame.kind, FrameClass::udp);
        EXPECT_EQ(frame.dst_mac, multicast_mac(at(group)));
        EXPECT_EQ((Group{frame.dst_ip, frame.dst_port, frame.vlan}), (Group{at(group), 7726, 20}));
        EXPECT_EQ(load_u8(&frame.ip[headers.is_v6() ? 7 : 8]), 3);
    }
}

TEST_F(Listening, AnIgmp3JoinHasARouterAlertAndIsPadded) {
    EXPECT_EQ(
        frame_of(ListenerReport::of({at("239.9.0.7")})),
        octets({1,    0,    0x5E, 0,    0,   0x16, 2,    0,  0,    0, 0,    1,    8,   0,        // Ethernet
                0x46, 0xC0, 0,    40,   0,   0,    0x40, 0,  1,    2, 0xF9, 0xF8,                // TTL 1
                10,   0,    0,    1,    224, 0,    0,    22, 0x94, 4, 0,    0,                   // router alert
                0x22, 0,    0xEA, 0xED, 0,   0,    0,    1,  4,    0, 0,    0,    239, 9, 0, 7,  // excludes no source
                0,    0,    0,    0,    0,   0}));
}

TEST_F(Listening, EachReportGoesWhereItsVersionSaysAndIsReadBack) {
    struct Case {
        const char* group;
        ListenerVersion version;
        Kind kind;
        const char* to;
        std::uint8_t type;
    };
    for (const Case& one : {Case{"239.9.0.7", ListenerVersion::current, Kind::left, "224.0.0.22", 0x22},
                            {"239.9.0.7", ListenerVersion::older, Kind::listening, "239.9.0.7", 0x16},
                            {"239.9.0.7", ListenerVersion::older, Kind::left, "224.0.0.2", 0x17},
                            {"239.9.0.7", ListenerVersion::igmp_1, Kind::listening, "239.9.0.7", 0x12},
                            {"ff15::7", ListenerVersion::current, Kind::listening, "ff02::16", 143},
                            {"ff15::7", ListenerVersion::older, Kind::listening, "ff15::7", 131},
                            {"ff15::7", ListenerVersion::older, Kind::left, "ff02::2", 132}}) {
        const ListenerRecord record{at(one.group), one.kind};
        const Octets bytes = frame_of(ListenerReport::of(record, one.version), 20);
        const ParsedFrame frame = parse_frame(bytes, {});
        EXPECT_EQ(frame.dst_ip, at(one.to));
        EXPECT_EQ(frame.dst_mac, multicast_mac(at(one.to)));
        EXPECT_EQ(frame.vlan, 20);
        EXPECT_EQ(load_u8(frame.payload.data()), one.type);
        EXPECT_EQ(frame.kind == FrameClass::listener_report, frame.dst_ip == record.group)
            << "only those suppress ours";
        const std::optional<ListenerReport> read = read_report(frame);
        ASSERT_TRUE(read) << one.to;
        EXPECT_EQ(read->version, one.version);
        EXPECT_EQ(read->count, 1U);
        EXPECT_EQ(read->records[0], record);
    }
}

TEST_F(Listening, TheLongestReportFitsAndNoDamagedOneIsRead) {
    ListenerReport report;
    for (std::uint32_t i = 0; i < ListenerReport::kRecordsMax; ++i) {
        report.records[report.count++] = {IpAddress::from_words({0xFF15'0000, 0, 0, i}), static_cast<Kind>(i % 3)};
    }
    Octets frame = frame_of(report, 20);
    EXPECT_EQ(frame.size(), kListenerFrameMax);
    EXPECT_EQ(read_report(parse_frame(frame, {})).value().records, report.records);
    frame.back() ^= std::byte{1};
    EXPECT_FALSE(read_report(parse_frame(frame, {})));

    const auto is_read = [](const Octets& message) {
        return read_report(parse_frame(igmp(message, "224.0.0.22"), {})).has_value();
    };
    EXPECT_TRUE(is_read(octets({0x22, 0, 0, 0, 0, 0, 0, 1, 1, 0, 0, 1, 239, 9, 0, 7, 10, 0, 0, 1})));
    EXPECT_FALSE(is_read(octets({0x22, 0, 0, 0, 0, 0, 0, 1, 1, 0, 0, 2, 239, 9, 0, 7, 10, 0, 0, 1})))
        << "a source short";
    EXPECT_FALSE(is_read(octets({0x22, 0, 0, 0, 0, 0, 0, 2, 4, 0, 0, 0, 239, 9, 0, 7}))) << "a record short";
    EXPECT_FALSE(is_read(octets({0x22, 0, 0, 0, 0, 0, 0, 1, 4, 0, 0, 0, 10, 9, 0, 7}))) << "no group";
}

TEST_F(Listening, AnIgmpQueryTellsItsVersionByLengthAndDelay) {
    const ListenerQuery first = query_of(igmp(octets({0x11, 0, 0, 0, 0, 0, 0, 0})));
    EXPECT_EQ(first.version, ListenerVersion::igmp_1);
    EXPECT_EQ(first.max_delay_ms, 10'000U);
    const ListenerQuery second = query_of(igmp(octets({0x11, 200, 0, 0, 239, 9, 0, 7}), "239.9.0.7"));
    EXPECT_EQ(second.version, ListenerVersion::older);
    EXPECT_EQ(second.max_delay_ms, 20'000U);
    EXPECT_EQ(second.group, at("239.9.0.7"));
    const ListenerQuery third = query_of(igmp(octets({0x11, 0xFF, 0, 0, 0, 0, 0, 0, 0x0B, 0x81, 0, 0})));
    EXPECT_EQ(third.version, ListenerVersion::current);
    EXPECT_EQ(third.max_delay_ms, 3'174'400U);
    EXPECT_EQ(third.robustness, 3);
    EXPECT_EQ(third.interval_s, 136U);
    EXPECT_TRUE(third.group.is_unspecified());
}

TEST_F(Listening, AnMld2QueryHasItsDelayInMilliseconds) {
    Octets frame = frame_of(ListenerReport::of({at("ff15::7")}));
    const std::span<std::byte> message = std::span(frame).last(28);
    std::ranges::fill(message, std::byte{0});
    store_u8(message.data(), 130);
    store_be16(&message[4], 0x9001);
    store_be16(&message[24], 0x027D);
    fill_icmpv6_checksum(&frame[kEthernetBytes], message);
    const ListenerQuery query = query_of(frame);
    EXPECT_EQ(query.max_delay_ms, 65'552U);
    EXPECT_EQ(query.robustness, 2);
    EXPECT_EQ(query.interval_s, 125U);
    store_u8(&frame[kEthernetBytes + kHopLimitAt], 2);
    EXPECT_EQ(parse_frame(frame, {}).stray, Stray::other_protocol) << "it is not from this link";
}

TEST_F(Listening, TheCodeOfAnMldMessageIsIgnored) {
    Octets frame = frame_of(ListenerReport::of({at("ff15::7")}, ListenerVersion::older));
    const std::span<std::byte> message = std::span(frame).last(24);
    store_u8(&message[1], 9);
    fill_icmpv6_checksum(&frame[kEthernetBytes], message);
    EXPECT_EQ(parse_frame(frame, {}).kind, FrameClass::listener_report);
    store_u8(message.data(), 130);
    fill_icmpv6_checksum(&frame[kEthernetBytes], message);
    EXPECT_EQ(query_of(frame).group, at("ff15::7"));
}

TEST_F(Listening, BadIgmpQueriesAreStrays) {
    const Octets general = octets({0x11, 10, 0, 0, 0, 0, 0, 0});
    EXPECT_EQ(parse_frame(igmp(general, "239.9.0.7"), {}).stray, Stray::other_protocol);
    EXPECT_EQ(parse_frame(igmp(octets({0x11, 10, 0, 0, 0, 0, 0, 0, 0, 0})), {}).stray, Stray::other_protocol);
    EXPECT_EQ(parse_frame(igmp(octets({0x11, 10, 0, 0, 0, 0})), {}).stray, Stray::truncated);
    Octets damaged = igmp(general);
    damaged[kEthernetBytes + kIpv4Bytes + 1] ^= std::byte{1};
    EXPECT_EQ(parse_frame(damaged, {}).stray, Stray::bad_icmp_checksum);
}

}  // namespace
}  // namespace bowline::protocol::wire
