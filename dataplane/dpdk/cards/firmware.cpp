#include "dataplane/dpdk/cards/firmware.hpp"

#include <rte_ethdev.h>

namespace bowline::dataplane::dpdk {

std::string firmware_of(const Device& device) {
    std::uint16_t port = 0;
    char version[128] = {};
    const bool known = rte_eth_dev_get_port_by_name(device.info().name.c_str(), &port) == 0 &&
                       rte_eth_dev_fw_version_get(port, version, sizeof(version)) == 0;
    return known ? version : "";
}

}  // namespace bowline::dataplane::dpdk
