#pragma once

#include <array>
#include <atomic>
#include <bit>
#include <cstddef>
#include <cstdint>

#include "dataplane/peer_event.hpp"
#include "protocol/check.hpp"

namespace bowline::dataplane {

/// Carries one peer's events from the worker to the application: lock-free, single producer, single consumer. Each
/// event precedes the packet at the ReceiveRing position it was pushed with.
///
/// Every peer has one and it is nearly always empty, so it favours size over speed: 16 bytes per event and, unlike
/// SpscRing, no separate cache line for each side.
class EventRing {
public:
    /// The reader trails an event's position by less than this, which exceeds any ReceiveRing's capacity.
    static constexpr std::uint32_t kReachPkts = 1U << 23U;

    // — worker —

    /// A lower bound on the free slots.
    [[nodiscard]] std::size_t free() const {
        return kPeerEvents - (head_.load(std::memory_order_relaxed) - tail_.load(std::memory_order_acquire));
    }
    /// Returns false if the ring is full.
    [[nodiscard]] bool try_push(const PeerEvent& event, std::uint64_t position) {
        if (free() == 0) {
            return false;
        }
        // The range covers accepted but unhandled messages, so the windows bound it.
        const std::uint64_t count = event.last == 0 ? 0 : event.last - event.first + 1;
        BOWLINE_CHECK(count <= UINT32_MAX);
        const std::uint32_t head = head_.load(std::memory_order_relaxed);
        Slot& slot = slots_[head % kPeerEvents];
        slot.first = event.first;
        slot.count = static_cast<std::uint32_t>(count);
        slot.position = static_cast<std::uint32_t>(position) & kPositionMask;
        slot.kind = event.kind;
        slot.down = event.down;
        slot.certain = event.certain;
        head_.store(head + 1, std::memory_order_release);
        return true;
    }

    /// Events that are pushed from here on name no message up to `message`.
    void settle(std::uint64_t message) { settled_.store(message, std::memory_order_release); }

    // — application —

    [[nodiscard]] std::uint64_t settled() const { return settled_.load(std::memory_order_acquire); }
    /// Total events pushed and popped, modulo 2^32.
    [[nodiscard]] std::uint32_t pushed() const { return head_.load(std::memory_order_acquire); }
    [[nodiscard]] std::uint32_t popped() const { return tail_.load(std::memory_order_relaxed); }

    /// The event with this count, from popped() to before pushed().
    [[nodiscard]] PeerEvent at(std::uint32_t index) const {
        const Slot& slot = slots_[index % kPeerEvents];
        return {.first = slot.first,
                .last = slot.count == 0 ? 0 : slot.first + slot.count - 1,
                .kind = slot.kind,
                .down = slot.down,
                .certain = slot.certain};
    }
    /// Whether there is such an event, and it precedes the packet at `position`.
    [[nodiscard]] bool is_due(std::uint32_t index, std::uint64_t position) const {
        if (index == pushed()) {
            return false;
        }
        const std::uint32_t ahead =
            (slots_[index % kPeerEvents].position - static_cast<std::uint32_t>(position)) & kPositionMask;
        return ahead == 0 || ahead >= kReachPkts;
    }
    void pop_before(std::uint32_t index) { tail_.store(index, std::memory_order_release); }

private:
    static constexpr std::uint32_t kPositionMask = 2 * kReachPkts - 1;

    struct Slot {
        std::uint64_t first = 0;
        std::uint32_t count = 0;          ///< length of first..last; 0: `last` is unused
        std::uint32_t position : 24 = 0;  ///< low bits only
        PeerEvent::Kind kind : 3 = PeerEvent::Kind::up;
        DownReason down : 3 = DownReason::none;
        bool certain : 1 = false;
    };
    static_assert(sizeof(Slot) == 16, "every peer has kPeerEvents of them");
    static_assert(static_cast<unsigned>(PeerEvent::Kind::undelivered_ahead) < 8 &&
                  static_cast<unsigned>(DownReason::excluded) < 8);
    static_assert(std::has_single_bit(kPeerEvents), "the counts wrap");

    std::array<Slot, kPeerEvents> slots_{};
    std::atomic<std::uint32_t> head_{0};  ///< total events pushed
    std::atomic<std::uint32_t> tail_{0};  ///< total events popped
    std::atomic<std::uint64_t> settled_{0};
};

}  // namespace bowline::dataplane
