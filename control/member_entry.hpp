#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "protocol/security/session.hpp"
#include "protocol/wire/address.hpp"

namespace bowline::control {

/// What one process has published about itself in a store of members. It may be stale or wrong.
struct MemberEntry {
    std::string name;
    std::uint64_t incarnation = 0;
    protocol::wire::IpAddress ip{};
    std::optional<protocol::wire::IpAddress> ip6{};  ///< of a node with both families, whose `ip` is IPv4
    std::uint16_t port = 0;
    std::optional<protocol::wire::MacAddress> mac{};  ///< to be used instead of ARP
    std::int64_t created = 0;                         ///< the store's revision at the first write
    std::int64_t modified = 0;                        ///< and at the latest
    bool readable = true;                             ///< if not, `name` is the entry's key, escaped
    std::optional<protocol::PublicKey> public_key{};
    bool is_revocation = false;  ///< no process, but an operator's word that `public_key` proves nobody
    std::uint16_t full_at = 0;   ///< its `peers_max`, while it refuses members for lack of a slot; otherwise 0

    /// Whether it describes a process that others can talk to.
    [[nodiscard]] bool is_node() const { return readable && !is_revocation; }
    [[nodiscard]] bool has(protocol::wire::IpAddress address) const { return address == ip || address == ip6; }
    [[nodiscard]] protocol::wire::UdpAddress address() const { return {ip, port}; }
    [[nodiscard]] bool shares_address(const MemberEntry& other) const {
        return port == other.port && (other.has(ip) || (ip6 && other.has(*ip6)));
    }
    bool operator==(const MemberEntry&) const = default;
};

}  // namespace bowline::control
