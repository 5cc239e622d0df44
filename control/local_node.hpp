#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "control/own_address.hpp"
#include "dataplane/routing.hpp"
#include "protocol/wire/control_body.hpp"
#include "protocol/wire/ethernet.hpp"

namespace bowline::control {

/// This node's identity and address.
struct LocalNode {
    protocol::wire::NodeName name;
    std::uint64_t incarnation = 0;
    OwnAddress address;
    std::uint16_t udp_port = 7727;
    std::uint16_t vlan = protocol::wire::kNoVlan;
    std::uint16_t max_packet = 0;                               ///< largest UDP payload we accept, bytes
    dataplane::Routing routing = dataplane::Routing::ethernet;  ///< chooses the LinkLayer
    bool is_found_by_name = false;  ///< all addresses are made up, and only host links lead to peers
    bool takes_padding = false;     ///< see dataplane::TransportInfo
    /// Where peers reach this node, if it has the setting `advertise`. The IP address of a host name is unspecified.
    std::optional<protocol::wire::UdpAddress> advertised{};
    /// Hosts that are no peers, for LinkLayer::send_to_server().
    std::vector<protocol::wire::IpAddress> servers{};
};

}  // namespace bowline::control
