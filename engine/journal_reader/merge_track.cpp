#include "engine/journal_reader/merge_track.hpp"

#include <algorithm>
#include <utility>

#include "engine/journal_reader/batch_builder.hpp"
#include "engine/journal_reader/logs.hpp"

namespace bowline::engine::journal_reader {

MergeTrack::MergeTrack(const JournalLog& log, std::unique_ptr<journal::Reader> reader, Budget budget)
    : log_(&log), reader_(std::move(reader)), budget_(budget) {
    reader_->respect_delivery();
    seek(log.oldest);
}

void MergeTrack::seek(std::uint64_t number) {
    timeline_ = journal::Timeline::of_head(reader_->head(), budget_.latest_ns);
    runs_.clear();
    run_ = 0;
    unread_ = number;
}

journal::Outcome<std::uint64_t> MergeTrack::number_at(std::int64_t time_ns) {
    auto number = reader_->number_at(static_cast<std::uint64_t>(std::max<std::int64_t>(time_ns, 0)));
    reader_->close_file();
    return number;
}

void MergeTrack::keep(journal::Item item) {
    using Kind = journal::Item::Kind;
    const std::uint64_t end = log_->newest + 1;
    // An epoch that was not listed reveals a rollback that happened while the reader was elsewhere.
    const bool is_listed = (!runs_.empty() && runs_.back().epoch == item.epoch) ||
                           std::ranges::find(log_->epochs, item.epoch, &JournalEpoch::epoch) != log_->epochs.end();
    if (item.kind == Kind::rewound || !is_listed) {
        const std::uint64_t first = journal::epoch_of(reader_->epochs(), item.first).first;
        item.first = is_listed ? item.first : std::min(item.first, std::max(first, log_->oldest));
        runs_.push_back({.kind = Kind::rewound, .first = item.first, .count = end - item.first, .epoch = item.epoch});
        unread_ = end;
        return;
    }
    if (item.kind == Kind::end) {  // the rest is not synced, and the topic delivers only synced messages
        unread_ = end;
        return;
    }
    item.count = std::min(item.count, end - item.first);
    std::size_t bytes = 0;
    if (item.kind == Kind::batch) {
        // The rest of a long batch is read again later.
        const std::size_t room =
            std::max(budget_.window_bytes - records_.size(), protocol::topics::word_of(item.records.data()).size());
        const auto run =
            protocol::topics::measure_run(item.records.first(std::min(room, item.records.size())), item.count);
        item.count = run.count;
        bytes = run.bytes;
        records_.reserve(records_.size() + bytes > records_.capacity()
                             ? std::max(records_.size() + bytes, std::min(2 * records_.size(), budget_.window_bytes))
                             : 0);
    }
    const journal::Bytes kept = std::exchange(item.records, {}).first(bytes);
    const std::uint64_t after = item.first + item.count;
    runs_.push_back(std::move(item));
    records_.insert(records_.end(), kept.begin(), kept.end());
    unread_ = after;
}

journal::Outcome<void> MergeTrack::fill(std::vector<std::byte>& scratch) {
    runs_.clear();
    records_.clear();
    run_ = offset_ = 0;
    if (records_.capacity() > budget_.window_bytes) {
        records_.shrink_to_fit();
    }
    journal::Outcome<void> outcome;
    // Half of the window is enough, so that few batches are divided.
    while (outcome && unread_ <= log_->newest &&
           records_.size() + runs_.size() * 2 * sizeof(journal::Item) < budget_.window_bytes / 2) {
        if (reader_->position() != unread_) {
            reader_->seek(unread_);
        }
        if (journal::Outcome<journal::Item> item = reader_->next_growing(scratch)) {
            keep(*std::move(item));
            enter_run();
        } else {
            outcome = item.fault();
        }
    }
    if (!budget_.keeps_file || unread_ > log_->newest) {
        reader_->close_file();
    }
    if (runs_.empty()) {
        runs_.shrink_to_fit();
        records_.shrink_to_fit();
        return outcome;
    }
    return {};  // the next call meets a fault again
}

void MergeTrack::enter_run() {
    if (!has_item()) {
        return;
    }
    const journal::Item& run = runs_[run_];
    is_message_ = run.kind == journal::Item::Kind::batch;
    number_ = run.first;
    run_end_ = run.first + run.count;
    if (is_message_) {
        run_time_ns_ = time_of(timeline_->time_of(run.first, run.time_ns)).time_since_epoch().count();
    }
}

JournalEntry MergeTrack::entry() const {
    const journal::Item& run = runs_[run_];
    if (is_message_) {
        JournalEntry entry = entry_of_record(record(), number_);
        entry.epoch = run.epoch;
        entry.time = time_of(run.time_ns);
        return entry;
    }
    const bool is_gap = run.kind == journal::Item::Kind::gap;
    return {.kind = is_gap ? JournalEntry::Kind::gap : JournalEntry::Kind::rewound,
            .cause = is_gap ? cause_of(run.cause) : JournalEntry::Cause::none,
            .number = run.first,
            .last = run_end_ - 1,
            .epoch = run.epoch,
            .file = run.file};
}

}  // namespace bowline::engine::journal_reader
