#pragma once

#include <bit>
#include <cstdint>
#include <vector>

#include "sim/exhaustive/allowance.hpp"
#include "sim/exhaustive/world.hpp"

namespace bowline::sim {

/// Open-addressed map from 64-bit hashes to numbers. A standard map needs several times the memory.
class HashIndex {
public:
    /// A new entry is 0 and must be set before the next call.
    std::uint32_t& operator[](std::uint64_t hash) {
        if (2 * (count_ + 1) > slots_.size()) {
            grow();
        }
        Slot& slot = place(slots_, hash);
        if (slot.number == 0) {
            slot.hash = hash;
            ++count_;
        }
        return slot.number;
    }

private:
    struct Slot {
        std::uint64_t hash = 0;
        std::uint32_t number = 0;  ///< 0: free
    };
    static Slot& place(std::vector<Slot>& slots, std::uint64_t hash) {
        std::size_t at = hash & (slots.size() - 1);
        while (slots[at].number != 0 && slots[at].hash != hash) {
            at = (at + 1) & (slots.size() - 1);
        }
        return slots[at];
    }
    void grow() {
        std::vector<Slot> slots(std::max<std::size_t>(2 * slots_.size(), 1024));
        for (const Slot& slot : slots_) {
            if (slot.number != 0) {
                place(slots, slot.hash) = slot;
            }
        }
        slots_.swap(slots);
    }

    std::vector<Slot> slots_;
    std::uint64_t count_ = 0;
};

/// The visited states, the successors explored so far, and the remaining budgets with which each state was reached.
class StateGraph {
public:
    using Index = std::uint32_t;  ///< 0: none

    /// The state, and whether it is new. `steps` has one bit per choice available in it.
    struct Added {
        Index state;
        bool is_new;
    };
    Added add(const StateKey& key, std::uint32_t steps) {
        std::uint32_t& index = by_hash_[key.hash()];
        if (index != 0) {
            return {.state = index, .is_new = false};
        }
        states_.push_back({.key = key, .steps = steps, .first_successor = successors_.size()});
        successors_.resize(successors_.size() + static_cast<std::size_t>(std::popcount(steps)), 0);
        index = static_cast<Index>(states_.size());
        return {.state = index, .is_new = true};
    }
    [[nodiscard]] const StateKey& key(Index state) const { return states_[state - 1].key; }
    [[nodiscard]] std::uint32_t steps(Index state) const { return states_[state - 1].steps; }
    /// A step's successor; the caller sets it after taking the step.
    Index& successor(Index state, Choice choice) {
        const State& it = states_[state - 1];
        const std::uint32_t before = it.steps & ((1U << static_cast<unsigned>(choice)) - 1);
        return successors_[it.first_successor + static_cast<std::size_t>(std::popcount(before))];
    }

    /// Returns false if this visit can find nothing new: the state was already reached with at least this budget and
    /// with the same packets set aside, or more, since those need not arrive.
    bool meet(Index state, Allowance left) {
        const StateKey& key = states_[state - 1].key;
        std::uint32_t& first = meetings_by_core_[key.core];
        for (std::uint32_t at = first; at != 0; at = meetings_[at - 1].next) {
            Meeting& it = meetings_[at - 1];
            if (it.left.covers(left) && covers(it, key)) {
                return false;
            }
            if (left.covers(it.left) && it.copy == key.copy && it.packet == key.packet) {
                it.left = left;
                return true;
            }
        }
        meetings_.push_back({.left = left, .copy = key.copy, .packet = key.packet, .next = first});
        first = static_cast<std::uint32_t>(meetings_.size());
        return true;
    }

    [[nodiscard]] std::uint64_t size() const { return states_.size(); }

private:
    struct State {
        StateKey key;
        std::uint32_t steps;
        std::uint64_t first_successor;
    };
    struct Meeting {
        Allowance left;
        std::uint32_t copy;
        std::uint32_t packet;
        std::uint32_t next;
    };
    static bool covers(const Meeting& meeting, const StateKey& key) {
        return (key.copy == 0 || key.copy == meeting.copy) && (key.packet == 0 || key.packet == meeting.packet);
    }

    HashIndex by_hash_;
    std::vector<State> states_;
    std::vector<Index> successors_;
    HashIndex meetings_by_core_;
    std::vector<Meeting> meetings_;
};

}  // namespace bowline::sim
