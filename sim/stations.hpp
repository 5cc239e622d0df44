#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "protocol/wire/address.hpp"
#include "protocol/wire/header_template.hpp"
#include "sim/clock.hpp"

namespace bowline::sim {

/// How a node is attached to the network.
struct Station {
    enum class Udp : std::uint8_t {
        off,            ///< it has an Ethernet device
        on,             ///< it uses its kernel's sockets, as all the following do
        shared,         ///< on one machine with the other such nodes, at `port` plus its number
        two_addresses,  ///< it listens on a wildcard, and its kernel prefers an address that no peer knows
        behind_nat,     ///< its datagrams come from another port than the one that it listens on
        published,      ///< like `shared`, but in a container: it advertises, and source addresses are translated
    };
    Udp udp = Udp::off;
    std::uint16_t port = 7727;

    [[nodiscard]] bool has_kernel() const { return udp != Udp::off; }
    [[nodiscard]] bool shares_machine() const { return udp == Udp::shared || udp == Udp::published; }
};

/// The addresses of a network's nodes, and the kernels of those that have one. A kernel turns its node's made-up frames
/// into real ones and back, and answers ARP. It knows every MAC without asking.
class Stations {
public:
    using Bytes = std::vector<std::byte>;

    explicit Stations(std::size_t nodes) : stations_(nodes) {}

    void set(NodeId node, const Station& station) { stations_[node] = station; }
    [[nodiscard]] const Station& of(NodeId node) const { return stations_[node]; }
    /// As its peers know it.
    [[nodiscard]] protocol::wire::UdpAddress address_of(NodeId node, bool ipv6 = false) const;
    /// The source address that the node's kernel chooses.
    [[nodiscard]] protocol::wire::IpAddress preferred_ip(NodeId node, bool ipv6 = false) const;
    /// A datagram as it would be on the wire.
    [[nodiscard]] Bytes frame_between(NodeId from, NodeId to, bool ipv6, std::span<const std::byte> payload) const;
    /// Which node of a machine gets a frame that was sent to the MAC of `first`, its first.
    [[nodiscard]] NodeId receiver_behind(NodeId first, std::span<const std::byte> frame) const;

    // — the kernel of a node that has one —

    /// The frame for the wire. If nobody has its destination, nobody has its MAC either.
    [[nodiscard]] Bytes send(NodeId from, std::span<const std::byte> made_up) const;
    /// The frame for the node; empty unless it is an intact datagram for it or for a group.
    [[nodiscard]] Bytes receive(NodeId to, std::span<const std::byte> frame) const;
    /// Empty unless the frame asks for the machine's MAC.
    [[nodiscard]] Bytes answer_arp(NodeId to, std::span<const std::byte> frame) const;

private:
    [[nodiscard]] NodeId first_on_machine_of(NodeId node) const;
    [[nodiscard]] protocol::wire::MacAddress mac_of(NodeId node) const;
    [[nodiscard]] std::uint16_t source_port_of(NodeId node) const;
    [[nodiscard]] bool listens_at(NodeId node, const protocol::wire::UdpAddress& address) const;
    [[nodiscard]] NodeId node_at(const protocol::wire::UdpAddress& address) const;

    std::vector<Station> stations_;
};

/// A whole frame.
[[nodiscard]] Stations::Bytes make_datagram(const protocol::wire::Endpoints& endpoints,
                                            std::span<const std::byte> payload, bool has_checksum);

}  // namespace bowline::sim
