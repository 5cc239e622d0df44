#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "os/descriptor.hpp"
#include "protocol/wire/address.hpp"

/// Reads the kernel's routes and interfaces. Nothing here needs a privilege or sends a packet.
namespace bowline::dataplane::udp {

struct KernelRoute {
    int interface = 0;      ///< 0: there is no route, or it has several next hops
    unsigned bits = 0;      ///< the length of its prefix
    bool is_local = false;  ///< it leads to an address of this machine
    bool has_gateway = false;
    bool exists = false;
};

/// Thread: one at a time.
class RoutingTable {
public:
    RoutingTable();

    /// If not, as in some sandboxes, no route is found.
    [[nodiscard]] bool is_readable() const { return static_cast<bool>(netlink_); }
    /// Like `ip route get fibmatch`.
    [[nodiscard]] KernelRoute route_to(protocol::wire::IpAddress to) const;

private:
    os::Descriptor netlink_;
};

/// The largest IP packet that the kernel would send to `to`, or nothing without a route. `from` may be a wildcard.
[[nodiscard]] std::optional<std::uint32_t> route_mtu(protocol::wire::IpAddress from, protocol::wire::IpAddress to);

/// Empty if no interface has this index.
[[nodiscard]] std::string interface_name(int index);

/// Empty if no interface of this machine has that address.
[[nodiscard]] std::string interface_with(protocol::wire::MacAddress mac);

struct InterfaceAddress {
    std::string interface;
    protocol::wire::IpAddress ip;
};
/// All IP addresses of this machine, including those of interfaces that are down.
[[nodiscard]] std::vector<InterfaceAddress> interface_addresses();

}  // namespace bowline::dataplane::udp
