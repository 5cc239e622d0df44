#include "dataplane/dpdk/pool/lazy_pool.hpp"

#include <algorithm>
#include <atomic>
#include <bit>
#include <cerrno>
#include <memory>
#include <span>
#include <string_view>

#include <rte_errno.h>
#include <rte_malloc.h>
#include <rte_mbuf.h>
#include <rte_mempool.h>
#include <rte_ring.h>
#include <sys/mman.h>

#include "dataplane/large_buffer.hpp"
#include "os/prefault.hpp"

namespace bowline::dataplane::dpdk {
namespace {

constexpr const char* kLazyOps = "bowline_lazy";
/// Enough for the caches of a quiet node. Whoever needs more is busy, and gets transparent huge pages.
constexpr std::size_t kSmallPagesBytes = std::size_t{2} << 20U;

/// What is behind the caches of a lazy pool.
///
/// Thread: any.
class LazyStore {
public:
    LazyStore() = default;
    LazyStore(const LazyStore&) = delete;
    LazyStore& operator=(const LazyStore&) = delete;
    ~LazyStore() { rte_free(in_dpdk_); }

    static LazyStore& of(const rte_mempool* pool) { return *static_cast<LazyStore*>(pool->pool_data); }

    /// False if there is no address space.
    bool open(const rte_mempool* pool, std::size_t dpdk_bytes) {
        constexpr std::size_t kLine = RTE_CACHE_LINE_SIZE;
        // An odd number of lines, so that the packets' headers spread over the cache's sets.
        stride_ = ((pool->header_size + pool->elt_size + kLine - 1) / kLine | 1U) * kLine;
        const std::size_t wanted = std::min<std::size_t>(dpdk_bytes / stride_, pool->size);
        in_dpdk_ = static_cast<std::byte*>(rte_malloc(kLazyOps, wanted * stride_, RTE_CACHE_LINE_SIZE));
        packets_in_dpdk_ = in_dpdk_ != nullptr ? wanted : 0;

        const unsigned entries = std::bit_ceil(pool->size + 1);
        const auto ring_bytes = static_cast<std::size_t>(rte_ring_get_memsize(entries));
        const std::size_t bytes = ring_bytes + stride_ * (pool->size - packets_in_dpdk_);
        {
            const os::PrefaultScope after_the_advice(false);
            mapping_ = LargeBuffer(bytes);
        }
        std::byte* const start = mapping_.bytes().data();
        if (start == nullptr) {
            return false;
        }
        mapped_packets_ = start + ring_bytes;
        const std::size_t small = std::min(bytes, RTE_ALIGN_FLOOR(ring_bytes, 1U << 16U) + kSmallPagesBytes);
        madvise(start, small, MADV_NOHUGEPAGE);
        madvise(start + small, bytes - small, MADV_HUGEPAGE);
        os::PrefaultScope::touch(mapping_.bytes());
        os::PrefaultScope::touch({in_dpdk_, packets_in_dpdk_ * stride_});
        returned_ = static_cast<rte_ring*>(static_cast<void*>(start));
        return rte_ring_init(returned_, kLazyOps, entries, 0) == 0;
    }

    int put(void* const* packets, unsigned count) {
        return rte_ring_mp_enqueue_bulk(returned_, packets, count, nullptr) == count ? 0 : -ENOBUFS;
    }

    /// All or none.
    int take(rte_mempool* pool, void** packets, unsigned count) {
        const unsigned old = rte_ring_mc_dequeue_burst(returned_, packets, count, nullptr);
        if (old == count) {
            return 0;
        }
        std::uint32_t index = made_.load(std::memory_order_relaxed);
        do {
            if (count - old > pool->size - index) {
                put(packets, old);
                return -ENOBUFS;
            }
        } while (!made_.compare_exchange_weak(index, index + count - old, std::memory_order_relaxed));
        for (void*& packet : std::span(packets, count).subspan(old)) {
            packet = place_of(index) + pool->header_size;
            *rte_mempool_get_header(packet) = {};
            rte_mempool_get_header(packet)->mp = pool;
            rte_pktmbuf_init(pool, nullptr, packet, index++);
        }
        return 0;
    }

    [[nodiscard]] unsigned available(const rte_mempool* pool) const {
        return rte_ring_count(returned_) + pool->size - made_.load(std::memory_order_relaxed);
    }

private:
    [[nodiscard]] std::byte* place_of(std::size_t index) const {
        return index < packets_in_dpdk_ ? in_dpdk_ + index * stride_
                                        : mapped_packets_ + (index - packets_in_dpdk_) * stride_;
    }

    std::size_t stride_ = 0;
    std::byte* in_dpdk_ = nullptr;
    std::size_t packets_in_dpdk_ = 0;
    LargeBuffer mapping_;  ///< the ring, then the other packets
    rte_ring* returned_ = nullptr;
    std::byte* mapped_packets_ = nullptr;
    std::atomic<std::uint32_t> made_{0};
};

int register_lazy_ops() {
    rte_mempool_ops ops{};
    std::string_view(kLazyOps).copy(ops.name, sizeof ops.name - 1);
    ops.alloc = [](rte_mempool*) { return -ENOTSUP; };  // only a pool that DPDK populates calls it
    ops.free = [](rte_mempool* pool) { delete static_cast<LazyStore*>(pool->pool_data); };
    ops.enqueue = [](rte_mempool* pool, void* const* packets, unsigned count) {
        return LazyStore::of(pool).put(packets, count);
    };
    ops.dequeue = [](rte_mempool* pool, void** packets, unsigned count) {
        return LazyStore::of(pool).take(pool, packets, count);
    };
    ops.get_count = [](const rte_mempool* pool) { return LazyStore::of(pool).available(pool); };
    return rte_mempool_register_ops(&ops);
}

}  // namespace

bool can_make_lazy_pools() {
    static const bool registered = register_lazy_ops() >= 0;
    return registered;
}

rte_mempool* make_lazy_pool(const std::string& name, std::uint32_t packets, std::uint32_t buffer_bytes,
                            unsigned cache_packets, std::size_t dpdk_bytes) {
    auto store = std::make_unique<LazyStore>();
    const unsigned bytes = unsigned{sizeof(rte_mbuf)} + RTE_PKTMBUF_HEADROOM + buffer_bytes;
    rte_mempool* const pool =
        rte_mempool_create_empty(name.c_str(), packets, bytes, cache_packets, sizeof(rte_pktmbuf_pool_private),
                                 SOCKET_ID_ANY, RTE_MEMPOOL_F_NO_SPREAD);
    if (pool == nullptr) {
        return nullptr;
    }
    if (rte_mempool_set_ops_byname(pool, kLazyOps, nullptr) != 0 || !store->open(pool, dpdk_bytes)) {
        rte_mempool_free(pool);
        rte_errno = ENOMEM;
        return nullptr;
    }
    pool->pool_data = store.release();
    rte_pktmbuf_pool_init(pool, nullptr);
    return pool;
}

}  // namespace bowline::dataplane::dpdk
