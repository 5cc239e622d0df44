#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "journal/clock_monitor.hpp"
#include "journal/disk.hpp"
#include "journal/fault.hpp"
#include "journal/folder.hpp"
#include "journal/format.hpp"
#include "journal/head_file.hpp"
#include "journal/log.hpp"
#include "journal/retention.hpp"
#include "journal/time_slice.hpp"

namespace bowline::journal {

struct WriterOptions {
    LogName name;
    /// 0: the newest log of that name, or a new one with a random id. Otherwise that very log, or a new one with this
    /// id.
    std::uint64_t id = 0;
    /// The epoch of a new log, and the one that a publisher opens if it has to. 0: a random one.
    std::uint64_t epoch = 0;
    std::uint64_t first = 1;  ///< of a new log
    /// A recorder's epochs are its publisher's: it opens none but by begin_epoch().
    bool is_recorder = false;
    /// For a recorder's new log, instead of `epoch`: the publisher's epochs, whose first numbers do not decrease. Those
    /// that begin after `first` are announced, as by Writer::announce_epochs().
    std::vector<Epoch> epochs = {};
    bool delivers_synced = false;  ///< see Reader::respect_delivery()
    std::uint64_t seed = 0;        ///< fresh entropy, for what is random
    std::uint64_t now_ns = 0;
    /// Segments begin at 64 KiB and grow to this, up to kSegmentBytesMax. A longer batch gets one that fits it.
    std::uint64_t segment_bytes = std::uint64_t{64} << 20U;
    std::uint64_t retain_bytes = 0;   ///< 0: no limit
    std::uint64_t retain_age_ns = 0;  ///< 0: no limit
    /// If a fault that may pass prevents a new log, open() succeeds, and a later call creates the files.
    bool may_create_later = false;
    /// open() leaves the files of a new log to a WriterGroup, or to the first write().
    bool creates_later = false;
    /// The caller knows that the folder has no log of this name, which spares open() a listing of all the others.
    bool is_first_of_name = false;
    /// Without a seat, write() closes its files and does not sync them. sync() then syncs the whole file system.
    bool may_sync_in_group = false;

    /// `segment_bytes`, as far as the format and `retain_bytes` allow.
    [[nodiscard]] std::uint64_t segment_bytes_max() const;
    /// The size of the segment after one of which so much is used.
    [[nodiscard]] std::uint64_t segment_bytes_after(std::uint64_t used_bytes) const;
};

/// What Writer::open() has found.
struct Recovery {
    bool is_new = false;
    bool was_unclean = false;
    bool has_new_epoch = false;   ///< of a log that is not new
    std::uint64_t cut_bytes = 0;  ///< written, never synced, and not whole
    /// Harm at the log's end. Those numbers may have been synced, so they are not used again.
    std::optional<Gap> gap;
    /// The folder has an older log that the same publisher wrote for this topic, such as a restored backup.
    bool has_unused_namesake = false;
};

struct WriterFigures {
    std::uint64_t first = 0;  ///< the oldest number that retention has left
    std::uint64_t segments = 0;
    std::uint64_t bytes = 0;  ///< of all segments, with the room that they reserve
    std::uint64_t last_time_ns = 0;
    // Since open().
    std::uint64_t batches = 0;
    std::uint64_t bytes_written = 0;
    std::uint64_t writes = 0;
    std::uint64_t syncs = 0;
    std::uint64_t segments_retired = 0;
    bool has_more_to_retire = false;  ///< the last retain() has run out of time
};

/// Appends to one log, which no other Writer gets. After a fault that may pass, the Writer is usable, and the call
/// may be repeated. Any other fault ends it: every later call returns that fault, and written() and synced() stay. It
/// also ends if another program removes or replaces its files. To destroy it without close() is an unclean end.
///
/// Thread: one at a time.
class Writer {
public:
    /// Makes the log, or recovers it; only the former needs room. All that it holds is then synced.
    static Outcome<std::unique_ptr<Writer>> open(Folder& folder, const WriterOptions& options);

    Writer(Folder& folder, WriterOptions options, HeadFile head_file, Head head);

