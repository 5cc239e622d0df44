#pragma once

#include <array>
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
    /// If the entry still lies where it fires by `time`, makes that its deadline again and returns true.
    bool keep_if_by(PeerIndex peer, protocol::Time time) {
        Entry& entry = entries_[peer];
        if (entry.placed > tick_up(time)) {
            return false;
        }
        entry.due = entry.placed;
        return true;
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
    void place(PeerIndex peer);
    void link(PeerIndex peer, std::uint32_t slot);
    void unlink(PeerIndex peer);
    /// Moves the entries of the higher-level slots that time has just entered down.
    void cascade();
    PeerIndex pop_due();
    [[nodiscard]] std::int64_t next_occupied(unsigned level) const;
    void find_next();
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

}  // namespace bowline::dataplane
