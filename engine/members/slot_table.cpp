#include "engine/members/slot_table.hpp"

#include <utility>

#include "protocol/mutant.hpp"

namespace bowline::engine {

using dataplane::PeerIndex;

SlotTable::SlotTable(std::size_t capacity) : slots_(capacity), index_(2 * capacity + 1), free_count_(capacity) {
    freed_.reserve(capacity);
    just_bound_.reserve(capacity);
    PeerName& unused = names_.emplace_back();
    for (Slot& slot : slots_) {
        slot.name.store(protocol::mutated("engine_names_unused_slot") ? nullptr : &unused, std::memory_order_relaxed);
    }
}

void SlotTable::set_prepare(std::function<bool(PeerIndex)> prepare) {
    const std::lock_guard lock(mutex_);
    prepare_ = std::move(prepare);
}

void SlotTable::set_on_bound(std::function<void(PeerIndex, PeerName&)> on_bound) {
    const std::lock_guard lock(mutex_);
    on_bound_ = std::move(on_bound);
}

std::optional<PeerIndex> SlotTable::find(std::string_view name) const {
    if (const std::optional<PeerIndex> slot = look_up(name)) {
        return slot;
    }
    const std::lock_guard lock(mutex_);
    return look_up(name);
}

PeerName* SlotTable::find_former(std::string_view name) const {
    const std::lock_guard lock(mutex_);
    const auto found = former_.find(name);
    return found != former_.end() ? found->second : nullptr;
}

std::optional<PeerIndex> SlotTable::bind(std::string_view name) {
    const std::lock_guard lock(mutex_);
    if (const std::optional<PeerIndex> known = look_up(name)) {
        std::atomic<Stage>& stage = slots_[*known].stage;
        if (stage == Stage::leaving) {
            stage = Stage::bound;
            --leaving_count_;
        }
        return stage != Stage::freeing ? known : std::nullopt;
    }
    // A slot that has been used costs no further memory.
    const auto slot = freed_.empty() ? static_cast<PeerIndex>(size()) : freed_.back();
    if (slot == capacity() || (prepare_ && !prepare_(slot))) {
        note_shortage();
        return std::nullopt;
    }
    const auto former = former_.find(name);
    PeerName& kept = former != former_.end() ? *former->second : names_.emplace_back(PeerName{std::string(name)});
    if (on_bound_) {
        on_bound_(slot, kept);  // the last step that allocates
    }
    slots_[slot].name.store(&kept, std::memory_order_release);
    slots_[slot].stage = Stage::just_bound;
    just_bound_.push_back(slot);
    has_just_bound_ = true;
    freed_.empty() ? size_.store(slot + std::size_t{1}, std::memory_order_release) : freed_.pop_back();
    --free_count_;
    add_to_index(slot);
    return slot;
}

std::vector<PeerIndex> SlotTable::take_bound() {
    if (!has_just_bound_) {
        return {};
    }
    const std::lock_guard lock(mutex_);
    std::vector<PeerIndex> taken = just_bound_;
    just_bound_.clear();
    has_just_bound_ = false;
    for (const PeerIndex slot : taken) {
        slots_[slot].stage = Stage::bound;
    }
    return taken;
}

void SlotTable::begin_leaving(PeerIndex slot, const protocol::Handshake::History& history) {
    const std::lock_guard lock(mutex_);
    PeerName& leaver = name(slot);
    former_.emplace(leaver.text, &leaver);
    if (leaver.saved == nullptr) {
        leaver.saved = std::make_unique<PeerName::Saved>();
    }
    leaver.saved->handshake = history;
    slots_[slot].stage = Stage::leaving;
    ++leaving_count_;
}

bool SlotTable::begin_freeing(PeerIndex slot) {
    const std::lock_guard lock(mutex_);
    Stage leaving = Stage::leaving;
    return slots_[slot].stage.compare_exchange_strong(leaving, Stage::freeing);
}

bool SlotTable::end_freeing(PeerIndex slot, protocol::Time now, bool is_vacant) {
    const std::lock_guard lock(mutex_);
    slots_[slot].stage = is_vacant ? Stage::free : Stage::leaving;
    if (is_vacant) {
        slots_[slot].freed_at_ns = now.ns();
        remove_from_index(slot);
        freed_.push_back(slot);
        ++free_count_;
        --leaving_count_;
        ++frees_;
    }
    return is_vacant;
}

// — the index —

std::size_t SlotTable::home_of(std::string_view name) const {
    return std::hash<std::string_view>()(name) % index_.size();
}

std::optional<PeerIndex> SlotTable::look_up(std::string_view name) const {
    std::size_t at = home_of(name);
    while (const std::uint32_t entry = index_[at].load(std::memory_order_acquire)) {
        if (this->name(entry - 1).text == name) {
            return static_cast<PeerIndex>(entry - 1);
        }
        at = (at + 1) % index_.size();
    }
    return std::nullopt;
}

void SlotTable::add_to_index(PeerIndex slot) {
    std::size_t at = home_of(name(slot).text);
    while (index_[at] != 0) {
        at = (at + 1) % index_.size();
    }
    index_[at] = static_cast<std::uint16_t>(slot + 1);
}

/// The entries that follow are added again, since a search for them may have led over this one.
void SlotTable::remove_from_index(PeerIndex slot) {
    std::size_t at = home_of(name(slot).text);
    while (index_[at] != slot + 1) {
        at = (at + 1) % index_.size();
    }
    index_[at] = 0;
    for (at = (at + 1) % index_.size(); index_[at] != 0; at = (at + 1) % index_.size()) {
        add_to_index(static_cast<PeerIndex>(index_[at].exchange(0) - 1));
    }
}

}  // namespace bowline::engine
