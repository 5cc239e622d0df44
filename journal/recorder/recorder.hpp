#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "journal/clock_monitor.hpp"
#include "journal/disk.hpp"
#include "journal/fault.hpp"
#include "journal/folder.hpp"
#include "journal/folder_retention.hpp"
#include "journal/log.hpp"
#include "journal/recorder/log_copy.hpp"
#include "journal/time_slice.hpp"
#include "protocol/topics/notices.hpp"

namespace bowline::journal {

/// The decisions of a recorder (R28): when it writes and syncs, what it does on a full disk, and which messages it
/// reports as stored. Pure. JournalRecorder runs it on real files, and the simulator on a disk that fails.
///
/// Thread: one at a time. Only open(), write() and close() use the disk.
class Recorder {
public:
    /// All functions must be set.
    struct Options {
        std::uint64_t segment_bytes = 0;
        std::uint64_t retain_bytes = 0;   ///< 0: no limit
        std::uint64_t retain_age_ns = 0;  ///< 0: no limit
        bool skips_when_full = false;
        bool keeps_inventory = false;  ///< see Folder::keep_inventory()
        /// A longer delay loses nothing, because the messages that a power cut removes are fetched again.
        std::uint64_t sync_delay_ns = 100'000'000;
        /// With more topics than this, the recorder uses a WriterGroup. That also syncs other programs' files.
        std::size_t groups_above = 16;
        /// A log is closed so long after its publisher has gone down, unless its topic goes on.
        std::uint64_t absence_ns = 60'000'000'000;
        std::size_t empty_logs_kept = FolderRetention::kEmptyLogsKept;
        std::function<bool(std::string_view topic)> keeps;
        std::function<ClockReading()> read_clocks;
        std::function<std::uint64_t()> entropy;
        std::function<void(const LogName&, const std::string& why)> on_full;
        std::function<void(const LogName&, LogCopy::Range)> on_left_out;
        WarningSink on_warning;
    };
    /// The names of a publisher and of its topic.
    using Source = std::pair<std::string_view, std::string_view>;
    struct Position {
        LogName name;
        std::uint64_t epoch = 0;
        std::uint64_t next = 0;
    };

    explicit Recorder(Options options) : options_(std::move(options)) {}

    /// Locks the folder, and recovers the newest log of each topic that it keeps, unless that is closed. This must
    /// succeed before any other call. `disk` outlives the recorder.
    Outcome<void> open(Disk& disk, const std::string& path);
    /// Where each log ends.
    [[nodiscard]] std::vector<Position> positions() const;
    /// Whether the topic has a log, or has started.
    [[nodiscard]] bool knows(Source source) const { return topics_.contains(source); }

    /// See LogCopy::start(). Messages below `floor` are skipped.
    void on_started(Source source, Epoch start, std::uint64_t floor, std::vector<Epoch> epochs);
    /// `epoch` is needed if the publisher returns after its topic has been forgotten.
    void on_message(Source source, std::uint64_t number, std::optional<std::uint64_t> key, Bytes message,
                    std::optional<std::int64_t> sent_ns = std::nullopt,
                    const protocol::topics::Submission& submission = {}, const protocol::topics::Notices& notices = {},
                    std::uint64_t epoch = 0);
    /// The messages before `end` will not come.
    void on_gap(Source source, std::uint64_t end);
    /// A topic's last messages are lost. That is a gap if its log goes up to `first`, even without on_started().
    void on_lost_end(Source source, std::uint64_t first, std::uint64_t end);
    /// The topic's ingest has failed. That is stored when its log is closed.
    void on_failed(Source source);
    void on_ended(Source source);
    void on_publisher_down(std::string_view name);
    /// Ends the recording: nothing more is queued, written or reported as stored. The first fault stays.
    void fail(Fault fault);
    /// If not, the caller should take no messages, so that the backlog stays with the publishers.
    [[nodiscard]] bool has_room() const;

