#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <span>

#include "dataplane/pool/packet_pool.hpp"
#include "dataplane/pool/poison.hpp"
#include "dataplane/port.hpp"
#include "protocol/check.hpp"

namespace bowline::dataplane {

/// One thread's way into a PacketPool: all of a Port but its two bursts.
///
/// Thread: the worker's, unless noted. The pool outlives it.
class PoolCache {
public:
    explicit PoolCache(PacketPool& pool)
        : pool_(pool), payload_capacity_(pool.buffer_bytes() - static_cast<std::uint32_t>(kTxHeadroom)) {}
    ~PoolCache();
    PoolCache(const PoolCache&) = delete;
    PoolCache& operator=(const PoolCache&) = delete;

    Packet* alloc() {
        if (count_ == 0 && !refill()) [[unlikely]] {
            return nullptr;
        }
        PoolPacket* const packet = cached_[--count_];
        unpoison(packet->buffer(), pool_.buffer_bytes());
        return packet->as_packet();
    }
    void free(Packet* packet) {
        if (PoolPacket* const freed = PoolPacket::of(packet); freed->unref()) {
            poison(freed->buffer(), pool_.buffer_bytes());
            if (count_ == cached_.size()) [[unlikely]] {
                spill();
            }
            cached_[count_++] = freed;
        }
    }
    void free_bulk(Packet** packets, std::uint32_t count) {
        for (Packet* const packet : std::span(packets, count)) {
            free(packet);
        }
    }

    /// Any thread that has a reference. An only one is nobody else's to change, which spares the atomic operation.
    static void ref(Packet* packet) {
        std::atomic<std::uint32_t>& references = PoolPacket::of(packet)->references;
        if (references.load(std::memory_order_acquire) == 1) [[likely]] {
            references.store(2, std::memory_order_relaxed);
        } else {
            references.fetch_add(1, std::memory_order_relaxed);
        }
    }
    /// free() of one of several references, all of them this thread's.
    static void unref_unshared(Packet* packet) {
        std::atomic<std::uint32_t>& references = PoolPacket::of(packet)->references;
        references.store(references.load(std::memory_order_relaxed) - 1, std::memory_order_relaxed);
    }
    static bool exclusive(Packet* packet) {
        return PoolPacket::of(packet)->references.load(std::memory_order_acquire) == 1;
    }

    /// What seal() has set.
    static RxFrame rx_frame(Packet* packet) {
        PoolPacket* const of = PoolPacket::of(packet);
        return {of->buffer() + of->frame_at, of->frame_bytes, RxChecksum::unknown, RxChecksum::unknown};
    }
    /// When a received packet arrived, in nanoseconds since 1970. Only with the setting `arrival_times`. Any thread
    /// that may read the packet.
    static std::int64_t arrival_ns(Packet* packet) { return PoolPacket::of(packet)->arrival_ns; }
    static void set_arrival(Packet* packet, std::int64_t ns) { PoolPacket::of(packet)->arrival_ns = ns; }
    static std::byte* payload(Packet* packet) { return PoolPacket::of(packet)->buffer() + kTxHeadroom; }
    [[nodiscard]] std::uint32_t payload_capacity() const { return payload_capacity_; }
    void seal(Packet* packet, std::uint32_t header_bytes, std::uint32_t payload_bytes) const {
        BOWLINE_DCHECK(header_bytes <= kTxHeadroom && payload_bytes <= payload_capacity_);
        PoolPacket::of(packet)->frame_at = static_cast<std::uint32_t>(kTxHeadroom) - header_bytes;
        PoolPacket::of(packet)->frame_bytes = header_bytes + payload_bytes;
    }
    void seal_with_checksum(Packet* packet, std::uint32_t header_bytes, std::uint32_t payload_bytes) const {
        seal(packet, header_bytes, payload_bytes);
    }
    [[nodiscard]] static bool checksum_offload() { return false; }

    [[nodiscard]] const PortCounters& counters() const { return counters_; }

private:
    bool refill();
    /// Returns a chain of the packets that have lain here longest.
    void spill();

    PacketPool& pool_;
    std::uint32_t payload_capacity_;
    std::uint32_t count_ = 0;
    PortCounters counters_;
    std::array<PoolPacket*, PacketPool::kCachePackets> cached_{};
};

}  // namespace bowline::dataplane
