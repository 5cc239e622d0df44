#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "dataplane/device/device_spec.hpp"
#include "dataplane/udp/memberships.hpp"
#include "dataplane/udp/routing_table.hpp"
#include "protocol/wire/group.hpp"

namespace bowline::dataplane {

/// What the machine's programs receive through the kernel, on an interface that a device uses too. It reads each of
/// the kernel's tables at most once, so it is made anew for each look.
class KernelListeners {
public:
    explicit KernelListeners(std::string interface) : interface_(std::move(interface)) {}

    /// Where a program would join the group: on the interface, or on the bond, bridge or VLAN on top of it. 0: the
    /// kernel has no interface in that VLAN.
    [[nodiscard]] int index_for(const protocol::wire::Group& group);
    /// Whether the kernel has an address there, of the group's family. Only then does a node join through the kernel.
    [[nodiscard]] bool has_address_for(const protocol::wire::Group& group);
    /// The number of sockets that have joined it there.
    [[nodiscard]] unsigned members(const protocol::wire::Group& group);
    /// Whether a socket receives the group at its port, or a line at an address of the kernel's. `has_joined`: one of
    /// the members is the node's.
    [[nodiscard]] bool is_received(const protocol::wire::Group& group, bool has_joined);

private:
    const std::vector<udp::InterfaceAddress>& addresses();

    std::string interface_;
    std::map<std::uint16_t, int> indexes_;  ///< by VLAN
    std::map<int, std::string> names_;
    std::optional<std::vector<udp::InterfaceAddress>> addresses_;
    std::optional<std::map<udp::Membership, unsigned>> members_;
    std::optional<std::set<std::pair<protocol::wire::IpAddress, std::uint16_t>>> bound_;
};

/// The kernel's interface on the same port of a NIC; empty if there is none. `port` is no bond.
[[nodiscard]] std::string kernel_interface_of(const DeviceSpec& port);

/// Whether the frame leaves a group of which the kernel is a member on that device. To a switch the two are one host,
/// so the frame would end the feed of the kernel's programs. The kernel leaves by itself, after the last of them.
[[nodiscard]] bool leaves_kernels_group(const std::string& device, std::span<const std::byte> frame);

/// Whether the kernel has an address on one of the device's ports, or on a VLAN there.
[[nodiscard]] bool kernel_has_address_on(const DeviceSpec& device);

/// "takes 233.1.1.1:5000 away from another program ...", and what to do about it.
[[nodiscard]] std::string takes_from_others(std::span<const protocol::wire::Group> groups);
[[nodiscard]] std::string how_to_share_feeds(const std::string& interface);

}  // namespace bowline::dataplane
