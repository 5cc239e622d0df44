#pragma once

#include <cstddef>
#include <cstdint>
#include <set>
#include <span>
#include <utility>
#include <vector>

#include "protocol/wire/address.hpp"
#include "protocol/wire/ethernet.hpp"
#include "protocol/wire/group.hpp"
#include "sim/clock.hpp"

namespace bowline::sim {

/// A simulated node's keys for multicast. The simulation chooses the addresses.
struct MulticastConfig {
    enum class A : std::uint8_t {
        off,
        on,
        aliased,  ///< other groups than those of `on`, with the same Ethernet addresses
    };
    enum class B : std::uint8_t {
        off,
        on,
        vlan,  ///< the groups of line A in another VLAN; like `on` for a node on its kernel's sockets
    };
    static constexpr std::uint16_t kVlanB = 20;

    A a = A::off;
    B b = B::off;
    std::uint32_t groups = 256;        ///< in each prefix; a power of two
    std::uint64_t rate = 125'000'000;  ///< bytes a second

    /// The lowest group of a line.
    [[nodiscard]] protocol::wire::IpAddress prefix(std::size_t line, bool ipv6) const;
};

/// Who listens to which group, as a snooping switch knows it. Like most switches it forwards by Ethernet address, so a
/// node also gets the groups that share one with its own. It has no querier, and forgets only what it is told to.
class GroupTable {
public:
    explicit GroupTable(std::size_t nodes) : joined_(nodes) {}

    /// Learns from a frame that a node has sent, if that is a report of IGMP or MLD.
    void snoop(NodeId from, const protocol::wire::ParsedFrame& frame);
    /// What a node's kernel has joined; nothing when its process has ended.
    void set(NodeId node, std::span<const protocol::wire::Group> groups);
    [[nodiscard]] bool forwards(NodeId to, const protocol::wire::ParsedFrame& datagram) const;

private:
    std::vector<std::set<std::pair<protocol::wire::IpAddress, std::uint16_t>>> joined_;  ///< each with its VLAN
};

/// Of a datagram to a group: 0 for line A, 1 for B.
[[nodiscard]] std::size_t line_of(const protocol::wire::ParsedFrame& datagram);

}  // namespace bowline::sim
