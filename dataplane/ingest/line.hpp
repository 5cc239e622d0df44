#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "protocol/wire/address.hpp"

namespace bowline::dataplane::ingest {

/// Of all ingests of a node together.
inline constexpr std::size_t kLinesMax = 1024;

/// Where one copy of a feed arrives.
struct Line {
    protocol::wire::IpAddress ip;  ///< a multicast group, or an address of this node
    std::uint16_t port = 0;
    protocol::wire::IpAddress source = {};   ///< unspecified: any
    std::optional<std::uint16_t> vlan = {};  ///< 0: none. Without a value: the node's own
    std::string interface = {};              ///< where the group is joined: a kernel's interface, or a bond's member
    std::optional<protocol::wire::Ipv4Address> address = {};  ///< from which it is joined, if not the node's

    /// As in a configuration.
    [[nodiscard]] std::string to_string() const {
        return protocol::wire::UdpAddress{ip, port}.to_string(0) +
               (source.is_unspecified() ? "" : "/source=" + source.to_string()) +
               (vlan ? "/vlan=" + std::to_string(*vlan) : "") + (interface.empty() ? "" : "/interface=" + interface) +
               (address ? "/address=" + address->to_string() : "");
    }
};

}  // namespace bowline::dataplane::ingest
