#pragma once

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <optional>
#include <span>

#include "dataplane/topics/activity_ring.hpp"
#include "dataplane/topics/layout.hpp"
#include "processor/processor.hpp"
#include "protocol/topics/records.hpp"

namespace bowline::dataplane::topics {

/// Appends to a topic's log. Whether a segment may be overwritten is the caller's decision. Thread: the publishing one.
class TopicWriter {
public:
    /// `memory`: shape.bytes() of zeros, aligned to 128. It may have keys that another writer has restored there.
    TopicWriter(std::span<std::byte> memory, const LogShape& shape, std::uint64_t epoch, std::uint64_t first = 1,
                bool is_stamped = false);

    [[nodiscard]] const LogView& view() const { return view_; }
    [[nodiscard]] std::uint64_t next_number() const { return next_number_; }

    [[nodiscard]] bool has_room(RecordWord word) const { return static_cast<std::ptrdiff_t>(word.size()) < end_ - at_; }
    [[nodiscard]] bool has_room(protocol::topics::RunSize run) const {
        return static_cast<std::ptrdiff_t>(run.bytes) < end_ - at_;
    }
    /// Every number below this one is gone after the next begin_segment().
    [[nodiscard]] std::uint64_t oldest_after_segment() const { return first_of_last(kSegments - 1); }
    [[nodiscard]] std::uint64_t middle_number() const { return view_.middle_number(); }
    void begin_segment();
    /// Gives an empty log another first number. Nobody may have a cursor in it.
    void begin_at(std::uint64_t first);
    /// Leaves out `count` numbers. A log has no gaps, so this overruns every cursor, and keeps only the keys' slots.
    void skip(std::uint64_t count);
    /// Nothing has room until the next begin_segment().
    void end_segment() { end_ = at_; }

    /// Only for prefetching.
    [[nodiscard]] const std::byte* next_record() const { return at_; }
    /// Where the message of the next record goes. There must be room.
    [[nodiscard]] std::byte* message_of(RecordWord word) const { return at_ + word.message_offset(); }
    /// Publishes the next record, and returns its number.
    std::uint64_t commit(RecordWord word) {
        std::byte* const record = at_;
        std::byte* const next = at_ += word.size();
        const std::uint64_t number = next_number_++;
        word_at(next).store(0, std::memory_order_relaxed);
        word_at(record).store(word.value, std::memory_order_release);
        header_->next_number.store(number + 1, std::memory_order_release);
        processor::prefetch_for_writing(next + kPrefetchBytes);
        return number;
    }
    /// How many bytes of records fit into the segment. Needs has_room().
    [[nodiscard]] std::size_t room() const { return static_cast<std::size_t>(end_ - at_) - 1; }
    /// Copies `count` whole records that fit, and publishes them at once. Their keys get no slots.
    void append(std::span<const std::byte> records, std::uint64_t count) {
        std::byte* const first = at_;
        const std::span<const std::byte> rest = records.subspan(RecordWord::kBytes);
        std::memcpy(first + RecordWord::kBytes, rest.data(), rest.size());
        at_ += records.size();
        next_number_ += count;
        word_at(at_).store(0, std::memory_order_relaxed);
        word_at(first).store(protocol::wire::load_le32(records.data()), std::memory_order_release);
        header_->next_number.store(next_number_, std::memory_order_release);
        processor::prefetch_for_writing(at_ + kPrefetchBytes);
    }
    /// commit() prefetches one cache line. After a message of `size` bytes, this prefetches the others.
    void prefetch_after(std::size_t size) const {
        for (std::size_t at = 64; at < size && at != 2 * kPrefetchBytes; at += 64) {
            processor::prefetch_for_writing(at_ + kPrefetchBytes + at);
        }
    }

    /// The key's slot, if it has one.
    [[nodiscard]] std::optional<std::uint32_t> find_slot(std::uint64_t key) const;
    [[nodiscard]] bool has_room_for_key(std::uint64_t key) const {
        return view_.keys() < view_.shape().keys_max || header_->first_free != 0 || find_slot(key);
    }
    /// commit() with a key. Without room for that, the record gets no slot.
    std::uint64_t commit_keyed(RecordWord word, std::uint64_t key);
    /// Makes a record from elsewhere the newest of its key. It must fit a slot, and there must be room for the key.
    void restore(const std::byte* record, std::uint64_t number);
    /// The same, out of the order of numbers.
    void restore_earlier(const std::byte* record, std::uint64_t number);
    /// Call when it has got all keys of a log that ends where this one begins. See LogView::has_only_keyed().
    void join_keyed_runs(const LogView& earlier);
    /// Frees the key's slot for another, if it has one (R48).
    void free_key(std::uint64_t key);
    void free_all_keys();
    /// Call before a log without timestamps gets a record that has one.
    void allow_stamps() { header_->has_some_stamps = 1; }
    /// The lowest number among the newest of each key; next_number() if there is no key.
    [[nodiscard]] std::uint64_t oldest_keyed() const;

    /// Call after a commit, unless it is active.
    void activate(ActivityRing& activity_ring, TopicId id) {
        stay_active(true);
        activity_ring.announce(id);
    }
    /// See LogView::activity().
    void stay_active(bool is_polled) {
        ++looks_;
        set_polled(is_polled);
    }
    /// Only while it is active.
    void set_polled(bool is_polled) {
        header_->is_active.store(looks_ << 1U | (is_polled ? 1U : 0U), std::memory_order_release);
    }
    void retire() { header_->is_active.store(0, std::memory_order_release); }

private:
    /// The ring is larger than a core's cache, so every line is cold. This is beyond what a waiting reader looks at.
    static constexpr std::size_t kPrefetchBytes = 1024;

    static std::atomic_ref<std::uint32_t> word_at(std::byte* at) {
        return std::atomic_ref(*static_cast<std::uint32_t*>(static_cast<void*>(at)));
    }
    [[nodiscard]] std::uint64_t first_of_last(std::uint64_t segments) const {
        return view_.first_number(segment_ < segments ? 0 : segment_ + 1 - segments);
    }
    /// Copies a record into the slot of its key. The word may not be in the record yet.
    void keep_newest(const std::byte* record, RecordWord word, std::uint64_t number);
    void extend_keyed_run(std::uint64_t number);
    [[nodiscard]] std::atomic_ref<std::uint64_t> number_at(std::uint32_t slot) const;

    // The index is a hash table with chaining that grows by one bucket for each key (linear hashing). So it takes
    // memory in proportion to the keys, and no message waits for a rehash. Entry n has the head of bucket n and the
    // link of slot n. Each is a slot plus one, or 0. The free slots form a chain of their own.
    [[nodiscard]] std::uint32_t& head_of(std::uint32_t bucket) const {
        return static_cast<std::uint32_t*>(static_cast<void*>(index_))[2 * std::size_t{bucket}];
    }
    [[nodiscard]] std::uint32_t& link_of(std::uint32_t slot) const { return (&head_of(slot))[1]; }
    [[nodiscard]] std::uint64_t key_in(std::uint32_t slot) const {
        return protocol::wire::load_le64(slots_ + slot * slot_bytes_ + RecordWord::kBytes);
    }
    void add_to_index(std::uint32_t slot);

    std::byte* at_;
    std::byte* end_;
    std::uint64_t next_number_;
    LogHeader* header_;
    std::byte* memory_;
    std::uint64_t segment_ = 0;
    LogView view_;
    std::byte* index_;
    std::byte* slots_;
    std::size_t slot_bytes_;
    std::uint32_t looks_ = 0;
};

}  // namespace bowline::dataplane::topics