    /// Queues a batch of `count` > 0 whole records, of at most kBatchBytesMax, whose bytes last until write(). `first`
    /// is at least end(); the numbers between are a recorded gap. An earlier time than the last counts as that.
    /// Only the first batch of a write() can go back in time, by more than kClockToleranceNs: that is a clock step.
    void append(std::uint64_t first, std::uint64_t count, Bytes records, std::uint64_t time_ns);
    /// Queues a recorded gap up to `number`, if that is beyond end(). A gap by itself never needs a new file.
    void skip_to(std::uint64_t number);
    /// Writes the queue, and empties it in any case. After a fault a part may have been written, and end() is
    /// written() again: append the rest later, or skip it.
    Outcome<void> write();
    /// Makes what is written durable. Costs nothing if it is.
    Outcome<void> sync();
    /// For a recorder: writes, syncs, and durably goes on in another epoch at `first`. Below end(), the messages from
    /// there on leave the log; beyond it, the numbers between are a recorded gap.
    Outcome<void> begin_epoch(std::uint64_t epoch, std::uint64_t first);
    /// For a recorder: durably notes the publisher's epochs that begin after end(). A publisher that takes the log over
    /// then recognizes positions in them. begin_epoch() removes the first one, or all if it begins another epoch.
    Outcome<void> announce_epochs(std::vector<Epoch> epochs);
    [[nodiscard]] std::span<const Epoch> announced_epochs() const { return head_.announced; }
    /// Removes the oldest segments while the log is too large or they are too old, but none with a number from
    /// `keep_from` on. A log that has not been written for a second gives up its descriptors. To be called often,
    /// and when the disk is full; it costs no system call if there is nothing to do.
    Outcome<void> retain(std::uint64_t now_ns, std::uint64_t keep_from = UINT64_MAX, const TimeSlice& slice = {});
    /// Writes, syncs, and marks the end as clean. A publisher must first append or skip every number that it has given
    /// out, since the next writer goes on at end() in the same epoch. After a fault that may pass it is still open.
    /// `has_ended` and `has_failed`: see Head.
    Outcome<void> close(bool has_ended = false, bool has_failed = false);
    /// Gives up the descriptors until the next write, unless something is not synced.
    void release_files();

    /// The number after the last that is queued, written, synced.
    [[nodiscard]] std::uint64_t end() const { return end_; }
    [[nodiscard]] std::uint64_t written() const { return written_.number; }
    [[nodiscard]] std::uint64_t synced() const { return synced_.number; }

    [[nodiscard]] std::uint64_t id() const { return head_.id; }
    [[nodiscard]] std::uint64_t epoch() const { return head_.epochs.back().id; }
    /// Oldest first; valid until the next call that is not const.
    [[nodiscard]] std::span<const Epoch> epochs() const { return head_.epochs; }
    /// Of the log's own folder, for Reader::open().
    [[nodiscard]] const std::string& path() const { return head_file_.path(); }
    [[nodiscard]] const Recovery& recovery() const { return recovery_; }
    [[nodiscard]] WriterFigures figures() const;
    /// What has ended it.
    [[nodiscard]] const std::optional<Fault>& fault() const { return fault_; }

    /// Whether a WriterGroup may take it: it is open, and Lock::sync_file_system() covers its files.
    [[nodiscard]] bool can_join_group() const { return is_on_locked_file_system_ && !fault_ && head_.is_open; }
    /// Whether batches of `bytes` in all would first need a sync, for a new log, segment or format version.
    [[nodiscard]] bool needs_preparing(std::uint64_t bytes, bool has_send_times) const;
    /// Whether the newest segment is more than half full, and the next one would be larger.
    [[nodiscard]] bool will_outgrow_segment() const;
    /// Whether the newest segment is nearly full, and retention would keep it beside the next one. `also_if_sealed`: a
    /// sealed segment that has batches counts as full, and so does the missing one of a recorder's new log.
    [[nodiscard]] bool should_roll_early(bool also_if_sealed) const;
    /// Starts the next segment now, so that no write() has to. If the disk has no room for its full size, the log stays
    /// as it is. `has_send_times`: the records will have timestamps.
    Outcome<void> roll_early(std::uint64_t now_ns, bool has_send_times);

private:
    friend class WriterGroup;

    struct Queued {
        std::uint64_t first = 0;
        std::uint64_t count = 0;
        std::uint64_t time_ns = 0;
        Bytes records;  ///< none: a gap
        std::array<std::byte, kBatchHeaderBytes> header = {};
    };

    // writer_clock.cpp
    Outcome<void> follow_clock_of_queue();
    /// Records a clock step, if there was one between the last batch and `time_ns`.
    Outcome<void> follow_clock(std::uint64_t time_ns, const ClockMonitor::Status& clock);

