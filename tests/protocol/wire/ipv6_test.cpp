// tests/e2e/network/ipv6.sh checks the encodings against Linux.
#include "protocol/wire/ipv6.hpp"

#include <vector>

#include <gtest/gtest.h>

#include "protocol/wire/header_template.hpp"
#include "protocol/wire/listeners.hpp"
#include "protocol/wire/peek.hpp"
#include "protocol/wire/plain_packet.hpp"

namespace bowline::protocol::wire {
namespace {

using Frame = std::vector<std::byte>;

constexpr MacAddress kOurMac = {{2, 0, 0, 0, 0, 1}};
constexpr MacAddress kTheirMac = {{2, 0, 0, 0, 0, 2}};
constexpr IpAddress kOurIp = IpAddress::from_words({0xFD00'0000, 0, 0, 1});
constexpr IpAddress kTheirIp = IpAddress::from_words({0xFD00'0000, 0, 0, 0x1234'5678});
constexpr std::size_t kIpv6 = kEthernetBytes;
constexpr std::size_t kBody = kIpv6 + kIpv6Bytes;

Frame datagram(std::uint16_t vlan = kNoVlan) {
    const HeaderTemplate headers({kOurMac, kTheirMac, kOurIp, kTheirIp, 7727, 7727, vlan});
    Frame buffer(HeaderTemplate::kWriteBytes + kHeaderBytes);
    std::byte* const payload = buffer.data() + HeaderTemplate::kWriteBytes;
    Header header;
    header.type = Type::ack;
    header.slot = 9;
    encode(header, payload);
    std::byte* const start = headers.write(payload, kHeaderBytes);
    headers.fill_udp_checksum(payload, kHeaderBytes);
    return {start, payload + kHeaderBytes};
}

Frame discovery(const Arp& arp, MacAddress to = MacAddress::broadcast()) {
    Frame frame(kDiscoveryFrameMax);
    frame.resize(encode_neighbour_discovery(arp, to, kNoVlan, frame.data()));
    return frame;
}

/// Changes a byte and mends the ICMPv6 checksum.
Frame with(Frame frame, std::size_t at, std::uint8_t value) {
    frame[at] = std::byte{value};
    fill_icmpv6_checksum(&frame[kIpv6], std::span(frame).subspan(kBody));
    return frame;
}

TEST(IpAddress, HasOneSpellingAndRefusesWhatIsAmbiguous) {
    EXPECT_EQ(IpAddress::parse("FD00:0:0::1234:5678"), kTheirIp);
    EXPECT_EQ(kTheirIp.to_string(), "fd00::1234:5678");
    EXPECT_EQ(IpAddress::parse("10.0.0.1")->to_string(), "10.0.0.1");
    for (const char* text : {"", ":", "1::2::3", "[fd00::1]", "fe80::1%eth0", "fd00::1/64", "::ffff:10.0.0.1"}) {
        EXPECT_FALSE(IpAddress::parse(text)) << text;
    }
    EXPECT_FALSE(IpAddress::parse(std::string_view("fd00::1\0x", 9)));
}

TEST(Ipv6, ADatagramIsParsedAndSteered) {
    for (const std::uint16_t vlan : {kNoVlan, std::uint16_t{7}}) {
        const Frame bytes = datagram(vlan);
        const ParsedFrame frame = parse_frame(bytes, {.demand_udp_checksum = true});
        ASSERT_EQ(frame.kind, FrameClass::udp);
        EXPECT_EQ(frame.dst_mac, kTheirMac);
        EXPECT_EQ(frame.vlan, vlan);
        EXPECT_EQ(frame.src_ip, kOurIp);
        EXPECT_EQ(frame.dst_ip, kTheirIp);
        EXPECT_EQ(peek_slot(bytes), 9U);
        EXPECT_EQ(parse_frame(bytes, {.takes_ipv6 = false}).stray, Stray::other_ethertype);
    }
}

TEST(Ipv6, TheChecksumCoversAddressesAndDatagramOnBothPaths) {
    const auto is_plain = [](const Frame& frame) {
        const PlainPacket plain = PlainMatcher({}, 7727, kTheirIp).match(frame);
        return plain && plain.checksums_hold(true, true);
    };
    ASSERT_TRUE(is_plain(datagram()));
    for (std::size_t at = kIpv6 + 8; at < datagram().size(); ++at) {
        Frame frame = datagram();
        frame[at] ^= std::byte{4};
        EXPECT_EQ(parse_frame(frame, {}).kind, FrameClass::stray) << at;
        EXPECT_FALSE(is_plain(frame)) << at;
    }
}

TEST(Ipv6, NoLengthLeadsOutOfTheFrame) {
    Frame report(kListenerFrameMax);
    report.resize(encode_listener_report(ListenerReport::of({solicited_node_group(kOurIp)}), kOurMac, kOurIp, kNoVlan,
                                         report.data()));
    for (const Frame& good : {datagram(), discovery(make_arp_request(kOurMac, kOurIp, kTheirIp)), report}) {
        for (std::size_t size = 0; size < good.size(); ++size) {
            Frame cut(good.data(), good.data() + size);
            EXPECT_EQ(parse_frame(cut, {}).stray, Stray::truncated) << size;
            EXPECT_EQ(peek_slot(cut), kNoSlot);
            if (size >= kBody + 4) {
                cut = with(cut, kIpv6 + 5, static_cast<std::uint8_t>(size - kBody));
                const bool lost_only_its_option = size == kBody + 24 && load_u8(&cut[kIpv6 + 6]) == kIpProtocolIcmpv6;
                EXPECT_EQ(parse_frame(cut, {}).kind, lost_only_its_option ? FrameClass::arp : FrameClass::stray);
            }
        }
    }
}

TEST(NeighbourDiscovery, EachMessageGoesToItsGroupOrTarget) {
    const Arp request = make_arp_request(kOurMac, kOurIp, kTheirIp);
    const auto destination = [](const Arp& arp, MacAddress to) {
        const Frame bytes = discovery(arp, to);
        const ParsedFrame frame = parse_frame(bytes, {});
        EXPECT_EQ(parse_arp(frame), arp);
        return frame.dst_ip.to_string() + ' ' + frame.dst_mac.to_string();
    };
    EXPECT_EQ(destination(request, MacAddress::broadcast()), "ff02::1:ff34:5678 33:33:ff:34:56:78");
    EXPECT_EQ(destination(request, kTheirMac), "fd00::1234:5678 02:00:00:00:00:02");
    EXPECT_EQ(destination(make_arp_reply(request, kTheirMac), kOurMac), "fd00::1 02:00:00:00:00:01");
    EXPECT_EQ(destination(make_arp_reply(make_arp_probe(kOurMac, kTheirIp), kTheirMac), kOurMac),
              "ff02::1 33:33:00:00:00:01");
}

TEST(NeighbourDiscovery, InvalidMessagesAreRefused) {
    const auto stray_of = [](const Frame& frame) { return parse_frame(frame, {}).stray; };
    Frame good = discovery(make_arp_request(kOurMac, kOurIp, kTheirIp));
    EXPECT_EQ(stray_of(with(good, kIpv6 + 7, 254)), Stray::bad_arp) << "has passed a router";
    EXPECT_EQ(stray_of(with(good, kBody + 8, 0xFF)), Stray::bad_arp) << "multicast target";
    EXPECT_EQ(stray_of(with(good, kBody + 25, 0)), Stray::bad_arp) << "option of length 0";
    EXPECT_EQ(stray_of(with(good, kBody + 25, 2)), Stray::bad_arp) << "option beyond the end";
    EXPECT_EQ(stray_of(with(with(good, kIpv6 + 8, 0), kIpv6 + 23, 0)), Stray::bad_arp) << "a probe with a MAC option";
    EXPECT_EQ(stray_of(with(discovery(make_arp_announcement(kOurMac, kOurIp)), kBody + 4, 0x60)), Stray::bad_arp)
        << "solicited, yet multicast";
    EXPECT_EQ(stray_of(with(good, kIpv6 + 6, 44)), Stray::fragment);
    good.back() ^= std::byte{1};
    EXPECT_EQ(stray_of(good), Stray::bad_icmp_checksum);
}

}  // namespace
}  // namespace bowline::protocol::wire
