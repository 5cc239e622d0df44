#include "dataplane/device/device_list.hpp"

#include <algorithm>
#include <filesystem>

#include <linux/capability.h>
#include <unistd.h>

#include "dataplane/device/link_facts.hpp"
#include "dataplane/device/pci_device.hpp"
#include "dataplane/device/sysfs.hpp"
#include "os/limits.hpp"

namespace bowline::dataplane {
namespace {

namespace fs = std::filesystem;

void list_interfaces(const fs::path& root, std::vector<DeviceListing>& out) {
    constexpr int kEthernet = 1;  // ARPHRD_ETHER
    const bool privileged = os::has_capability(CAP_NET_RAW);
    for (const fs::path& net : sysfs::paths_in(root / "class/net")) {
        const std::string name = net.filename();
        if (sysfs::read(net / "type", 0) != kEthernet) {
            continue;
        }
        DeviceListing listing;
        listing.device = "af_packet:" + name;
        listing.driver = sysfs::link_name(net / "device/driver");
        if (listing.driver.empty()) {
            listing.driver = "virtual";
        }
        const std::string state = sysfs::read(net / "operstate");
        listing.link = state == "up" || state == "down" ? state : "unknown";
        listing.mtu = static_cast<std::uint32_t>(std::max(0, sysfs::read(net / "mtu", 0)));
        listing.numa_node = sysfs::read(net / "device/numa_node", -1);
        listing.mac = sysfs::read(net / "address");
        listing.offloads = "none";  // net_af_packet exposes none of the interface's offloads
        listing.usable = privileged && listing.link != "down";
        listing.note = !privileged                      ? "needs CAP_NET_RAW: run as root, or use udp or host"
                       : listing.link == "down"         ? "is down: ip link set dev " + name + " up"
                       : !why_xdp_is_deaf(name).empty() ? "through the kernel"
                                                        : "through the kernel; af_xdp:" + name + " bypasses its stack";
        out.push_back(std::move(listing));
    }
}

void list_pci(const fs::path& root, std::vector<DeviceListing>& out) {
    for (const fs::path& device : sysfs::paths_in(root / "bus/pci/devices")) {
        const std::string address = device.filename();
        if (!sysfs::read(device / "class").starts_with("0x02")) {  // network controllers
            continue;
        }
        DeviceListing listing;
        listing.device = "pci:" + address;
        listing.driver = sysfs::link_name(device / "driver");
        listing.link = "-";
        listing.offloads = "probed";
        listing.numa_node = sysfs::read(device / "numa_node", -1);
        const PciDevice pci = PciDevice::read(address, device.parent_path());
        const std::vector<std::string>& nets = pci.interfaces;
        listing.usable = pci.usable();
        if (listing.usable) {
            listing.note = pci.bifurcated() ? "keeps its kernel driver" : "bound for DPDK";
        } else {
            listing.note = pci.warning() + pci.bind_command();
            if (!nets.empty()) {
                listing.note += " (takes " + nets.front() + " from the kernel)";
            }
            listing.note += "; " + pci.prerequisites();
        }
        if (listing.driver.empty()) {
            listing.driver = "none";
        }
        out.push_back(std::move(listing));
    }
}

DeviceListing always(std::string device, std::string driver, bool usable, std::string note,
                     std::string offloads = "none") {
    DeviceListing listing;
    listing.device = std::move(device);
    listing.driver = std::move(driver);
    listing.link = "-";
    listing.usable = usable;
    listing.note = std::move(note);
    listing.offloads = std::move(offloads);
    return listing;
}

}  // namespace

std::vector<DeviceListing> list_devices(const std::string& root) {
    std::vector<DeviceListing> listings;
    list_interfaces(root, listings);
    list_pci(root, listings);
    listings.push_back(
        always("memif:PATH", "net_memif", true, "shared memory between two processes; needs no privilege"));
    listings.push_back(always("ring:NAME", "net_ring", true, "for tests: reaches no other process"));
    const bool tun = access("/dev/net/tun", R_OK | W_OK) == 0 && os::has_capability(CAP_NET_ADMIN);
    listings.push_back(always(
        "tap:IFACE", "net_tap", tun,
        tun ? "creates a kernel interface" : "needs /dev/net/tun and CAP_NET_ADMIN: run as root, or use udp or host",
        "checksums"));
    listings.push_back(
        always("bond:DEVICE+DEVICE", "bowline", true, "two ports of one kind, of which one is the backup", "probed"));
    listings.push_back(always("null", "net_null", true, "takes everything, receives nothing"));
    return listings;
}

}  // namespace bowline::dataplane
