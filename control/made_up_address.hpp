#pragma once

#include <cstdint>

#include "control/own_address.hpp"
#include "dataplane/control_messages.hpp"
#include "protocol/wire/address.hpp"

/// Nodes that are found by name have no addresses, but above a transport a packet is a frame. A link between neighbours
/// carries no headers, so each process makes up addresses for itself, and no two names can get the same one. They are
/// of the network that RFC 2544 sets aside, and only captures show them.
namespace bowline::control {

inline constexpr std::uint32_t kMadeUpNetwork = 0xC612'0000;  // 198.18.0.0
/// This node's.
inline constexpr Subnet kMadeUpSubnet = {.ip = protocol::wire::Ipv4Address{kMadeUpNetwork + 1}, .prefix_bits = 15};

[[nodiscard]] constexpr protocol::wire::IpAddress made_up_address(dataplane::PeerIndex peer) {
    return protocol::wire::Ipv4Address{kMadeUpNetwork + 2 + peer};
}

}  // namespace bowline::control
