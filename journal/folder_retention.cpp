#include "journal/folder_retention.hpp"

#include <algorithm>
#include <iterator>
#include <set>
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
                                 WarningSink warn, KeepFrom keep_from, std::size_t empty_logs_kept,
                                 std::size_t logs_in_memory)
    : folder_(folder),
      retain_bytes_(retain_bytes),
      retain_age_ns_(retain_age_ns),
      warn_(std::move(warn)),
      keep_from_(keep_from),
      empty_logs_kept_(empty_logs_kept),
      logs_in_memory_(logs_in_memory) {
    auto names = has_limit() ? folder_.disk().list(folder_.path()) : std::vector<std::string>();
    if (!names) {
        warn_(fmt::format("retention covers only the topics that are written: {}", names.fault().message));
        folder_.clock().start(retain_age_ns_, 0, warn_);
        return;
    }
    for (const std::string& name : *names) {
        remover_.adopt(name);
    }
    std::erase_if(*names, [](const std::string& name) { return !id_in_name(name); });
    is_newest_reported_ = names->size() <= logs_in_memory_;
    for (std::string& name : *names) {
        if (!is_newest_reported_) {
            waiting_.add(std::move(name), 0);
        } else if (const std::string path = folder_.path() + '/' + name; is_log(folder_.disk(), path)) {
            static_cast<void>(load(log_at(path)));  // apply() tries again, and reports a failure
        }
    }
    // A log that is not read now, or whose messages were never synced, tells no time.
    const bool has_logs = !logs_.empty() || !is_newest_reported_;
    folder_.clock().start(retain_age_ns_, has_logs ? std::optional(newest_ns_) : std::nullopt, warn_);
}

FolderRetention::Log& FolderRetention::log_at(const std::string& path) {
    return logs_.try_emplace(path, Log{path, Retention(retain_bytes_, retain_age_ns_)}).first->second;
}

void FolderRetention::recall_namesakes(const std::string& name) {
    for (const std::string& namesake : waiting_.take_namesakes(name)) {
        if (const std::string path = folder_.path() + '/' + namesake; is_log(folder_.disk(), path)) {
            log_at(path).is_stale = true;
        }
    }
}

std::optional<std::uint64_t> FolderRetention::may_wait_until(Logs::const_iterator log,
                                                             const ClockMonitor::Status& clock) const {
    const Log& it = log->second;
    const Head& head = *it.head;
    const bool has_work =
        it.has_more || it.remove_from != 0 || (it.had_writer && head.is_open) || head.oldest > head.newest;
    if (logs_.size() <= logs_in_memory_ || has_work || !head.clock_steps.empty() ||
        head.name.publisher == kReplicaPublisher) {
        return std::nullopt;
    }
    const auto is_namesake = [&](Logs::const_iterator other) { return other->first.starts_with(without_id(it.path)); };
    if ((log != logs_.begin() && is_namesake(std::prev(log))) ||
        (std::next(log) != logs_.end() && is_namesake(std::next(log)))) {
        return std::nullopt;
    }
    const std::uint64_t until_ns = it.retention.young_until(head, it.last_ns);
    return until_ns > clock.trusted_ns || retain_age_ns_ == 0 ? std::optional(until_ns) : std::nullopt;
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
    if (!log.had_writer) {
        const std::uint64_t batch_ns = last_time_before(*head, head->newest + 1, 0);
        newest_ns_ = std::max({newest_ns_, log.last_ns, batch_ns <= folder_.clock().check().wall_ns ? batch_ns : 0});
    }
    log.remove_from = 0;
    log.is_bare.reset();
    log.has_leftovers = head->oldest > 1 && disk.open(segment_path(log.path, head->oldest - 1), Disk::Mode::read);
    log.retention = Retention(retain_bytes_, retain_age_ns_);
    log.head = std::move(*head);
    return {};
}

bool FolderRetention::apply(const OnRemoved& on_removed) {
    const std::set<std::string> claimed = has_more() ? std::set<std::string>() : folder_.take_new_claims();
    if (!has_limit() || protocol::mutated("r21_closed_log_kept")) {
        return true;
    }
    for (const std::string& path : claimed) {
        recall_namesakes(path.substr(path.rfind('/') + 1));
        Log& log = log_at(path);
        log.had_writer = log.is_stale = true;
        log.is_foreign = false;
    }
    const TimeSlice slice(folder_.disk());
    bool has_trimmed = true;
    Outcome<void> removed;
    if (remover_.is_idle()) {
        has_trimmed = !resume_at_.empty() || trim_waiting(slice);
        has_trimmed = (waiting_.is_searching() || trim_all(slice)) && has_trimmed;
        removed = has_more() ? Outcome<void>() : choose_for_removal();
    } else {
        removed = remover_.serve(slice, [&](const std::string& path) {
            if (const auto gone = logs_.extract(path); on_removed) {
                on_removed(*gone.mapped().head);
            }
        });
    }
    if (!removed && !std::exchange(has_warned_of_removal_, true)) {
        warn_(fmt::format("retention cannot remove an empty journal log: {}", removed.fault().message));
    }
    return has_trimmed && removed;
}

