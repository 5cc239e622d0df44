#pragma once

#include <optional>

#include "dataplane/control_messages.hpp"
#include "protocol/wire/address.hpp"
#include "protocol/wire/control_body.hpp"

namespace bowline::control {

/// A configured peer. Its index is its position in the configuration or, if it is added later, the next free one. An
/// index is never reassigned.
struct PeerSpec {
    protocol::wire::NodeName name;
    protocol::wire::IpAddress ip;
    std::optional<protocol::wire::MacAddress> static_mac;
    std::optional<protocol::PublicKey> listed_key{};  ///< from the source of members; see Keyring
};

/// The change to one peer in a new configuration.
struct PeerChange {
    dataplane::PeerIndex peer = dataplane::kNoPeer;
    std::optional<PeerSpec> spec;  ///< set if the peer is new, returning or moved; nullopt if removed
};

}  // namespace bowline::control