    /// Steps that were begun and have not succeeded yet. No batch is written before finish() has taken them.
    struct Unfinished {
        bool creation = false;
        bool seal = false;  ///< the newest segment must take no more batches
        bool folder_sync = false;
        bool head = false;     ///< `head_` differs from the stored head
        bool trim = false;     ///< the sealed segment still has its unused room
        bool removal = false;  ///< of the files that the stored head has retired. Only retain() takes this step
    };
    struct WrittenHeader {
        std::uint64_t offset = 0;
        std::array<std::byte, kBatchHeaderBytes> bytes = {};
    };

    // writer_checks.cpp
    /// Opens the newest segment, and checks that it has its name, its size and the last batch that was written.
    Outcome<void> check_newest();
    /// Checks that the lock, the head and the mark are still those of this Writer.
    Outcome<void> check_ownership();
    /// Checks that no segment that this Writer has written to was removed or shortened, except by retention.
    Outcome<void> check_written_segments();

    // writer_open.cpp
    Outcome<void> recover();
    Outcome<bool> can_go_on_in_newest();

    Outcome<void> note(Outcome<void> outcome);
    Outcome<void> create();
    Outcome<void> finish();
    Outcome<void> trim();
    Outcome<void> write_queue();
    Outcome<std::size_t> write_run(std::span<Queued> batches);
    Outcome<void> sync_written();
    /// What follows the sync of the newest segment.
    Outcome<void> confirm_sync();
    void note_synced();
    /// Durably raises the format version before the first record that has a timestamp.
    Outcome<void> admit_send_times();
    /// Durably ends the newest segment, and gives back the room beyond `used_bytes`.
    Outcome<void> seal(std::optional<std::uint64_t> used_bytes);
    void add_epoch(std::uint64_t epoch, std::uint64_t first);
    /// `least` and `queued`: as for draft_segment().
    Outcome<void> roll(std::uint64_t least, std::uint64_t queued, bool has_send_times);
    /// Makes the next segment under a temporary name, for at least `least` bytes of batches. Returns its size.
    Outcome<std::uint64_t> draft_segment(std::uint64_t least, std::uint64_t queued, Syncing syncing);
    /// Makes the durable draft the newest segment. The head is then unfinished.
    Outcome<void> adopt_draft(std::uint64_t bytes);
    /// With Syncing::in_group, as HeadFile::store().
    Outcome<void> store_head(Syncing syncing = Syncing::alone);
    void note_head_stored();
    /// Checks the files, and marks the head as closed without storing it.
    Outcome<void> begin_closing(Syncing syncing);
    /// For a Writer that has no seat and can join a group.
    void close_unsynced_files();
    Outcome<void> open_files();
    void close_files();
    Outcome<void> apply_retention(std::uint64_t now_ns, std::uint64_t keep_from, const TimeSlice& slice);

    Folder& folder_;
    WriterOptions options_;
    HeadFile head_file_;
    Head head_;
    Recovery recovery_;
    std::optional<Fault> fault_;
    WriterFigures figures_;
    Unfinished unfinished_;
    std::uint64_t stored_serial_ = head_.serial;  ///< of the last head that was stored completely
    std::uint64_t removed_below_ = head_.oldest;  ///< retention has removed the files of the segments before this one
    std::optional<WrittenHeader> last_header_;    ///< in the newest segment
    std::map<std::uint64_t, std::uint64_t> written_bytes_;  ///< by segment: where this Writer's batches end

    std::uint64_t end_ = 0;
    Point written_;
    Point synced_;
    std::vector<Queued> queue_;
    std::vector<Bytes> pieces_;

    Folder::Claim claim_;  ///< until it is closed or has failed
    Folder::Seat seat_;
    std::unique_ptr<File> segment_;
    std::unique_ptr<File> mark_;
    bool is_on_locked_file_system_ = false;  ///< and that can be synced; only with `may_sync_in_group`
    /// The segment was closed before its sync. A new descriptor might not report that a write has failed.
    bool needs_file_system_sync_ = false;
    bool has_unsynced_gap_ = false;
    bool was_written_ = false;     ///< since the last retain()
    std::uint64_t active_ns_ = 0;  ///< of the last retain() that found it so
    Retention retention_;
    /// The time of the newest segment's first batch. Without one: since when it has been waiting for that, or 0.
    std::uint64_t newest_since_ns_ = 0;
    /// The sum of the measured clock steps that this log has recorded, or that came before it was opened.
    std::int64_t jumped_ns_ = folder_.clock().check().jumped_ns;
};

/// The first step of recovery. Syncs what a killed writer has left of `segment` in the cache. Then drops the cache,
/// because after a failed sync it differs from the disk.
Outcome<void> make_durable(Disk& disk, const std::string& log, std::uint64_t segment);

}  // namespace bowline::journal
