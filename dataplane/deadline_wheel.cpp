#include "dataplane/deadline_wheel.hpp"

#include <algorithm>
#include <bit>

#include "protocol/check.hpp"

namespace bowline::dataplane {

using protocol::Time;

DeadlineWheel::DeadlineWheel(std::size_t peers, Time now) : entries_(peers), tick_(tick_of(now)) {
    heads_.fill(kNoPeer);
}

[[gnu::flatten]] void DeadlineWheel::insert_anywhere(PeerIndex peer) {
    Entry& entry = entries_[peer];
    if (entry.placed != kNever) {
        unlink(peer);
    }
    std::int64_t looked_at = entry.due;
    if (entry.due > tick_ && entry.due - tick_ < kSlots) [[likely]] {
        entry.placed = entry.due;
        link(peer, static_cast<std::uint32_t>(entry.due) % kSlots);
    } else {
        place(peer);
        // A higher-level slot is processed when time enters it, before its entries are due.
        const unsigned shift = kSlotBits * (entry.slot / kSlots);
        looked_at = entry.placed >> shift << shift;
    }
    if (looked_at < next_tick_) {
        set_next(looked_at);
    }
}

/// Places the entry to fire in its due tick, or as late as possible if that is beyond the horizon.
inline void DeadlineWheel::place(PeerIndex peer) {
    Entry& entry = entries_[peer];
    constexpr std::int64_t horizon = (std::int64_t{1} << (kSlotBits * kLevels)) - 1;
    const std::int64_t delta = std::clamp<std::int64_t>(entry.due - tick_, 1, horizon);
    const auto level = static_cast<unsigned>(std::bit_width(static_cast<std::uint64_t>(delta)) - 1) / kSlotBits;
    entry.placed = tick_ + delta;
    link(peer, level * kSlots + static_cast<std::uint32_t>(entry.placed >> (kSlotBits * level)) % kSlots);
}

inline void DeadlineWheel::unlink(PeerIndex peer) {
    Entry& entry = entries_[peer];
    if (entry.next != kNoPeer) {
        entries_[entry.next].previous = entry.previous;
    }
    if (entry.previous != kNoPeer) {
        entries_[entry.previous].next = entry.next;
    } else {
        heads_[entry.slot] = entry.next;
        if (entry.next == kNoPeer) {
            const std::uint32_t index = entry.slot % kSlots;
            occupied_[entry.slot / kSlots][index / 64] &= ~(std::uint64_t{1} << (index % 64));
        }
    }
    entry.placed = kNever;
}

inline std::int64_t DeadlineWheel::next_occupied(unsigned level) const {
    // The current slot has already expired or cascaded to the lower levels, so the search starts after it and ends on
    // it, one full rotation later.
    static_assert(kSlots == 4 * 64);
    if (const auto& words = occupied_[level]; (words[0] | words[1] | words[2] | words[3]) == 0) {
        return kNever;
    }
    const std::int64_t current = tick_ >> (kSlotBits * level);
    for (std::uint32_t step = 1; step <= kSlots;) {
        const auto index = static_cast<std::uint32_t>(current + step) % kSlots;
        const std::uint64_t word = occupied_[level][index / 64] >> (index % 64);
        if (word != 0) {
            const std::uint32_t found = step + static_cast<std::uint32_t>(std::countr_zero(word));
            return found <= kSlots ? (current + found) << (kSlotBits * level) : kNever;
        }
        step += 64 - index % 64;
    }
    return kNever;
}

void DeadlineWheel::search_next() {
    next_tick_ = next_occupied(0);
    for (unsigned level = 1; level < kLevels; ++level) {
        // No occupied slot at this level or above starts before this tick; usually something else is due sooner.
        if (next_tick_ <= ((tick_ >> (kSlotBits * level)) + 1) << (kSlotBits * level)) {
            break;
        }
        next_tick_ = std::min(next_tick_, next_occupied(level));
    }
    set_next(next_tick_);
}

void DeadlineWheel::cascade() {
    for (unsigned level = kLevels - 1; level > 0; --level) {
        if ((tick_ & ((std::int64_t{1} << (kSlotBits * level)) - 1)) != 0) {
            continue;  // time has not entered a slot of this level
        }
        const std::uint32_t index = static_cast<std::uint32_t>(tick_ >> (kSlotBits * level)) % kSlots;
        const std::uint32_t slot = level * kSlots + index;
        PeerIndex peer = heads_[slot];
        heads_[slot] = kNoPeer;
        occupied_[level][index / 64] &= ~(std::uint64_t{1} << (index % 64));
        while (peer != kNoPeer) {
            const PeerIndex following = entries_[peer].next;
            Entry& entry = entries_[peer];
            if (entry.due == kNever) {
                entry.placed = kNever;
            } else if (entry.due <= tick_) {
                entry.placed = tick_;
                link(peer, static_cast<std::uint32_t>(tick_) % kSlots);
            } else {
                place(peer);
            }
            peer = following;
        }
    }
}

void DeadlineWheel::check_invariants() const {
    // Walk entries, not slots: the simulator checks after every step, and most slots are empty.
    std::size_t lists = 0;
    for (std::size_t peer = 0; peer < entries_.size(); ++peer) {
        const Entry& entry = entries_[peer];
        BOWLINE_CHECK(entry.placed <= std::max(entry.due, tick_ + 1));
        if (entry.placed == kNever) {
            continue;
        }
        const std::uint32_t index = entry.slot % kSlots;
        BOWLINE_CHECK(((occupied_[entry.slot / kSlots][index / 64] >> (index % 64)) & 1U) != 0);
        if (entry.previous == kNoPeer) {
            BOWLINE_CHECK(heads_[entry.slot] == peer);
            ++lists;
        } else {
            BOWLINE_CHECK(entries_[entry.previous].next == peer && entries_[entry.previous].slot == entry.slot);
        }
        BOWLINE_CHECK(entry.next == kNoPeer || entries_[entry.next].previous == peer);
    }
    std::size_t occupied = 0;
    for (const auto& level : occupied_) {
        for (const std::uint64_t word : level) {
            occupied += static_cast<std::size_t>(std::popcount(word));
        }
    }
    BOWLINE_CHECK(occupied == lists);
}

}  // namespace bowline::dataplane
