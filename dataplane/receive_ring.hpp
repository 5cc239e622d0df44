#pragma once

#include <atomic>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <span>

#include "dataplane/spsc_ring.hpp"
#include "processor/processor.hpp"
#include "protocol/check.hpp"
#include "protocol/packet.hpp"

namespace bowline::dataplane {

/// Carries one peer's packets from the worker, which admits them, to the application, which reads their messages. It
/// doubles as the receive window: a packet is stored at the position that ReceiveWindow assigns, in order or not,
/// published once nothing before it is missing, and only then acknowledged (R1).
///
/// Single producer (the worker), single consumer (the application's thread). Only the worker adds and frees buffers:
/// the consumer advances an index, and the worker reclaims the packets behind it.
///
/// The ring has a few built-in slots and can borrow more. A position's slot depends only on the position, so readable
/// packets never move and the consumer can keep reading while the ring grows.
class ReceiveRing {
public:
    struct Slot {
        protocol::Packet* packet = nullptr;
        const std::byte* content = nullptr;  ///< validated frames
        std::uint32_t bytes = 0;
        std::uint32_t each = 0;  ///< wire::equal_message_length() of the content; also 0 if unchecked
    };

    /// How far the application has got.
    struct Handled {
        std::uint64_t message = 0;  ///< the last that it has had; 0: none
        std::uint8_t stream = 0;    ///< of the peer's streams, counted modulo 256
    };

    /// The size of `own` must be a power of two.
    void attach(std::span<Slot> own) {
        BOWLINE_CHECK(std::has_single_bit(own.size()));
        own_ = own.data();
        own_mask_ = static_cast<std::uint32_t>(own.size() - 1);
    }

    // — owner: worker —

    /// Adds borrowed slots (a power of two) for all positions beyond the current reach of the built-in ones.
    void widen(std::span<Slot> lent) {
        BOWLINE_CHECK(std::has_single_bit(lent.size()) && !is_wide());
        lent_ = lent.data();
        lent_mask_ = static_cast<std::uint32_t>(lent.size() - 1);
        // The consumer reads only published packets, which precede this position. The next publish() makes this store
        // visible.
        lent_from_.store(reclaimed_ + own_mask_ + 1, std::memory_order_relaxed);
    }
    /// Reverts to the built-in slots. The ring must hold no packets, published or not, so no read is in progress.
    void narrow() {
        BOWLINE_DCHECK(reclaimed_ == published());
        lent_from_.store(kNever, std::memory_order_relaxed);
    }
    [[nodiscard]] bool is_wide() const { return lent_from_.load(std::memory_order_relaxed) != kNever; }

