#pragma once

#include <cstddef>

#include "bowline/journal.hpp"
#include "protocol/topics/notices.hpp"

namespace bowline::engine::journal_reader {

/// Makes entries of the Notices in a reader's next record, if the program has asked for them.
class IngestEvents {
public:
    void report() { is_wanted_ = true; }
    /// Whether an entry comes before the record's message.
    [[nodiscard]] bool is_due(const std::byte* record) const {
        return is_wanted_ && Notices::are_in(record) && taken_ < Notices::of(record).size();
    }
    /// Needs is_due(). The entry has the epoch, the times and the log of the record's `message`.
    [[nodiscard]] JournalEntry take(const std::byte* record, JournalEntry message) {
        const protocol::topics::Notice notice = Notices::of(record).begin()[taken_++];
        message.kind = notice.kind == protocol::topics::Notice::Kind::gap ? JournalEntry::Kind::ingest_gap
                                                                          : JournalEntry::Kind::ingest_restarted;
        message.number = notice.first;
        message.last = notice.last;
        message.bytes = {};
        return message;
    }
    /// The reader has moved to another record.
    void on_moved() { taken_ = 0; }

private:
    using Notices = protocol::topics::Notices;

    bool is_wanted_ = false;
    std::size_t taken_ = 0;
};

}  // namespace bowline::engine::journal_reader
