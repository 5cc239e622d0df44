#include "dataplane/device/pci_device.hpp"

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <iterator>
#include <sstream>

#include "os/text_file.hpp"

namespace bowline::dataplane {
namespace {

std::vector<std::filesystem::path> paths_in(const std::filesystem::path& folder) {
    std::vector<std::filesystem::path> paths;
    std::error_code ignored;
    // Not a range, whose increment would throw if the card were unplugged just then.
    for (std::filesystem::directory_iterator at(folder, ignored), end; at != end; at.increment(ignored)) {
        paths.push_back(at->path());
    }
    return paths;
}

bool is_up(const std::filesystem::path& interface) {
    std::string state;
    os::read_text_file(interface / "operstate") >> state;
    return state == "up" || state == "unknown";
}

bool carries_default_route(const std::string& interface) {
    std::istringstream routes(os::read_text_file("/proc/net/route").str() +
                              os::read_text_file("/proc/net/ipv6_route").str());
    for (std::string line; std::getline(routes, line);) {
        if (line.starts_with(interface + "\t00000000\t") ||
            (line.starts_with(std::string(32, '0') + " 00 ") && line.ends_with(" " + interface))) {
            return true;
        }
    }
    return false;
}

}  // namespace

PciDevice PciDevice::read(const std::string& address, const std::string& folder) {
    const char* const moved = std::getenv("SYSFS_PCI_DEVICES");  // DPDK's own variable
    const std::filesystem::path devices = !folder.empty() ? folder : moved != nullptr ? moved : "/sys/bus/pci/devices";
    const std::filesystem::path path = devices / address;
    std::error_code ignored;
    PciDevice device;
    device.address = address;
    device.exists = std::filesystem::exists(path, ignored);
    os::read_text_file(path / "vendor") >> std::hex >> device.vendor;
    os::read_text_file(path / "device") >> std::hex >> device.product;
    std::string irq;
    os::read_text_file(path / "irq") >> irq;
    device.has_interrupt_line = irq != "0";
    device.driver = std::filesystem::read_symlink(path / "driver", ignored).filename().string();
    device.iommu_group = std::filesystem::read_symlink(path / "iommu_group", ignored).filename().string();
    std::vector<std::filesystem::path> interfaces = paths_in(path / "net");
    for (const std::filesystem::path& child : paths_in(path)) {
        if (child.filename().string().starts_with("virtio")) {  // a bus of its own lies in between
            std::ranges::copy(paths_in(child / "net"), std::back_inserter(interfaces));
        }
    }
    for (const std::filesystem::path& interface : interfaces) {
        device.interfaces.push_back(interface.filename());
        if (is_up(interface)) {
            device.interfaces_up.push_back(interface.filename());
            device.has_default_route |= carries_default_route(interface.filename());
        }
    }
    const std::filesystem::path all = (devices / "../../../class/net").lexically_normal();
    device.is_only_link = !interfaces.empty() && std::ranges::none_of(paths_in(all), [&](const auto& other) {
        return std::ranges::count(device.interfaces, other.filename().string()) == 0 &&
               std::filesystem::exists(other / "device", ignored) && is_up(other);
    });
    std::ranges::sort(device.interfaces);
    return device;
}

std::string PciDevice::warning() const {
    if (!is_only_link && !has_default_route) {
        return {};
    }
    return "WARNING: " + interfaces.front() +
           (is_only_link ? " is this machine's only network interface" : " carries this machine's default route") +
           ", and binding it cuts the machine off, ssh too; af_packet:" + interfaces.front() +
           " does not. From a console: ";
}

std::string PciDevice::prerequisites() const {
    return std::string("the script is in the package dpdk") +
           (iommu_group.empty() ? "" : ", and needs 'modprobe vfio-pci'");
}

std::string PciDevice::bind_command() const {
    std::string bind;
    for (const std::string& interface : interfaces_up) {
        bind += "ip link set dev " + interface + " down && ";  // the script spares an interface that has routes
    }
    bind += "dpdk-devbind.py --bind=";
    if (!iommu_group.empty()) {
        return bind + "vfio-pci " + address;
    }
    // The card needs physical addresses, which only huge pages keep. uio_pci_generic has no MSI-X.
    return std::string("hugepage-setup --apply && ") +
           (has_interrupt_line
                ? "modprobe uio_pci_generic && " + bind + "uio_pci_generic "
                : "modprobe vfio-pci && echo 1 >/sys/module/vfio/parameters/enable_unsafe_noiommu_mode && " + bind +
                      "vfio-pci ") +
           address;
}

}  // namespace bowline::dataplane
