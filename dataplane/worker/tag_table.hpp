#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "dataplane/control_messages.hpp"
#include "dataplane/touch.hpp"
#include "protocol/mutant.hpp"

namespace bowline::dataplane {

/// The tags that incoming packets must carry (R4). A packet names its slot, so the check needs no search. Each peer has
/// two slots: one for the association in use, one for an association that awaits its first packet.
class TagTable {
public:
    explicit TagTable(std::size_t peers) : slots_(2 * peers), count_(static_cast<std::uint32_t>(2 * peers)) {}

    void expect(const Association& association) {
        slots_[association.local_slot] = {association.local_tag, State::expected};
    }
    void use(const Association& association) {
        slots_[association.local_slot] = {association.local_tag, State::in_use};
    }
    /// The packets of a watched association take the general way. So the short cuts need not look for a stream that
    /// waits to hear its peer. Does nothing unless the slot is in use.
    void set_watched(std::uint16_t slot, bool is_watched) {
        if (slots_[slot].state >= State::in_use) {
            slots_[slot].state = is_watched ? State::watched : State::in_use;
        }
    }
    void drop(std::uint16_t slot) { slots_[slot] = {}; }
    void drop_both(PeerIndex peer) { slots_[std::size_t{2} * peer] = slots_[std::size_t{2} * peer + 1] = {}; }

    // `slot` and `tag` come from the wire and may be anything.
    [[nodiscard]] bool has_slot(std::uint32_t slot) const { return slot < count_; }
    [[nodiscard]] bool is_known(std::uint32_t slot, std::uint32_t tag) const {
        if (!has_slot(slot)) {
            return false;
        }
        if (protocol::mutated("r4_any_tag") && slots_[slot].state >= State::in_use) {
            return true;
        }
        return slots_[slot].tag == tag && tag != 0;
    }
    [[nodiscard]] bool is_in_use(std::uint32_t slot, std::uint32_t tag) const {
        return has_slot(slot) && slots_[slot].tag == tag && slots_[slot].state >= State::in_use;
    }
    /// is_in_use(), and not watched.
    [[nodiscard]] bool allows_short_cuts(std::uint32_t slot, std::uint32_t tag) const {
        return has_slot(slot) && slots_[slot].tag == tag && slots_[slot].state == State::in_use;
    }
    /// For a slot that is_known() has passed.
    [[nodiscard]] bool is_watched(std::uint32_t slot) const { return slots_[slot].state == State::watched; }
    /// For a slot that is_known() has passed.
    [[nodiscard]] bool is_expected(std::uint32_t slot) const { return slots_[slot].state == State::expected; }
    /// For a slot of ours; see touch().
    void touch_slot(std::uint16_t slot) const { touch(slots_[slot]); }

private:
    enum class State : std::uint8_t { free, expected, in_use, watched };
    struct Slot {
        std::uint32_t tag = 0;  ///< 0: free
        State state = State::free;
    };
    std::vector<Slot> slots_;
    std::uint32_t count_;
};

}  // namespace bowline::dataplane
