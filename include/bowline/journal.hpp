#pragma once

/// @file
/// Reads a journal directory without an engine, even while a node is writing to it. Nothing in this header changes or
/// locks the directory.

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "bowline/result.hpp"

namespace bowline {

namespace detail {
struct JournalReaderState;
struct TimelineState;
}  // namespace detail

/// One epoch of a journal log. An epoch ends only when the publisher crashes.
struct JournalEpoch {
    std::uint64_t epoch = 0;  ///< the value that Message::epoch() returns
    std::uint64_t first = 1;  ///< the epoch's first sequence number, even if that message is no longer kept
};

/// A journal log: the messages that a journal stores for one topic of one publisher. A recorder starts a new journal
/// log when the publisher's sequence numbers start over.
struct JournalLog {
    /// The state of a journal log.
    enum class State : std::uint8_t {
        closed,      ///< its last writer shut down cleanly
        writing,     ///< it is open, and a process has locked the directory
        crashed,     ///< its writer ended without closing it; the next writer recovers it
        unreadable,  ///< it cannot be read; only `path` and `error` are set
    };

    std::string publisher = {};                              ///< the name of the publishing node
    std::string topic = {};                                  ///< the topic's name
    std::uint64_t id = 0;                                    ///< distinguishes journal logs with the same name
    State state = State::closed;                             ///< the state of the journal log
    std::uint64_t oldest = 1;                                ///< the sequence number of the oldest stored message
    std::uint64_t newest = 0;                                ///< the last sequence number; below `oldest` if empty
    std::uint64_t synced = 0;                                ///< messages up to this one survive a power failure
    std::chrono::system_clock::time_point oldest_time = {};  ///< when the oldest message was journaled; zero if empty
    std::chrono::system_clock::time_point newest_time = {};  ///< when the newest message was journaled; zero if empty
    std::uint64_t bytes = 0;                                 ///< the size of its files, including reserved space
    std::vector<JournalEpoch> epochs = {};                   ///< its epochs, oldest first
    std::string path = {};                                   ///< the directory that contains its files
    std::string error = {};                                  ///< what is wrong, where, and what to do; usually empty
};
/// The enumerator's name, such as "writing".
const char* to_string(JournalLog::State state);

/// Lists the journal logs in a directory, sorted by topic, publisher and age. Fails if the directory is missing or
/// unreadable. Any thread.
Result<std::vector<JournalLog>> list_journal(const std::string& folder);

/// The result of JournalReader::next() and MergedJournalReader::next().
struct [[gnu::abi_tag("v2")]] JournalEntry {
    /// The type of an entry.
    enum class Kind : std::uint8_t {
        end,      ///< there are no more messages for now; `number` is the next sequence number
        message,  ///< message `number`, whose checksum has been verified
        gap,      ///< messages `number` to `last` cannot be read; `cause` says why
        /// A crash rolled back messages `number` to `last` after you read them. Their sequence numbers will be reused.
        rewound,
        /// The journal log has ended with message `last`, because the publisher's sequence numbers started over. The
        /// reader continues with message `number` of the recorder's next journal log.
        restarted,
        /// The topic's ingest has missed the exchange's numbers `number` to `last`. Only after report_ingest_events().
        ingest_gap,
        /// The exchange's numbers begin anew with `number`, after `last`. Only after report_ingest_events().
        ingest_restarted,
        /// This and the next two are the events of the same names, with `number` as their `first`. They come only after
        /// report_feed_events().
        feed_started,
        feed_overlap,     ///< see `feed_started`
        feed_incomplete,  ///< see `feed_started`
        /// The journal log ends here, and the capture that its ingest has played was incomplete. `number` and `last`
        /// are 0. Only after report_feed_events().
        ingest_failed,
    };
    /// Why messages cannot be read.
    enum class Cause : std::uint8_t {
        none,          ///< the entry is not a gap
        expired,       ///< the messages are older than the oldest one that is kept
        not_recorded,  ///< the disk was full, or a recorder missed the messages
        damaged,       ///< the stored bytes differ from those that were written
        truncated,     ///< the file that contained the messages is truncated
        missing,       ///< the file that contained the messages is missing
        foreign,       ///< that file has been replaced by an unrelated one
    };

