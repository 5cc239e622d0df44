#include "dataplane/pool/packet_pool.hpp"

#include <new>
#include <string>

#include <sys/mman.h>

#include "dataplane/pool/poison.hpp"
#include "os/memory_limit.hpp"

namespace bowline::dataplane {
namespace {

std::uint64_t with_top(std::uint64_t before, std::uint32_t top) { return (((before >> 32U) + 1) << 32U) | top; }

}  // namespace

/// An odd number of lines, so that the packets' headers spread over the cache's sets.
std::size_t PacketPool::stride_of(std::uint32_t buffer_bytes) {
    return ((sizeof(PoolPacket) + buffer_bytes + kCacheLine - 1) / kCacheLine | 1U) * kCacheLine;
}

Result<std::unique_ptr<PacketPool>> PacketPool::make(std::uint32_t packets, std::uint32_t buffer_bytes,
                                                     std::uint16_t caches) {
    packets += caches * kCachePackets;
    std::unique_ptr<PacketPool> pool(new PacketPool(nullptr, packets, buffer_bytes));
    const std::size_t bytes = packets * pool->stride_;
    void* const memory =
        mmap(nullptr, bytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
    if (memory == MAP_FAILED) {
        return Error{Error::Kind::system, "cannot reserve " + std::to_string(bytes >> 20U) +
                                              " MB of address space for packets: lower packet_pool, or " +
                                              os::kRaiseMemoryLimit};
    }
    // With a transparent huge page the first packet would cost 2 MiB, and its fault would stall the worker.
    madvise(memory, bytes, MADV_NOHUGEPAGE);
    pool->memory_ = static_cast<std::byte*>(memory);
    return pool;
}

PacketPool::~PacketPool() {
    if (memory_ != nullptr) {
        unpoison(memory_, touched() * stride_);
        munmap(memory_, packets_ * stride_);
    }
}

PoolPacket* PacketPool::take_chain() {
    for (std::uint64_t top = top_.load(std::memory_order_acquire); static_cast<std::uint32_t>(top) != 0;) {
        auto* const first = static_cast<PoolPacket*>(place_of(static_cast<std::uint32_t>(top) - 1));
        if (top_.compare_exchange_weak(top, with_top(top, first->next_chain.load(std::memory_order_relaxed)),
                                       std::memory_order_acquire)) {
            return first;
        }
    }
    for (std::uint32_t fresh = touched(); fresh < packets_;) {
        if (touched_.compare_exchange_weak(fresh, fresh + 1, std::memory_order_relaxed)) {
            return new (place_of(fresh)) PoolPacket;
        }
    }
    return nullptr;
}

void PacketPool::release(Packet* packet) {
    if (PoolPacket* const freed = PoolPacket::of(packet); freed->unref()) {
        poison(freed->buffer(), buffer_bytes_);
        freed->next_in_chain = nullptr;
        put_chain(freed);
    }
}

void PacketPool::put_chain(PoolPacket* first) {
    const auto offset = static_cast<std::size_t>(static_cast<std::byte*>(static_cast<void*>(first)) - memory_);
    const auto index = static_cast<std::uint32_t>(offset / stride_);
    std::uint64_t top = top_.load(std::memory_order_relaxed);
    do {
        first->next_chain.store(static_cast<std::uint32_t>(top), std::memory_order_relaxed);
    } while (!top_.compare_exchange_weak(top, with_top(top, index + 1), std::memory_order_release,
                                         std::memory_order_relaxed));
}

}  // namespace bowline::dataplane
