#include "protocol/wire/ipv6.hpp"

#include <algorithm>

#include "protocol/check.hpp"
#include "protocol/wire/group.hpp"
#include "protocol/wire/listeners.hpp"

namespace bowline::protocol::wire {

namespace {

constexpr std::uint8_t kNextFragment = 44;
constexpr std::size_t kOptionUnit = 8;  // of extension headers and of discovery options
constexpr std::size_t kIcmpv6Bytes = 8;

constexpr std::uint8_t kSolicitation = 135;
constexpr std::uint8_t kAdvertisement = 136;
constexpr std::size_t kDiscoveryBytes = 24;  // without options
constexpr std::uint8_t kNotForwarded = 255;  // as a hop limit, proves that the sender is on the link
constexpr std::uint8_t kSolicitedFlag = 0x40;
constexpr std::uint8_t kOverrideFlag = 0x20;
constexpr std::uint8_t kSourceMacOption = 1;
constexpr std::uint8_t kTargetMacOption = 2;

/// MLD comes behind a hop-by-hop header, and nothing else that we take does.
void classify_icmpv6(ParsedFrame& frame, bool has_hop_by_hop) {
    if (frame.payload.size() < kIcmpv6Bytes) return detail::stray(frame, Stray::truncated);
    if (has_hop_by_hop) return detail::classify_mld(frame);
    const std::uint8_t type = load_u8(frame.payload.data());
    const bool is_discovery = type == kSolicitation || type == kAdvertisement;
    const bool is_taken = is_discovery || type == kIcmpv6EchoRequest;
    if (!is_taken || load_u8(frame.payload.data() + 1) != 0) return detail::stray(frame, Stray::other_protocol);
    if (icmpv6_checksum(frame.ip.data(), frame.payload) != 0) return detail::stray(frame, Stray::bad_icmp_checksum);
    if (is_discovery && !parse_neighbour_discovery(frame)) return detail::stray(frame, Stray::bad_arp);
    frame.kind = is_discovery ? FrameClass::arp : FrameClass::icmp_echo_request;
}

/// Looks for the link-layer address option of this type. Returns false if the options are malformed.
bool read_mac_option(std::span<const std::byte> options, std::uint8_t type, std::optional<MacAddress>& mac) {
    while (options.size() >= kOptionUnit) {
        const std::size_t bytes = load_u8(options.data() + 1) * kOptionUnit;
        if (bytes == 0 || bytes > options.size()) return false;
        if (load_u8(options.data()) == type && bytes == kOptionUnit) mac = MacAddress::load(options.data() + 2);
        options = options.subspan(bytes);
    }
    return options.empty();
}

}  // namespace

void detail::classify_ipv6(ParsedFrame& frame, std::span<const std::byte> ip, Verify verify) {
    if (ip.size() < kIpv6Bytes) return stray(frame, Stray::truncated);
    const IpAddress src = IpAddress::load_v6(ip.data() + 8);
    const IpAddress dst = IpAddress::load_v6(ip.data() + 24);
    if (load_u8(ip.data()) >> 4U != 6 || !src.is_v6() || !dst.is_v6()) return stray(frame, Stray::bad_ip_header);
    const std::size_t payload_bytes = load_be16(ip.data() + 4);
    if (payload_bytes > ip.size() - kIpv6Bytes) return stray(frame, Stray::truncated);
    frame.ip = ip.first(kIpv6Bytes);
    frame.src_ip = src;
    frame.dst_ip = dst;
    std::span<const std::byte> body = ip.subspan(kIpv6Bytes, payload_bytes);
    std::uint8_t next = load_u8(ip.data() + 6);
    if (next == kIpProtocolUdp) return classify_udp(frame, body, verify);

    const bool has_hop_by_hop = next == kNextHopByHop;
    if (has_hop_by_hop) {
        if (body.size() < kOptionUnit) return stray(frame, Stray::truncated);
        const std::size_t bytes = (load_u8(body.data() + 1) + 1U) * kOptionUnit;
        if (bytes > body.size()) return stray(frame, Stray::truncated);
        next = load_u8(body.data());
        body = body.subspan(bytes);
    }
    if (next != kIpProtocolIcmpv6) return stray(frame, next == kNextFragment ? Stray::fragment : Stray::other_protocol);
    frame.payload = body;
    classify_icmpv6(frame, has_hop_by_hop);
}

std::byte* encode_ipv6(const Ipv6Header& header, std::byte* out) {
    store_be32(out, 6U << 28U | std::uint32_t{header.dscp} << 22U);
    store_be16(out + 4, static_cast<std::uint16_t>(header.payload_bytes));
    store_u8(out + 6, header.next_header);
    store_u8(out + kHopLimitAt, header.hop_limit);
    header.src.store(out + 8);
    header.dst.store(out + 24);
    return out + kIpv6Bytes;
}

std::uint16_t icmpv6_checksum(const std::byte* ip, std::span<const std::byte> message) {
    const std::uint64_t pseudo = pseudo_header_sum(ip, message.size(), kIpProtocolIcmpv6);
    return static_cast<std::uint16_t>(~checksum_fold(checksum_add(pseudo, message)));
}

void fill_icmpv6_checksum(const std::byte* ip, std::span<std::byte> message) {
    store_le16(message.data() + 2, 0);
    store_le16(message.data() + 2, icmpv6_checksum(ip, message));
}

std::size_t turn_into_icmpv6_echo_reply(std::span<std::byte> packet) {
    std::byte* const ip = packet.data();
    const std::size_t bytes = load_be16(ip + 4);
    BOWLINE_CHECK(bytes >= kIcmpv6Bytes && kIpv6Bytes + bytes <= packet.size());
    std::byte* const message = encode_ipv6(
        {.src = IpAddress::load_v6(ip + 24), .dst = IpAddress::load_v6(ip + 8), .payload_bytes = bytes}, ip);
    store_u8(message, kIcmpv6EchoReply);
    fill_icmpv6_checksum(ip, {message, bytes});
    return kIpv6Bytes + bytes;
}

// — neighbour discovery —

std::optional<Arp> parse_neighbour_discovery(const ParsedFrame& frame) {
    const std::span<const std::byte> message = frame.payload;
    if (message.size() < kDiscoveryBytes || load_u8(frame.ip.data() + kHopLimitAt) != kNotForwarded)
        return std::nullopt;
    const bool solicits = load_u8(message.data()) == kSolicitation;
    const IpAddress target = IpAddress::load_v6(message.data() + 8);
    std::optional<MacAddress> mac;
    if (!target.is_v6() || target.is_multicast() || frame.src_ip.is_multicast() ||
        !read_mac_option(message.subspan(kDiscoveryBytes), solicits ? kSourceMacOption : kTargetMacOption, mac)) {
        return std::nullopt;
    }
    // Without the option there is only the frame's source, which for a virtual router is not the MAC to send to.
    if (solicits) {
        if (frame.src_ip.is_unspecified() && (mac || frame.dst_ip != solicited_node_group(target))) return std::nullopt;
        Arp request = make_arp_request(mac.value_or(frame.src_mac), frame.src_ip, target);
        request.overrides = mac.has_value();
        std::optional<MacAddress> replaced;
        read_mac_option(message.subspan(kDiscoveryBytes), kTargetMacOption, replaced);
        request.target_mac = replaced.value_or(MacAddress());
        return request;
    }
    const std::uint8_t flags = load_u8(message.data() + 4);
    if (frame.dst_ip.is_multicast() && (flags & kSolicitedFlag) != 0) return std::nullopt;
    return Arp{.operation = ArpOperation::reply,
               .sender_mac = mac.value_or(frame.src_mac),
               .sender_ip = target,
               .target_mac = frame.dst_mac,
               .target_ip = frame.dst_ip,
               .overrides = mac.has_value() && (flags & kOverrideFlag) != 0};
}

std::size_t encode_neighbour_discovery(const Arp& arp, MacAddress to, std::uint16_t vlan, std::byte* out) {
    const bool solicits = arp.operation == ArpOperation::request;
    const IpAddress dst = solicits && to.is_multicast() ? solicited_node_group(arp.target_ip) : arp.target_ip;
    // Other hosts ignore a target's link-layer address in a solicitation (RFC 4861 §4.6.1).
    const bool replaces = solicits && !arp.target_mac.is_zero();
    const std::size_t bytes = kDiscoveryBytes + (arp.is_probe() ? 0 : kOptionUnit) + (replaces ? kOptionUnit : 0);
    std::byte* const ip =
        encode_ethernet(dst.is_multicast() ? multicast_mac(dst) : to, arp.sender_mac, vlan, kEtherTypeIpv6, out);
    std::byte* const message =
        encode_ipv6({.src = arp.sender_ip, .dst = dst, .payload_bytes = bytes, .hop_limit = kNotForwarded}, ip);
    std::fill_n(message, bytes, std::byte{0});
    store_u8(message, solicits ? kSolicitation : kAdvertisement);
    if (!solicits && !dst.is_multicast()) message[4] |= std::byte{kSolicitedFlag};
    if (!solicits && arp.overrides) message[4] |= std::byte{kOverrideFlag};
    (solicits ? arp.target_ip : arp.sender_ip).store(message + 8);
    if (!arp.is_probe()) {
        store_u8(message + kDiscoveryBytes, solicits ? kSourceMacOption : kTargetMacOption);
        store_u8(message + kDiscoveryBytes + 1, 1);
        arp.sender_mac.store(message + kDiscoveryBytes + 2);
    }
    if (replaces) {
        std::byte* const option = message + bytes - kOptionUnit;
        store_u8(option, kTargetMacOption);
        store_u8(option + 1, 1);
        arp.target_mac.store(option + 2);
    }
    fill_icmpv6_checksum(ip, {message, bytes});
    return static_cast<std::size_t>(message - out) + bytes;
}

}  // namespace bowline::protocol::wire
