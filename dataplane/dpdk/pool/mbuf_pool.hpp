#pragma once

#include <cstdint>
#include <string>

#include "bowline/result.hpp"

struct rte_mempool;

namespace bowline::dataplane::dpdk {

/// Creates a pool of `packets` packets, each with `buffer_bytes` for a frame, on a NUMA node (-1: any). An error says
/// how much memory is needed and how to get it.
Result<rte_mempool*> make_packet_pool(const std::string& name, std::uint32_t packets, std::uint32_t buffer_bytes,
                                      int numa_node);

/// The same for AF_XDP, with each packet in 4 KiB of its own, even on huge pages. Behind an IOMMU the kernel maps those
/// one by one, and in zero-copy mode it discards a buffer that reaches into the next.
Result<rte_mempool*> make_paged_pool(const std::string& name, std::uint32_t packets, std::uint32_t buffer_bytes,
                                     int numa_node);

/// The same for a driver that only copies packets. It takes memory as it is used: see make_lazy_pool().
Result<rte_mempool*> make_copying_pool(const std::string& name, std::uint32_t packets, std::uint32_t buffer_bytes);

/// Frees a pool, including outstanding packets, which must no longer be used.
void free_packet_pool(rte_mempool* pool);

/// Frees a pool once all its packets are back. If some are outstanding (at a ring's other end), freeing is deferred to
/// the next call or to free_retired_pools(), and the pool is not reused meanwhile.
void retire_packet_pool(rte_mempool* pool);

/// Frees the retired pools whose packets are all back.
void free_retired_pools();

}  // namespace bowline::dataplane::dpdk
