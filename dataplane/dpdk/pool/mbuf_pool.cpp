#include "dataplane/dpdk/pool/mbuf_pool.hpp"

#include <algorithm>
#include <cerrno>
#include <mutex>
#include <vector>

#include <rte_eal.h>
#include <rte_errno.h>
#include <rte_lcore.h>
#include <rte_malloc.h>
#include <rte_mbuf.h>
#include <rte_mempool.h>

#include "dataplane/dpdk/pool/lazy_pool.hpp"
#include "dataplane/pool_shares.hpp"
#include "os/memory_limit.hpp"

namespace bowline::dataplane::dpdk {
namespace {

/// For the cache that each thread has in front of the pool. A worker's burst (32 in, 32 out) must not reach the shared
/// ring each time. DPDK needs a pool of 1.5 times the cache.
unsigned cache_packets_for(std::uint32_t packets) {
    return static_cast<unsigned>(std::min<std::uint64_t>(RTE_MEMPOOL_CACHE_MAX_SIZE, std::uint64_t{packets} * 2 / 3));
}

/// What a pool can have of the huge pages that DPDK has taken already. They are paid for, whether used or not.
std::size_t spare_huge_bytes() {
    constexpr std::size_t kKeptBytes = std::size_t{4} << 20U;  // for the pool's caches and the driver's queues
    std::size_t most = kKeptBytes;
    for (unsigned node = 0; rte_eal_has_hugepages() != 0 && node < rte_socket_count(); ++node) {
        if (rte_malloc_socket_stats heap{}; rte_malloc_get_socket_stats(rte_socket_id_by_idx(node), &heap) == 0) {
            most = std::max(most, heap.greatest_free_size);
        }
    }
    return most - kKeptBytes;
}

std::mutex retired_mutex;

std::vector<rte_mempool*>& retired() {
    static auto* all = new std::vector<rte_mempool*>;
    return *all;
}

void sweep() {
    std::erase_if(retired(), [](rte_mempool* pool) {
        const bool full = rte_mempool_full(pool) == 1;
        if (full) {
            rte_mempool_free(pool);
        }
        return full;
    });
}

Error no_room_for(const std::string& name, std::uint32_t packets, std::uint64_t bytes, int error) {
    return {Error::Kind::system, "packet pool '" + name + "' of " + std::to_string(packets) + " packets: " +
                                     rte_strerror(error) + ". It needs " + std::to_string((bytes >> 20U) + 1) +
                                     " MB in DPDK's memory: raise memory (and the hugepages reserved, with "
                                     "'hugepage-setup --apply'), or lower packet_pool"};
}

}  // namespace

Result<rte_mempool*> make_packet_pool(const std::string& name, std::uint32_t packets, std::uint32_t buffer_bytes,
                                      int numa_node) {
    free_retired_pools();
    const auto room = static_cast<std::uint16_t>(buffer_bytes + RTE_PKTMBUF_HEADROOM);
    rte_mempool* pool = rte_pktmbuf_pool_create(name.c_str(), packets, cache_packets_for(packets), 0, room, numa_node);
    if (pool == nullptr) {
        return no_room_for(name, packets, packet_memory_bytes(packets, buffer_bytes, rte_eal_has_hugepages() != 0),
                           rte_errno);
    }
    return pool;
}

Result<rte_mempool*> make_paged_pool(const std::string& name, std::uint32_t packets, std::uint32_t buffer_bytes,
                                     int numa_node) {
    if (rte_eal_has_hugepages() == 0) {
        return make_packet_pool(name, packets, buffer_bytes, numa_node);  // DPDK keeps each within a page
    }
    free_retired_pools();
    constexpr std::uint32_t kPacketStride = 4096;
    constexpr unsigned kFlags = RTE_MEMPOOL_F_NO_SPREAD;
    const std::size_t bytes = std::size_t{packets} * kPacketStride;
    rte_pktmbuf_pool_private layout{};
    layout.mbuf_data_room_size = static_cast<std::uint16_t>(buffer_bytes + RTE_PKTMBUF_HEADROOM);
    rte_mempool* const pool =
        rte_mempool_create_empty(name.c_str(), packets, kPacketStride - rte_mempool_calc_obj_size(0, kFlags, nullptr),
                                 cache_packets_for(packets), sizeof(layout), numa_node, kFlags);
    void* const pages = pool != nullptr ? rte_malloc_socket(nullptr, bytes, kPacketStride, numa_node) : nullptr;
    const auto release = [](rte_mempool_memhdr* /*part*/, void* memory) { rte_free(memory); };
    if (pages == nullptr || rte_mempool_set_ops_byname(pool, "ring_mp_mc", nullptr) != 0 ||
        rte_mempool_populate_iova(pool, static_cast<char*>(pages), RTE_BAD_IOVA, bytes, release, pages) <= 0) {
        rte_mempool_free(pool);
        rte_free(pages);
        return no_room_for(name, packets, bytes, ENOMEM);
    }
    rte_pktmbuf_pool_init(pool, &layout);
    rte_mempool_obj_iter(pool, rte_pktmbuf_init, nullptr);
    return pool;
}

Result<rte_mempool*> make_copying_pool(const std::string& name, std::uint32_t packets, std::uint32_t buffer_bytes) {
    if (!can_make_lazy_pools()) {
        const Result<rte_mempool*> plain = make_packet_pool(name, packets, buffer_bytes, SOCKET_ID_ANY);
        if (plain) {
            return plain;
        }
        return Error{Error::Kind::system,
                     "this process has taken all of DPDK's places for mempool handlers, so the device needs a " +
                         plain.error().message};
    }
    free_retired_pools();
    rte_mempool* const pool =
        make_lazy_pool(name, packets, buffer_bytes, cache_packets_for(packets), spare_huge_bytes());
    if (pool == nullptr) {
        return Error{Error::Kind::system, "cannot reserve " +
                                              std::to_string(packet_memory_bytes(packets, buffer_bytes, true) >> 20U) +
                                              " MB of address space for packets (" + rte_strerror(rte_errno) +
                                              "): lower packet_pool, or " + os::kRaiseMemoryLimit};
    }
    return pool;
}

void free_packet_pool(rte_mempool* pool) { rte_mempool_free(pool); }

void retire_packet_pool(rte_mempool* pool) {
    if (pool == nullptr) {
        return;
    }
    const std::lock_guard lock(retired_mutex);
    retired().push_back(pool);
    sweep();
}

void free_retired_pools() {
    const std::lock_guard lock(retired_mutex);
    sweep();
}

}  // namespace bowline::dataplane::dpdk
