#pragma once

#include <cinttypes>
#include <cstddef>
#include <cstdio>
#include <utility>

#include "bowline/journal.hpp"
#include "protocol/topics/notices.hpp"

namespace bowline::engine::journal_reader {

/// Makes entries of the Notices in a reader's next record, if the program has asked for them. Otherwise it names the
/// first gap on standard error, since a reader has no diagnostic log.
class IngestEvents {
public:
    void report() { is_wanted_ = true; }
    /// Whether an entry comes before the record's message.
    [[nodiscard]] bool is_due(const std::byte* record) {
        return Notices::are_in(record) && (is_wanted_ ? has_untaken(record) : warn_of_gap(record));
    }
    /// Needs is_due(). Turns the entry of the record's message into that of the event before it, which keeps the epoch,
    /// the times and the log.
    [[gnu::cold, gnu::noinline]] void take(const std::byte* record, JournalEntry& entry) {
        const protocol::topics::Notice notice = Notices::of(record).begin()[taken_++];
        entry.kind = notice.kind == protocol::topics::Notice::Kind::gap ? JournalEntry::Kind::ingest_gap
                                                                        : JournalEntry::Kind::ingest_restarted;
        entry.number = notice.first;
        entry.last = notice.last;
        entry.bytes = {};
    }
    /// The reader has moved to another record.
    void on_moved() { taken_ = 0; }

private:
    using Notices = protocol::topics::Notices;

    [[gnu::cold, gnu::noinline]] [[nodiscard]] bool has_untaken(const std::byte* record) const {
        return taken_ < Notices::of(record).size();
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
    bool has_warned_ = false;
    std::size_t taken_ = 0;
};

}  // namespace bowline::engine::journal_reader
