#pragma once

#include <array>
#include <cinttypes>
#include <cstddef>
#include <cstdio>
#include <optional>
#include <utility>

#include "bowline/journal.hpp"
#include "protocol/topics/notices.hpp"

namespace bowline::engine::journal_reader {

/// Makes entries of the Notices in a reader's next record, if the program has asked for them. Otherwise it names the
/// first gap and the first failure on standard error, since a reader has no diagnostic log.
class IngestEvents {
public:
    /// Only gaps and restarts, which are all that a program for 0.6.0 knows.
    void report() { is_wanted_ = true; }
    void report_all() { is_wanted_ = wants_all_ = true; }
    /// Whether an entry comes before the record's message.
    [[nodiscard]] bool is_due(const std::byte* record) {
        return Notices::are_in(record) && (is_wanted_ ? next_wanted(record).has_value() : warn_of_gap(record));
    }
    /// Needs is_due(). Turns the entry of the record's message into that of the event before it, which keeps the epoch,
    /// the times and the log.
    [[gnu::cold, gnu::noinline]] void take(const std::byte* record, JournalEntry& entry) {
        using Kind = JournalEntry::Kind;
        constexpr std::array kKinds = {Kind::ingest_gap, Kind::ingest_restarted, Kind::feed_started, Kind::feed_overlap,
                                       Kind::feed_incomplete};
        taken_ = next_wanted(record).value_or(0);
        const protocol::topics::Notice notice = Notices::of(record).begin()[taken_++];
        entry.kind = kKinds[static_cast<std::size_t>(notice.kind) - 1];
        entry.number = notice.first;
        entry.last = notice.last;
        entry.bytes = {};
    }
    /// The reader has reached the end of a log whose ingest has failed. Returns whether that becomes an entry.
    [[nodiscard, gnu::cold, gnu::noinline]] bool on_failure() {
        if (!wants_all_ && !std::exchange(has_warned_of_failure_, true)) {
            static_cast<void>(
                std::fputs("bowline: warning: a journal ends early, because the capture that its ingest has played was "
                           "incomplete; call report_feed_events\n",
                           stderr));
        }
        return wants_all_;
    }
    /// The reader has moved to another record.
    void on_moved() { taken_ = 0; }

private:
    using Notices = protocol::topics::Notices;

    /// Its place among the record's notices.
    [[nodiscard, gnu::cold, gnu::noinline]] std::optional<std::size_t> next_wanted(const std::byte* record) const {
        const Notices notices = Notices::of(record);
        for (std::size_t place = taken_; place < notices.size(); ++place) {
            if (wants_all_ || notices.begin()[place].kind <= protocol::topics::Notice::Kind::restart) {
                return place;
            }
        }
        return std::nullopt;
    }
    /// Returns false.
    [[gnu::cold, gnu::noinline]] bool warn_of_gap(const std::byte* record) {
        for (const protocol::topics::Notice& notice : Notices::of(record)) {
            if (notice.kind == protocol::topics::Notice::Kind::gap && !std::exchange(has_warned_, true)) {
                static_cast<void>(
                    std::fprintf(stderr,
                                 "bowline: warning: a journal lacks the exchange's numbers %" PRIu64 " to %" PRIu64
                                 ", and its reader passes over that and any later gap; call report_ingest_events\n",
                                 notice.first, notice.last));
            }
        }
        return false;
    }

    bool is_wanted_ = false;
    bool wants_all_ = false;
    bool has_warned_ = false;
    bool has_warned_of_failure_ = false;
    std::size_t taken_ = 0;
};

}  // namespace bowline::engine::journal_reader
