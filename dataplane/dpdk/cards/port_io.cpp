#include "dataplane/dpdk/cards/port_io.hpp"

#include <atomic>

#include <rte_eal.h>
#include <rte_ethdev.h>

#include "dataplane/device/pci_device.hpp"

namespace bowline::dataplane::dpdk {
namespace {

std::atomic<bool> port_io_required{false};

}  // namespace

void note_port_io(std::uint16_t port_id) {
    constexpr std::uint32_t kVirtioVendor = 0x1AF4;
    char name[RTE_ETH_NAME_MAX_LEN] = {};
    rte_eth_dev_get_name_by_port(port_id, name);
    if (const PciDevice pci = PciDevice::read(name); pci.vendor == kVirtioVendor && pci.on_uio()) {
        port_io_required = true;
        allow_port_io();
    }
}

void allow_port_io() {
    if (port_io_required) {
        rte_eal_iopl_init();  // a process without the privilege would have failed to probe a card that needs it
    }
}

}  // namespace bowline::dataplane::dpdk
