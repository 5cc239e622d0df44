#pragma once

#include <algorithm>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <span>

#include "dataplane/copy_message.hpp"
#include "dataplane/large_buffer.hpp"
#include "dataplane/receive_ring.hpp"
#include "dataplane/spsc_ring.hpp"
#include "protocol/multicast/packets.hpp"

namespace bowline::dataplane::multicast {

/// Passes one publisher's multicast packets from a worker to the application's thread. All topics of the publisher
/// share the ring and the buffers, so a poll does not look at idle topics. The buffer that was freed last is used
/// first, so few buffers take physical memory while the application keeps up.
class DeliveryQueue {
public:
    using BufferId = std::uint16_t;  ///< counts from 1

    struct Entry {
        std::uint64_t after;  ///< the application must first read the publisher's unicast stream up to this position
        std::span<const std::byte> content;
    };

    /// It has room for two windows. Reserves address space; see has_memory().
    DeliveryQueue(std::size_t content_bytes, std::size_t window_pkts)
        : stride_((sizeof(Buffer) + content_bytes + kCacheLine - 1) / kCacheLine * kCacheLine),
          capacity_(
              std::clamp<std::size_t>(std::bit_ceil(2 * window_pkts), protocol::multicast::kHistory, kCapacityMax)),
          memory_(capacity_ * (sizeof(ReceiveRing::Slot) + sizeof(BufferId) + stride_)) {
        if (has_memory()) {
            const std::span<ReceiveRing::Slot> slots(as<ReceiveRing::Slot>(memory_.bytes().data()), capacity_);
            ring_.attach(slots);
            free_ = as<BufferId>(slots.data() + capacity_);
            buffers_ = as<std::byte>(free_ + capacity_);
        }
    }
    [[nodiscard]] bool has_memory() const { return !memory_.bytes().empty(); }

    // — the application's thread —

    [[nodiscard]] std::uint64_t published() const { return ring_.readable(); }
    [[nodiscard]] Entry entry(std::uint64_t position) const {
        const ReceiveRing::Slot& slot = ring_.slot(position);
        return {as<Buffer>(slot.packet)->after, {slot.content, slot.bytes}};
    }
    void release(std::uint64_t position) { ring_.consume(position); }
    /// The position of the first packet that has not been released.
    [[nodiscard]] std::uint64_t released() const { return ring_.consumed(); }
    /// What set_arrival() said for the packet at an unreleased position.
    [[nodiscard]] std::int64_t arrival_ns(std::uint64_t position) const {
        return as<Buffer>(ring_.slot(position).packet)->arrival_ns;
    }

    // — the worker —

    [[nodiscard]] std::size_t content_bytes_max() const { return stride_ - sizeof(Buffer); }
    /// In packets; a power of two.
    [[nodiscard]] std::size_t capacity() const { return capacity_; }
    /// Frees the buffers that the application has read, and returns the number of free buffers.
    [[nodiscard]] std::size_t room() {
        ring_.reclaim([this](protocol::Packet* packet) { free(as<Buffer>(packet)->id); });
        return known_room();
    }
    /// The same without freeing any.
    [[nodiscard]] std::size_t known_room() const { return capacity_ - touched_ + free_count_; }
    /// The number of packets that are stored, but not yet published.
    [[nodiscard]] std::size_t held() const { return touched_ - free_count_ - (ring_.published() - ring_.reclaimed()); }
    /// Gives the packets that are stored from now on this time of arrival.
    void set_arrival(std::int64_t ns) { arrival_ns_ = ns; }
    /// Copies a packet into a buffer, which the caller must publish or free. room() must not be 0.
    [[nodiscard]] BufferId store(std::uint32_t seqno, std::span<const std::byte> content) {
        const BufferId id = free_count_ != 0 ? free_[--free_count_] : static_cast<BufferId>(++touched_);
        Buffer* const stored = buffer(id);
        stored->arrival_ns = arrival_ns_;
        stored->seqno = seqno;
        stored->bytes = static_cast<std::uint16_t>(content.size());
        stored->id = id;
        copy_message(as<std::byte>(stored + 1), content.data(), content.size());
        return id;
    }
    [[nodiscard]] std::uint32_t seqno_of(BufferId id) const { return buffer(id)->seqno; }
    void publish(BufferId id, std::uint64_t after) {
        Buffer* const stored = buffer(id);
        stored->after = after;
        ring_.append(ring_.published(), {as<protocol::Packet>(stored), as<std::byte>(stored + 1), stored->bytes});
    }
    void free(BufferId id) { free_[free_count_++] = id; }

private:
    static constexpr std::size_t kCapacityMax = 32'768;  // a BufferId has 16 bits

    /// The start of a buffer. The packet's content follows it.
    struct Buffer {
        std::uint64_t after;  ///< set by publish()
        std::int64_t arrival_ns;
        std::uint32_t seqno;
        std::uint16_t bytes;
        BufferId id;
    };

    template <typename T>
    [[nodiscard]] static T* as(void* address) {
        return static_cast<T*>(address);
    }
    [[nodiscard]] Buffer* buffer(BufferId id) const { return as<Buffer>(buffers_ + (id - 1U) * stride_); }

    ReceiveRing ring_;
    const std::size_t stride_;
    const std::size_t capacity_;
    const LargeBuffer memory_;  ///< the ring's slots, the stack of free buffers, and the buffers
    BufferId* free_ = nullptr;
    std::byte* buffers_ = nullptr;
    std::size_t touched_ = 0;  ///< buffers that have ever been used
    std::size_t free_count_ = 0;
    std::int64_t arrival_ns_ = 0;
};

}  // namespace bowline::dataplane::multicast
