#pragma once

/// @file
/// Reads many journal logs as one sequence that is ordered by time, for example for a backtest. It needs no engine, and
/// does not change or lock the directory.

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "bowline/journal.hpp"
#include "bowline/result.hpp"

namespace bowline {

namespace detail {
struct MergedReaderState;
}

/// The options of a MergedJournalReader.
struct MergeOptions {
    /// The message keys to read. Messages without a message key are always read, as in a subscription. The other
    /// messages are passed over, and are not a gap. Without a value, all messages are read.
    std::optional<std::vector<std::uint64_t>> keys = {};
};

/// Merges journal logs by time. The order depends only on what the logs contain, so every reader of the same logs
/// returns the same sequence:
///
/// - The time of a message is its send time if it has one. Otherwise it is the time at which the message was journaled,
///   without the steps of the system clock that its journal log has recorded.
/// - The messages of one publisher's topic stay in their order, whatever their times are. If that topic has several
///   journal logs, they are read one after the other, oldest first.
/// - Among the next messages of all topics, the earliest comes first. Equal times are ordered by the topic's name, and
///   then by the publisher's name.
/// - A gap comes directly after the message that precedes it in its topic.
///
/// The reader ends where the journal logs ended when they were listed. It keeps at most 64 files open. It reads ahead
/// by at most 256 MiB in all, or by 16 KiB or one message for each journal log if that is more.
///
/// Thread: any thread, but only one at a time.
class MergedJournalReader {
public:
    /// Opens all journal logs in a directory whose topic matches `pattern`.
    ///
    /// Fails if the pattern is invalid, if the directory is missing or unreadable, if no journal log matches, or if the
    /// directory has an unreadable journal log.
    static Result<MergedJournalReader> open(const std::string& folder, std::string_view pattern = ">",
                                            const MergeOptions& options = {});
    /// Opens journal logs that list_journal() returned, from one directory or several. Each is read up to its `newest`.
    /// Their order in `logs` does not matter. Fails if one is unreadable, or is given twice.
    static Result<MergedJournalReader> open(std::vector<JournalLog> logs, const MergeOptions& options = {});

    /// Takes over the files and the position of `other`. Every call on `other` then fails.
    MergedJournalReader(MergedJournalReader&& other) noexcept;
    /// Closes this reader, and takes over the files and the position of `other`.
    MergedJournalReader& operator=(MergedJournalReader&& other) noexcept;
    /// Closes the reader's files.
    ~MergedJournalReader();

    /// Returns the next message or gap, or `end`. JournalEntry::log_index says to which of logs() it belongs. A
    /// `rewound` entry means that a crash has rolled that journal log back since it was listed. The reader then reads
    /// no more of it. There are no `restarted` entries, because the index shows where another journal log begins.
    ///
    /// Fails if the operating system returns a read error, or if a file has a newer format version. The reader then
    /// keeps its position.
    Result<JournalEntry> next();
    /// Like next(), but returns up to `messages_max` messages as arrays. It also fails if `messages_max` is 0.
    Result<JournalBatch> next_batch(std::size_t messages_max = JournalBatch::kDefaultMessages);

    /// Moves every journal log to its first message whose time is at or after `time`. If the send times of a topic
    /// decrease somewhere, there may be several such places, and the reader always chooses the same one.
    Result<void> seek(std::chrono::system_clock::time_point time);
    /// Moves every journal log to its message `number`. Messages that are no longer kept are returned as gaps.
    Result<void> seek(std::uint64_t number);

    /// See JournalReader::report_ingest_events().
    Result<void> report_ingest_events();
    /// See JournalReader::report_feed_events().
    Result<void> report_feed_events();

    /// The journal logs, sorted by topic, publisher and age.
    [[nodiscard]] const std::vector<JournalLog>& logs() const;

private:
    explicit MergedJournalReader(std::unique_ptr<detail::MergedReaderState> state);
    std::unique_ptr<detail::MergedReaderState> state_;
};

}  // namespace bowline
