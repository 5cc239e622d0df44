#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

struct rte_mempool;

namespace bowline::dataplane::dpdk {

/// Takes one of DPDK's 16 places for mempool handlers, of which its own drivers take up to 15. False if the application
/// has taken the rest. Call it only after EAL has loaded the drivers, which do not work without theirs.
bool can_make_lazy_pools();

/// A packet pool that is only address space until its packets are needed, and reuses old ones before it touches new
/// ones. So a quiet process stays small, whatever its windows could hold. No device can read it: it is for drivers that
/// copy.
///
/// The packets that are used first take up to `dpdk_bytes` of DPDK's memory. nullptr, with rte_errno, on failure. Needs
/// can_make_lazy_pools().
rte_mempool* make_lazy_pool(const std::string& name, std::uint32_t packets, std::uint32_t buffer_bytes,
                            unsigned cache_packets, std::size_t dpdk_bytes);

}  // namespace bowline::dataplane::dpdk
