#pragma once

#include <algorithm>
#include <array>
#include <bit>
#include <cstdint>
#include <vector>

#include "dataplane/control_messages.hpp"
#include "protocol/time.hpp"

namespace bowline::dataplane {

/// Per-peer timers: a hierarchical timing wheel (Varghese and Lauck, SOSP 1987) with four levels of 256 slots and a
/// 4.096 us tick. One entry per peer, constant cost, and no work for waiting peers.
///
/// Lazy: an entry only moves earlier, so sending a packet, which postpones a timeout, does not touch the wheel. The
/// entry also stores the current deadline. If it fires early, it is reinserted or dropped without touching the peer.
///
/// Owner: the worker.
class DeadlineWheel {
public:
    DeadlineWheel(std::size_t peers, protocol::Time now);

    /// Replaces the deadline of `peer` with `deadline`, rounded up to a tick. never() clears it.
    void schedule(PeerIndex peer, protocol::Time deadline) {
        Entry& entry = entries_[peer];
        entry.due = tick_up(deadline);
        if (entry.due < entry.placed) {
            insert(peer);
        }
    }
    void clear(PeerIndex peer) { entries_[peer].due = kNever; }
    /// Like schedule(), but keeps an earlier deadline.
    void bring_forward(PeerIndex peer, protocol::Time deadline) {
        if (tick_up(deadline) < entries_[peer].due) {
            schedule(peer, deadline);
        }
    }
    /// schedule(), unless the entry will lie where it fires by `near`. Then that stays its deadline, and this returns
    /// true.
    bool schedule_unless_near(PeerIndex peer, protocol::Time deadline, protocol::Time near) {
        Entry& entry = entries_[peer];
        const std::int64_t due = tick_up(deadline);
        const std::int64_t first = std::min(due, entry.placed);
        const bool is_near = first <= tick_up(near);
        entry.due = is_near ? first : due;
        if (due < entry.placed) {
            insert(peer);
        }
        return is_near;
    }
    /// True when this deadline fires by `now`.
    [[nodiscard]] static bool has_come(protocol::Time deadline, protocol::Time now) {
        return tick_up(deadline) <= tick_of(now);
    }
    /// True when expire() would fire an entry or advance the wheel. Costs one compare.
    [[nodiscard]] bool due(protocol::Time now) const { return now >= next_; }
    /// Unschedules each due peer and calls `expired(peer)`, which may reschedule it for later than now.
    template <typename Expired>
    void expire(protocol::Time now, Expired&& expired) {
        while (now >= next_) {
            tick_ = next_tick_;
            if (tick_ % kSlots == 0) [[unlikely]] {
                cascade();
            }
            for (PeerIndex peer = pop_due(); peer != kNoPeer; peer = pop_due()) {
                expired(peer);
            }
            find_next();
        }
    }
    /// Nothing is due before this time; never() when the wheel is empty.
    [[nodiscard]] protocol::Time next() const { return next_; }

    void check_invariants() const;

private:
    static constexpr unsigned kTickShift = 12;  // ns
    static constexpr unsigned kLevels = 4;
    static constexpr unsigned kSlotBits = 8;
    static constexpr std::uint32_t kSlots = 1U << kSlotBits;

    static constexpr std::int64_t kNever = (INT64_MAX >> kTickShift) + 1;  ///< tick_up(Time::never())

    struct Entry {
        std::int64_t due = kNever;     ///< tick of the peer's deadline
        std::int64_t placed = kNever;  ///< latest tick in which the entry fires; kNever: not in the wheel
        PeerIndex next = kNoPeer;
        PeerIndex previous = kNoPeer;
        std::uint16_t slot = 0;  ///< level * kSlots + index
    };

    static std::int64_t tick_of(protocol::Time time) { return time.ns() >> kTickShift; }
    static std::int64_t tick_up(protocol::Time time) { return ((time.ns() - 1) >> kTickShift) + 1; }

    void insert(PeerIndex peer);
    void insert_anywhere(PeerIndex peer);
    void place(PeerIndex peer);
    void link(PeerIndex peer, std::uint32_t slot);
    void unlink(PeerIndex peer);
    /// Moves the entries of the higher-level slots that time has just entered down.
    void cascade();
    PeerIndex pop_due();
    [[nodiscard]] std::int64_t next_occupied(unsigned level) const;
    void find_next();
    void search_next();
    void set_next(std::int64_t tick) {
        next_tick_ = tick;
        next_ = tick == kNever ? protocol::Time::never() : protocol::Time::at_ns(tick << kTickShift);
    }

    std::vector<Entry> entries_;
    std::array<PeerIndex, kLevels * kSlots> heads_;
    std::array<std::array<std::uint64_t, kSlots / 64>, kLevels> occupied_{};
    std::int64_t tick_;  ///< last tick processed; all entries are later
    std::int64_t next_tick_ = kNever;
    protocol::Time next_ = protocol::Time::never();
};

// Inline, because with many active peers they run for every packet.

inline void DeadlineWheel::insert(PeerIndex peer) {
    Entry& entry = entries_[peer];
    const std::int64_t due = entry.due;
    if (entry.placed != kNever || static_cast<std::uint64_t>(due - tick_ - 1) >= kSlots - 1) [[unlikely]] {
        return insert_anywhere(peer);
    }
    entry.placed = due;
    link(peer, static_cast<std::uint32_t>(due) % kSlots);
    if (due < next_tick_) [[unlikely]] {
        set_next(due);
    }
}

inline void DeadlineWheel::link(PeerIndex peer, std::uint32_t slot) {
    Entry& entry = entries_[peer];
    entry.slot = static_cast<std::uint16_t>(slot);
    entry.previous = kNoPeer;
    entry.next = heads_[slot];
    if (entry.next != kNoPeer) {
        entries_[entry.next].previous = peer;
    }
    heads_[slot] = peer;
    const std::uint32_t index = slot % kSlots;
    occupied_[slot / kSlots][index / 64] |= std::uint64_t{1} << (index % 64);
}

inline PeerIndex DeadlineWheel::pop_due() {
    const std::uint32_t slot = static_cast<std::uint32_t>(tick_) % kSlots;
    for (PeerIndex peer = heads_[slot]; peer != kNoPeer; peer = heads_[slot]) {
        Entry& entry = entries_[peer];
        heads_[slot] = entry.next;
        if (entry.next != kNoPeer) {
            entries_[entry.next].previous = kNoPeer;
        }
        entry.placed = kNever;
        if (entry.due <= tick_) {
            entry.due = kNever;
            return peer;
        }
        if (entry.due != kNever) {
            insert_anywhere(peer);  // its deadline was postponed
        }
    }
    occupied_[0][slot / 64] &= ~(std::uint64_t{1} << (slot % 64));
    return kNoPeer;
}

inline void DeadlineWheel::find_next() {
    // On a busy wheel something is due in the same word of the bitmap, and so before any higher level's next slot.
    const auto index = static_cast<std::uint32_t>(tick_) % kSlots;
    const std::uint64_t later = occupied_[0][index / 64] >> (index % 64) >> 1U;
    later != 0 ? set_next(tick_ + 1 + std::countr_zero(later)) : search_next();
}

}  // namespace bowline::dataplane
