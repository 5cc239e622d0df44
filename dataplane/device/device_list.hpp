#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace bowline::dataplane {

/// A candidate port, found without starting DPDK.
struct DeviceListing {
    std::string device;     ///< the argument for --device; e.g. "memif:PATH" if the user chooses a name
    std::string driver;     ///< the kernel driver, or a virtual device's provider
    std::string link;       ///< "up", "down", "unknown" or "-"
    std::uint32_t mtu = 0;  ///< bytes; 0: the user's choice
    int numa_node = -1;     ///< -1: none
    std::string mac;        ///< or empty
    std::string offloads;   ///< offloads the engine would use: "checksums", "none", or "probed" (known once opened)
    bool usable = false;    ///< by this process, without further setup
    std::string note;       ///< its purpose, or the setup it needs
};

/// Lists kernel interfaces (for af_packet), PCI network devices with their drivers, and the virtual kinds that are
/// always available. Reads only /sys, mounted at `root`.
std::vector<DeviceListing> list_devices(const std::string& root = "/sys");

}  // namespace bowline::dataplane
