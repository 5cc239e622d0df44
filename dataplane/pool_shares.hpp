#pragma once

#include <cstdint>

#include "os/pages.hpp"

namespace bowline::dataplane {

/// A node's requirements for its packet pool.
struct PoolDemand {
    std::uint32_t peers = 1;
    std::uint32_t window_pkts = 0;
    std::uint32_t send_queue_pkts = 0;
    std::uint32_t held_max = 0;   ///< packets that the application may hold
    std::uint32_t pool_pkts = 0;  ///< 0: as many as the peers need, within reason
};

/// The division of a packet pool, excluding the device's rings. Receiving, sending, and acks and control have separate
/// budgets, so an admitted packet is never dropped for lack of room. Up to 8 peers can fill their windows and queues;
/// more peers share the budgets (dataplane/worker/packet_budget.hpp). Windows shrink only if the pool cannot hold 8 of
/// the requested size.
struct PoolShares {
    std::uint32_t pool_pkts = 0;
    std::uint32_t least_pkts = 0;  ///< minimum pool_pkts; below it the other fields are invalid
    std::uint32_t window_pkts = 0;
    std::uint32_t send_queue_pkts = 0;
    std::uint32_t data_pkts_max = 0;      ///< for sending
    std::uint32_t received_pkts_max = 0;  ///< for receive rings

    [[nodiscard]] bool fits() const { return pool_pkts >= least_pkts; }
};

PoolShares share_pool(const PoolDemand& demand);

/// The packets that topics may hold in each direction: a window for each peer, or a part of it if that exceeds `most`.
/// They are added to the pool, unless its size is fixed.
std::uint32_t topic_share(std::uint32_t peers, std::uint32_t window_pkts, std::uint32_t most);

/// Bytes of DPDK memory needed for `packets` with buffers of `buffer_bytes`. On ordinary pages no packet crosses a page
/// boundary, which wastes much of each page.
constexpr std::uint64_t packet_memory_bytes(std::uint64_t packets, std::uint64_t buffer_bytes, bool hugepages,
                                            std::uint64_t page_bytes = os::page_bytes()) {
    const std::uint64_t packet_bytes = buffer_bytes + 512;  // with its headroom, DPDK's headers and alignment
    if (hugepages) {
        return packets * packet_bytes;
    }
    const std::uint64_t in_a_page = page_bytes / packet_bytes;
    const std::uint64_t pages_each = (packet_bytes + page_bytes - 1) / page_bytes;
    return (in_a_page > 0 ? (packets + in_a_page - 1) / in_a_page : packets * pages_each) * page_bytes;
}

}  // namespace bowline::dataplane
