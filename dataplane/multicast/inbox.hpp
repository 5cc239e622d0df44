#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <span>

#include "dataplane/large_buffer.hpp"
#include "dataplane/spsc_ring.hpp"

namespace bowline::dataplane::multicast {

/// The packets of one publisher's channels, on their way from a worker to the application's thread. The worker stores
/// each in a slot, and queues it when its turn has come. The slot that was freed last is used first, so few are ever
/// touched while the application keeps up.
class Inbox {
public:
    static constexpr std::size_t kSlots = 2048;
    /// From 1.
    using Slot = std::uint16_t;

    struct Entry {
        std::uint64_t after;  ///< it follows the packets of the peer's stream that lie before this position
        Slot slot;
    };

    /// Reserves address space; see has_memory().
    explicit Inbox(std::size_t content_bytes)
        : stride_((content_bytes + kCacheLine - 1) / kCacheLine * kCacheLine), memory_(kSlotsAt + kSlots * stride_) {}
    [[nodiscard]] bool has_memory() const { return !memory_.bytes().empty(); }

    // — the application's thread —

    [[nodiscard]] std::uint64_t published() const { return published_.load(std::memory_order_acquire); }
    [[nodiscard]] const Entry& entry(std::uint64_t position) const { return tables().entries[position % kSlots]; }
    [[nodiscard]] std::span<const std::byte> content(Slot slot) const { return {bytes_of(slot), tables().bytes[slot]}; }
    void release(std::uint64_t position) { consumed_.store(position, std::memory_order_release); }

    // — the worker —

    [[nodiscard]] std::size_t content_bytes_max() const { return stride_; }
    /// Free slots.
    [[nodiscard]] std::size_t room() {
        for (const std::uint64_t end = consumed_.load(std::memory_order_acquire); reclaimed_ != end; ++reclaimed_) {
            free(entry(reclaimed_).slot);
        }
        return kSlots - touched_ + free_count_;
    }
    /// Slots that are stored and not queued.
    [[nodiscard]] std::size_t held() const { return touched_ - free_count_ - (queued_ - reclaimed_); }
    /// Needs room().
    [[nodiscard]] Slot store(std::span<const std::byte> content) {
        const Slot slot = free_count_ != 0 ? tables().free[--free_count_] : static_cast<Slot>(++touched_);
        std::memcpy(bytes_of(slot), content.data(), content.size());
        tables().bytes[slot] = static_cast<std::uint16_t>(content.size());
        return slot;
    }
    void queue(Slot slot, std::uint64_t after) {
        tables().entries[queued_ % kSlots] = {after, slot};
        published_.store(++queued_, std::memory_order_release);
    }
    /// For one that is not queued.
    void free(Slot slot) { tables().free[free_count_++] = slot; }

private:
    struct alignas(kCacheLine) Tables {
        Entry entries[kSlots];
        Slot free[kSlots];
        std::uint16_t bytes[kSlots + 1];
    };
    static constexpr std::size_t kSlotsAt = sizeof(Tables);

    [[nodiscard]] Tables& tables() const { return *static_cast<Tables*>(static_cast<void*>(memory_.bytes().data())); }
    [[nodiscard]] std::byte* bytes_of(Slot slot) const {
        return memory_.bytes().data() + kSlotsAt + (slot - 1U) * stride_;
    }

    const std::size_t stride_;
    const LargeBuffer memory_;
    alignas(kCacheLine) std::atomic<std::uint64_t> consumed_{0};
    alignas(kCacheLine) std::atomic<std::uint64_t> published_{0};
    alignas(kCacheLine) std::uint64_t queued_ = 0;
    std::uint64_t reclaimed_ = 0;
    std::size_t touched_ = 0;
    std::size_t free_count_ = 0;
};

}  // namespace bowline::dataplane::multicast
