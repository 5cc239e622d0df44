#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "bowline/journal.hpp"
#include "engine/journal_reader/batch_builder.hpp"
#include "journal/fault.hpp"
#include "journal/format.hpp"
#include "journal/reader.hpp"
#include "journal/timeline.hpp"
#include "protocol/topics/records.hpp"

namespace bowline::engine::journal_reader {

/// One journal log of a merge, up to the end that it had when it was listed. It reads ahead into a window of a limited
/// size, and can close its file between reads, so that a merge may have more logs than descriptors.
///
/// Thread: one at a time.
class MergeTrack {
public:
    struct Budget {
        std::size_t window_bytes = 0;
        bool keeps_file = false;
        std::uint64_t latest_ns = 0;  ///< a batch time beyond this comes from a wrong clock
    };

    /// `log` outlives it.
    MergeTrack(const JournalLog& log, std::unique_ptr<journal::Reader> reader, Budget budget);

    /// The first number whose time is at least `time_ns`. It does not move the track.
    journal::Outcome<std::uint64_t> number_at(std::int64_t time_ns);
    void seek(std::uint64_t number);

    /// Whether the window has a next item. The calls below need one.
    [[nodiscard]] bool has_item() const { return record_ != nullptr || run_ < runs_.size(); }
    /// Refills an empty window. If it stays empty, the log has ended. After a fault the call may be repeated.
    journal::Outcome<void> fill(std::vector<std::byte>& scratch);
    /// Once the log has ended: whether its ingest has failed. It is true once after each seek().
    [[nodiscard]] bool take_failure() { return std::exchange(owes_failure_, false); }
    /// Makes that the next item.
    void add_failure();

    /// The next item's record, or null if it is not a message.
    [[nodiscard]] const std::byte* record() const { return record_; }
    [[nodiscard]] std::uint64_t number() const { return number_; }
    /// By which the next item is merged. What is not a message comes at once.
    [[nodiscard]] std::int64_t time_ns() const {
        return record_ != nullptr ? protocol::topics::stamp_of(record_).value_or(run_time_ns_) : INT64_MIN;
    }
    /// Makes an empty entry that of the next item. It stays valid until fill() or seek().
    void describe(JournalEntry& entry) const {
        if (record_ == nullptr) [[unlikely]] {
            return describe_loss(entry);
        }
        describe_record(entry, record_, number_);
        entry.epoch = run_epoch_;
        entry.time = run_time_;
    }
    void pop() {
        if (record_ == nullptr || ++number_ == run_end_) [[unlikely]] {
            ++run_;
            return enter_run();
        }
        record_ += protocol::topics::word_of(record_).size();
        // The processor cannot follow the windows of many tracks by itself.
        __builtin_prefetch(record_ + kPrefetchBytes);
        __builtin_prefetch(record_ + kPrefetchBytes + 64);
    }
    /// Pops the messages whose keys are not among `keys`, which are sorted. It needs no next item.
    void skip_other_keys(std::span<const std::uint64_t> keys);

private:
    static constexpr std::size_t kPrefetchBytes = 128;

    void enter_run();
    void describe_loss(JournalEntry& entry) const;
    /// How much one fill() reads, unless a batch is longer.
    [[nodiscard]] std::size_t ahead_bytes() const;
    /// Replaces the window, which has no records, by one of that size.
    void resize_window(std::size_t bytes);
    /// Reads the next item into the window. Item::Kind::needs_room: a batch has to wait for the next fill().
    journal::Outcome<journal::Item> read(std::vector<std::byte>& scratch);
    /// For a batch that is longer than the budget. Its first records go into the window.
    journal::Outcome<journal::Item> read_part(std::vector<std::byte>& scratch);
    /// Adds as much of `item` as belongs to the log.
    void keep(journal::Item item);

    const JournalLog* log_;
    std::unique_ptr<journal::Reader> reader_;
    Budget budget_;
    bool has_failed_;  // at the end that it had when it was listed
    bool owes_failure_ = false;
    std::optional<journal::Timeline> timeline_;
    std::uint64_t unread_ = 0;         // the number after the window
    std::vector<journal::Item> runs_;  // their `records` are in `window_`
    std::unique_ptr<std::byte[]> window_;
    std::size_t window_bytes_ = 0;
    std::size_t used_bytes_ = 0;
    // The next item.
    std::size_t run_ = 0;
    const std::byte* record_ = nullptr;
    std::uint64_t number_ = 0;
    std::uint64_t run_end_ = 0;
    std::uint64_t run_epoch_ = 0;
    std::chrono::system_clock::time_point run_time_;  // as it is stored
    std::int64_t run_time_ns_ = 0;                    // without the steps of the clock
};

}  // namespace bowline::engine::journal_reader
