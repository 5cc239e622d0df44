#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "bowline/config.hpp"
#include "control/own_address.hpp"
#include "protocol/wire/address.hpp"

/// The addresses in a configuration. Pure; any thread.
namespace bowline::engine {

using protocol::wire::IpAddress;
using protocol::wire::Ipv4Address;

/// Parses `10.0.0.1/24`, `fd00::1/64`, or one of each with a comma between. Returns IPv4 first, and nothing for other
/// text. A prefix length is at least 1 and has no leading zero.
std::vector<control::Subnet> parse_subnets(std::string_view text);
/// The same for addresses without prefix lengths.
std::vector<IpAddress> parse_gateways(std::string_view text);
/// Combines `address` and `gateway`, which must be well-formed.
control::OwnAddress own_address(const Config& config, protocol::wire::MacAddress mac = {});
/// The Ethernet groups that a node's device must receive: those of neighbour discovery, if it has IPv6.
std::vector<std::array<std::uint8_t, 6>> multicast_groups(const Config& config);
/// The one spelling of an address, so that texts can be compared. Other text is returned as it is.
std::string canonical_address(const std::string& text);

/// IPv4 with host bits all clear (network) or all set (broadcast). /31 and /32 networks have neither (RFC 3021).
bool is_network_address(const control::Subnet& subnet, IpAddress address);
bool is_broadcast(const control::Subnet& subnet, IpAddress address);
/// False for addresses that a node cannot use: 0.x, 127.x, 224.x and above; ::/16, which has :: and ::1, and ff00::/8.
bool is_unicast(IpAddress address);

}  // namespace bowline::engine
