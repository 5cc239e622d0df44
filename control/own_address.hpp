#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "protocol/wire/address.hpp"

namespace bowline::control {

/// This node's place in the network of one IP family.
struct Subnet {
    protocol::wire::IpAddress ip;   ///< where the kernel routes, it may be a wildcard: 0.0.0.0 or ::
    std::uint8_t prefix_bits = 24;  ///< 0 where the kernel routes, so that no peer needs a gateway
    std::optional<protocol::wire::IpAddress> gateway{};  ///< next hop of what is not on the link

    [[nodiscard]] bool is_on_link(protocol::wire::IpAddress other) const {
        return ip.shares_prefix(other, prefix_bits) || (ip.is_v6() && other.is_link_local());
    }
    /// Such as "10.0.0.1/24".
    [[nodiscard]] std::string to_string() const { return ip.to_string() + '/' + std::to_string(prefix_bits); }
};

/// This node's network addresses.
struct OwnAddress {
    protocol::wire::MacAddress mac{};
    std::vector<Subnet> subnets;  ///< one for each family that it has, IPv4 first

    /// The subnet of the same family as `other`, or nullptr.
    [[nodiscard]] const Subnet* subnet_for(protocol::wire::IpAddress other) const {
        for (const Subnet& subnet : subnets) {
            if (subnet.ip.is_v6() == other.is_v6()) return &subnet;
        }
        return nullptr;
    }
    /// Our address in the family of `other`, which we must have.
    [[nodiscard]] protocol::wire::IpAddress source_for(protocol::wire::IpAddress other) const {
        return (other.is_v6() ? subnets.back() : subnets.front()).ip;
    }
    [[nodiscard]] bool has(protocol::wire::IpAddress ip) const { return source_for(ip) == ip; }
    /// Whether a datagram to `ip` is for this node.
    [[nodiscard]] bool takes(protocol::wire::IpAddress ip) const {
        return has(ip) || (has(ip.unspecified()) && !ip.is_multicast());
    }
    /// Whether we can tell that this node is at `ip`. Behind a wildcard we know only the loopback addresses.
    [[nodiscard]] bool is_at(protocol::wire::IpAddress ip) const { return has(ip) || (ip.is_loopback() && takes(ip)); }
    [[nodiscard]] bool has_wildcard() const {
        return subnets.front().ip.is_unspecified() || subnets.back().ip.is_unspecified();
    }
    [[nodiscard]] std::optional<protocol::wire::IpAddress> ipv6() const {
        return subnets.back().ip.is_v6() ? std::optional(subnets.back().ip) : std::nullopt;
    }
    /// `ip` itself, the gateway, or nullopt if there is no route.
    [[nodiscard]] std::optional<protocol::wire::IpAddress> next_hop(protocol::wire::IpAddress ip,
                                                                    bool has_static_mac) const {
        const Subnet* const subnet = subnet_for(ip);
        if (subnet == nullptr) return std::nullopt;
        return has_static_mac || subnet->is_on_link(ip) ? ip : subnet->gateway;
    }
};

}  // namespace bowline::control
