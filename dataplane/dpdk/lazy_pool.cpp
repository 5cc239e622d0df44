#include "dataplane/dpdk/lazy_pool.hpp"

#include <atomic>
#include <bit>
#include <new>

#include <rte_errno.h>
#include <rte_mbuf.h>
#include <rte_mempool.h>
#include <rte_ring.h>
#include <sys/mman.h>

namespace bowline::dataplane::dpdk {
namespace {

constexpr const char* kLazyOps = "bowline_lazy";
constexpr unsigned kLazyCachePackets = 64;  // a cache is filled at once, which touches its packets

/// The start of the pool's mapping. The ring and the packets follow.
struct alignas(RTE_CACHE_LINE_SIZE) LazyStore {
    std::size_t mapped_bytes;
    std::size_t stride;
    rte_ring* returned;
    std::byte* packets;
    std::atomic<std::uint32_t> made{0};
};

LazyStore& store_of(const rte_mempool* pool) { return *static_cast<LazyStore*>(pool->pool_data); }

int open_store(rte_mempool* pool) {
    const unsigned entries = std::bit_ceil(pool->size + 1);
    const std::size_t before = sizeof(LazyStore) + static_cast<std::size_t>(rte_ring_get_memsize(entries));
    // An odd number of lines, so that the packets' headers spread over the cache's sets.
    const std::size_t stride = ((pool->header_size + pool->elt_size + 63) / 64 | 1U) * std::size_t{64};
    const std::size_t bytes = before + stride * pool->size;
    void* const start =
        mmap(nullptr, bytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
    if (start == MAP_FAILED) {
        return -ENOMEM;
    }
    auto* const ring = static_cast<rte_ring*>(static_cast<void*>(static_cast<LazyStore*>(start) + 1));
    pool->pool_data = new (start) LazyStore{bytes, stride, ring, static_cast<std::byte*>(start) + before};
    return rte_ring_init(ring, kLazyOps, entries, 0);
}

void close_store(rte_mempool* pool) {
    if (pool->pool_data != nullptr) {
        munmap(pool->pool_data, store_of(pool).mapped_bytes);
    }
}

int put_into_store(rte_mempool* pool, void* const* packets, unsigned count) {
    return rte_ring_mp_enqueue_bulk(store_of(pool).returned, packets, count, nullptr) == count ? 0 : -ENOBUFS;
}

int take_from_store(rte_mempool* pool, void** packets, unsigned count) {
    LazyStore& store = store_of(pool);
    if (rte_ring_mc_dequeue_bulk(store.returned, packets, count, nullptr) == count) {
        return 0;
    }
    std::uint32_t first = store.made.load(std::memory_order_relaxed);
    do {
        if (count > pool->size - first) {
            return -ENOBUFS;
        }
    } while (!store.made.compare_exchange_weak(first, first + count, std::memory_order_relaxed));
    for (unsigned i = 0; i < count; ++i) {
        packets[i] = store.packets + (first + i) * store.stride + pool->header_size;
        rte_mempool_get_header(packets[i])->mp = pool;
        rte_pktmbuf_init(pool, nullptr, packets[i], first + i);
    }
    return 0;
}

unsigned count_in_store(const rte_mempool* pool) {
    return rte_ring_count(store_of(pool).returned) + pool->size - store_of(pool).made.load(std::memory_order_relaxed);
}

int register_lazy_ops() {
    rte_mempool_ops ops{};
    std::string_view(kLazyOps).copy(ops.name, sizeof ops.name - 1);
    ops.alloc = open_store;
    ops.free = close_store;
    ops.enqueue = put_into_store;
    ops.dequeue = take_from_store;
    ops.get_count = count_in_store;
    return rte_mempool_register_ops(&ops);
}

}  // namespace

bool can_make_lazy_pools() {
    static const bool registered = register_lazy_ops() >= 0;
    return registered;
}

rte_mempool* make_lazy_pool(const std::string& name, std::uint32_t packets, std::uint32_t buffer_bytes) {
    const unsigned bytes = unsigned{sizeof(rte_mbuf)} + RTE_PKTMBUF_HEADROOM + buffer_bytes;
    rte_mempool* const pool =
        rte_mempool_create_empty(name.c_str(), packets, bytes, kLazyCachePackets, sizeof(rte_pktmbuf_pool_private),
                                 SOCKET_ID_ANY, RTE_MEMPOOL_F_NO_SPREAD);
    if (pool == nullptr) {
        return nullptr;
    }
    int result = rte_mempool_set_ops_byname(pool, kLazyOps, nullptr);
    if (result = result == 0 ? open_store(pool) : result; result != 0) {
        rte_mempool_free(pool);
        rte_errno = -result;
        return nullptr;
    }
    rte_pktmbuf_pool_init(pool, nullptr);
    return pool;
}

}  // namespace bowline::dataplane::dpdk
