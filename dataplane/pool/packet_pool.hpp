#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <vector>

#include "bowline/result.hpp"
#include "dataplane/large_buffer.hpp"
#include "dataplane/port.hpp"
#include "dataplane/spsc_ring.hpp"

namespace bowline::dataplane {

/// What a Packet of a PacketPool is. Its bytes follow it.
struct alignas(kCacheLine) PoolPacket {
    static PoolPacket* of(Packet* packet) { return static_cast<PoolPacket*>(static_cast<void*>(packet)); }
    Packet* as_packet() { return static_cast<Packet*>(static_cast<void*>(this)); }
    std::byte* buffer() { return static_cast<std::byte*>(static_cast<void*>(this + 1)); }

    /// Drops a reference. True if that was the last, which then stays for the packet's next user.
    [[nodiscard]] bool unref() {
        if (references.load(std::memory_order_acquire) == 1) [[likely]] {
            return true;
        }
        if (references.fetch_sub(1, std::memory_order_acq_rel) != 1) {
            return false;
        }
        references.store(1, std::memory_order_relaxed);
        return true;
    }

    std::atomic<std::uint32_t> references{1};
    std::uint32_t frame_at = 0;  ///< from buffer()
    std::uint32_t frame_bytes = 0;
    // While it is free.
    std::atomic<std::uint32_t> next_chain{0};  ///< atomic, since a thread that loses the race for it still reads it
    PoolPacket* next_in_chain = nullptr;

    std::int64_t arrival_ns = 0;  ///< see PoolCache::arrival_ns()
};

/// Packets in ordinary memory, for transports without DPDK. The pool is only address space until its packets are
/// needed, and reuses old ones before it touches new ones. So a quiet process stays small, whatever its windows could
/// hold, and trim() makes it small again after a burst. Workers use it through a PoolCache.
///
/// Thread: any. Nothing locks: free packets lie on a stack, in chains that move with one atomic operation. Those
/// whose pages have been given back cannot hold a link, and are bits in a map.
class PacketPool {
public:
    /// `buffer_bytes` includes kTxHeadroom. `packets` does not include what waits in caches.
    static Result<std::unique_ptr<PacketPool>> make(std::uint32_t packets, std::uint32_t buffer_bytes,
                                                    std::uint16_t caches);
    /// Packets that are still out die with the pool.
    ~PacketPool();
    PacketPool(const PacketPool&) = delete;
    PacketPool& operator=(const PacketPool&) = delete;

    static constexpr std::uint32_t kChainPackets = 32;
    static constexpr std::uint32_t kCachePackets = 4 * kChainPackets;

    [[nodiscard]] std::uint32_t buffer_bytes() const { return buffer_bytes_; }
    /// How many packets have ever been handed out, and so may cost memory.
    [[nodiscard]] std::uint32_t touched() const { return touched_.load(std::memory_order_relaxed); }

    /// Up to kChainPackets packets, linked by `next_in_chain`; nullptr if there is none. It waits only if trim() has
    /// all that are left at this very moment.
    [[nodiscard]] PoolPacket* take_chain();
    void put_chain(PoolPacket* first);
    /// Drops a reference, for a thread without a cache.
    void release(Packet* packet);
    /// Gives back the pages of the free packets, if no chain has moved since the previous call. One thread at a time.
    void trim();

private:
    static constexpr std::uint32_t kWordBits = 64;

    PacketPool(std::uint32_t packets, std::uint32_t buffer_bytes)
        : memory_(packets * stride_of(buffer_bytes)),
          packets_(packets),
          buffer_bytes_(buffer_bytes),
          cold_(packets / kWordBits + 1) {}
    [[nodiscard]] static std::size_t stride_of(std::uint32_t buffer_bytes);
    [[nodiscard]] void* place_of(std::uint32_t index) const { return memory_.bytes().data() + index * stride_; }
    [[nodiscard]] std::uint32_t index_of(const PoolPacket* packet) const;
    [[nodiscard]] PoolPacket* pop_chain();
    [[nodiscard]] PoolPacket* take_cold();
    [[nodiscard]] PoolPacket* take_fresh();
    void take_all_free(std::vector<bool>& taken);
    void make_cold(std::uint32_t first, std::uint32_t end);

    LargeBuffer memory_;
    std::uint32_t packets_;
    std::uint32_t buffer_bytes_;
    std::size_t stride_ = stride_of(buffer_bytes_);
    /// The top chain's index + 1, or 0. The upper half counts changes, so that a chain that has been taken and put back
    /// meanwhile is not mistaken for an unchanged stack.
    alignas(kCacheLine) std::atomic<std::uint64_t> top_{0};
    std::atomic<std::uint32_t> touched_{0};
    std::atomic<std::uint32_t> trims_{0};           ///< odd while trim() holds packets
    std::atomic<std::uint32_t> cold_most_{0};       ///< no fewer than the bits of `cold_`
    std::atomic<std::uint32_t> cold_word_{0};       ///< where the latest cold packet was found
    std::vector<std::atomic<std::uint64_t>> cold_;  ///< a bit for each free packet that trim() has had
    std::uint64_t top_at_trim_ = 0;                 ///< owner: the caller of trim()
};

}  // namespace bowline::dataplane
