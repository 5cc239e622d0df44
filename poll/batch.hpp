#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <utility>

#include "poll/reasons.hpp"
#include "protocol/check.hpp"
#include "protocol/time.hpp"

namespace bowline::polling {

enum class Phase : std::uint8_t {
    idle,
    handing_out,  ///< between the beginning of a poll and its end
    collected,    ///< copied for a binding, which has not confirmed it
};

/// The messages and events that one poll delivers, and the state of that poll. Each peer's items are side by side, and
/// those of topics come last. The program moves `next` over them, and what it has not reached is read again.
///
/// `Turn` is what the program sees: `next`, `end` and `worker_waits`. Allocates only in the constructor.
template <typename Turn, typename Item>
class Batch : public Turn {
public:
    static constexpr std::size_t kMost = 1024;  ///< messages and events per poll

    explicit Batch(std::size_t most) : items_(std::make_unique_for_overwrite<Item[]>(most)), most_(most) { clear(); }

    void clear() { this->next = this->end = end_ = items_.get(); }
    Item& add() {
        BOWLINE_DCHECK(items().size() < most_);
        return *end_++;
    }
    /// Call once the items have been added.
    Turn* begin_handing_out() {
        this->end = end_;
        phase = Phase::handing_out;
        return this;
    }
    [[nodiscard]] bool is_in_handler() const { return phase == Phase::handing_out; }
    [[nodiscard]] std::span<const Item> items() const { return {items_.get(), end_}; }
    [[nodiscard]] std::span<const Item> handed_out() const { return {items_.get(), this->next}; }
    /// Maximum number of items.
    [[nodiscard]] std::size_t most() const { return most_; }

    /// Of a batch that was collected, the program has had `count` items at most. Returns how many it has not had.
    std::size_t hand_out_first(std::size_t count) {
        const std::size_t had = std::min(count, items().size());
        this->next = items_.get() + had;
        return items().size() - had;
    }
    /// Takes the last `count` items out again. Returns how many of them have been handed out.
    std::size_t remove_last(std::size_t count) {
        if (this->next == end_) [[likely]] {
            this->next = this->end = end_ -= count;
            return count;
        }
        this->end = end_ -= count;
        const Item* const reached = std::exchange(this->next, std::min(this->next, this->end));
        return static_cast<std::size_t>(reached - this->next);
    }
    /// Undoes the reading of the items from `next` on. Calls `rewind(peer, count)` for each peer that has some, with
    /// the number of its items before them.
    template <typename Rewind>
    void put_back_rest(Rewind&& rewind) {
        for (const Item *first = items_.get(), *last = first; first != this->end; first = last) {
            last = std::find_if(first, this->end, [&](const Item& item) { return item.peer != first->peer; });
            if (last > this->next) {
                rewind(first->peer, static_cast<std::size_t>(std::max(this->next, first) - first));
            }
        }
    }

    Phase phase = Phase::idle;
    Reasons reasons;
    protocol::Time began = protocol::Time::never();  ///< its latest turn, if the thread is a worker

private:
    std::unique_ptr<Item[]> items_;
    Item* end_ = nullptr;
    std::size_t most_;
};

}  // namespace bowline::polling
