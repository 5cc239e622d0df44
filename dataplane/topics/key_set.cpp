#include "dataplane/topics/key_set.hpp"

#include <algorithm>
#include <bit>
#include <utility>

namespace bowline::dataplane::topics {

namespace {

constexpr std::size_t kPlacesMin = 64;
/// A table up to this size is at most a quarter full. A larger one saves memory instead, and fills to three quarters.
constexpr std::size_t kSparsePlacesMax = std::size_t{1} << 19U;

}  // namespace

KeySet::Table::Table(std::size_t count, std::pmr::memory_resource* memory)
    : places(count, memory), shift(static_cast<unsigned>(64 - std::countr_zero(count))) {}

void KeySet::Table::add(std::uint64_t hash) {
    if (hash <= kErased) {
        has_marker[hash].store(true, std::memory_order_relaxed);
    }
    if (std::atomic<std::uint64_t>& place = places[hash <= kErased ? 0 : find(hash)];
        place.load(std::memory_order_relaxed) == kEmpty) {
        place.store(std::max(hash, kErased), std::memory_order_relaxed);
        ++used;
    }
}

KeySet::KeySet(std::pmr::memory_resource* memory)
    : memory_(memory),
      table_(std::allocate_shared<Table>(std::pmr::polymorphic_allocator<>(memory), kPlacesMin, memory)),
      shown_(table_.get()) {}

template <typename Visit>
void KeySet::for_each_hash(const Visit& visit) const {
    for (const std::uint64_t marker : {kEmpty, kErased}) {
        if (table_->contains(marker)) {
            visit(marker);
        }
    }
    for (const std::atomic<std::uint64_t>& place : table_->places) {
        if (const std::uint64_t hash = place.load(std::memory_order_relaxed); hash > kErased) {
            visit(hash);
        }
    }
}

std::shared_ptr<const void> KeySet::reserve(std::size_t more) {
    const std::size_t places = table_->places.size();
    if (table_->used + more <= (places <= kSparsePlacesMax ? places / 4 : places / 4 * 3)) {
        return nullptr;
    }
    const std::size_t keys = size_ + more;
    const std::size_t wanted = std::max({kPlacesMin, std::min(8 * keys, 2 * kSparsePlacesMax), 2 * keys});
    auto table =
        std::allocate_shared<Table>(std::pmr::polymorphic_allocator<>(memory_), std::bit_ceil(wanted), memory_);
    for_each_hash([&table](std::uint64_t hash) { table->add(hash); });
    shown_.store(table.get(), std::memory_order_release);
    return std::exchange(table_, std::move(table));
}

bool KeySet::insert(std::uint64_t key) {
    if (contains(key)) {
        return false;
    }
    table_->add(hash_of(key));
    ++size_;
    return true;
}

bool KeySet::erase(std::uint64_t key) {
    if (!contains(key)) {
        return false;
    }
    if (const std::uint64_t hash = hash_of(key); hash <= kErased) {
        table_->has_marker[hash].store(false, std::memory_order_relaxed);
    } else {
        table_->places[table_->find(hash)].store(kErased, std::memory_order_relaxed);
    }
    --size_;
    return true;
}

void KeySet::clear() {
    for (std::atomic<std::uint64_t>& place : table_->places) {
        place.store(kEmpty, std::memory_order_relaxed);
    }
    table_->has_marker[kEmpty] = table_->has_marker[kErased] = false;
    size_ = table_->used = 0;
}

void KeySet::append_to(std::pmr::vector<std::uint64_t>& keys) const {
    keys.reserve(keys.size() + size_);
    for_each_hash([&keys](std::uint64_t hash) { keys.push_back(hash * kInverse); });
}

}  // namespace bowline::dataplane::topics
