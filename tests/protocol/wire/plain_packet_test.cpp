#include "protocol/wire/plain_packet.hpp"

#include <vector>

#include <gtest/gtest.h>

#include "protocol/wire/header_template.hpp"
#include "protocol/wire/udp_frame.hpp"

namespace bowline::protocol::wire {
namespace {

constexpr Ipv4Address kOurs{0x0A000002};
constexpr IpAddress kOurs6 = IpAddress::from_words({0xFD00'0000, 0, 0, 2});
constexpr std::uint16_t kPort = 7727;
constexpr std::uint32_t kMessageMax = 20;

/// DATA with that many messages of 8 bytes, or an ACK.
std::vector<std::byte> frame_with(std::size_t messages, IpAddress to = kOurs, std::uint16_t vlan = kNoVlan) {
    std::vector<std::byte> buffer(HeaderTemplate::kWriteBytes + kHeaderBytes + 10 * messages);
    std::byte* const bowline = buffer.data() + HeaderTemplate::kWriteBytes;
    Header header;
    header.type = messages == 0 ? Type::ack : Type::data;
    header.flags = messages == 0 ? kFlagAck | kFlagEcho : kFlagAck | kFlagEcho | kFlagBoundary;
    encode(header, bowline);
    for (std::size_t i = 0; i < messages; ++i) {
        encode_whole_frame(bowline + kHeaderBytes + 10 * i, 8);
    }
    Endpoints endpoints;
    if (to.is_v6()) {
        endpoints.src_ip = IpAddress::from_words({0, 0, 0xFF00, 1});  // one byte from IPv4-mapped
    }
    endpoints.dst_ip = to;
    endpoints.vlan = vlan;
    endpoints.dst_port = kPort;
    return {HeaderTemplate(endpoints).write(bowline, kHeaderBytes + 10 * messages), buffer.data() + buffer.size()};
}

PlainPacket accepted(std::span<const std::byte> frame, std::uint16_t vlan) {
    const PlainPacket plain = PlainMatcher(kOurs, kPort, kOurs6, kMagicVersion, vlan).match(frame);
    std::uint32_t each = 0;
    return plain && (plain.is_ack() || (plain.is_data() && plain.content_holds(kMessageMax, each))) ? plain
                                                                                                    : PlainPacket();
}

bool agrees_with_decode(const PlainPacket& plain, std::span<const std::byte> frame, std::uint16_t vlan) {
    const ParsedFrame parsed =
        parse_frame(frame, {.ip_checksum = false, .udp_checksum = false, .demand_udp_checksum = false});
    if (parsed.kind != FrameClass::udp || (parsed.dst_ip != kOurs && parsed.dst_ip != kOurs6) ||
        parsed.dst_port != kPort || parsed.vlan != vlan) {
        return false;
    }
    const Decoded<Segment> segment = decode(parsed.payload, kMessageMax);
    if (!segment) {
        return false;
    }
    const Header& header = segment->header;
    const PlainAck ack = plain.ack();
    return plain.slot() == header.slot && plain.tag() == header.tag && plain.conn_id() == header.conn_id &&
           plain.seqno() == header.seqno && plain.timestamp() == header.timestamp &&
           plain.content() == segment->content.data() && plain.content_bytes() == segment->content.size() &&
           ack.is_present() == header.has(kFlagAck) && ack.conn_id() == header.ack_conn_id &&
           ack.cum_ack() == header.cum_ack && ack.window() == header.window &&
           ack.echo() == (header.has(kFlagEcho) ? std::optional(header.echo) : std::nullopt) &&
           ack.delay_ns() == decode_ack_delay(header.ack_delay);
}

TEST(PlainPacket, WhateverItAcceptsDecodesTheSame) {
    for (const std::vector<std::byte>& good :
         {frame_with(0), frame_with(1), frame_with(3), frame_with(0, kOurs6), frame_with(3, kOurs6),
          frame_with(1, kOurs, 7), frame_with(0, kOurs6, 4094)}) {
        const std::uint16_t vlan = parse_frame(good, {.udp_checksum = false, .demand_udp_checksum = false}).vlan;
        ASSERT_TRUE(accepted(good, vlan));
        EXPECT_FALSE(accepted(good, vlan == kNoVlan ? std::uint16_t{7} : kNoVlan));
        for (std::size_t at = 0; at < good.size(); ++at) {
            EXPECT_FALSE(accepted(std::vector(good.data(), good.data() + at), vlan)) << "cut at " << at;
            std::vector<std::byte> frame = good;
            for (unsigned value = 0; value < 256; ++value) {
                frame[at] = static_cast<std::byte>(value);
                const PlainPacket plain = accepted(frame, vlan);
                ASSERT_TRUE(!plain || agrees_with_decode(plain, frame, vlan)) << "byte " << at << " = " << value;
            }
        }
    }
}

/// Whether take_udp_frame() finds exactly the datagram that parse_frame() finds, or one that is padded.
bool finds_the_same(std::span<const std::byte> frame) {
    const ParsedFrame parsed = parse_frame(frame, {.ip_checksum = false, .udp_checksum = false});
    UdpFrame udp;
    const bool is_usual = take_udp_frame<true>(frame, [](const UdpFrame& /*found*/) { return true; });
    if (!take_udp_frame(frame, [&](const UdpFrame& found) { return udp = found, true; })) {
        return parsed.kind != FrameClass::udp && !is_usual;
    }
    if (udp.is_padded) {
        return parsed.stray == Stray::bad_length && udp.udp + udp.udp_bytes < frame.data() + frame.size();
    }
    return parsed.kind == FrameClass::udp && udp.src_ip() == parsed.src_ip && udp.dst_ip() == parsed.dst_ip &&
           udp.dst_port() == parsed.dst_port && udp.vlan == (parsed.vlan == kNoVlan ? 0 : parsed.vlan) &&
           udp.payload().data() == parsed.payload.data() && udp.payload().size() == parsed.payload.size() &&
           is_usual == (parsed.ip.size() == kIpv4Bytes) &&
           udp.ip_checksum_holds() == (parse_frame(frame, {.udp_checksum = false}).kind == FrameClass::udp);
}

TEST(UdpFrame, AgreesWithTheGeneralParserWhicheverByteChanges) {
    std::vector<std::byte> with_options = frame_with(0);
    with_options.insert(with_options.begin() + kEthernetBytes + kIpv4Bytes, 4, std::byte{1});
    store_u8(&with_options[kEthernetBytes], 0x46);
    store_be16(&with_options[kEthernetBytes + 2], static_cast<std::uint16_t>(with_options.size() - kEthernetBytes));
    for (const std::vector<std::byte>& good :
         {frame_with(0), with_options, frame_with(0, kOurs, 7), frame_with(0, kOurs6), frame_with(0, kOurs6, 7)}) {
        ASSERT_TRUE(take_udp_frame(good, [](const UdpFrame& udp) { return udp.dst_port() == kPort; }));
        for (std::size_t at = 0; at < good.size() - kHeaderBytes + 1; ++at) {
            ASSERT_TRUE(finds_the_same(std::vector(good.data(), good.data() + at))) << "cut at " << at;
            std::vector<std::byte> frame = good;
            for (unsigned value = 0; value < 256; ++value) {
                frame[at] = static_cast<std::byte>(value);
                ASSERT_TRUE(finds_the_same(frame)) << "byte " << at << " = " << value;
            }
        }
    }
}

TEST(PlainPacket, AWildcardMatchesEveryDestinationOfItsFamilyAndPort) {
    const IpAddress any6 = kOurs6.unspecified();
    EXPECT_TRUE(PlainMatcher(Ipv4Address(), kPort).match(frame_with(1)));
    EXPECT_FALSE(PlainMatcher(Ipv4Address(), kPort).match(frame_with(1, kOurs6)));
    EXPECT_TRUE(PlainMatcher({}, kPort, any6).match(frame_with(1, kOurs6)));
    EXPECT_FALSE(PlainMatcher({}, kPort, any6).match(frame_with(1)));
    EXPECT_FALSE(PlainMatcher(Ipv4Address(), kPort + 1, any6).match(frame_with(1)));
    EXPECT_FALSE(PlainMatcher(Ipv4Address(), kPort + 1, any6).match(frame_with(1, kOurs6)));
}

TEST(PlainPacket, TheDefaultMatcherMatchesNothing) {
    EXPECT_FALSE(PlainMatcher().match(frame_with(1)));
    EXPECT_FALSE(PlainMatcher().match(frame_with(1, kOurs6)));
    EXPECT_FALSE(PlainMatcher().match(std::vector<std::byte>(100)));
}

}  // namespace
}  // namespace bowline::protocol::wire
