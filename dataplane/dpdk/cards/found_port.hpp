#pragma once

#include <cstdint>
#include <string>

#include "bowline/result.hpp"

namespace bowline::dataplane::dpdk {

/// Ports of devices that we do not create, mainly NICs. DPDK probes them once, at start. These functions close and
/// re-probe them so that a process can use a NIC more than once.
///
/// Thread: any, one at a time.

/// Closes the port and releases its device.
void close_found_port(std::uint16_t port_id);

/// Keeps what the drivers have logged while DPDK started. It explains a card that has no port.
void keep_probe_log(std::string log);

/// The first port of a device, which is probed if it is new to DPDK or has been released. `arguments`: its name and
/// options in DPDK's syntax. An error includes the captured log.
Result<std::uint16_t> find_port_of(const std::string& name, const std::string& arguments);

/// The port with this MAC address, in lower case. Released devices are probed again.
Result<std::uint16_t> find_port_with(const std::string& mac);

}  // namespace bowline::dataplane::dpdk
