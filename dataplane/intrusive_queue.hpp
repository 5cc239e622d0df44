#pragma once

#include <utility>

namespace bowline::dataplane {

template <typename Item>
struct QueueLink {
    Item* next = nullptr;
    bool is_queued = false;
};

/// A FIFO queue that is linked through a member of its items, so it never allocates. Single-threaded.
template <typename Item, QueueLink<Item> Item::*link>
class IntrusiveQueue {
public:
    [[nodiscard]] bool empty() const { return first_ == nullptr; }

    /// nullptr if it is empty.
    [[nodiscard]] Item* front() const { return first_; }
    /// Does nothing if the item is already in the queue.
    void push(Item& item) {
        if (!(item.*link).is_queued) {
            (item.*link).is_queued = true;
            (item.*link).next = nullptr;
            (first_ == nullptr ? first_ : (last_->*link).next) = &item;
            last_ = &item;
        }
    }
    Item& pop() {
        Item& item = *std::exchange(first_, (first_->*link).next);
        (item.*link).is_queued = false;
        return item;
    }
    /// Removes the items for which `keep` returns false. `keep` must not change this queue.
    template <typename Keep>
    void keep_if(Keep&& keep) {
        for (Item** at = &first_; *at != nullptr;) {
            if (Item& item = **at; keep(item)) {
                last_ = &item;
                at = &(item.*link).next;
            } else {
                *at = std::exchange(item.*link, {}).next;
            }
        }
    }
    template <typename Visit>
    void for_each(Visit&& visit) const {
        for (Item* item = first_; item != nullptr; item = (item->*link).next) {
            visit(*item);
        }
    }

private:
    Item* first_ = nullptr;
    Item* last_ = nullptr;
};

}  // namespace bowline::dataplane
