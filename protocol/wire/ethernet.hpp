#pragma once

#include <bit>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <optional>
#include <span>

#include "protocol/named_enum.hpp"
#include "protocol/wire/address.hpp"
#include "protocol/wire/bytes.hpp"
#include "protocol/wire/checksum.hpp"

/// The encapsulation of a Bowline packet: Ethernet II with an optional 802.1Q tag, IPv4 (RFC 791) or IPv6 (RFC 8200),
/// and UDP (RFC 768). Also ARP (RFC 826) and ICMP echo (RFC 792), which the engine answers itself; ipv6.hpp has their
/// counterparts. Big-endian on the wire, host order here. Pure; any thread. Parsers are safe on any input.
namespace bowline::protocol::wire {

inline constexpr std::size_t kEthernetBytes = 14;
inline constexpr std::size_t kVlanBytes = 4;
inline constexpr std::size_t kIpv4Bytes = 20;  ///< without options
inline constexpr std::size_t kIpv6Bytes = 40;  ///< without extension headers
inline constexpr std::size_t kUdpBytes = 8;
inline constexpr std::size_t kArpBytes = 28;
/// Minimum Ethernet frame size, without FCS. Shorter frames are zero-padded, which some devices leave to us.
inline constexpr std::size_t kEthernetFrameMin = 60;

inline constexpr std::uint16_t kEtherTypeIpv4 = 0x0800;
inline constexpr std::uint16_t kEtherTypeIpv6 = 0x86DD;
inline constexpr std::uint16_t kEtherTypeArp = 0x0806;
inline constexpr std::uint16_t kEtherTypeVlan = 0x8100;
inline constexpr std::uint8_t kIpProtocolIcmp = 1;
inline constexpr std::uint8_t kIpProtocolIgmp = 2;
inline constexpr std::uint8_t kIpProtocolUdp = 17;
inline constexpr std::uint8_t kIpProtocolIcmpv6 = 58;
inline constexpr std::uint16_t kVlanIdMax = 4094;
inline constexpr std::uint8_t kHopLimit = 64;  ///< or TTL, of what we send

/// The IP and UDP headers of a packet that we send.
[[nodiscard]] constexpr std::uint32_t ip_udp_bytes(bool ipv6) { return (ipv6 ? kIpv6Bytes : kIpv4Bytes) + kUdpBytes; }
/// The size of an IP packet that passes everywhere (RFC 791, RFC 8200 §5).
[[nodiscard]] constexpr std::uint32_t least_mtu(bool ipv6) { return ipv6 ? 1280 : 576; }

/// The classification of a received frame.
enum class FrameClass : std::uint8_t {
    stray,              ///< anything else; ParsedFrame::stray gives the reason
    udp,                ///< a complete UDP datagram
    arp,                ///< well-formed ARP, or a neighbour solicitation or advertisement: see parse_arp()
    icmp_echo_request,  ///< a complete echo request with a valid checksum; see turn_into_echo_reply()
    listener_query,     ///< a well-formed IGMP or MLD query: parse_listener_query() reads it
    listener_report,    ///< a report of their older versions, which other hosts heed: see read_report()
};

// clang-format off
/// Why a frame is dropped. Each kind has its own counter.
BOWLINE_NAMED_ENUM(Stray, std::uint8_t,
    none,
    truncated,        ///< ends inside a header, or short of the IP length
    other_ethertype,  ///< neither IP nor ARP
    bad_arp,          ///< ARP of another kind or operation, or invalid neighbour discovery
    bad_ip_header,    ///< wrong version, a header length below 5 words, or an IPv4-mapped address
    bad_length,       ///< inconsistent IP or UDP length fields
    bad_ip_checksum,
    fragment,        ///< an IP fragment; Bowline neither sends nor reassembles them
    other_protocol,  ///< IP, but of no FrameClass
    bad_icmp_checksum,
    bad_udp_checksum,
    no_udp_checksum,  ///< the sender omitted a checksum that we require
)
// clang-format on

/// Number of Stray values, including `none`; sizes the counter tables.
inline constexpr std::size_t kStrays = static_cast<std::size_t>(Stray::no_udp_checksum) + 1;

/// Selects the checksums that parse_frame() verifies. Those the device has verified can be skipped.
struct Verify {
    bool ip_checksum = true;
    bool udp_checksum = true;
    bool demand_udp_checksum = false;  ///< reject datagrams without a checksum (field is 0)
    bool takes_ipv6 = true;            ///< if not, it is just another ethertype
};

inline constexpr std::uint16_t kNoVlan = 0xFFFF;

/// A parsed frame. The views point into the frame and share its lifetime. The caller checks whether the addresses and
/// ports are ours.
struct ParsedFrame {
    FrameClass kind = FrameClass::stray;
    Stray stray = Stray::none;     ///< set if and only if kind is stray
    std::uint16_t vlan = kNoVlan;  ///< VLAN id of the 802.1Q tag
    MacAddress dst_mac;            ///< valid if the frame has an Ethernet header
    MacAddress src_mac;
    IpAddress src_ip;  ///< unless it is ARP
    IpAddress dst_ip;
    std::uint16_t src_port = 0;  ///< udp only, like the following fields
    std::uint16_t dst_port = 0;
    std::uint16_t udp_checksum = 0;       ///< as received; 0: omitted by the sender
    std::span<const std::byte> ip;        ///< IP header, with IPv4 options
    std::span<const std::byte> datagram;  ///< UDP header and payload; checksummed with the pseudo-header
    std::span<const std::byte> payload;   ///< UDP payload, ARP packet, ICMP or IGMP message, by kind
};

/// The pseudo-header sum for a UDP or ICMPv6 checksum (RFC 768, RFC 8200 §8.1). `ip` is the IP header, and `bytes` the
/// length of the datagram or message.
[[nodiscard]] inline std::uint64_t pseudo_header_sum(const std::byte* ip, std::size_t bytes,
                                                     std::uint8_t protocol = kIpProtocolUdp) {
    // Byte-swapped to match what checksum_add() would load from the wire.
    const std::uint64_t rest =
        std::uint64_t{std::byteswap(std::uint16_t{protocol})} + std::byteswap(static_cast<std::uint16_t>(bytes));
    return load_u8(ip) >= 0x60 ? checksum_add(rest, {ip + 8, 32}) : checksum_add(rest, {ip + 12, 8});
}

/// Where the IP header of a frame begins.
[[nodiscard]] inline std::size_t ip_offset(const std::byte* frame) {
    return kEthernetBytes + (load_be16(frame + 12) == kEtherTypeVlan ? kVlanBytes : 0);
}

/// Writes an Ethernet header at `out` and returns its end. `vlan` is a VLAN id or kNoVlan.
std::byte* encode_ethernet(MacAddress dst, MacAddress src, std::uint16_t vlan, std::uint16_t ether_type,
                           std::byte* out);

/// For a datagram whose lengths have been checked, and that has a checksum.
[[nodiscard, gnu::noinline, gnu::flatten]] inline bool udp_checksum_holds(const std::byte* ip, const std::byte* udp) {
    const std::size_t udp_bytes = load_be16(udp + 4);
    return checksum_fold(checksum_add(pseudo_header_sum(ip, udp_bytes), {udp, udp_bytes})) == 0xFFFF;
}

/// Verifies the UDP checksum of a frame of kind udp. An omitted checksum (0) passes.
[[nodiscard]] inline bool udp_checksum_holds(const ParsedFrame& frame) {
    if (frame.udp_checksum == 0) return true;
    const std::uint64_t pseudo = pseudo_header_sum(frame.ip.data(), frame.datagram.size());
    return checksum_fold(checksum_add(pseudo, frame.datagram)) == 0xFFFF;
}

namespace detail {

/// The parts of parse_frame() that are not inlined.
void classify_arp(ParsedFrame& frame);
void classify_icmp(ParsedFrame& frame);
void classify_igmp(ParsedFrame& frame);
void classify_ipv6(ParsedFrame& frame, std::span<const std::byte> ip, Verify verify);

inline void stray(ParsedFrame& frame, Stray why) {
    frame.kind = FrameClass::stray;
    frame.stray = why;
}

/// `body` is the IP payload.
inline void classify_udp(ParsedFrame& frame, std::span<const std::byte> body, Verify verify) {
    if (body.size() < kUdpBytes) return stray(frame, Stray::truncated);
    if (load_be16(body.data() + 4) != body.size()) return stray(frame, Stray::bad_length);
    frame.src_port = load_be16(body.data());
    frame.dst_port = load_be16(body.data() + 2);
    frame.udp_checksum = load_be16(body.data() + 6);
    frame.datagram = body;
    frame.payload = body.subspan(kUdpBytes);
    if (verify.demand_udp_checksum && frame.udp_checksum == 0) return stray(frame, Stray::no_udp_checksum);
    if (verify.udp_checksum && !udp_checksum_holds(frame)) return stray(frame, Stray::bad_udp_checksum);
    frame.kind = FrameClass::udp;
}

/// `ip` is everything after the Ethernet header, including padding.
inline void classify_ipv4(ParsedFrame& frame, std::span<const std::byte> ip, Verify verify) {
    if (ip.size() < kIpv4Bytes) return stray(frame, Stray::truncated);
    const std::byte* const header = ip.data();
    const std::size_t version_ihl = load_u8(header);
    const std::size_t header_bytes = (version_ihl & 0xFU) * 4;
    if (version_ihl >> 4U != 4 || header_bytes < kIpv4Bytes) return stray(frame, Stray::bad_ip_header);
    const std::size_t total_bytes = load_be16(header + 2);
    if (total_bytes < header_bytes) return stray(frame, Stray::bad_length);
    if (total_bytes > ip.size()) return stray(frame, Stray::truncated);
    frame.ip = ip.first(header_bytes);
    if (verify.ip_checksum && internet_checksum(frame.ip) != 0) return stray(frame, Stray::bad_ip_checksum);
    constexpr std::uint32_t more_fragments_and_offset = 0x3FFF;
    if ((load_be16(header + 6) & more_fragments_and_offset) != 0) return stray(frame, Stray::fragment);
    frame.src_ip = Ipv4Address{load_be32(header + 12)};
    frame.dst_ip = Ipv4Address{load_be32(header + 16)};
    const std::span<const std::byte> body = ip.subspan(header_bytes, total_bytes - header_bytes);
    const std::uint8_t protocol = load_u8(header + 9);
    if (protocol != kIpProtocolUdp) {
        if (protocol != kIpProtocolIcmp && protocol != kIpProtocolIgmp) return stray(frame, Stray::other_protocol);
        frame.payload = body;
        return protocol == kIpProtocolIcmp ? classify_icmp(frame) : classify_igmp(frame);
    }
    classify_udp(frame, body, verify);
}

}  // namespace detail

/// Parses a received frame, starting at the Ethernet header and excluding the FCS.
[[nodiscard]] inline ParsedFrame parse_frame(std::span<const std::byte> bytes, Verify verify) {
    ParsedFrame frame;
    if (bytes.size() < kEthernetBytes) {
        detail::stray(frame, Stray::truncated);
        return frame;
    }
    std::memcpy(frame.dst_mac.bytes.data(), bytes.data(), 6);
    std::memcpy(frame.src_mac.bytes.data(), bytes.data() + 6, 6);
    std::uint16_t ether_type = load_be16(bytes.data() + 12);
    std::size_t at = kEthernetBytes;
    if (ether_type == kEtherTypeVlan) {
        if (bytes.size() < kEthernetBytes + kVlanBytes) {
            detail::stray(frame, Stray::truncated);
            return frame;
        }
        frame.vlan = load_be16(bytes.data() + at) & 0x0FFFU;
        ether_type = load_be16(bytes.data() + at + 2);
        at += kVlanBytes;
    }
    if (ether_type == kEtherTypeIpv4) {
        detail::classify_ipv4(frame, bytes.subspan(at), verify);
    } else if (ether_type == kEtherTypeIpv6 && verify.takes_ipv6) {
        detail::classify_ipv6(frame, bytes.subspan(at), verify);
    } else if (ether_type == kEtherTypeArp) {
        frame.payload = bytes.subspan(at);
        detail::classify_arp(frame);
    } else {
        detail::stray(frame, Stray::other_ethertype);
    }
    return frame;
}

enum class ArpOperation : std::uint16_t { request = 1, reply = 2 };

/// A message of address resolution, in ARP's terms. With IPv6 addresses, a request is a neighbour solicitation, and a
/// reply is an advertisement of `sender_ip` to `target_ip` (RFC 4861).
struct Arp {
    ArpOperation operation = ArpOperation::request;
    MacAddress sender_mac;
    IpAddress sender_ip;
    MacAddress target_mac;  ///< in a request: zero, or the address that `sender_mac` replaces
    IpAddress target_ip;
    bool overrides = true;  ///< if not, `sender_mac` must not replace a MAC that works; always true in IPv4

