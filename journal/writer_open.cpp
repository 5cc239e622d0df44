// How a Writer finds, makes or recovers its log.
#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "journal/disk.hpp"
#include "journal/fault.hpp"
#include "journal/folder.hpp"
#include "journal/format.hpp"
#include "journal/head_file.hpp"
#include "journal/listing.hpp"
#include "journal/log.hpp"
#include "journal/paths.hpp"
#include "journal/retention.hpp"
#include "journal/segment.hpp"
#include "journal/tail.hpp"
#include "journal/writer.hpp"
#include "protocol/mutant.hpp"
#include "protocol/random.hpp"
#include "protocol/topics/frames.hpp"

namespace bowline::journal {
namespace {

struct Namesakes {
    std::optional<std::string> chosen;
    std::uint64_t newest_created_ns = 0;
    std::uint64_t published = 0;  ///< how many of them a publisher has written last
};

Outcome<Namesakes> find_namesakes(Folder& folder, const WriterOptions& options) {
    const auto names = folder.listing().find(log_stem(options.name));
    BOWLINE_TRY(names);
    Namesakes found;
    for (const std::string& name : *names) {
        const std::string path = folder.path() + '/' + name;
        if (!is_log(folder.disk(), path)) {
            continue;
        }
        const auto head = HeadFile(folder.disk(), path).load();
        const bool is_asked_for = options.id != 0 && id_in_name(name) == options.id;
        if (!head && !head.may_pass() && options.id != 0 && !is_asked_for) {
            continue;
        }
        // One that cannot be read may be the one: to begin anew beside it would use its numbers again.
        BOWLINE_TRY(head);
        if (is_asked_for && (head->id != options.id || head->name != options.name)) {
            return fault_at(Fault::Kind::foreign, path, "holds another log than its name says: move it away");
        }
        if (head->name == options.name) {
            if (is_asked_for || (options.id == 0 && head->created_ns >= found.newest_created_ns)) {
                found.chosen = path;
            }
            found.published += head->is_recorded ? 0U : 1U;
            found.newest_created_ns = std::max(found.newest_created_ns, head->created_ns);
        }
    }
    return found;
}

/// `wish`, unless that is 0 or one of the log's.
std::uint64_t unused_epoch(const Head& head, std::uint64_t wish, protocol::Random& random) {
    while (wish == 0 || end_of_epoch(head.epochs, wish)) {
        wish = random.next();
    }
    return wish;
}

Head new_head(const WriterOptions& options, std::uint64_t created_ns) {
    protocol::Random random(options.seed);
    Head head;
    head.is_open = true;
    head.is_recorded = options.is_recorder;
    head.publishing.delivers_synced = options.delivers_synced;
    head.id = options.id != 0 ? options.id : std::max<std::uint64_t>(random.next(), 1);
    head.serial = 1;
    // Not the generator's next value, which the id would betray.
    head.salt = protocol::Random(options.seed ^ created_ns ^ 0x73616C74U).next();
    head.created_ns = created_ns;
    head.first = head.next = head.end.number = options.first;
    head.name = options.name;
    for (const Epoch& epoch : options.epochs) {
        if (head.epochs.empty() || epoch.first <= options.first) {
            head.serial = head.epochs.size() + 1;
            head.epochs.push_back({epoch.id, std::min(epoch.first, options.first), 1, head.serial});
        } else {
            head.announced.push_back(epoch);
        }
    }
    if (head.epochs.empty()) {
        head.epochs.push_back({unused_epoch(head, options.epoch, random), options.first, 1, 1});
    }
    return head;
}

}  // namespace

Outcome<void> make_durable(Disk& disk, const std::string& log, std::uint64_t segment) {
    const auto file = disk.open(segment_path(log, segment), Disk::Mode::write);
    if (file.is(Fault::Kind::absent) || file.is(Fault::Kind::unreadable) ||
        protocol::mutated("store_recovery_unsynced")) {
        return {};
    }
    BOWLINE_TRY(file);
    BOWLINE_TRY((*file)->sync());
    if (!protocol::mutated("store_cache_believed")) {
        (*file)->drop_cache();
    }
    return {};
}

Outcome<std::unique_ptr<Writer>> Writer::open(Folder& folder, const WriterOptions& options) {
    const Folder::Claim pin = folder.pin(options.name);
    const auto namesakes = options.is_first_of_name ? Namesakes() : find_namesakes(folder, options);
    BOWLINE_TRY(namesakes);
    const bool may_group = options.may_sync_in_group && folder.lock().can_sync_file_system();
    if (!namesakes->chosen) {
        if (options.first >= protocol::topics::kNumberLimit) {
            return fault_at(Fault::Kind::io, folder.path(), "cannot begin a log at a number of 2^63 or more");
        }
        Head head = new_head(options, std::max(options.now_ns, namesakes->newest_created_ns + 1));
        HeadFile file(folder.disk(), log_path(folder.path(), head.name, head.id));
        auto claim = folder.claim(file.path());
        BOWLINE_TRY(claim);
        auto writer = std::make_unique<Writer>(folder, options, std::move(file), std::move(head));
        writer->claim_ = std::move(*claim);
        writer->recovery_.is_new = true;
        writer->is_on_locked_file_system_ = may_group;
        if (options.creates_later) {
            writer->unfinished_.creation = true;
        } else if (const auto made = writer->create(); !made.may_pass() || !options.may_create_later) {
            BOWLINE_TRY(made);
        }
        return writer;
    }
    auto claim = folder.claim(*namesakes->chosen);
    BOWLINE_TRY(claim);
    HeadFile file(folder.disk(), *namesakes->chosen);
    BOWLINE_TRY(file.prepare());
    auto head = file.load();
    BOWLINE_TRY(head);
    BOWLINE_TRY(adopt_segments(folder.disk(), file.path(), *head));
    auto writer = std::make_unique<Writer>(folder, options, std::move(file), std::move(*head));
    writer->claim_ = std::move(*claim);
    writer->recovery_.has_unused_namesake = namesakes->published > 1;
    if (may_group) {  // a log's folder may be a mount point or a symbolic link
        const auto log = folder.disk().examine(writer->path());
        const auto lock = folder.lock().examine();
        writer->is_on_locked_file_system_ = log && lock && log->device == lock->device;
    }
    BOWLINE_TRY(writer->recover());
    return writer;
}

Outcome<bool> Writer::can_go_on_in_newest() {
    auto segment = Segment::open(folder_.disk(), path(), head_, head_.newest);
    BOWLINE_TRY(segment);
    if (segment->harm()) {
        return false;
    }
    const auto after = segment->probe(head_.end.offset);
    BOWLINE_TRY(after);
    if (after->shape == Shape::whole) {
        head_.is_open = true;  // the head is older than the segment, as in a copy of a folder that was being written
        return false;
    }
    const auto first = segment->probe(kSegmentHeaderBytes);
    BOWLINE_TRY(first);
    newest_since_ns_ = head_.end.offset == kSegmentHeaderBytes ? options_.now_ns : first->header.time_ns;
    if (segment->has_read_error()) {
        return false;
    }
    const auto file = folder_.disk().open(segment_path(path(), head_.newest), Disk::Mode::write);
    BOWLINE_TRY(file);
    const auto size = (*file)->size();
    BOWLINE_TRY(size);
    // A copy may have holes where the original had room.
    return *size == head_.newest_bytes && static_cast<bool>((*file)->allocate(*size));
}

Outcome<void> Writer::recover() {
    Disk& disk = folder_.disk();
    bool goes_on = false;
    if (!head_.is_open && !head_.is_sealed) {
        const auto can = can_go_on_in_newest();
        BOWLINE_TRY(can);
        goes_on = *can;
    }
    recovery_.was_unclean = head_.is_open;
    std::optional<std::uint64_t> used_bytes;
    if (recovery_.was_unclean) {
        BOWLINE_TRY(disk.sync_folder(folder_.path()));
        BOWLINE_TRY(disk.sync_folder(path()));
        static_cast<void>(disk.remove(draft_path(path())));  // there seldom is one
    }
    if (head_.is_growing()) {
        BOWLINE_TRY(make_durable(disk, path(), head_.newest));
        const auto tail = find_tail(disk, path(), head_);
        BOWLINE_TRY(tail);
        written_ = synced_ = tail->end;
        end_ = tail->end.number;
        used_bytes = tail->used_bytes;
        recovery_.cut_bytes = used_bytes.value_or(tail->end.offset) - tail->end.offset;
        recovery_.gap = tail->gap;
    } else if (goes_on) {
        used_bytes = head_.end.offset;
    }
    folder_.clock().on_log_opened(written_.time_ns);
    // The original of a copy may have gone on in this epoch, and given its next numbers to other messages.
    const std::uint32_t stamp = std::exchange(head_.stamp, 0);
    const bool is_copy = stamp != 0 && stamp != stamp_of(disk.changed_ns(mark_path(path()), Syncing::alone));
    recovery_.has_new_epoch =
        !options_.is_recorder &&
        (head_.is_recorded || is_copy || (recovery_.was_unclean && !protocol::mutated("store_epoch_kept")));
    if (recovery_.has_new_epoch) {
        // A position in an epoch that the recorder has not reached is valid up to the end of the recording.
        for (const Epoch& epoch : std::exchange(head_.announced, {})) {
            add_epoch(epoch.id, end_);
        }
        protocol::Random random(options_.seed);
        add_epoch(unused_epoch(head_, options_.epoch, random), end_);
    }
    head_.is_open = true;
    head_.publishing.has_ended = head_.publishing.has_failed = false;
    head_.is_recorded = options_.is_recorder;
    head_.publishing.delivers_synced = options_.delivers_synced;
    // A segment is never written again after an unclean end: whatever lies behind the cut stays, and stays dead.
    const bool must_seal = !head_.is_sealed && (!goes_on || recovery_.has_new_epoch);
    BOWLINE_TRY(must_seal ? seal(used_bytes) : store_head());
    if (head_.oldest > 1) {
        BOWLINE_TRY(remove_retired(disk, path(), head_));
    }
    return {};
}

}  // namespace bowline::journal
