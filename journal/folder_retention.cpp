#include "journal/folder_retention.hpp"

#include <algorithm>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "journal/clock_steps.hpp"
#include "journal/disk.hpp"
#include "journal/head_file.hpp"
#include "journal/listing.hpp"
#include "journal/paths.hpp"
#include "journal/segment.hpp"
#include "journal/tail.hpp"
#include "journal/writer.hpp"
#include "protocol/mutant.hpp"
#include "protocol/printable.hpp"

namespace bowline::journal {

FolderRetention::FolderRetention(Folder& folder, std::uint64_t retain_bytes, std::uint64_t retain_age_ns,
                                 WarningSink warn, KeepFrom keep_from)
    : folder_(folder),
      retain_bytes_(retain_bytes),
      retain_age_ns_(retain_age_ns),
      warn_(std::move(warn)),
      keep_from_(keep_from) {
    const std::uint64_t wall_ns = folder_.clock().check().wall_ns;
    std::uint64_t newest_ns = 0;
    const auto names = has_limit() ? folder_.disk().list(folder_.path()) : std::vector<std::string>();
    if (!names) {
        warn_(fmt::format("retention covers only the topics that are written: {}", names.fault().message));
    }
    for (const std::string& name : names ? *names : std::vector<std::string>()) {
        if (id_in_name(name) && is_log(folder_.disk(), folder_.path() + '/' + name)) {
            Log& log = log_at(folder_.path() + '/' + name);
            static_cast<void>(load(log));  // apply() tries again, and reports a failure
            const std::uint64_t batch_ns = log.head ? last_time_before(*log.head, log.head->newest + 1, 0) : 0;
            newest_ns = std::max({newest_ns, log.last_ns, batch_ns <= wall_ns ? batch_ns : 0});
        }
    }
    folder_.clock().start(retain_age_ns_, newest_ns, warn_);
}

FolderRetention::Log& FolderRetention::log_at(const std::string& path) {
    return logs_.try_emplace(path, Log{path, Retention(retain_bytes_, retain_age_ns_)}).first->second;
}

Outcome<void> FolderRetention::load(Log& log) {
    Disk& disk = folder_.disk();
    auto head = HeadFile(disk, log.path).load();
    BOWLINE_TRY(head);
    const Outcome<Point> synced = read_synced_point(disk, log.path, *head);
    BOWLINE_TRY(synced);
    if (keep_from_ != nullptr && head->name.publisher == kReplicaPublisher) {
        const Outcome<std::uint64_t> kept = keep_from_(disk, log.path);
        BOWLINE_TRY(kept);
        log.keep_from = *kept;
    }
    log.last_ns = synced->time_ns;
    log.has_leftovers = head->oldest > 1 && disk.open(segment_path(log.path, head->oldest - 1), Disk::Mode::read);
    log.retention = Retention(retain_bytes_, retain_age_ns_);
    log.head = std::move(*head);
    return {};
}

bool FolderRetention::apply() {
    constexpr std::uint64_t kWorkNsMax = 100'000'000;
    constexpr std::uint64_t kRetryAfterNs = 10'000'000'000;
    if (!has_limit() || protocol::mutated(protocol::Mutant::r21_closed_log_kept)) {
        return true;
    }
    for (const std::string& path : folder_.take_new_claims()) {
        Log& log = log_at(path);
        log.had_writer = log.is_stale = true;
        log.is_foreign = false;
    }
    const auto monotonic_ns = [this] { return folder_.disk().read_clocks().value_or(ClockReading()).monotonic_ns; };
    const std::uint64_t began_ns = monotonic_ns();
    bool is_well = true;
    for (auto next = logs_.lower_bound(std::exchange(resume_at_, {})); next != logs_.end();) {
        Log& log = next->second;
        if (monotonic_ns() - began_ns > kWorkNsMax) {
            resume_at_ = log.path;
            break;
        }
        Outcome<void> trimmed;
        if (!log.is_foreign && log.retry_at_ns <= began_ns) {
            folder_.run_if_unclaimed(log.path, [&] { trimmed = trim(log, folder_.clock().check()); });
        }
        if (trimmed.is(Fault::Kind::absent) && folder_.disk().list(log.path).is(Fault::Kind::absent)) {
            next = logs_.erase(next);  // an operator has removed the log
            continue;
        }
        if (!trimmed) {
            is_well = false;
            if (std::exchange(log.retry_at_ns, began_ns + kRetryAfterNs) == 0) {
                warn_(fmt::format("retention cannot trim a journal log: {}", trimmed.fault().message));
            }
        }
        ++next;
    }
    return is_well;
}

std::optional<std::uint64_t> FolderRetention::room_for(const Log& log) {
    std::optional<std::uint64_t> room;
    const std::string stem = folder_.path() + '/' + log_stem(log.head->name);
    for (auto next = logs_.lower_bound(stem); next != logs_.end() && next->first.starts_with(stem); ++next) {
        Log& other = next->second;
        if (&other != &log && other.is_stale &&
            !(other.head && HeadFile(folder_.disk(), other.path).is_still(other.head->serial)) && !load(other)) {
            continue;
        }
        if (other.head && other.head->name == log.head->name && other.head->created_ns > log.head->created_ns) {
            const std::uint64_t left = room.value_or(retain_bytes_);
            room = left - std::min(left, other.head->total_bytes - other.head->retired_bytes);
        }
    }
    return room;
}

Outcome<void> FolderRetention::trim(Log& log, const ClockMonitor::Status& clock) {
    if (!log.head || log.is_stale) {
        BOWLINE_TRY(load(log));
        log.is_stale = false;
    }
    Head& head = *log.head;
    // If a Writer of this process has left the log open, it has failed. The files stay as they are for the operator.
    if ((log.had_writer && head.is_open) || (head.oldest > head.newest && !log.has_leftovers)) {
        return {};
    }
    if (retain_bytes_ != 0) {
        log.retention.set_room(room_for(log));
    }
    Disk& disk = folder_.disk();
    const RetentionTime now = {clock.wall_ns, clock.trusted_ns};
    const auto retire = [&]() -> Outcome<void> {
        for (bool has_retired = true; has_retired;) {
            const auto retired = log.retention.retire_one(disk, log.path, head, now, log.keep_from);
            BOWLINE_TRY(retired);
            has_retired = *retired;
        }
        return {};
    };
    const std::uint64_t oldest = head.oldest;
    log.is_stale = true;  // until `head` and the files agree again
    BOWLINE_TRY(retire());
    const bool needs_step = retain_age_ns_ != 0 && now.wall_ns != 0 && is_in_future(log.last_ns, now.wall_ns);
    const bool needs_seal = needs_step || (!head.is_sealed && log.retention.is_newest_due(head, log.last_ns, now));
    if (head.oldest != oldest || needs_seal || log.has_leftovers) {
        HeadFile file(disk, log.path);
        const auto stored = file.load();
        BOWLINE_TRY(stored);
        // The lock keeps other writers out, unless somebody has removed it or replaced the folder.
        if (stored->id != head.id || stored->serial != head.serial) {
            log.is_foreign = true;
            return fault_at(Fault::Kind::foreign, log.path,
                            "was changed by another process: restart this one if it should trim that log");
        }
        BOWLINE_TRY(file.prepare());
        BOWLINE_TRY(file.load());  // chooses the copy to overwrite first, now by what is on the disk
        if (needs_seal) {
            BOWLINE_TRY(seal(log.path, head));
            if (is_in_future(head.end.time_ns, now.wall_ns)) {
                folder_.clock().report_future(log.path, head.end.time_ns - now.wall_ns);
                add_clock_step(head, now.wall_ns, 0);
            }
            log.last_ns = head.end.time_ns;
            BOWLINE_TRY(retire());
        }
        BOWLINE_TRY(file.store(head));
        BOWLINE_TRY(remove_retired(disk, log.path, head));
    }
    log.is_stale = log.has_leftovers = false;
    return {};
}

Outcome<void> FolderRetention::seal(const std::string& path, Head& head) {
    Disk& disk = folder_.disk();
    BOWLINE_TRY(adopt_segments(disk, path, head));
    if (!head.is_open && !head.is_sealed) {
        auto segment = Segment::open(disk, path, head, head.newest);
        BOWLINE_TRY(segment);
        const auto after = segment->harm() ? Probe() : segment->probe(head.end.offset);
        BOWLINE_TRY(after);
        head.is_open = after->shape == Shape::whole;  // a copy can have a head that is older than its segment
    }
    if (head.is_growing()) {
        BOWLINE_TRY(disk.sync_folder(path));
        BOWLINE_TRY(make_durable(disk, path, head.newest));
        const auto tail = find_tail(disk, path, head);
        BOWLINE_TRY(tail);
        if (tail->gap) {
            warn_(fmt::format("the journal's {} is {}, so numbers {} to {} are skipped in case they were used",
                              protocol::printable(tail->gap->file), name_of(tail->gap->cause), tail->gap->first,
                              tail->gap->end - 1));
        }
        head.end = tail->end;
        head.next = tail->end.number;
    }
    head.is_sealed = true;
    return {};
}

}  // namespace bowline::journal
