#include "journal/writer.hpp"

#include <algorithm>
#include <new>
#include <utility>

#include "journal/paths.hpp"
#include "journal/segment.hpp"
#include "protocol/check.hpp"
#include "protocol/mutant.hpp"
#include "protocol/topics/frames.hpp"

namespace bowline::journal {
namespace {

constexpr std::uint64_t kFirstSegmentBytes = 65536;
constexpr std::uint64_t kSegmentGrowth = 4;
/// A batch is three pieces, and a system call takes 1,024. Split within a batch, a torn write could look like damage.
constexpr std::size_t kRunBatchesMax = 256;
/// A segment is nearly full with less than this part of it free, and less than so many bytes.
constexpr std::uint64_t kNearlyFullPart = 8;
constexpr std::uint64_t kNearlyFullBytes = std::uint64_t{1} << 20U;
constexpr std::uint64_t kIdleNs = 1'000'000'000;

Fault closed_log(const std::string& path) { return fault_at(Fault::Kind::io, path, "is closed: open it again"); }

/// Treats a lack of memory like any other temporary error. The message is short enough to need no memory itself.
template <typename Step>
Outcome<void> unless_out_of_memory(Step step) try {
    return step();
} catch (const std::bad_alloc&) {
    return Fault{Fault::Kind::busy, "out of memory"};
}

/// On a full disk, the file gets a smaller size than `header` has, down to `least`. Returns its size.
Outcome<std::uint64_t> make_draft(Disk& disk, const std::string& path, SegmentHeader header, std::uint64_t least,
                                  Syncing syncing) {
    for (;; header.bytes = std::max(least, header.bytes / kSegmentGrowth)) {
        const auto file = disk.open(path, Disk::Mode::create);
        BOWLINE_TRY(file);
        const auto allocated = (*file)->allocate(header.bytes);
        if (allocated.is(Fault::Kind::full) && header.bytes > least) {
            continue;
        }
        BOWLINE_TRY(allocated);
        const auto encoded = encode(header);
        const Bytes piece = encoded;
        BOWLINE_TRY((*file)->write(0, {&piece, 1}));
        BOWLINE_TRY(syncing == Syncing::alone ? (*file)->sync() : Outcome<void>());
        return header.bytes;
    }
}

}  // namespace

std::uint64_t WriterOptions::segment_bytes_max() const {
    const std::uint64_t most = std::min(segment_bytes, kSegmentBytesMax);
    return retain_bytes == 0 ? most : std::min(most, std::max(retain_bytes / 4, kFirstSegmentBytes));
}

std::uint64_t WriterOptions::segment_bytes_after(std::uint64_t used_bytes) const {
    return std::min(segment_bytes_max(), std::max(kFirstSegmentBytes, used_bytes * kSegmentGrowth));
}

Writer::Writer(Folder& folder, WriterOptions options, HeadFile head_file, Head head)
    : folder_(folder),
      options_(std::move(options)),
      head_file_(std::move(head_file)),
      head_(std::move(head)),
      end_(head_.next),
      written_{head_.end.offset, head_.next, head_.end.time_ns},
      synced_(written_),
      retention_(options_.retain_bytes, options_.retain_age_ns) {}

WriterFigures Writer::figures() const {
    WriterFigures figures = figures_;
    figures.first = head_.first;
    figures.segments = head_.newest + 1 - head_.oldest;
    figures.bytes = head_.total_bytes - head_.retired_bytes;
    figures.last_time_ns = written_.time_ns;
    return figures;
}

void Writer::append(std::uint64_t first, std::uint64_t count, Bytes records, std::uint64_t time_ns) {
    BOWLINE_CHECK(first >= end_ && count > 0 && !records.empty() && records.size() <= kBatchBytesMax);
    BOWLINE_DCHECK(bytes_of_records(records, count) == records.size());
    skip_to(first);
    queue_.push_back({.first = first, .count = count, .time_ns = time_ns, .records = records});
    end_ = first + count;
}

void Writer::skip_to(std::uint64_t number) {
    if (number > end_) {
        queue_.push_back({.first = end_, .count = number - end_, .time_ns = 0, .records = {}});
        end_ = number;
    }
}

Outcome<void> Writer::note(Outcome<void> outcome) {
    if (outcome.may_pass() && !(outcome.is(Fault::Kind::full) ? protocol::mutated("store_full_is_final")
                                                              : protocol::mutated("r21_busy_is_final"))) {
        release_files();
    } else if (!outcome && !protocol::mutated("store_sync_retried")) {
        fault_ = outcome.fault();
        close_files();
        claim_.reset();
    }
    return outcome;
}

Outcome<void> Writer::create() {
    unfinished_.creation = true;
    Disk& disk = folder_.disk();
    // Names that differ only in case are created under one temporary name, possibly by two threads.
    const auto turn = folder_.claim(folder_.path() + '/' + log_stem(head_.name));
    if (!turn) {
        return fault_at(Fault::Kind::busy, path(), "must wait until a log with a similar name has been created");
    }
    const auto earlier_attempt = disk.examine(head_path(path(), 0));
    if (earlier_attempt.is(Fault::Kind::absent)) {
        const Outcome<HeadFile> created = HeadFile::create(disk, folder_.path(), head_);
        folder_.listing().add(path());
        BOWLINE_TRY(created);
    } else {
        BOWLINE_TRY(earlier_attempt);
        BOWLINE_TRY(disk.sync_folder(folder_.path()));
    }
    folder_.note_created(path());
    unfinished_.creation = false;
    return {};
}

Outcome<void> Writer::finish() {
    if (unfinished_.creation) {
        BOWLINE_TRY(create());
    }
    if (unfinished_.seal) {
        BOWLINE_TRY(seal(written_.offset));
    }
    if (unfinished_.head) {
        BOWLINE_TRY(sync_written());
        BOWLINE_TRY(store_head());
    }
    return unfinished_.trim ? trim() : Outcome<void>();
}

Outcome<void> Writer::write() {
    Outcome<void> outcome =
        unless_out_of_memory([this] { return fault_ ? Outcome<void>(*fault_) : note(write_queue()); });
    queue_.clear();
    end_ = written_.number;
    close_unsynced_files();
    if (segment_ && !seat_) {
        BOWLINE_TRY(sync());
        close_files();
    }
    return outcome;
}

void Writer::close_unsynced_files() {
    if (segment_ && !seat_ && is_on_locked_file_system_) {
        needs_file_system_sync_ = written_.offset != synced_.offset;
        close_files();
    }
}

bool Writer::needs_preparing(std::uint64_t bytes, bool has_send_times) const {
    return unfinished_.creation || (has_send_times && !head_.has_send_times) ||
           (bytes != 0 && (head_.is_sealed || written_.offset + bytes > head_.newest_bytes));
}

bool Writer::will_outgrow_segment() const {
    return !head_.is_sealed && written_.offset > head_.newest_bytes / 2 &&
           head_.newest_bytes < options_.segment_bytes_max();
}

bool Writer::should_roll_early(bool also_if_sealed) const {
    const std::uint64_t bytes = head_.newest_bytes;
    // One empty segment never follows another, so an idle log does not grow.
    const bool is_due = head_.is_sealed ? also_if_sealed && (head_.newest == 0 ? options_.is_recorder
                                                                               : written_.offset > kSegmentHeaderBytes)
                                        : written_.offset + std::min(bytes / kNearlyFullPart, kNearlyFullBytes) > bytes;
    // After a batch that needed a longer segment, the next one may need that too.
    return is_due && !fault_ && head_.is_open && !unfinished_.creation && bytes <= options_.segment_bytes_max() &&
           (options_.retain_bytes == 0 ||
            bytes + options_.segment_bytes_after(written_.offset) <= options_.retain_bytes);
}

Outcome<void> Writer::roll_early(std::uint64_t now_ns, bool has_send_times) {
    BOWLINE_TRY(write());
    if (!head_.is_open) {
        return closed_log(path());
    }
    const std::uint64_t bytes = std::max(options_.segment_bytes_after(written_.offset), 2 * kSegmentHeaderBytes);
    Outcome<void> outcome = unless_out_of_memory([&]() -> Outcome<void> {
        BOWLINE_TRY(note(check_newest()));
        return note(roll(bytes - kSegmentHeaderBytes, 0, has_send_times));
    });
    if (written_.offset == kSegmentHeaderBytes) {
        newest_since_ns_ = now_ns;
    }
    return outcome;
}

Outcome<void> Writer::admit_send_times() {
    if (!head_.has_send_times &&
        std::ranges::any_of(queue_, [](const Queued& batch) { return has_stamped_record(batch.records); })) {
        head_.has_send_times = unfinished_.head = true;
    }
    return finish();
}

Outcome<void> Writer::write_queue() {
    if (!head_.is_open && !queue_.empty()) {
        return closed_log(path());
    }
    if (end_ >= protocol::topics::kNumberLimit) {
        return fault_at(Fault::Kind::io, path(), "has run out of numbers: move that folder away to begin a new log");
    }
    if (!queue_.empty()) {
        BOWLINE_TRY(check_newest());
    }
    BOWLINE_TRY(admit_send_times());
    BOWLINE_TRY(follow_clock_of_queue());
    for (std::span<Queued> rest = queue_; !rest.empty();) {
        const auto count = write_run(rest);
        BOWLINE_TRY(count);
        if (*count > 0) {
            rest = rest.subspan(*count);
        } else if (!rest.front().records.empty()) {
            std::uint64_t queued = 0;
            for (const Queued& batch : rest) {
                queued += batch_bytes(batch.records.size());
            }
            BOWLINE_TRY(roll(batch_bytes(rest.front().records.size()), queued, false));
        } else {
            // The head takes a gap for which no segment has room.
            BOWLINE_TRY(seal(written_.offset));
            written_.number += rest.front().count;
            has_unsynced_gap_ = true;
            rest = rest.subspan(1);
        }
    }
    return {};
}

Outcome<std::size_t> Writer::write_run(std::span<Queued> batches) {
    Point after = written_;
    std::size_t count = 0;
    pieces_.clear();
    for (Queued& batch : batches.first(std::min(batches.size(), kRunBatchesMax))) {
        const std::uint64_t bytes = batch_bytes(batch.records.size());
        if (head_.is_sealed || after.offset + bytes > head_.newest_bytes) {
            break;
        }
        BatchHeader header = {.length = static_cast<std::uint32_t>(batch.records.size()),
                              .epoch = epoch(),
                              .first = batch.first,
                              .count = batch.count,
                              .time_ns = std::max(after.time_ns, batch.time_ns),
                              .synced = static_cast<std::uint32_t>(synced_.offset)};
        pieces_.emplace_back(batch.header);
        if (batch.records.empty()) {
            has_unsynced_gap_ = true;
        } else {
            header.records_crc = crc32c(batch.records);
            header.blank_sectors = count_blank_sectors(batch.records, after.offset);
            pieces_.push_back(batch.records);
            pieces_.emplace_back(kBatchTrailer);
        }
        batch.header = encode(header, {head_.id, head_.salt, head_.newest, after.offset});
        if (after.offset == kSegmentHeaderBytes) {
            newest_since_ns_ = header.time_ns;
        }
        after = {after.offset + bytes, header.end(), header.time_ns};
        ++count;
    }
    if (count > 0) {
        BOWLINE_TRY(open_files());
        std::uint64_t& written_bytes = written_bytes_[head_.newest];
        // A write that fails may leave whole batches, which a reader may have seen. They are never overwritten.
        unfinished_.seal = true;
        BOWLINE_TRY(segment_->write(written_.offset, pieces_));
        unfinished_.seal = false;
        const Queued& last = batches[count - 1];
        last_header_ = WrittenHeader{after.offset - batch_bytes(last.records.size()), last.header};
        written_bytes = after.offset;
        figures_.batches += count;
        figures_.bytes_written += after.offset - written_.offset;
        ++figures_.writes;
        written_ = after;
        was_written_ = true;
    }
    return count;
}

Outcome<void> Writer::sync() {
    Outcome<void> outcome = fault_ ? Outcome<void>(*fault_) : note(sync_written());
    close_unsynced_files();
    return outcome;
}

Outcome<void> Writer::sync_written() {
    if (written_.offset != synced_.offset) {
        if (!(needs_file_system_sync_ ? protocol::mutated("r28_closed_file_synced")
                                      : protocol::mutated("store_synced_unsynced"))) {
            BOWLINE_TRY(needs_file_system_sync_ ? folder_.lock().sync_file_system() : segment_->sync());
        }
        BOWLINE_TRY(confirm_sync());
    }
    // Recovery bounds the numbers of unreadable bytes by their length, which a gap would defeat.
    if (has_unsynced_gap_) {
        BOWLINE_TRY(store_head());
    }
    note_synced();
    return {};
}

Outcome<void> Writer::confirm_sync() {
    ++figures_.syncs;
    BOWLINE_TRY(check_newest());  // R20
    BOWLINE_TRY(mark_ ? Outcome<void>() : open_files());
    // No batch vouches for the last ones. This does, as soon as the kernel writes it back, and at once after a kill.
    const auto mark = encode(Mark{head_.id, head_.newest, written_});
    const Bytes piece = mark;
    return mark_->write(0, {&piece, 1});
}

void Writer::note_synced() {
    synced_ = written_;
    needs_file_system_sync_ = false;
}

Outcome<void> Writer::store_head(Syncing syncing) {
    unfinished_.head = true;
    BOWLINE_TRY(check_ownership());
    if (unfinished_.folder_sync) {
        BOWLINE_TRY(folder_.disk().sync_folder(path()));
        unfinished_.folder_sync = false;
    }
    if (!head_.is_sealed) {
        head_.end = written_;
    }
    head_.next = written_.number;
    BOWLINE_TRY(head_file_.store(head_, syncing));
    if (syncing == Syncing::alone) {
        note_head_stored();
    }
    return {};
}

void Writer::note_head_stored() {
    stored_serial_ = head_.serial;
    has_unsynced_gap_ = unfinished_.head = false;
}

Outcome<void> Writer::seal(std::optional<std::uint64_t> used_bytes) {
    if (head_.is_sealed) {
        return {};
    }
    BOWLINE_TRY(sync_written());
    close_files();
    head_.end = written_;
    head_.is_sealed = true;
    unfinished_.seal = false;
    if (!used_bytes || *used_bytes >= head_.newest_bytes) {
        return store_head();
    }
    head_.total_bytes -= std::min(head_.newest_bytes - *used_bytes, head_.total_bytes - head_.retired_bytes);
    head_.newest_bytes = *used_bytes;
    unfinished_.trim = true;
    BOWLINE_TRY(store_head());
    return trim();
}

Outcome<void> Writer::trim() {
    const auto file = folder_.disk().open(segment_path(path(), head_.newest), Disk::Mode::write);
    BOWLINE_TRY(file);
    const auto size = (*file)->size();
    BOWLINE_TRY(size);
    if (*size > head_.newest_bytes) {
        // If the last block cannot be read, the file keeps its size. That costs only room.
        if (const auto cut = (*file)->truncate(head_.newest_bytes); !cut.is(Fault::Kind::unreadable)) {
            BOWLINE_TRY(cut);
        }
    }
    unfinished_.trim = false;
    return {};
}

Outcome<void> Writer::roll(std::uint64_t least, std::uint64_t queued, bool has_send_times) {
    // Only the newest segment is ever recovered.
    if (!protocol::mutated("store_roll_unsynced")) {
        BOWLINE_TRY(sync_written());
    }
    const auto bytes = draft_segment(least, queued, Syncing::alone);
    BOWLINE_TRY(bytes);
    BOWLINE_TRY(adopt_draft(*bytes));
    head_.has_send_times = head_.has_send_times || has_send_times;
    // Before the first batch, so that the segment cannot go missing unnoticed.
    return store_head();
}

Outcome<std::uint64_t> Writer::draft_segment(std::uint64_t least, std::uint64_t queued, Syncing syncing) {
    BOWLINE_TRY(check_ownership());
    Disk& disk = folder_.disk();
    const std::string name = segment_path(path(), head_.newest + 1);
    if (const auto other = Segment::open(disk, path(), head_, head_.newest + 1);
        !other || (other->harm() != GapCause::missing && other->harm() != GapCause::damaged)) {
        return other ? fault_at(Fault::Kind::foreign, name, "is in the way of the next segment: move it away")
                     : other.fault();
    }
    BOWLINE_TRY(head_file_.reserve(head_));

    least += kSegmentHeaderBytes;
    const std::uint64_t wanted = options_.segment_bytes_after(std::max(written_.offset, kSegmentHeaderBytes + queued));
    const SegmentHeader header = {.id = head_.id,
                                  .segment = head_.newest + 1,
                                  .epoch = epoch(),
                                  .first = written_.number,
                                  .gap_from = head_.is_sealed ? head_.end.number : written_.number,
                                  .time_before_ns = written_.time_ns,
                                  .bytes_before = head_.total_bytes,
                                  .bytes = std::max(least, wanted)};
    auto bytes = make_draft(disk, draft_path(path()), header, least, syncing);
    if (!bytes) {
        static_cast<void>(disk.remove(draft_path(path())));  // it may hold a part of the room
    }
    return bytes;
}

Outcome<void> Writer::adopt_draft(std::uint64_t bytes) {
    Disk& disk = folder_.disk();
    if (auto renamed = disk.rename(draft_path(path()), segment_path(path(), head_.newest + 1)); !renamed) {
        static_cast<void>(disk.remove(draft_path(path())));
        return renamed;
    }
    unfinished_.folder_sync = !protocol::mutated("store_folder_unsynced");
    unfinished_.seal = false;
    last_header_.reset();
    close_files();
    ++head_.newest;
    head_.is_sealed = false;
    head_.newest_bytes = bytes;
    head_.total_bytes += bytes;
    written_.offset = synced_.offset = kSegmentHeaderBytes;
    newest_since_ns_ = 0;
    unfinished_.head = true;
    return {};
}

Outcome<void> Writer::open_files() {
    if (!seat_ && !folder_.disk().is_short_of_descriptors()) {
        seat_ = folder_.take_seat();
    }
    if (!segment_) {
        auto file = folder_.disk().open(segment_path(path(), head_.newest), Disk::Mode::write);
        BOWLINE_TRY(file);
        segment_ = std::move(*file);
    }
    if (!mark_) {
        auto file = folder_.disk().open(mark_path(path()), Disk::Mode::write);
        BOWLINE_TRY(file);
        mark_ = std::move(*file);
    }
    return {};
}

void Writer::close_files() {
    segment_.reset();
    mark_.reset();
    seat_.reset();
}

void Writer::release_files() {
    if (written_.offset == synced_.offset) {
        close_files();
    }
}

void Writer::add_epoch(std::uint64_t epoch, std::uint64_t first) {
    head_.epochs.push_back({epoch, first, head_.newest + 1, head_.serial + 1});
}

Outcome<void> Writer::announce_epochs(std::vector<Epoch> epochs) {
    if (epochs == head_.announced) {
        return {};
    }
    BOWLINE_TRY(sync());
    head_.announced = std::move(epochs);
    return note(store_head());
}

Outcome<void> Writer::begin_epoch(std::uint64_t epoch, std::uint64_t first) {
    if (!head_.is_open) {
        return closed_log(path());
    }
    skip_to(first);
    BOWLINE_TRY(write());
    BOWLINE_TRY(sync());
    if (epoch == this->epoch() && first == end_ && head_.announced.empty()) {
        return {};
    }
    // One head ends the old epoch's segment and names the new epoch, as in recover(). Its serial counts both changes.
    head_.serial += head_.is_sealed ? 0U : 1U;
    add_epoch(epoch, first);
    std::vector<Epoch>& announced = head_.announced;
    announced.erase(announced.begin(),
                    !announced.empty() && announced.front().id == epoch ? announced.begin() + 1 : announced.end());
    head_.first = std::min(head_.first, first);
    head_.end.number = std::min(head_.end.number, first);
    end_ = written_.number = synced_.number = first;
    return note(head_.is_sealed ? store_head() : seal(written_.offset));
}

Outcome<void> Writer::retain(std::uint64_t now_ns, std::uint64_t keep_from, const TimeSlice& slice) {
    figures_.has_more_to_retire = false;
    if (fault_) {
        return *fault_;
    }
    if (!head_.is_open) {
        return {};
    }
    BOWLINE_TRY(note(finish()));
    if (was_written_) {
        BOWLINE_TRY(note(check_ownership()));
        was_written_ = false;
        active_ns_ = now_ns;
    }
    if (seat_ && (now_ns - active_ns_ >= kIdleNs || folder_.disk().is_short_of_descriptors())) {
        release_files();
    }
    Outcome<void> outcome = note(apply_retention(now_ns, keep_from, slice));
    close_unsynced_files();
    return outcome;
}

Outcome<void> Writer::apply_retention(std::uint64_t now_ns, std::uint64_t keep_from, const TimeSlice& slice) {
    const ClockMonitor::Status clock = folder_.clock().check();
    BOWLINE_TRY(follow_clock(now_ns, clock));
    if ((written_.offset > kSegmentHeaderBytes || newest_since_ns_ != 0) &&
        retention_.should_seal(newest_since_ns_, now_ns)) {
        BOWLINE_TRY(seal(written_.offset));
    }
    bool has_retired_all = false;
    if (!std::exchange(unfinished_.removal, false)) {
        const auto retired =
            retention_.retire(folder_.disk(), path(), head_, {now_ns, clock.trusted_ns}, keep_from, slice);
        BOWLINE_TRY(retired);
        if (head_.oldest == removed_below_) {
            return {};
        }
        has_retired_all = *retired;
        BOWLINE_TRY(sync_written());
        BOWLINE_TRY(store_head());
    }
    const auto removed = remove_retired(folder_.disk(), path(), head_, removed_below_, slice);
    BOWLINE_TRY(removed);
    figures_.segments_retired += *removed;
    unfinished_.removal = removed_below_ != head_.oldest;
    figures_.has_more_to_retire = unfinished_.removal || !has_retired_all;
    written_bytes_.erase(written_bytes_.begin(), written_bytes_.lower_bound(head_.oldest));
    return {};
}

Outcome<void> Writer::begin_closing(Syncing syncing) {
    BOWLINE_TRY(check_newest());
    BOWLINE_TRY(check_written_segments());
    unfinished_.seal = false;  // the next writer decides that
    close_files();
    head_.is_open = false;
    head_.stamp = stamp_of(folder_.disk().changed_ns(mark_path(path()), syncing));
    return {};
}

Outcome<void> Writer::close(bool has_ended, bool has_failed) {
    if (!head_.is_open && !fault_) {
        return {};
    }
    BOWLINE_TRY(write());
    BOWLINE_TRY(sync());
    BOWLINE_TRY(note(begin_closing(Syncing::alone)));
    head_.publishing.has_ended = has_ended;
    head_.publishing.has_failed = has_ended && has_failed;
    if (const auto stored = note(store_head()); !stored) {
        head_.is_open = true;
        head_.publishing.has_ended = head_.publishing.has_failed = false;
        head_.stamp = 0;
        return stored;
    }
    claim_.reset();
    return {};
}

}  // namespace bowline::journal
