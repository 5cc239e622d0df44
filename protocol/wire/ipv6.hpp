#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>

#include "protocol/wire/address.hpp"
#include "protocol/wire/ethernet.hpp"

/// What a host needs of IPv6 beside UDP: neighbour discovery (RFC 4861) and echo (RFC 4443). listeners.hpp has MLD.
/// Pure; any thread.
namespace bowline::protocol::wire {

inline constexpr IpAddress kAllNodes = IpAddress::from_words({0xFF02'0000, 0, 0, 1});
inline constexpr std::size_t kHopLimitAt = 7;  ///< in the header
inline constexpr std::uint8_t kNextHopByHop = 0;
inline constexpr std::uint8_t kIcmpv6EchoRequest = 128;
inline constexpr std::uint8_t kIcmpv6EchoReply = 129;
/// The most that encode_neighbour_discovery() writes.
inline constexpr std::size_t kDiscoveryFrameMax = 98;

/// The multicast group in which an address is asked for (RFC 4291 §2.7.1).
[[nodiscard]] constexpr IpAddress solicited_node_group(IpAddress address) {
    return IpAddress::from_words({0xFF02'0000, 0, 1, 0xFF00'0000 | address.words()[3]});
}

struct Ipv6Header {
    IpAddress src;
    IpAddress dst;
    std::uint8_t next_header = kIpProtocolIcmpv6;
    std::size_t payload_bytes = 0;
    std::uint8_t hop_limit = kHopLimit;
    std::uint8_t dscp = 0;
};
/// Writes kIpv6Bytes at `out`, with flow label 0, and returns their end.
std::byte* encode_ipv6(const Ipv6Header& header, std::byte* out);
/// Of a message under the IPv6 header at `ip`; as internet_checksum().
[[nodiscard]] std::uint16_t icmpv6_checksum(const std::byte* ip, std::span<const std::byte> message);
/// Completes a message under the IPv6 header at `ip`.
void fill_icmpv6_checksum(const std::byte* ip, std::span<std::byte> message);
/// The IPv6 part of turn_into_echo_reply(). Returns the packet's length.
std::size_t turn_into_icmpv6_echo_reply(std::span<std::byte> packet);

/// Reads the solicitation or advertisement in a frame's payload. Returns nullopt if it is invalid (RFC 4861 §7.1).
[[nodiscard]] std::optional<Arp> parse_neighbour_discovery(const ParsedFrame& frame);
/// Writes a frame at `out` and returns its size. If `to` is not unicast, the frame goes to the proper multicast group.
std::size_t encode_neighbour_discovery(const Arp& arp, MacAddress to, std::uint16_t vlan, std::byte* out);

}  // namespace bowline::protocol::wire
