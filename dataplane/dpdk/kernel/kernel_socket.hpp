#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "dataplane/dpdk/device.hpp"
#include "dataplane/udp/memberships.hpp"
#include "os/descriptor.hpp"

namespace bowline::dataplane::dpdk {

/// A packet socket beside the driver, on an interface that the kernel runs. Whatever it asks of the interface ends with
/// it, even after kill -9. Functions that return false leave the reason in errno.
///
/// Thread: the device's.
class KernelSocket {
public:
    explicit KernelSocket(const std::string& interface);
    KernelSocket(const KernelSocket&) = delete;
    KernelSocket& operator=(const KernelSocket&) = delete;

    [[nodiscard]] const std::string& interface() const { return interface_; }
    /// Opens the interface's address filter as the options say, and closes it for the groups that they no longer name.
    /// The kernel joins the groups too. Otherwise it would tell the switch to stop one when another program leaves it.
    [[nodiscard]] bool join(const DeviceOptions& options);
    [[nodiscard]] bool has_joined(protocol::wire::IpAddress group, int index) const {
        return (group.is_v6() ? groups_v6_ : groups_v4_).has(group, index);
    }
    /// Asks for copies of the ARP, ICMP, IGMP and ICMPv6 frames that arrive.
    [[nodiscard]] bool listen() const;
    /// Reads the next copy as it was on the wire, and returns its length; 0: none is waiting, or it did not fit.
    [[nodiscard]] std::size_t receive(std::span<std::uint8_t> frame) const;

private:
    /// If not, it puts the reason into errno.
    [[nodiscard]] bool is_open() const;
    bool change(int option, unsigned short type, const MacBytes& mac = {}) const;
    void join_in_kernel(const std::vector<protocol::wire::Group>& groups);

    std::string interface_;
    int index_;
    os::Descriptor socket_;
    int open_error_;  ///< why there is no socket
    std::vector<MacBytes> joined_;
    udp::Socket holder_v4_;  ///< not bound, so they receive nothing
    udp::Socket holder_v6_;
    udp::Memberships groups_v4_{holder_v4_};
    udp::Memberships groups_v6_{holder_v6_};
    bool is_promiscuous_ = false;
    bool takes_all_multicast_ = false;
};

}  // namespace bowline::dataplane::dpdk