Outcome<void> FolderRetention::choose_for_removal() {
    if (logs_.size() <= empty_logs_kept_) {
        return {};
    }
    const auto is_empty = [](const Log& log) { return !log.is_stale && !log.is_foreign && log.is_bare == true; };
    std::vector<std::pair<std::uint64_t, Log*>> empty;
    for (auto& [path, log] : logs_) {
        if (is_empty(log)) {
            empty.emplace_back(std::max(log.last_ns, log.head->created_ns), &log);
        }
    }
    if (empty.size() <= empty_logs_kept_) {
        return {};
    }
    std::ranges::sort(empty, {}, [](const auto& it) { return it.first; });
    empty.resize(empty.size() - empty_logs_kept_);
    // The newest log of a name goes last, and alone. Otherwise a publisher could continue an older one.
    const auto hides_another = [this](const Log& log) {
        const std::string stem = folder_.path() + '/' + log_stem(log.head->name);
        bool has_older = false;
        for (auto next = logs_.lower_bound(stem); next != logs_.end() && next->first.starts_with(stem); ++next) {
            const std::optional<Head>& other = next->second.head;
            if (&next->second != &log && (!other || other->name == log.head->name)) {
                if (other && other->created_ns > log.head->created_ns) {
                    return false;
                }
                has_older = true;
            }
        }
        return has_older;
    };
    std::set<std::string> chosen;
    for (const auto& [time_ns, log] : empty) {
        if (!hides_another(*log)) {
            chosen.insert(log->path);
            log->is_bare.reset();  // in case it stays
        }
    }
    return chosen.empty() ? Outcome<void>() : remover_.begin(std::move(chosen));
}

bool FolderRetention::trim_waiting(const TimeSlice& slice) {
    const ClockMonitor::Status clock = folder_.clock().check();
    if (clock.jumped_ns < std::exchange(jumped_ns_, clock.jumped_ns)) {
        waiting_.make_all_due();  // their timestamps may now be in the future
    }
    bool is_well = true;
    while (const std::optional<std::string> name =
               waiting_.next_due(clock.wall_ns == 0 ? 0 : clock.trusted_ns, slice)) {
        recall_namesakes(*name);
        if (auto log = logs_.find(folder_.path() + '/' + *name); log != logs_.end()) {
            is_well = visit(log, slice) && is_well;
        }
        if (slice.is_over()) {
            break;
        }
    }
    return is_well;
}

bool FolderRetention::trim_all(const TimeSlice& slice) {
    bool has_begun = false;
    bool is_well = true;
    for (auto next = logs_.lower_bound(std::exchange(resume_at_, {})); next != logs_.end();) {
        if (std::exchange(has_begun, true) && slice.is_over()) {
            resume_at_ = next->first;
            return is_well;
        }
        is_well = visit(next, slice) && is_well;
    }
    if (!std::exchange(is_newest_reported_, true)) {
        folder_.clock().report_newest(newest_ns_);
    }
    return is_well;
}

bool FolderRetention::visit(Logs::iterator& next, const TimeSlice& slice) {
    constexpr std::uint64_t kRetryAfterNs = 10'000'000'000;
    Log& log = next->second;
    const auto now_ns = [this] { return folder_.disk().read_clocks().value_or(ClockReading()).monotonic_ns; };
    Outcome<void> trimmed;
    std::optional<std::uint64_t> until_ns;
    if (!log.is_foreign && (log.retry_at_ns == 0 || log.retry_at_ns <= now_ns()) &&
        (log.is_stale || !log.is_bare.has_value())) {
        folder_.run_if_unclaimed(log.path, [&] {
            const ClockMonitor::Status clock = folder_.clock().check();
            trimmed = trim(log, clock, slice);
            until_ns = trimmed ? may_wait_until(next, clock) : std::nullopt;
        });
    }
    if (until_ns) {
        waiting_.add(log.path.substr(folder_.path().size() + 1), *until_ns);
    }
    // An operator may have removed the log.
    if (until_ns || (trimmed.is(Fault::Kind::absent) && folder_.disk().list(log.path).is(Fault::Kind::absent))) {
        next = logs_.erase(next);
        return true;
    }
    if (!trimmed && std::exchange(log.retry_at_ns, now_ns() + kRetryAfterNs) == 0) {
        warn_(fmt::format("retention cannot trim a journal log: {}", trimmed.fault().message));
    }
    if (!std::exchange(log.has_more, false) || !trimmed) {
        ++next;
    }
    return static_cast<bool>(trimmed);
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

Outcome<void> FolderRetention::trim(Log& log, const ClockMonitor::Status& clock, const TimeSlice& slice) {
    if (!log.head || log.is_stale) {
        BOWLINE_TRY(load(log));
        log.is_stale = false;
    }
    Head& head = *log.head;
    // If a Writer of this process has left the log open, it has failed. The files stay as they are for the operator.
    if (log.had_writer && head.is_open) {
        return {};
    }
    if (log.remove_from != 0) {
        log.has_more = true;
        return remove_files(log, slice);
    }
    if (head.oldest > head.newest && !log.has_leftovers) {
        const Outcome<bool> is_bare = head.name.publisher == kReplicaPublisher ? false : remover_.is_bare(log.path);
        log.is_bare = is_bare.may_pass() ? std::nullopt : std::optional(is_bare && *is_bare);
        return {};
    }
    if (retain_bytes_ != 0) {
        log.retention.set_room(room_for(log));
    }
    Disk& disk = folder_.disk();
    const RetentionTime now = {clock.wall_ns, clock.trusted_ns};
    const auto retire = [&]() -> Outcome<void> {
        const Outcome<bool> is_done = log.retention.retire(disk, log.path, head, now, log.keep_from, slice);
        BOWLINE_TRY(is_done);
        log.has_more = !*is_done;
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
        log.remove_from = oldest;
        BOWLINE_TRY(remove_files(log, slice));
    }
    log.is_stale = log.has_leftovers = false;
    return {};
}

Outcome<void> FolderRetention::remove_files(Log& log, const TimeSlice& slice) {
    BOWLINE_TRY(remove_retired(folder_.disk(), log.path, *log.head, log.remove_from, slice));
    if (log.remove_from == log.head->oldest) {
        log.remove_from = 0;
    } else {
        log.has_more = true;
    }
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
