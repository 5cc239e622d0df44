#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "dataplane/control_messages.hpp"
#include "protocol/wire/address.hpp"
#include "protocol/wire/control_body.hpp"

namespace bowline::control {

/// A configured peer. Its index is its position in the configuration or, if it is added later, that of a free slot.
struct PeerSpec {
    protocol::wire::NodeName name;
    protocol::wire::IpAddress ip;  ///< unspecified while `host_name` has to be resolved
    std::optional<protocol::wire::MacAddress> static_mac;
    std::optional<protocol::PublicKey> listed_key{};  ///< from the source of members; see Keyring
    std::uint16_t port = 0;                           ///< 0: the same as this node's
    std::string host_name{};                          ///< if the configuration gives that instead of an IP address

    [[nodiscard]] protocol::wire::UdpAddress address(std::uint16_t own_port) const {
        return {ip, port != 0 ? port : own_port};
    }
};

/// The change to one peer in a new configuration.
struct PeerChange {
    dataplane::PeerIndex peer = dataplane::kNoPeer;
    std::optional<PeerSpec> spec;  ///< set if the peer is new, returning or moved; nullopt if removed
};

}  // namespace bowline::control
