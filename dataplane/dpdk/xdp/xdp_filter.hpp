#pragma once

#include <array>
#include <cstdint>
#include <map>

#include "bowline/result.hpp"
#include "os/descriptor.hpp"
#include "protocol/wire/address.hpp"

namespace bowline::dataplane::dpdk {

/// A key of the program's table of destinations. Its value is the id of the destination's VLAN, or 0.
struct XdpDestination {
    std::array<std::uint32_t, 4> ip{};  ///< in network order, like the port. IPv4 is mapped into IPv6
    std::uint16_t port = 0;             ///< 0: echo requests and replies
    std::uint16_t unused = 0;

    static XdpDestination of(protocol::wire::IpAddress ip, std::uint16_t port);
    auto operator<=>(const XdpDestination&) const = default;
};

/// xdp_program.bpf.c in the kernel, with its tables. It takes nothing until it is given destinations.
///
/// It is attached through a BPF link, which belongs to this process. The kernel therefore removes it when the process
/// ends in any way, and no other program can replace it. Functions that return false leave the reason in errno.
///
/// Thread: the device's.
class XdpFilter {
public:
    static constexpr std::uint32_t kDestinationsMax = 4096;
    using Destinations = std::map<XdpDestination, std::uint16_t>;

    XdpFilter() = default;
    ~XdpFilter();
    XdpFilter(const XdpFilter&) = delete;
    XdpFilter& operator=(const XdpFilter&) = delete;

    /// For the queues whose numbers are below `queues`.
    [[nodiscard]] Result<void> load(std::uint32_t queues);
    [[nodiscard]] bool attach(int interface_index, bool is_generic);
    /// False once the interface has been deleted, or root has detached the link.
    [[nodiscard]] bool is_attached() const;
    [[nodiscard]] bool set_socket(std::uint32_t queue, int socket) const;
    /// Destinations that stay lose no packet. After an error, only those that were refused are missing.
    [[nodiscard]] bool take(const Destinations& wanted);

private:
    os::Descriptor destinations_;
    os::Descriptor sockets_;
    os::Descriptor program_;
    os::Descriptor link_;
    Destinations taken_;
};

}  // namespace bowline::dataplane::dpdk
