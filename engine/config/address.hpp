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
/// The same for `udp`, where a prefix length may be left out and means nothing.
std::vector<IpAddress> parse_udp_addresses(std::string_view text);

/// One address of this node together with its port.
struct AddressAndPort {
    std::string address;  ///< empty: any
    std::uint16_t port = 0;
};
/// Parses `127.0.0.1:7728`, `[::1]:7728` or `:7728`.
std::optional<AddressAndPort> parse_address_and_port(std::string_view text);

/// What PeerConfig::address says.
struct PeerAddress {
    IpAddress ip;  ///< unspecified with a `host`
    std::string host;
    std::uint16_t port = 0;  ///< 0: the same as this node's
};
/// Parses `10.0.0.2`, `fd00::2` or a host name, or any of them with a port: `10.0.0.2:7728`, `[fd00::2]:7728`,
/// `web:7728`. What looks like a mistyped number is no host name.
std::optional<PeerAddress> parse_peer_address(std::string_view text);

/// What `advertise` says, with `port` in place of a port that it leaves out. Nullopt if it is empty.
std::optional<PeerAddress> advertised_address(const Config& config);

/// Combines `address` and `gateway`, which must be well-formed. On `udp`, no address means the wildcard of each family.
/// On `host` it means a made-up one.
control::OwnAddress own_address(const Config& config, protocol::wire::MacAddress mac = {});
/// The multicast MACs that a node's device always receives: those of neighbour discovery, if it has IPv6, and that of
/// IGMP's queries, if it may join groups.
std::vector<std::array<std::uint8_t, 6>> multicast_groups(const Config& config);
/// The one spelling of a peer's address, so that texts can be compared: without the port if that is `own_port`. Other
/// text is returned as it is.
std::string canonical_address(const std::string& text, std::uint16_t own_port = 0);

/// IPv4 with host bits all clear (network) or all set (broadcast). /31 and /32 networks have neither (RFC 3021).
bool is_network_address(const control::Subnet& subnet, IpAddress address);
bool is_broadcast(const control::Subnet& subnet, IpAddress address);
/// False for addresses that a node cannot use: 0.x, 127.x, 224.x and above; ::/16, which has :: and ::1, and ff00::/8.
bool is_unicast(IpAddress address);

}  // namespace bowline::engine
