#pragma once

#include <compare>
#include <cstdint>
#include <optional>

#include "protocol/wire/address.hpp"
#include "protocol/wire/ethernet.hpp"
#include "protocol/wire/header_template.hpp"

/// Multicast groups of either family. Pure; any thread.
namespace bowline::protocol::wire {

/// The UDP port of packets to a group, unless another is configured. All nodes of a machine share it.
inline constexpr std::uint16_t kGroupPort = 7726;
/// Where IGMP's general queries go (RFC 1112 §4).
inline constexpr IpAddress kAllSystems = Ipv4Address{0xE000'0001};

/// Where the packets for many are sent, and heard.
struct Group {
    IpAddress ip;
    std::uint16_t port = 0;
    std::uint16_t vlan = kNoVlan;
    // The line of an ingest is a Group too, even if its `ip` is the node's own.
    IpAddress source = {};        ///< the only sender that is wanted; unspecified: any
    bool tells_share = false;     ///< `bowline share` has to be sent a line notice for it
    bool wants_one_copy = false;  ///< its reader cannot recognize the copy that a bond's other member brings
    std::optional<std::uint8_t> member = {};   ///< the only member of a bond on which it is joined
    std::optional<Ipv4Address> reporter = {};  ///< the source of its IGMP reports, if not the node's address

    constexpr auto operator<=>(const Group&) const = default;
};

/// The Ethernet address of a group (RFC 1112 §6.4, RFC 2464 §7). Many groups have the same.
[[nodiscard]] constexpr MacAddress multicast_mac(IpAddress group) {
    const auto byte = [low = group.words()[3]](unsigned shift) { return static_cast<std::uint8_t>(low >> shift); };
    if (group.is_v6()) return {{0x33, 0x33, byte(24), byte(16), byte(8), byte(0)}};
    return {{0x01, 0x00, 0x5E, static_cast<std::uint8_t>(byte(16) & 0x7FU), byte(8), byte(0)}};
}

/// For a HeaderTemplate. `own` is of the group's family.
[[nodiscard]] constexpr Endpoints endpoints_to_group(MacAddress own_mac, const UdpAddress& own, const Group& group,
                                                     std::uint8_t hop_limit) {
    return {.src_mac = own_mac,
            .dst_mac = multicast_mac(group.ip),
            .src_ip = own.ip,
            .dst_ip = group.ip,
            .src_port = own.port,
            .dst_port = group.port,
            .vlan = group.vlan,
            .dscp = 0,
            .hop_limit = hop_limit};
}

}  // namespace bowline::protocol::wire
