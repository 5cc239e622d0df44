#include "dataplane/topics/key_index.hpp"

#include <utility>

namespace bowline::dataplane::topics {

std::uint32_t KeyIndex::push(std::uint32_t slot, std::uint32_t count) {
    const std::uint32_t hash = hash_of(key_in(slot));
    const std::uint32_t first = std::exchange(head_of(bucket_of(hash, count)), (hash & ~kSlotMask) | (slot + 1));
    return std::exchange(link_of(slot), first);
}

/// A slot that is new brings a bucket with its number. That takes its share of the one bucket that it divides.
[[gnu::noinline]] void KeyIndex::add(std::uint32_t slot) {
    if (header_->first_free != 0) {
        header_->first_free = push(slot, buckets());
        header_->free_slots.store(header_->free_slots - 1, std::memory_order_release);
        return;
    }
    link_of(slot) = slot != 0 ? std::exchange(head_of(slot - std::bit_floor(slot)), 0U) : 0;
    for (std::uint32_t entry = slot + 1; entry != 0;) {
        entry = push(slot_of(entry), slot + 1);
    }
    header_->keys.store(slot + 1, std::memory_order_release);
}

void KeyIndex::remove(std::uint32_t slot) {
    std::uint32_t* link = &head_of(bucket_of(hash_of(key_in(slot)), buckets()));
    while (slot_of(*link) != slot) {
        link = &link_of(slot_of(*link));
    }
    *link = link_of(slot);
    link_of(slot) = std::exchange(header_->first_free, slot + 1);
    number_in(slot).store(0, std::memory_order_release);
    header_->free_slots.store(header_->free_slots + 1, std::memory_order_release);
}

}  // namespace bowline::dataplane::topics
