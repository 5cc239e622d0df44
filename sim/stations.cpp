#include "sim/stations.hpp"

#include <algorithm>
#include <optional>

#include "control/control_frame.hpp"
#include "protocol/check.hpp"
#include "protocol/wire/ethernet.hpp"
#include "protocol/wire/group.hpp"
#include "protocol/wire/header_template.hpp"
#include "protocol/wire/kernel_mac.hpp"
#include "sim/network.hpp"

namespace bowline::sim {

namespace wire = protocol::wire;

namespace {

constexpr NodeId kSecondAddress = 250;  // as a node's number; there are fewer nodes
constexpr NodeId kBridge = 251;         // the source of everything that a container receives
constexpr std::uint16_t kNatPort = 65'535;
constexpr wire::Verify kUnverified{.ip_checksum = false, .udp_checksum = false};

}  // namespace

Stations::Bytes make_datagram(const wire::Endpoints& endpoints, std::span<const std::byte> payload, bool has_checksum) {
    const wire::HeaderTemplate headers(endpoints);
    Stations::Bytes buffer(wire::HeaderTemplate::kWriteBytes + payload.size());
    std::byte* const copy = buffer.data() + wire::HeaderTemplate::kWriteBytes;
    std::ranges::copy(payload, copy);
    const std::byte* const start = headers.write(copy, payload.size());
    if (has_checksum) {
        headers.fill_udp_checksum(copy, payload.size());
    }
    buffer.erase(buffer.begin(), buffer.begin() + (start - buffer.data()));
    return buffer;
}

NodeId Stations::first_on_machine_of(NodeId node) const {
    if (!of(node).shares_machine()) {
        return node;
    }
    return static_cast<NodeId>(std::ranges::find(stations_, of(node).udp, &Station::udp) - stations_.begin());
}

wire::MacAddress Stations::mac_of(NodeId node) const { return Network::mac_of(first_on_machine_of(node)); }

wire::UdpAddress Stations::address_of(NodeId node, bool ipv6) const {
    const int offset = of(node).shares_machine() ? node : 0;
    return {Network::ip_of(first_on_machine_of(node), ipv6), static_cast<std::uint16_t>(of(node).port + offset)};
}

wire::IpAddress Stations::preferred_ip(NodeId node, bool ipv6) const {
    return of(node).udp == Station::Udp::two_addresses ? Network::ip_of(kSecondAddress, ipv6)
                                                       : address_of(node, ipv6).ip;
}

/// Masquerading may give a container the port that is published for another one. Here it always does.
std::uint16_t Stations::source_port_of(NodeId node) const {
    if (of(node).udp == Station::Udp::behind_nat) {
        return kNatPort;
    }
    return address_of(of(node).udp == Station::Udp::published ? first_on_machine_of(node) : node).port;
}

bool Stations::listens_at(NodeId node, const wire::UdpAddress& address) const {
    const wire::UdpAddress own = address_of(node, address.ip.is_v6());
    return address.port == own.port && (address.ip == own.ip || address.ip == preferred_ip(node, address.ip.is_v6()));
}

NodeId Stations::node_at(const wire::UdpAddress& address) const {
    for (NodeId node = 0; node < stations_.size(); ++node) {
        if (listens_at(node, address)) {
            return node;
        }
    }
    return kNoNode;
}

Stations::Bytes Stations::frame_between(NodeId from, NodeId to, bool ipv6, std::span<const std::byte> payload) const {
    const wire::UdpAddress source = address_of(from, ipv6);
    const wire::UdpAddress destination = address_of(to, ipv6);
    return make_datagram({mac_of(from), mac_of(to), source.ip, destination.ip, source.port, destination.port}, payload,
                         true);
}

NodeId Stations::receiver_behind(NodeId first, std::span<const std::byte> frame) const {
    if (!of(first).shares_machine()) {
        return first;
    }
    const wire::ParsedFrame parsed = wire::parse_frame(frame, kUnverified);
    const NodeId node = node_at({parsed.dst_ip, parsed.dst_port});
    return node != kNoNode && first_on_machine_of(node) == first ? node : first;
}

Stations::Bytes Stations::send(NodeId from, std::span<const std::byte> made_up) const {
    const wire::ParsedFrame frame = wire::parse_frame(made_up, kUnverified);
    const bool is_for_group = frame.dst_ip.is_multicast();
    BOWLINE_CHECK(frame.kind == wire::FrameClass::udp && (is_for_group || frame.dst_mac == wire::kKernelMac));
    const wire::IpAddress source =
        frame.src_ip.is_unspecified() ? preferred_ip(from, frame.src_ip.is_v6()) : frame.src_ip;
    BOWLINE_CHECK(listens_at(from, {source, frame.src_port}));
    const NodeId to = node_at({frame.dst_ip, frame.dst_port});
    return make_datagram({.src_mac = mac_of(from),
                          .dst_mac = is_for_group    ? wire::multicast_mac(frame.dst_ip)
                                     : to != kNoNode ? mac_of(to)
                                                     : wire::MacAddress(),
                          .src_ip = source,
                          .dst_ip = frame.dst_ip,
                          .src_port = source_port_of(from),
                          .dst_port = frame.dst_port},
                         frame.payload, true);
}

Stations::Bytes Stations::receive(NodeId to, std::span<const std::byte> frame) const {
    const wire::ParsedFrame parsed = wire::parse_frame(frame, {.demand_udp_checksum = true});
    const bool is_for_group = parsed.dst_ip.is_multicast() && parsed.vlan == wire::kNoVlan;
    if (parsed.kind != wire::FrameClass::udp || !(is_for_group || listens_at(to, {parsed.dst_ip, parsed.dst_port}))) {
        return {};
    }
    const wire::UdpAddress source = of(to).udp == Station::Udp::published && !is_for_group
                                        ? wire::UdpAddress{Network::ip_of(kBridge, parsed.src_ip.is_v6()), kNatPort}
                                        : wire::UdpAddress{parsed.src_ip, parsed.src_port};
    return make_datagram({wire::kKernelMac, wire::kOwnMac, source.ip, parsed.dst_ip, source.port, parsed.dst_port},
                         parsed.payload, false);
}

Stations::Bytes Stations::answer_arp(NodeId to, std::span<const std::byte> frame) const {
    const std::optional<wire::Arp> arp = wire::parse_arp(wire::parse_frame(frame, {}));
    if (!arp || arp->operation != wire::ArpOperation::request || first_on_machine_of(to) != to ||
        arp->target_ip != address_of(to, arp->target_ip.is_v6()).ip) {
        return {};
    }
    const dataplane::ControlFrame reply =
        control::make_arp_frame(wire::make_arp_reply(*arp, mac_of(to)), arp->sender_mac, wire::kNoVlan);
    return {reply.bytes.begin(), reply.bytes.begin() + reply.length};
}

}  // namespace bowline::sim
