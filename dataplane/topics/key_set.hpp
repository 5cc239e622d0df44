#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <memory_resource>
#include <vector>

namespace bowline::dataplane::topics {

/// A set of message keys: a hash table with linear probing, which is kept sparse so that one load usually rejects a
/// key.
///
/// Thread: one changes it, and any other may look keys up meanwhile.
class KeySet {
    struct Table;

public:
    /// For many lookups in a row. It is valid until the table that reserve() has replaced is destroyed.
    class Reader {
    public:
        explicit Reader(const KeySet& set)
            : table_(*set.shown_.load(std::memory_order_acquire)),
              places_(table_.places.data()),
              shift_(table_.shift) {}

        [[nodiscard]] bool contains(std::uint64_t key) const {
            const std::uint64_t hash = hash_of(key);
            return places_[hash >> shift_].load(std::memory_order_relaxed) != kEmpty && table_.contains(hash);
        }

    private:
        const Table& table_;
        const std::atomic<std::uint64_t>* const places_;
        const unsigned shift_;
    };

    explicit KeySet(std::pmr::memory_resource* memory);

    [[nodiscard]] std::size_t size() const { return size_; }
    [[nodiscard]] bool contains(std::uint64_t key) const { return Reader(*this).contains(key); }
    /// Makes room for so many more keys. Returns the table that this has replaced, if any. Keep that until no other
    /// thread can be using it.
    std::shared_ptr<const void> reserve(std::size_t more);
    /// There must be room. Returns whether the key is new.
    bool insert(std::uint64_t key);
    /// Returns whether the key was there.
    bool erase(std::uint64_t key);
    /// Only if no other thread reads. The room stays.
    void clear();
    void append_to(std::pmr::vector<std::uint64_t>& keys) const;

private:
    // The table stores hashes, which a bijection makes from the keys. The two keys whose hashes are these markers are
    // kept beside it. Both belong in place 0, which is then never empty.
    static constexpr std::uint64_t kEmpty = 0;
    static constexpr std::uint64_t kErased = 1;
    static constexpr std::uint64_t kMultiplier = 0x9E37'79B9'7F4A'7C15;
    static constexpr std::uint64_t kInverse = 0xF1DE'83E1'9937'733D;
    static_assert(kMultiplier * kInverse == 1);

    struct Table {
        Table(std::size_t count, std::pmr::memory_resource* memory);

        /// The place of `hash`, or else the first empty one behind its home.
        [[nodiscard]] std::size_t find(std::uint64_t hash) const {
            std::size_t place = hash >> shift;
            for (std::uint64_t found = 0;
                 (found = places[place].load(std::memory_order_relaxed)) != hash && found != kEmpty;) {
                place = (place + 1) & (places.size() - 1);
            }
            return place;
        }
        [[nodiscard]] bool contains(std::uint64_t hash) const {
            return hash <= kErased ? has_marker[hash].load(std::memory_order_relaxed)
                                   : places[find(hash)].load(std::memory_order_relaxed) == hash;
        }
        /// `hash` is not in the table.
        void add(std::uint64_t hash);

        std::pmr::vector<std::atomic<std::uint64_t>> places;
        const unsigned shift;
        std::array<std::atomic<bool>, 2> has_marker{};
        std::size_t used = 0;  ///< places that are not empty
    };

    [[nodiscard]] static std::uint64_t hash_of(std::uint64_t key) { return key * kMultiplier; }
    template <typename Visit>
    void for_each_hash(const Visit& visit) const;

    std::pmr::memory_resource* const memory_;
    std::shared_ptr<Table> table_;
    std::atomic<const Table*> shown_;
    std::size_t size_ = 0;
};

}  // namespace bowline::dataplane::topics
