#pragma once

#include <cstdint>
#include <string>

struct rte_mempool;

namespace bowline::dataplane::dpdk {

/// A packet pool that is only address space until its packets are needed, and reuses old ones before it touches new
/// ones. So a quiet process stays small, whatever its windows could hold. No device can read it. nullptr, with
/// rte_errno, on failure.
rte_mempool* make_lazy_pool(const std::string& name, std::uint32_t packets, std::uint32_t buffer_bytes);

}  // namespace bowline::dataplane::dpdk