    Kind kind = Kind::end;                            ///< the type of the entry
    Cause cause = Cause::none;                        ///< the reason for a `gap`
    std::uint64_t number = 0;                         ///< see Kind
    std::uint64_t last = 0;                           ///< the end of a range, inclusive; for a message, `number`
    std::uint64_t epoch = 0;                          ///< the epoch to which `number` belongs
    std::chrono::system_clock::time_point time = {};  ///< when the batch that contains the message was journaled
    std::optional<std::uint64_t> key = {};            ///< the message key, if the message has one
    /// The payload. It is valid until the next call on the reader, and may be unaligned.
    std::span<const std::byte> bytes = {};
    std::string_view file = {};  ///< the file that caused a gap, if any; valid as long as `bytes`
    /// When the message was sent, by the publisher's system clock, if its topic has PublishOptions::timestamps.
    std::optional<std::chrono::system_clock::time_point> send_time = {};
    std::uint32_t log_index = 0;  ///< the journal log's place in MergedJournalReader::logs(); otherwise 0

    /// In a replicated topic, who has submitted the message, as in Message::submitter(); otherwise an empty string.
    /// This and the next four functions read the reader's memory, so they need `bytes` to be valid and unchanged.
    [[nodiscard]] std::string_view submitter() const;
    /// For a service's result, the node that has sent it. The name is cut if it and the service's have more than 71
    /// characters together. It is empty for other messages, and if the leader or the recorder ran version 0.5.0.
    [[nodiscard]] std::string_view submitter_node() const;
    /// As in Message::submission_number(); 0 if there is no submitter.
    [[nodiscard]] std::uint64_t submission_number() const;
    /// As in Message::submission_time().
    [[nodiscard]] std::optional<std::chrono::system_clock::time_point> submission_time() const;
    /// As in Message::retires_key().
    [[nodiscard]] bool retires_key() const;
    /// The bytes as text.
    [[nodiscard]] std::string_view text() const {
        return {static_cast<const char*>(static_cast<const void*>(bytes.data())), bytes.size()};
    }
};
/// The enumerator's name, such as "not_recorded".
const char* to_string(JournalEntry::Cause cause);

/// The result of next_batch(): consecutive messages, as one array for each field. The arrays are valid until the next
/// call on the reader. A batch ends before any entry that is not a message, and once it has 16 MiB of payloads.
struct JournalBatch {
    static constexpr std::size_t kDefaultMessages = 8192;  ///< how many messages next_batch() returns by default
    static constexpr std::uint8_t kHasKey = 1;             ///< in `flags`: the message has a message key
    static constexpr std::uint8_t kHasSendTime = 2;        ///< in `flags`: the message's time is its send time
    static constexpr std::uint8_t kRetiresKey = 4;         ///< in `flags`: see Message::retires_key()

    /// If the batch has messages, only its `kind` is set, to `message`. Otherwise it is what next() would return.
    JournalEntry entry = {};
    std::span<const std::uint64_t> numbers = {};  ///< the sequence numbers
    /// In nanoseconds since 1970: when each message was sent, or else when it was journaled. A MergedJournalReader
    /// returns the times by which it has merged.
    std::span<const std::int64_t> times_ns = {};
    std::span<const std::uint64_t> keys = {};         ///< the message keys; 0 for a message without one
    std::span<const std::uint8_t> flags = {};         ///< kHasKey, kHasSendTime and kRetiresKey
    std::span<const std::uint32_t> log_indices = {};  ///< see JournalEntry::log_index
    /// Where each message begins in `payloads`. One more element says where the last message ends.
    std::span<const std::uint64_t> offsets = {};
    std::span<const std::byte> payloads = {};  ///< all payloads, without padding between them

