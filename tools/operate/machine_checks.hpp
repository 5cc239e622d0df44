#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "bowline/config.hpp"
#include "os/cgroup.hpp"
#include "protocol/wire/address.hpp"
#include "tools/operate/finding.hpp"

// The host checks that `bowline doctor` runs before it touches a device. Each takes numbers, or a directory `root`
// containing /proc and /sys, so that tests can fake a machine. All are read-only.

namespace bowline::tools {

/// Compares available huge page memory with the configured engine's needs, in megabytes.
Finding check_hugepages(Config::Hugepages wanted, std::uint64_t needed_mb, std::uint64_t available_mb,
                        std::uint64_t taken_mb = 0);

/// Files left by dead DPDK processes; see stale_files.hpp.
Finding check_stale_files(const std::vector<std::string>& stale);

/// `limit` is in bytes. `pins_memory`: whether the driver pins memory, which counts against the limit.
Finding check_memlock(std::uint64_t limit, std::uint64_t needed_mb, bool pins_memory, bool privileged);

/// Whether a socket that was granted `rmem_bytes` holds a window.
Finding check_socket_buffer(std::uint64_t rmem_bytes, std::uint32_t window_pkts, std::uint32_t mtu);

/// Checks whether reading the clock needs a system call.
Finding check_clock_source(const std::string& root);

/// Checks the polling thread's core. `pinned`: its CPU, if any; `allowed`: the CPUs this process may use.
Finding check_cores(const std::string& root, std::optional<int> pinned, const std::vector<int>& allowed);

/// Checks that the engine's other threads keep off the cores that poll. `background`: the CPUs that they get; `others`:
/// those that they could be given instead.
Finding check_background_cpus(const std::string& root, const std::vector<int>& polling,
                              const std::vector<int>& background, std::vector<int> others);

/// Checks that the quota cannot run out on the `allowed` CPUs.
Finding check_cpu_quota(const os::CpuQuota& quota, std::size_t allowed);

/// Checks that the governor keeps `cpu` (or every CPU, if unset) at full speed.
Finding check_governor(const std::string& root, std::optional<int> cpu);

/// Checks that the device is on the polling thread's NUMA node. `device_node` is -1 if it has none.
Finding check_numa(const std::string& root, int device_node, std::optional<int> cpu);

/// State of the kernel interface that the engine will use.
struct InterfaceFacts {
    std::string name;
    bool exists = false;
    bool up = false;       ///< administratively up
    bool carrier = false;  ///< link detected
    std::uint32_t mtu = 0;
};
Finding check_link(const InterfaceFacts& interface);
/// `address` is the engine's address; `holder` is the kernel interface that has it, if any.
Finding check_own_address(const std::string& address, const std::string& holder);
/// `mtu` is the configured MTU.
Finding check_interface_mtu(const InterfaceFacts& interface, std::uint32_t mtu);

/// Whether the kernel routes what arrives on `interface`; empty: on any.
Finding check_forwarding(const std::string& root, const std::string& interface);
/// The same for IPv6, which the kernel routes on all interfaces or on none. `address` is the engine's.
Finding check_ipv6_forwarding(const std::string& root, const protocol::wire::IpAddress& address);

/// Whether this process has CAP_IPC_LOCK, which lifts the memlock limit. Root in a container usually lacks it.
bool may_lock_memory(const std::string& root);

/// Parses a kernel CPU list such as `0-3,8`. Stops at invalid input.
std::vector<int> parse_cpu_list(const std::string& text);

}  // namespace bowline::tools