    /// Writes the queues, and does one other task that is due. A fault that may pass is not returned.
    Outcome<void> write();
    /// When write() has work, by the monotonic clock.
    [[nodiscard]] std::uint64_t deadline_ns() const;
    /// The positions that have become safe to report as stored since the last call.
    [[nodiscard]] std::vector<Position> take_stored();
    [[nodiscard]] bool has_stored_all() const { return unreleased_ == 0; }
    /// May be repeated after Fault::Kind::busy. Returns Fault::Kind::full if messages were left out.
    Outcome<void> close();

private:
    /// One publisher's topic.
    struct Topic {
        Position received;                 ///< `next` is 0 until the topic has started
        std::optional<LogCopy> copy = {};  ///< none if the topic is not kept
        std::uint64_t floor = 0;
        std::size_t unreleased_bytes = 0;
        bool is_unreleased = false;
        bool is_changed = false;   ///< in `changed_`
        bool is_blocking = false;  ///< in `blocking_`
        bool is_full = false;
        bool awaits_sync = false;
        std::optional<LogCopy::Range> left_out = {};  ///< not yet reported
        bool is_live = false;                         ///< it has started, and not ended
        bool is_log_removed = false;                  ///< by retention
        std::uint64_t closes_at_ns = UINT64_MAX;      ///< from then on, its log is open only to be written
    };
    struct LeftOut {
        std::uint64_t messages = 0;
        std::string why;
    };

    [[nodiscard]] bool is_recording() const { return !fault_ && !is_closed_; }
    Topic& topic_of(Source source);
    /// Null if the recording has ended. A topic that has not started ends it, unless it may have been forgotten:
    /// then it starts at `start`, if that has an id.
    Topic* started_topic(Source source, Epoch start);
    void advance(Topic& topic, std::uint64_t next);
    LogCopy& queue_of(Topic& topic);
    [[nodiscard]] bool is_stored(const Topic& topic) const;
    /// To be called whenever is_stored() may have changed.
    void note_change(Topic& topic);
    void note_if_blocking(Topic& topic);
    /// The topic's Writer, if a WriterGroup may take it.
    [[nodiscard]] Writer* member_of(const Topic& topic) const;

    /// Has a WriterGroup do whatever the queues would each need a sync for.
    void prepare_queues();
    /// After `slice`, it opens no more suspended logs.
    Outcome<void> write_queues(const TimeSlice& slice);
    Outcome<void> write_queue(Topic& topic);
    Outcome<void> leave_out_queue(Topic& topic);
    void report_left_out(Topic& topic);
    void schedule_sync(Topic& topic);
    Outcome<void> run_due_task();
    /// Syncs `topic`, and with it all other topics if a WriterGroup can do that.
    Outcome<void> sync(Topic& topic);
    /// `topic` has just left `unsynced_`.
    Outcome<void> finish_sync(Topic& topic);
    Outcome<void> retain();
    /// Closes the logs of the topics that have ended, and forgets those that have no log. Returns whether any are left.
    Outcome<bool> put_away_ended();

    Options options_;
    std::unique_ptr<Folder> folder_;
    std::optional<FolderRetention> retention_;
    std::map<Source, std::unique_ptr<Topic>> topics_;  ///< each key points into its Topic
    std::vector<Topic*> unwritten_;
    std::deque<std::pair<std::uint64_t, Topic*>> unsynced_;  ///< with the time at which each is due
    std::size_t unreleased_ = 0;                             ///< topics
    std::vector<Topic*> changed_;        ///< the unreleased topics that take_stored() has to look at
    std::vector<Topic*> blocking_;       ///< the topics whose publisher may be waiting for a sync
    std::size_t kept_ = 0;               ///< topics that have a copy
    std::uint64_t gather_until_ns_ = 0;  ///< before this, new items alone do not make write() due
    std::uint64_t group_sync_ns_ = 0;    ///< how long the last sync of a group took
    std::uint64_t retain_at_ns_ = 0;
    std::uint64_t written_at_ns_ = 0;  ///< the end of the last attempt to write the queues
    std::size_t queued_bytes_ = 0;     ///< since that attempt
    bool has_new_items_ = false;       ///< since that attempt
    bool has_made_room_ = false;       ///< retention has run in that attempt
    bool is_held_ = false;             ///< by a full disk, or by logs that are yet to be opened
    bool is_closed_ = false;
    bool has_forgotten_live_topic_ = false;
    LeftOut left_out_;
    std::optional<Fault> fault_;
};

}  // namespace bowline::journal