    void store(std::uint64_t position, const Slot& slot) { at(position) = slot; }
    [[nodiscard]] protocol::Packet* take(std::uint64_t position) { return at(position).packet; }
    /// Everything before `position` may be read.
    void publish(std::uint64_t position) {
        latest_.store(at(position - 1).content, std::memory_order_relaxed);
        published_.store(position, std::memory_order_release);
    }
    /// store() and publish() for the packet that follows all published ones.
    const Slot& append(std::uint64_t position, const Slot& slot) {
        const Slot& stored = at(position) = slot;
        latest_.store(slot.content, std::memory_order_relaxed);
        published_.store(position + 1, std::memory_order_release);
        return stored;
    }
    [[nodiscard]] std::uint64_t published() const { return published_.load(std::memory_order_relaxed); }
    /// Counts an event pushed to the event ring. Keeping the count here lets the reader detect the usual case, no
    /// events, from a cache line that it reads anyway.
    void count_event() { events_.store(events_.load(std::memory_order_relaxed) + 1, std::memory_order_release); }
    /// The consumer has read everything before this position.
    [[nodiscard]] std::uint64_t consumed() const { return consumed_.load(std::memory_order_acquire); }
    /// The latest set_handled(). If read after consumed(), it covers all that.
    [[nodiscard]] Handled handled() const {
        const std::uint64_t word = handled_.load(std::memory_order_acquire);
        return {.message = word >> 8U, .stream = static_cast<std::uint8_t>(word)};
    }
    /// Every slot before this position is free and available to the window.
    [[nodiscard]] std::uint64_t reclaimed() const { return reclaimed_; }
    /// Calls `release` for each consumed packet. Returns true if there were any.
    template <typename Release>
    bool reclaim(Release&& release) {
        return reclaim(consumed(), release);
    }
    /// The same for a caller that knows consumed().
    template <typename Release>
    bool reclaim(std::uint64_t consumed, Release&& release) {
        std::uint64_t position = reclaimed_;
        if (position == consumed) [[unlikely]] {
            return false;  // without a store, which would take the line from a consumer that polls it
        }
        reclaimed_ = consumed;
        do {
            release(at(position).packet);
        } while (++position != consumed);
        return true;
    }
    /// Call while idle. Some processors hand a written line over to the core that polls it, and the next packet in
    /// either direction would wait for this one to come back.
    void keep_at_hand() const { __builtin_prefetch(&published_); }
    /// Call a moment before publishing: takes the index from the core that polls it.
    void prefetch_index() const { processor::prefetch_for_writing(&published_); }
    /// Takes back from the consumer's core what the next packet is likely to be written to: its slot, and the start of
    /// the buffer that is reclaimed last. Call before reclaim(), if that has anything to do.
    void prefetch_next(std::uint64_t consumed) const {
        const std::byte* const content = at(consumed - 1).content;
        processor::prefetch_for_writing(content);
        processor::prefetch_for_writing(content + processor::kLineBytesMin);
        processor::prefetch_for_writing(&at(published()));
    }
    /// reclaim() of the one packet that has been consumed, which it returns.
    [[nodiscard]] protocol::Packet* reclaim_one() { return at(reclaimed_++).packet; }

    // — owner: application —

    [[nodiscard]] std::uint64_t readable() const { return published_.load(std::memory_order_acquire); }
    /// Total events pushed.
    [[nodiscard]] std::uint64_t events() const { return events_.load(std::memory_order_acquire); }
    [[nodiscard]] const Slot& slot(std::uint64_t position) const { return at(position); }
    /// Prefetches the next packet, just written by another core. Fetches slot and content in parallel to avoid a
    /// dependent load, and with them the line that consume() writes.
    void prefetch(std::uint64_t position) const {
        const std::byte* const latest = latest_.load(std::memory_order_relaxed);
        __builtin_prefetch(latest);
        __builtin_prefetch(latest + 64);
        __builtin_prefetch(&at(position));
        processor::prefetch_for_writing(&consumed_);
    }
    /// For a worker on another thread; call before consume().
    void set_handled(Handled handled) {
        handled_.store(handled.message << 8U | handled.stream, std::memory_order_release);
    }
    void consume(std::uint64_t position) { consumed_.store(position, std::memory_order_release); }

private:
    static constexpr std::uint64_t kNever = UINT64_MAX;

    [[nodiscard, gnu::always_inline]] Slot& at(std::uint64_t position) const {
        return position < lent_from_.load(std::memory_order_relaxed) ? own_[position & own_mask_]
                                                                     : lent_[position & lent_mask_];
    }

    // Written by the worker.
    alignas(kCacheLine) std::atomic<std::uint64_t> published_{0};
    std::uint64_t reclaimed_ = 0;
    std::atomic<std::uint64_t> events_{0};
    std::atomic<const std::byte*> latest_{nullptr};  ///< content of the last published packet
    Slot* own_ = nullptr;
    Slot* lent_ = nullptr;
    std::atomic<std::uint64_t> lent_from_{kNever};  ///< the first position in the lent slots
    std::uint32_t own_mask_ = 0;
    std::uint32_t lent_mask_ = 0;

    // Written by the application.
    alignas(kCacheLine) std::atomic<std::uint64_t> consumed_{0};
    std::atomic<std::uint64_t> handled_{0};
};
static_assert(sizeof(ReceiveRing) == 2 * kCacheLine, "a line for each thread");

}  // namespace bowline::dataplane
