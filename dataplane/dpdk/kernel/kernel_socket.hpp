#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "dataplane/dpdk/device.hpp"
#include "os/descriptor.hpp"

namespace bowline::dataplane::dpdk {

/// A packet socket beside the driver, on an interface that the kernel runs. Whatever it asks of the interface ends with
/// it, even after kill -9. Functions that return false leave the reason in errno.
///
/// Thread: the device's.
class KernelSocket {
public:
    explicit KernelSocket(const std::string& interface);

    /// Opens the interface's address filter as the options say, and closes it for the groups that they no longer name.
    [[nodiscard]] bool join(const DeviceOptions& options);
    /// Asks for copies of the ARP, ICMP, IGMP and ICMPv6 frames that arrive.
    [[nodiscard]] bool listen() const;
    /// Reads the next copy as it was on the wire, and returns its length; 0: none is waiting, or it did not fit.
    [[nodiscard]] std::size_t receive(std::span<std::uint8_t> frame) const;

private:
    bool change(int option, unsigned short type, const MacBytes& mac = {}) const;

    int index_;
    os::Descriptor socket_;
    std::vector<MacBytes> joined_;
    bool is_promiscuous_ = false;
    bool takes_all_multicast_ = false;
};

}  // namespace bowline::dataplane::dpdk