    /// The number of messages.
    [[nodiscard]] std::size_t size() const { return numbers.size(); }
    /// The payload of the message at `index`, which must be below size().
    [[nodiscard]] std::span<const std::byte> payload(std::size_t index) const {
        return payloads.subspan(offsets[index], offsets[index + 1] - offsets[index]);
    }
};

/// Reads one journal log in order. It starts at the oldest message unless you call seek(). Every sequence number is
/// returned either as a message or as part of a gap. If the topic is published with Deliver::synced, the reader sees a
/// message once it is synced. Otherwise it sees a message as soon as it is written.
///
/// Thread: any thread, but only one at a time.
class JournalReader {
public:
    /// Opens the newest journal log of the given topic and publisher. You can omit `publisher` if the directory has the
    /// topic from only one publisher.
    ///
    /// If a recorder later starts another journal log for them, the reader returns a `restarted` entry at the end of
    /// the old journal log, and continues in the new one.
    ///
    /// Fails if the directory is missing or unreadable, if no journal log matches, if several publishers match, or if
    /// the journal log is unreadable.
    static Result<JournalReader> open(const std::string& folder, std::string_view topic,
                                      std::string_view publisher = {});
    /// Opens a journal log that list_journal() returned, using its `path`. The reader stays in that journal log.
    static Result<JournalReader> open(const JournalLog& log);

    /// Takes over the files and the position of `other`. Every call on `other` then fails.
    JournalReader(JournalReader&& other) noexcept;
    /// Closes this reader, and takes over the files and the position of `other`.
    JournalReader& operator=(JournalReader&& other) noexcept;
    /// Closes the reader's files.
    ~JournalReader();

    /// Returns the next message or gap. At the end of the journal log, the call waits up to `timeout` for more
    /// messages, or until a signal interrupts it. An `end` entry is not final: call again to follow a journal log that
    /// is growing.
    ///
    /// Fails if the operating system returns a read error, or if a file has a newer format version. The reader then
    /// keeps its position.
    Result<JournalEntry> next(std::chrono::nanoseconds timeout = {});
    /// Like next(), but returns up to `messages_max` messages as arrays. It waits only for the first of them. It also
    /// fails if `messages_max` is 0.
    Result<JournalBatch> next_batch(std::size_t messages_max = JournalBatch::kDefaultMessages,
                                    std::chrono::nanoseconds timeout = {});

    /// Moves to message `number`. Sequence numbers start at 1. If the message is no longer kept, next() returns a gap.
    /// If it has not been written yet, next() returns `end`.
    Result<void> seek(std::uint64_t number);
    /// Moves to the first stored message whose time is at or after `time`, or to the end if there is none. That is its
    /// send time if it has one, and otherwise the time at which it was journaled.
    Result<void> seek(std::chrono::system_clock::time_point time);

    /// From now on, the reader also returns the entries `ingest_gap` and `ingest_restarted`, at their place among the
    /// messages. Call this if you read an exchange's feed.
    Result<void> report_ingest_events();
    /// Like report_ingest_events(), and the reader also returns `feed_started`, `feed_overlap`, `feed_incomplete`
    /// and `ingest_failed`.
    Result<void> report_feed_events();

    /// Describes the journal log as it was when the reader opened it. A `restarted` entry replaces the description.
    [[nodiscard]] const JournalLog& log() const;

private:
    explicit JournalReader(std::unique_ptr<detail::JournalReaderState> state);
    std::unique_ptr<detail::JournalReaderState> state_;
};

/// Removes the jumps of the writer's system clock from the times of a journal log, so that a replay can keep the
/// original pace. If the clock was wrong only for a while, the times before and after that stay as they are.
///
/// Thread: any thread, but only one at a time.
class JournalTimeline {
public:
    /// Reads the jumps that a journal log has recorded. Fails if the journal log is unreadable.
    static Result<JournalTimeline> open(const JournalLog& log);
    /// Creates a timeline for messages that you have merged by the times of their own timelines. It only removes a
    /// pause that would end in the future.
    static Result<JournalTimeline> for_merged_logs();

    /// Takes over the timeline. `other` then returns every time unchanged.
    JournalTimeline(JournalTimeline&& other) noexcept;
    /// Takes over the timeline of `other`.
    JournalTimeline& operator=(JournalTimeline&& other) noexcept;
    /// Frees the timeline.
    ~JournalTimeline();

    /// Returns the corrected time of a message, from its `number` and `time`. Call this for each message in order,
    /// beginning anywhere in the journal log. The results never decrease.
    std::chrono::system_clock::time_point time_of(const JournalEntry& message);

private:
    explicit JournalTimeline(std::unique_ptr<detail::TimelineState> state);
    std::unique_ptr<detail::TimelineState> state_;
};

}  // namespace bowline
