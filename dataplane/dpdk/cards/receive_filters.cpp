#include "dataplane/dpdk/cards/receive_filters.hpp"

#include <bit>

#include <rte_ethdev.h>

namespace bowline::dataplane::dpdk {
namespace {

bool accept_multicast(std::uint16_t port_id, const DeviceOptions& options) {
    std::vector<rte_ether_addr> groups;
    for (const MacBytes& mac : options.multicast) {
        groups.push_back(std::bit_cast<rte_ether_addr>(mac));
    }
    const auto count = static_cast<std::uint32_t>(groups.size());
    if (!options.all_multicast && (count == 0 || rte_eth_dev_set_mc_addr_list(port_id, groups.data(), count) == 0)) {
        return true;
    }
    return rte_eth_allmulticast_enable(port_id) == 0 || rte_eth_promiscuous_enable(port_id) == 0;
}

bool accept_vlan(std::uint16_t port_id, std::uint16_t vlan) {
    const int result = vlan != 0 ? rte_eth_dev_vlan_filter(port_id, vlan, 1) : 0;
    return result == 0 || result == -ENOSYS || result == -ENOTSUP;  // without a filter, every VLAN passes
}

}  // namespace

std::vector<std::string> open_receive_filters(std::uint16_t port_id, const DeviceOptions& options) {
    std::vector<std::string> missing;
    if (!accept_multicast(port_id, options)) {
        missing.emplace_back(
            "has no multicast filter to open: if IPv6 peers do not find this node, give them its 'mac'");
    }
    if (!accept_vlan(port_id, options.vlan)) {
        missing.push_back("refuses vlan = " + std::to_string(options.vlan) +
                          ": if it is a virtual function, allow that VLAN on its host");
    }
    return missing;
}

}  // namespace bowline::dataplane::dpdk
