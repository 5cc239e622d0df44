#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "bowline/journal.hpp"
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
    [[nodiscard]] bool has_item() const { return run_ < runs_.size(); }
    /// Refills an empty window. If it stays empty, the log has ended. After a fault the call may be repeated.
    journal::Outcome<void> fill(std::vector<std::byte>& scratch);

    /// The next item's record, or null if it is not a message.
    [[nodiscard]] const std::byte* record() const { return is_message_ ? &records_[offset_] : nullptr; }
    [[nodiscard]] std::uint64_t number() const { return number_; }
    /// By which the next item is merged. What is not a message comes at once.
    [[nodiscard]] std::int64_t time_ns() const {
        return is_message_ ? protocol::topics::stamp_of(&records_[offset_]).value_or(run_time_ns_) : INT64_MIN;
    }
    /// It stays valid until fill() or seek().
    [[nodiscard]] JournalEntry entry() const;
    void pop() {
        offset_ += is_message_ ? protocol::topics::word_of(&records_[offset_]).size() : 0;
        if (!is_message_ || ++number_ == run_end_) {
            ++run_;
            enter_run();
        }
    }

private:
    void enter_run();
    /// Adds as much of `item` as belongs to the log and fits the window.
    void keep(journal::Item item);

    const JournalLog* log_;
    std::unique_ptr<journal::Reader> reader_;
    Budget budget_;
    std::optional<journal::Timeline> timeline_;
    std::uint64_t unread_ = 0;         // the number after the window
    std::vector<journal::Item> runs_;  // their `records` are in `records_`, one after the other
    std::vector<std::byte> records_;
    // The next item.
    std::size_t run_ = 0;
    std::size_t offset_ = 0;
    std::uint64_t number_ = 0;
    std::uint64_t run_end_ = 0;
    std::int64_t run_time_ns_ = 0;
    bool is_message_ = false;
};

}  // namespace bowline::engine::journal_reader