    /// Asks whether an address is free (RFC 5227 §2.1, RFC 4862 §5.4).
    [[nodiscard]] bool is_probe() const { return operation == ArpOperation::request && sender_ip.is_unspecified(); }
    bool operator==(const Arp&) const = default;
};

/// Parses an ARP packet (ParsedFrame::payload). Returns nullopt unless it is a request or reply for Ethernet and IPv4.
[[nodiscard]] std::optional<Arp> parse_arp(std::span<const std::byte> payload);
/// Reads a frame of kind arp, of either family. Returns nullopt for other kinds.
[[nodiscard]] std::optional<Arp> parse_arp(const ParsedFrame& frame);

[[nodiscard]] Arp make_arp_request(MacAddress own_mac, IpAddress own_ip, IpAddress wanted);
[[nodiscard]] Arp make_arp_probe(MacAddress own_mac, IpAddress wanted);
/// Tells all neighbours to replace a stale MAC for our address.
[[nodiscard]] Arp make_arp_announcement(MacAddress own_mac, IpAddress own_ip);
/// Builds the reply from the owner of request.target_ip.
[[nodiscard]] Arp make_arp_reply(const Arp& request, MacAddress own_mac);

/// Writes a zero-padded frame of kEthernetFrameMin bytes at `out` and returns that size. A request is broadcast; a
/// reply goes to its target. `vlan` is a VLAN id or kNoVlan. IPv4 only.
std::size_t encode_arp_frame(const Arp& arp, std::uint16_t vlan, std::byte* out);

/// The same for either family, in a frame addressed to `to`. In IPv6, broadcast means the proper multicast group.
std::size_t encode_resolution(const Arp& arp, MacAddress to, std::uint16_t vlan, std::byte* out);

/// Rewrites a frame that parse_frame() classified as icmp_echo_request into its reply, in place, with source `own_mac`
/// and new checksums. Returns the length to send, based on the IP length and excluding the request's padding.
std::size_t turn_into_echo_reply(std::span<std::byte> frame, MacAddress own_mac);

}  // namespace bowline::protocol::wire
