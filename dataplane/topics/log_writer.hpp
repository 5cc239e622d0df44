#pragma once

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <optional>
#include <span>

#include "dataplane/topics/activity_ring.hpp"
#include "dataplane/topics/key_index.hpp"
#include "dataplane/topics/layout.hpp"
#include "processor/processor.hpp"
#include "protocol/topics/records.hpp"

namespace bowline::dataplane::topics {

/// Appends to a topic's log. Whether a segment may be overwritten is the caller's decision. Thread: the publishing one.
///
/// With many keys, a key's slot is not in the cache. So after defer_keys_from(), a record may *wait* in the log while
/// its slot is prefetched, until a few more have come. Whatever needs the slots calls settle_keys() first, and a
/// cursor asks LogView::slots_end().
class TopicWriter {
public:
    static constexpr std::uint32_t kWaitingMax = 16;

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

    /// Records wait from that many keys on, which is at least 1. Not for a log that an earlier release may read.
    void defer_keys_from(std::uint32_t keys) { defers_from_ = keys; }
    /// Puts the records that wait into their slots.
    void settle_keys() {
        if (waiting_count_ != 0) {
            settle_waiting();
        }
    }
    /// The key's slot, if it has one.
    [[nodiscard]] std::optional<std::uint32_t> find_slot(std::uint64_t key);
    /// Whether find_slot() would find one.
    [[nodiscard]] bool has_key(std::uint64_t key) const;
    [[nodiscard]] bool has_room_for_key(std::uint64_t key) {
        return index_.in_use() + waiting_count_ < view_.shape().keys_max || find_slot(key) ||
               index_.in_use() < view_.shape().keys_max;
    }
    /// commit() with a key. Without room for that, the record gets no slot.
    std::uint64_t commit_keyed(RecordWord word, std::uint64_t key) {
        return commit_keyed(word, key, {message_of(word), word.size() - word.message_offset()});
    }
    /// `body`: what the record has after its key, but elsewhere. Reading that back from the log would wait for all
    /// earlier stores, such as those to the last key's slot.
    std::uint64_t commit_keyed(RecordWord word, std::uint64_t key, std::span<const std::byte> body);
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
    [[nodiscard]] std::uint64_t oldest_keyed();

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
    struct Waiting {
        const std::byte* record;
        std::uint64_t number;
        KeyIndex::Probe probe;
    };

    /// The ring is larger than a core's cache, so every line is cold. This is beyond what a waiting reader looks at.
    static constexpr std::size_t kPrefetchBytes = 1024;

    static std::atomic_ref<std::uint32_t> word_at(std::byte* at) {
        return std::atomic_ref(*static_cast<std::uint32_t*>(static_cast<void*>(at)));
    }
    [[nodiscard]] std::uint64_t first_of_last(std::uint64_t segments) const {
        return view_.first_number(segment_ < segments ? 0 : segment_ + 1 - segments);
    }
    /// These two copy a record into the slot of its key.
    void keep_newest(RecordWord word, std::uint64_t key, std::span<const std::byte> body, std::uint64_t number);
    void keep_newest(const std::byte* record, std::uint64_t number);
    void extend_keyed_run(std::uint64_t number);
    /// The record at `at_`, which has its key.
    void add_waiting(std::uint64_t key, std::uint64_t number);
    void settle_oldest();
    void settle_waiting();
    /// The latest one has the age 1.
    [[nodiscard]] Waiting& waiting(std::uint32_t age) const;

    std::byte* at_;
    std::byte* end_;
    std::uint64_t next_number_;
    LogHeader* header_;
    std::byte* memory_;
    std::uint64_t segment_ = 0;
    LogView view_;
    KeyIndex index_;
    std::uint32_t defers_from_ = UINT32_MAX;
    std::uint32_t looks_ = 0;
    std::uint32_t waiting_count_ = 0;
    std::uint32_t waiting_end_ = 0;  ///< counts the records that have waited
};

}  // namespace bowline::dataplane::topics
