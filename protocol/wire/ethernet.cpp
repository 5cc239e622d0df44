#include "protocol/wire/ethernet.hpp"

#include <algorithm>

#include "protocol/check.hpp"
#include "protocol/wire/group.hpp"
#include "protocol/wire/ipv6.hpp"

namespace bowline::protocol::wire {

namespace {

constexpr std::uint16_t kArpHardwareEthernet = 1;
constexpr std::size_t kIcmpEchoBytes = 8;  // type, code, checksum, identifier, sequence number
constexpr std::uint8_t kIcmpEchoRequest = 8;
constexpr std::uint8_t kIcmpEchoReply = 0;

}  // namespace

namespace detail {

void classify_arp(ParsedFrame& frame) {
    if (frame.payload.size() < kArpBytes) return stray(frame, Stray::truncated);
    frame.payload = frame.payload.first(kArpBytes);
    if (!parse_arp(frame.payload)) return stray(frame, Stray::bad_arp);
    frame.kind = FrameClass::arp;
}

void classify_icmp(ParsedFrame& frame) {
    const std::span<const std::byte> message = frame.payload;
    if (message.size() < kIcmpEchoBytes) return stray(frame, Stray::truncated);
    if (load_u8(message.data()) != kIcmpEchoRequest || load_u8(message.data() + 1) != 0) {
        return stray(frame, Stray::other_protocol);
    }
    // Always in software: no supported device verifies ICMP checksums, and echo is not a hot path.
    if (internet_checksum(message) != 0) return stray(frame, Stray::bad_icmp_checksum);
    frame.kind = FrameClass::icmp_echo_request;
}

}  // namespace detail

std::byte* encode_ethernet(MacAddress dst, MacAddress src, std::uint16_t vlan, std::uint16_t ether_type,
                           std::byte* out) {
    dst.store(out);
    src.store(out + 6);
    std::byte* at = out + 12;
    if (vlan != kNoVlan) {
        store_be16(at, kEtherTypeVlan);
        store_be16(at + 2, vlan);
        at += kVlanBytes;
    }
    store_be16(at, ether_type);
    return at + 2;
}

std::optional<Arp> parse_arp(const ParsedFrame& frame) {
    if (frame.kind != FrameClass::arp) return std::nullopt;
    return frame.dst_ip.is_v6() ? parse_neighbour_discovery(frame) : parse_arp(frame.payload);
}

std::optional<Arp> parse_arp(std::span<const std::byte> payload) {
    if (payload.size() < kArpBytes) return std::nullopt;
    const std::byte* const at = payload.data();
    if (load_be16(at) != kArpHardwareEthernet || load_be16(at + 2) != kEtherTypeIpv4 || load_u8(at + 4) != 6 ||
        load_u8(at + 5) != 4) {
        return std::nullopt;
    }
    const std::uint16_t operation = load_be16(at + 6);
    if (operation != static_cast<std::uint16_t>(ArpOperation::request) &&
        operation != static_cast<std::uint16_t>(ArpOperation::reply)) {
        return std::nullopt;
    }
    return Arp{
        .operation = static_cast<ArpOperation>(operation),
        .sender_mac = MacAddress::load(at + 8),
        .sender_ip = Ipv4Address{load_be32(at + 14)},
        .target_mac = MacAddress::load(at + 18),
        .target_ip = Ipv4Address{load_be32(at + 24)},
    };
}

Arp make_arp_request(MacAddress own_mac, IpAddress own_ip, IpAddress wanted) {
    return {.operation = ArpOperation::request,
            .sender_mac = own_mac,
            .sender_ip = own_ip,
            .target_mac = {},
            .target_ip = wanted};
}

Arp make_arp_probe(MacAddress own_mac, IpAddress wanted) {
    return make_arp_request(own_mac, wanted.unspecified(), wanted);
}

Arp make_arp_announcement(MacAddress own_mac, IpAddress own_ip) {
    // A request for our own address (RFC 5227 §3), or an unsolicited advertisement (RFC 4861 §7.2.6).
    if (!own_ip.is_v6()) return make_arp_request(own_mac, own_ip, own_ip);
    return {.operation = ArpOperation::reply,
            .sender_mac = own_mac,
            .sender_ip = own_ip,
            .target_mac = multicast_mac(kAllNodes),
            .target_ip = kAllNodes};
}

Arp make_arp_reply(const Arp& request, MacAddress own_mac) {
    // Whoever probes has no address to reply to (RFC 4861 §7.2.4).
    if (request.is_probe() && request.target_ip.is_v6()) return make_arp_announcement(own_mac, request.target_ip);
    return {.operation = ArpOperation::reply,
            .sender_mac = own_mac,
            .sender_ip = request.target_ip,
            .target_mac = request.sender_mac,
            .target_ip = request.sender_ip};
}

std::size_t encode_arp_frame(const Arp& arp, std::uint16_t vlan, std::byte* out) {
    std::fill_n(out, kEthernetFrameMin, std::byte{0});
    const MacAddress to = arp.operation == ArpOperation::request ? MacAddress::broadcast() : arp.target_mac;
    std::byte* const at = encode_ethernet(to, arp.sender_mac, vlan, kEtherTypeArp, out);
    store_be16(at, kArpHardwareEthernet);
    store_be16(at + 2, kEtherTypeIpv4);
    store_u8(at + 4, 6);
    store_u8(at + 5, 4);
    store_be16(at + 6, static_cast<std::uint16_t>(arp.operation));
    arp.sender_mac.store(at + 8);
    store_be32(at + 14, arp.sender_ip.v4().value);
    arp.target_mac.store(at + 18);
    store_be32(at + 24, arp.target_ip.v4().value);
    return kEthernetFrameMin;
}

std::size_t encode_resolution(const Arp& arp, MacAddress to, std::uint16_t vlan, std::byte* out) {
    if (arp.target_ip.is_v6()) return encode_neighbour_discovery(arp, to, vlan, out);
    const std::size_t bytes = encode_arp_frame(arp, vlan, out);
    to.store(out);
    return bytes;
}

std::size_t turn_into_echo_reply(std::span<std::byte> frame, MacAddress own_mac) {
    const std::size_t ip_at = ip_offset(frame.data());
    BOWLINE_CHECK(frame.size() >= ip_at + kIpv4Bytes + kIcmpEchoBytes);
    MacAddress::load(frame.data() + 6).store(frame.data());
    own_mac.store(frame.data() + 6);
    std::byte* const ip = frame.data() + ip_at;
    if (load_be16(ip - 2) == kEtherTypeIpv6) return ip_at + turn_into_icmpv6_echo_reply(frame.subspan(ip_at));

    const std::size_t ip_header_bytes = (load_u8(ip) & 0xFU) * std::size_t{4};
    const std::size_t total_bytes = load_be16(ip + 2);
    BOWLINE_CHECK(ip_header_bytes + kIcmpEchoBytes <= total_bytes && ip_at + total_bytes <= frame.size());

    const std::uint32_t asker = load_le32(ip + 12);
    store_le32(ip + 12, load_le32(ip + 16));
    store_le32(ip + 16, asker);
    store_u8(ip + 8, kHopLimit);  // a fresh TTL, not the request's remainder
    store_le16(ip + 10, 0);
    store_le16(ip + 10, internet_checksum({ip, ip_header_bytes}));

    std::byte* const icmp = ip + ip_header_bytes;
    store_u8(icmp, kIcmpEchoReply);
    // Recompute in full: for an all-zero message, an incremental update (RFC 1624) cannot distinguish +0 from -0.
    store_le16(icmp + 2, 0);
    store_le16(icmp + 2, internet_checksum({icmp, total_bytes - ip_header_bytes}));
    return ip_at + total_bytes;
}

}  // namespace bowline::protocol::wire
