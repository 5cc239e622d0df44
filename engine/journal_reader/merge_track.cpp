#include "engine/journal_reader/merge_track.hpp"

#include <algorithm>
#include <span>
#include <utility>

#include "engine/journal_reader/logs.hpp"

namespace bowline::engine::journal_reader {

namespace {

/// What a track that keeps its file reads at a time. It is small enough to be in the cache when it is used.
constexpr std::size_t kOpenFileAheadBytes = std::size_t{64} << 10U;

}  // namespace

MergeTrack::MergeTrack(const JournalLog& log, std::unique_ptr<journal::Reader> reader, Budget budget)
    : log_(&log),
      reader_(std::move(reader)),
      budget_(budget),
      has_failed_(reader_->head().publishing.has_failed && reader_->head().next == log.newest + 1) {
    reader_->respect_delivery();
    seek(log.oldest);
}

void MergeTrack::seek(std::uint64_t number) {
    timeline_ = journal::Timeline::of_head(reader_->head(), budget_.latest_ns);
    runs_.clear();
    run_ = 0;
    record_ = nullptr;
    resize_window(0);
    unread_ = number;
    owes_failure_ = has_failed_ && number <= log_->newest + 1;
}

journal::Outcome<std::uint64_t> MergeTrack::number_at(std::int64_t time_ns) {
    auto number = reader_->number_at(static_cast<std::uint64_t>(std::max<std::int64_t>(time_ns, 0)));
    reader_->close_file();
    return number;
}

std::size_t MergeTrack::ahead_bytes() const {
    return std::min(budget_.window_bytes / 2, budget_.keeps_file ? kOpenFileAheadBytes : SIZE_MAX);
}

void MergeTrack::resize_window(std::size_t bytes) {
    window_.reset();
    window_bytes_ = 0;
    if (bytes != 0) {
        window_ = std::make_unique_for_overwrite<std::byte[]>(bytes + kPrefetchBytes + 64);
        window_bytes_ = bytes;
    }
}

journal::Outcome<journal::Item> MergeTrack::read(std::vector<std::byte>& scratch) {
    for (;;) {
        journal::Outcome<journal::Item> item =
            reader_->next(std::span(window_.get(), window_bytes_).subspan(used_bytes_));
        if (!item || item->kind != journal::Item::Kind::needs_room || used_bytes_ != 0) {
            return item;
        }
        if (item->bytes > budget_.window_bytes) {
            return read_part(scratch);
        }
        // A short log gets a small window, as if each message that is left took as much as this batch.
        const std::uint64_t messages = std::min<std::uint64_t>(log_->newest + 1 - unread_, ahead_bytes());
        resize_window(std::max(item->bytes, std::min({ahead_bytes(), log_->bytes, messages * item->bytes})));
    }
}

/// The rest of the batch is read again later.
journal::Outcome<journal::Item> MergeTrack::read_part(std::vector<std::byte>& scratch) {
    journal::Outcome<journal::Item> item = reader_->next_growing(scratch);
    if (item && item->kind == journal::Item::Kind::batch) {
        const std::size_t room = std::max(budget_.window_bytes, protocol::topics::word_of(item->records.data()).size());
        const auto run = protocol::topics::measure_run(item->records.first(std::min(room, item->records.size())));
        if (run.bytes > window_bytes_) {
            resize_window(run.bytes);
        }
        std::copy_n(item->records.data(), run.bytes, window_.get());
        item->count = run.count;
        item->records = {window_.get(), run.bytes};
    }
    return item;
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
    if (item.kind == Kind::batch) {
        used_bytes_ = static_cast<std::size_t>(item.records.data() - window_.get()) + item.records.size();
    }
    const std::uint64_t after = item.first + item.count;
    runs_.push_back(std::move(item));
    unread_ = after;
}

journal::Outcome<void> MergeTrack::fill(std::vector<std::byte>& scratch) {
    runs_.clear();
    run_ = used_bytes_ = 0;
    if (window_bytes_ > budget_.window_bytes) {
        resize_window(0);
    }
    journal::Outcome<void> outcome;
    while (unread_ <= log_->newest && used_bytes_ + runs_.size() * 2 * sizeof(journal::Item) < ahead_bytes()) {
        if (reader_->position() != unread_) {
            reader_->seek(unread_);
        }
        journal::Outcome<journal::Item> item = read(scratch);
        if (!item) {
            outcome = item.fault();
        }
        if (!item || item->kind == journal::Item::Kind::needs_room) {
            break;
        }
        keep(*std::move(item));
        if (runs_.size() == 1) {
            enter_run();
        }
    }
    if (!budget_.keeps_file || unread_ > log_->newest) {
        reader_->close_file();
    }
    if (runs_.empty()) {
        runs_.shrink_to_fit();
        resize_window(0);
        return outcome;
    }
    return {};  // the next call meets a fault again
}

void MergeTrack::add_failure() {
    runs_.push_back({.kind = journal::Item::Kind::end, .epoch = reader_->epochs().back().id});
    enter_run();
}

[[gnu::noinline]] void MergeTrack::skip_other_keys(std::span<const std::uint64_t> keys) {
    for (; record_ != nullptr; pop()) {
        const std::optional<std::uint64_t> key = protocol::topics::key_of(record_);
        if (!key || std::ranges::binary_search(keys, *key)) {
            break;
        }
    }
}

[[gnu::noinline]] void MergeTrack::enter_run() {
    record_ = nullptr;
    if (!has_item()) {
        return;
    }
    const journal::Item& run = runs_[run_];
    number_ = run.first;
    run_end_ = run.first + run.count;
    run_epoch_ = run.epoch;
    if (run.kind == journal::Item::Kind::batch) {
        record_ = run.records.data();
        run_time_ = time_of(run.time_ns);
        run_time_ns_ = time_of(timeline_->time_of(run.first, run.time_ns)).time_since_epoch().count();
    }
}

[[gnu::cold, gnu::noinline]] void MergeTrack::describe_loss(JournalEntry& entry) const {
    const journal::Item& run = runs_[run_];
    if (run.kind == journal::Item::Kind::end) {
        entry.kind = JournalEntry::Kind::ingest_failed;
        entry.epoch = run.epoch;
        return;
    }
    const bool is_gap = run.kind == journal::Item::Kind::gap;
    entry.kind = is_gap ? JournalEntry::Kind::gap : JournalEntry::Kind::rewound;
    entry.cause = is_gap ? cause_of(run.cause) : JournalEntry::Cause::none;
    entry.number = run.first;
    entry.last = run_end_ - 1;
    entry.epoch = run.epoch;
    entry.file = run.file;
}

}  // namespace bowline::engine::journal_reader
