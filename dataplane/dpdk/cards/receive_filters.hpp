#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "dataplane/dpdk/device.hpp"

namespace bowline::dataplane::dpdk {

/// Has a started card accept the VLAN and the multicast groups of `options`. Where it refuses a filter, a wider one is
/// tried. Returns what it will not receive all the same, as the rest of a sentence about the device.
///
/// Thread: the device's.
std::vector<std::string> open_receive_filters(std::uint16_t port_id, const DeviceOptions& options);

}  // namespace bowline::dataplane::dpdk
