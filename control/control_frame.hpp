#pragma once

#include <cstddef>
#include <cstdint>
#include <span>

#include "control/local_node.hpp"
#include "dataplane/control_messages.hpp"
#include "protocol/handshake.hpp"
#include "protocol/security/key_message.hpp"
#include "protocol/wire/address.hpp"
#include "protocol/wire/ethernet.hpp"
#include "protocol/wire/header_template.hpp"
#include "protocol/wire/ipv6.hpp"
#include "protocol/wire/listeners.hpp"

/// Builds the frames that the worker sends for the control thread. Pure functions.
namespace bowline::control {

/// Builds a HELLO, HELLO_ACK or HELLO_DONE. The UDP checksum, the timestamp and the Hello fields that only the worker
/// knows are left 0, and so is the room for the trailer of a protected packet.
[[nodiscard]] dataplane::ControlFrame make_handshake_frame(const protocol::Handshake::Outgoing& out,
                                                           const protocol::wire::Endpoints& endpoints,
                                                           dataplane::PeerIndex peer, std::size_t trailer_bytes = 0);

/// Builds a RESET that echoes the slot and tag of an unrecognized packet.
[[nodiscard]] dataplane::ControlFrame make_reset_frame(std::uint16_t slot, std::uint32_t tag,
                                                       const protocol::wire::Endpoints& endpoints,
                                                       dataplane::PeerIndex peer = dataplane::kNoPeer,
                                                       std::size_t trailer_bytes = 0);

[[nodiscard]] dataplane::ControlFrame make_key_frame(const protocol::KeyMessage& message,
                                                     const protocol::wire::Endpoints& endpoints,
                                                     dataplane::PeerIndex peer);

/// A RESPONSE with a HELLO behind it, which the worker protects with the session in `key_place`.
[[nodiscard]] dataplane::ControlFrame make_response_frame(const protocol::KeyMessage& response,
                                                          const protocol::wire::Hello& hello, std::size_t key_place,
                                                          const protocol::wire::Endpoints& endpoints,
                                                          dataplane::PeerIndex peer);

/// Builds a datagram of another protocol, with its checksum. The worker sends it as it is, also on a node with keys.
[[nodiscard]] dataplane::ControlFrame make_foreign_frame(std::span<const std::byte> payload,
                                                         const protocol::wire::Endpoints& endpoints);

/// Builds an ARP or neighbour discovery frame addressed to `to`. In IPv6, broadcast means the proper multicast group.
[[nodiscard]] dataplane::ControlFrame make_arp_frame(const protocol::wire::Arp& arp, protocol::wire::MacAddress to,
                                                     std::uint16_t vlan);

/// Builds an IGMP or MLD report. `own_ip` is of its family.
[[nodiscard]] dataplane::ControlFrame make_listener_frame(const protocol::wire::ListenerReport& report,
                                                          protocol::wire::MacAddress own_mac,
                                                          protocol::wire::IpAddress own_ip, std::uint16_t vlan);

/// Converts a handshake result to the worker's type.
[[nodiscard]] dataplane::Association make_association(const protocol::Agreement& agreement, const LocalNode& local);

}  // namespace bowline::control
