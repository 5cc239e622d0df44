#include "dataplane/dpdk/pci_device.hpp"

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <fstream>

namespace bowline::dataplane::dpdk {

PciDevice PciDevice::read(const std::string& address, const std::string& folder) {
    const char* const moved = std::getenv("SYSFS_PCI_DEVICES");  // DPDK's own variable
    const std::filesystem::path devices = !folder.empty() ? folder : moved != nullptr ? moved : "/sys/bus/pci/devices";
    const std::filesystem::path path = devices / address;
    std::error_code ignored;
    PciDevice device;
    device.address = address;
    device.exists = std::filesystem::exists(path, ignored);
    std::ifstream(path / "vendor") >> std::hex >> device.vendor;
    std::ifstream(path / "device") >> std::hex >> device.product;
    std::string irq;
    std::ifstream(path / "irq") >> irq;
    device.has_interrupt_line = irq != "0";
    device.driver = std::filesystem::read_symlink(path / "driver", ignored).filename().string();
    device.iommu_group = std::filesystem::read_symlink(path / "iommu_group", ignored).filename().string();
    // Not a range, whose increment would throw if the card were unplugged just then.
    for (std::filesystem::directory_iterator at(path / "net", ignored), end; at != end; at.increment(ignored)) {
        device.interfaces.push_back(at->path().filename().string());
    }
    std::ranges::sort(device.interfaces);
    return device;
}

std::string PciDevice::bind_command() const {
    if (!iommu_group.empty()) {
        return "dpdk-devbind.py --bind=vfio-pci " + address;
    }
    // The card needs physical addresses, which only huge pages keep. uio_pci_generic has no MSI-X.
    return std::string("hugepage-setup --apply && ") +
           (has_interrupt_line
                ? "modprobe uio_pci_generic && dpdk-devbind.py --bind=uio_pci_generic "
                : "modprobe vfio-pci && echo 1 >/sys/module/vfio/parameters/enable_unsafe_noiommu_mode && "
                  "dpdk-devbind.py --bind=vfio-pci ") +
           address;
}

}  // namespace bowline::dataplane::dpdk
