#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "dataplane/device/device_check.hpp"
#include "dataplane/device/device_spec.hpp"

namespace bowline::dataplane::dpdk {

/// Follows the kernel interface under an af_packet, af_xdp, pcap or tap port.
///
/// It asks the driver's own descriptors whether the interface still exists. Names and indexes cannot tell: a new
/// interface may get both of the old one's, and a tap that has moved to another namespace works on without either.
///
/// Thread: the device's.
class InterfaceWatch {
public:
    /// Before the port is created.
    explicit InterfaceWatch(const DeviceSpec& spec);
    /// After that: finds what the driver has opened in between.
    void attach();

    /// True once the interface has been deleted: the port is useless from then on.
    [[nodiscard]] bool gone();
    /// Under its current name. `exists` is false if it cannot be looked at from here.
    [[nodiscard]] InterfaceState state() const;
    /// The af_packet and pcap drivers wait without a timeout when their socket's buffer is full. If it stays full from
    /// one call to the next, this enlarges it, and the worker wakes up.
    void unblock_senders();
    /// The frames that have found af_packet's rings full, which older drivers do not count. Reading resets the kernel's
    /// count, so these are never among the driver's. Any thread, one at a time.
    [[nodiscard]] std::uint64_t count_drops() const;
    [[nodiscard]] const std::vector<int>& descriptors() const { return descriptors_; }

private:
    [[nodiscard]] std::vector<int> candidates() const;

    DeviceKind kind_;
    std::string name_;
    int index_ = 0;
    std::vector<int> earlier_;  ///< somebody else's
    std::vector<int> descriptors_;
    mutable std::uint64_t drops_ = 0;
    bool gone_ = false;
    bool was_full_ = false;
};

}  // namespace bowline::dataplane::dpdk
