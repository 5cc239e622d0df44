#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "dataplane/control_messages.hpp"
#include "dataplane/saved_streams.hpp"
#include "protocol/handshake.hpp"
#include "protocol/time.hpp"

namespace bowline::detail {
struct PeerState;
}

namespace bowline::engine {

/// What an engine keeps of a peer until it ends, because the program may still hold the name or the handle.
struct PeerName {
    struct Saved {
        protocol::Handshake::History handshake;
        dataplane::SavedStreams streams;
    };

    std::string text;
    detail::PeerState* handle = nullptr;
    std::unique_ptr<Saved> saved{};  ///< once it has begun to leave a slot
};

/// Which name has which peer slot (docs/adr/0040-a-name-outlives-its-slot.md).
///
/// Any thread may bind a name to a free slot. The control thread marks the slot of a departed peer as *leaving*, and
/// the owner then frees it, unless the name has been bound again meanwhile.
class SlotTable {
public:
    using PeerIndex = dataplane::PeerIndex;

    explicit SlotTable(std::size_t capacity);
    /// bind() calls these two with a lock held, before anything else uses the slot. It fails if `prepare` does.
    void set_prepare(std::function<bool(PeerIndex)> prepare);
    void set_on_bound(std::function<void(PeerIndex, PeerName&)> on_bound);

    // — any thread, without a lock —

    [[nodiscard]] std::size_t capacity() const { return slots_.size(); }
    /// The slots below this have had a name.
    [[nodiscard]] std::size_t size() const { return size_.load(std::memory_order_acquire); }
    /// The slot's latest name. Its text is empty if the slot has never had one.
    [[nodiscard]] PeerName& name(std::size_t slot) const { return *slots_[slot].name.load(std::memory_order_acquire); }
    /// Whether the slot has lost a name at `time` or later. What was meant for it then is not for its present name.
    [[nodiscard]] bool was_freed_since(std::size_t slot, protocol::Time time) const {
        return slot < capacity() && slots_[slot].freed_at_ns.load() >= time.ns();
    }
    [[nodiscard]] std::size_t free_count() const { return free_count_; }
    [[nodiscard]] std::size_t leaving_count() const { return leaving_count_; }
    /// These count the slots that have been freed, and the times when there were too few.
    [[nodiscard]] std::uint64_t frees() const { return frees_; }
    [[nodiscard]] std::uint64_t shortages() const { return shortages_; }
    void note_shortage() { ++shortages_; }

    // — any thread —

    /// Takes a lock only if it does not find the name at once.
    [[nodiscard]] std::optional<PeerIndex> find(std::string_view name) const;
    /// nullptr unless the name has ever begun to leave a slot.
    [[nodiscard]] PeerName* find_former(std::string_view name) const;
    /// While this lock is held, no other thread takes a slot from its name.
    [[nodiscard]] std::unique_lock<std::recursive_mutex> keep_slots() { return std::unique_lock(keep_mutex_); }
    /// Returns the name's slot, or gives it a free one. Returns nullopt if there is none. Without keep_slots(), it also
    /// does so in the moment in which the name's slot is being freed.
    [[nodiscard]] std::optional<PeerIndex> bind(std::string_view name);

    // — the control thread —

    /// The slots that have got a name since the previous call, in that order.
    [[nodiscard]] std::vector<PeerIndex> take_bound();
    /// Whether the slot has a name that take_bound() has returned, and is not leaving.
    [[nodiscard]] bool is_bound(PeerIndex slot) const { return slots_[slot].stage == Stage::bound; }
    /// Requires keep_slots() and is_bound().
    void begin_leaving(PeerIndex slot, const protocol::Handshake::History& history);

    // — the owner —

    /// Frees the slot if it is leaving and `vacate(name)` succeeds. Does not allocate.
    template <typename Vacate>
    bool try_free(PeerIndex slot, protocol::Time now, const Vacate& vacate) {
        if (slots_[slot].stage != Stage::leaving) {
            return false;
        }
        const auto kept = keep_slots();
        return begin_freeing(slot) && end_freeing(slot, now, vacate(name(slot)));
    }

private:
    enum class Stage : std::uint8_t { free, just_bound, bound, leaving, freeing };
    struct Slot {
        std::atomic<PeerName*> name{nullptr};
        std::atomic<std::int64_t> freed_at_ns{INT64_MIN};
        std::atomic<Stage> stage{Stage::free};
    };

    [[nodiscard]] bool begin_freeing(PeerIndex slot);
    bool end_freeing(PeerIndex slot, protocol::Time now, bool is_vacant);
    [[nodiscard]] std::size_t home_of(std::string_view name) const;
    [[nodiscard]] std::optional<PeerIndex> look_up(std::string_view name) const;
    void add_to_index(PeerIndex slot);
    void remove_from_index(PeerIndex slot);

    std::recursive_mutex keep_mutex_;  ///< taken before `mutex_`
    mutable std::mutex mutex_;         ///< for every change
    std::function<bool(PeerIndex)> prepare_;
    std::function<void(PeerIndex, PeerName&)> on_bound_;
    std::vector<Slot> slots_;
    std::deque<PeerName> names_;  ///< the first is that of the unused slots
    std::unordered_map<std::string_view, PeerName*> former_;
    /// Hash table of the bound names with linear probing, at most half full: a slot plus one, or 0. A reader without
    /// the lock may miss an entry that a removal is moving.
    std::vector<std::atomic<std::uint16_t>> index_;
    std::vector<PeerIndex> freed_;
    std::vector<PeerIndex> just_bound_;
    std::atomic<bool> has_just_bound_{false};
    std::atomic<std::size_t> size_{0};
    std::atomic<std::size_t> free_count_;
    std::atomic<std::size_t> leaving_count_{0};
    std::atomic<std::uint64_t> frees_{0};
    std::atomic<std::uint64_t> shortages_{0};
};

}  // namespace bowline::engine
