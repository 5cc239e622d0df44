#pragma once

#include <atomic>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <optional>

#include "dataplane/topics/layout.hpp"
#include "processor/processor.hpp"
#include "protocol/wire/bytes.hpp"

namespace bowline::dataplane::topics {

/// Finds the slot of a key in a topic's log. Only the log's writer uses it.
///
/// It is a hash table with chaining that grows by one bucket for each key (linear hashing). So it takes memory in
/// proportion to the keys, and no message waits for a rehash. Entry n has the head of bucket n and the link of slot n.
/// Each is 0, or a slot plus one with a few bits of its key's hash. So a search reads no slot but the one that it
/// finds, and the processor goes on to the next message while that is being fetched. The free slots form a chain of
/// their own.
class KeyIndex {
public:
    /// A search that only prefetches, in several steps. The index may change between them.
    struct Probe {
        std::uint32_t hash;
        std::uint32_t word;  ///< of the index, which the next step reads
    };

    /// `memory`: of a log of that shape.
    KeyIndex(std::byte* memory, const LogShape& shape)
        : header_(static_cast<LogHeader*>(static_cast<void*>(memory))),
          words_(static_cast<std::uint32_t*>(static_cast<void*>(memory + shape.index_at()))),
          numbers_(static_cast<std::uint64_t*>(static_cast<void*>(memory + shape.numbers_at()))),
          slots_(memory + shape.slots_at()),
          slot_bytes_(shape.slot_bytes()) {}

    [[nodiscard]] std::byte* record_in(std::uint32_t slot) const { return slots_ + slot * slot_bytes_; }
    [[nodiscard]] std::uint64_t key_in(std::uint32_t slot) const {
        return protocol::wire::load_le64(record_in(slot) + RecordWord::kBytes);
    }
    [[nodiscard]] std::atomic_ref<std::uint64_t> number_in(std::uint32_t slot) const {
        return std::atomic_ref(numbers_[slot]);
    }
    [[nodiscard]] std::uint32_t in_use() const {
        return buckets() - header_->free_slots.load(std::memory_order_relaxed);
    }
    /// The slot that add() expects.
    [[nodiscard]] std::uint32_t next_slot() const {
        return header_->first_free != 0 ? header_->first_free - 1 : buckets();
    }

    [[nodiscard]] std::optional<std::uint32_t> find(std::uint64_t key) const {
        const std::uint32_t hash = hash_of(key);
        for (std::uint32_t entry = buckets() != 0 ? head_of(bucket_of(hash, buckets())) : 0; entry != 0;
             entry = link_of(slot_of(entry))) {
            if (may_match(entry, hash)) {
                prefetch_slot(slot_of(entry));
                if (key_in(slot_of(entry)) == key) [[likely]] {
                    return slot_of(entry);
                }
            }
        }
        return std::nullopt;
    }
    /// Needs a key in the index.
    [[nodiscard]] Probe begin_probe(std::uint64_t key) const {
        const std::uint32_t hash = hash_of(key);
        const std::uint32_t word = 2 * bucket_of(hash, buckets());
        __builtin_prefetch(&words_[word]);
        return {hash, word};
    }
    /// Prefetches the key's slot, or else the next link. It has no branch, since that would often be mispredicted.
    void advance(Probe& probe) const {
        const std::uint32_t entry = words_[probe.word];
        const std::uint32_t exists = 0U - (entry != 0 ? 1U : 0U);
        const std::uint32_t matches = 0U - (may_match(entry, probe.hash) ? 1U : 0U);
        const std::uint32_t goes_on = exists & ~matches;
        probe.word = (probe.word & ~goes_on) | ((2 * slot_of(entry) + 1) & goes_on);
        __builtin_prefetch(&words_[probe.word]);
        prefetch_slot(slot_of(entry) & exists & matches);
    }

    /// next_slot() has been given a record, whose key is new.
    void add(std::uint32_t slot);
    void remove(std::uint32_t slot);

private:
    static constexpr std::uint32_t kSlotMask = 2 * kKeysMax - 1;
    static_assert(std::has_single_bit(kKeysMax));

    /// Keys are often symbols packed into a word, so all of its bytes have to count.
    [[nodiscard]] static std::uint32_t hash_of(std::uint64_t key) {
        const std::uint64_t hash = key * 0x9E37'79B9'7F4A'7C15U;
        return static_cast<std::uint32_t>((hash ^ hash >> 32U) * 0x9E37'79B9'7F4A'7C15U >> 32U);
    }
    /// `count` is not 0.
    [[nodiscard]] static std::uint32_t bucket_of(std::uint32_t hash, std::uint32_t count) {
        const std::uint32_t mask = UINT32_MAX >> std::countl_zero(count);
        return hash & mask >> ((hash & mask) < count ? 0U : 1U);
    }
    [[nodiscard]] static std::uint32_t slot_of(std::uint32_t entry) { return (entry & kSlotMask) - 1; }
    [[nodiscard]] static bool may_match(std::uint32_t entry, std::uint32_t hash) { return (entry ^ hash) <= kSlotMask; }

    [[nodiscard]] std::uint32_t buckets() const { return header_->keys.load(std::memory_order_relaxed); }
    [[nodiscard]] std::uint32_t& head_of(std::uint32_t bucket) const { return words_[2 * std::size_t{bucket}]; }
    [[nodiscard]] std::uint32_t& link_of(std::uint32_t slot) const { return words_[2 * std::size_t{slot} + 1]; }
    void prefetch_slot(std::uint32_t slot) const {
        processor::prefetch_record_for_writing(record_in(slot));
        processor::prefetch_for_writing(&numbers_[slot]);
    }
    /// Puts the slot at the head of its bucket, and returns the link that it had.
    std::uint32_t push(std::uint32_t slot, std::uint32_t count);

    LogHeader* header_;
    std::uint32_t* words_;
    std::uint64_t* numbers_;
    std::byte* slots_;
    std::size_t slot_bytes_;
};

}  // namespace bowline::dataplane::topics
