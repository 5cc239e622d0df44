#include "journal/listing.hpp"

#include <algorithm>
#include <array>
#include <cstddef>
#include <tuple>
#include <utility>

#include "journal/clock_steps.hpp"
#include "journal/format.hpp"
#include "journal/head_file.hpp"
#include "journal/inventory.hpp"
#include "journal/log_view.hpp"
#include "journal/paths.hpp"
#include "journal/reader.hpp"
#include "journal/segment.hpp"
#include "journal/tail.hpp"
#include "protocol/topics/notices.hpp"

namespace bowline::journal {
namespace {

bool is_replicas_file(std::string_view name) {
    name.remove_suffix(name.ends_with(".new") ? 4 : 0);
    return name == "replica" || name == "replica.anchor" || name == "replica.commit" || name.starts_with("snapshot.") ||
           name == "replica.gap" || name == "snapshot" || name == "note" || name.starts_with("note.") ||
           patch_in_name(name);
}

/// Moves `info.end` over the whole batches that are written and not synced.
Outcome<void> add_unsynced(Disk& disk, const LogView& view, LogInfo& info) {
    auto segment = Segment::open(disk, view.path(), view.head(), view.head().newest);
    BOWLINE_TRY(segment);
    std::vector<std::byte> records;
    for (std::uint64_t offset = view.synced().offset; !segment->harm();) {
        const auto batch = segment->probe(offset);
        BOWLINE_TRY(batch);
        if (batch->shape != Shape::whole || batch->header.first != info.end) {
            break;
        }
        records.resize(batch->header.length);
        const auto shape = segment->read_records(*batch, records);
        BOWLINE_TRY(shape);
        if (*shape != Shape::whole) {
            break;
        }
        info.end = batch->header.end();
        info.last_time_ns = batch->header.time_ns;
        offset += batch_bytes(batch->header.length);
    }
    return {};
}

Outcome<std::uint64_t> time_of_oldest_batch(Disk& disk, const LogView& view) {
    const Head& head = view.head();
    for (std::uint64_t from = head.oldest;;) {
        auto segment = first_readable(disk, view.path(), head, from, head.newest);
        BOWLINE_TRY(segment);
        if (!*segment) {
            return std::uint64_t{0};
        }
        const auto batch = (*segment)->find(kSegmentHeaderBytes, kSegmentBytesMax);
        BOWLINE_TRY(batch);
        if (*batch) {
            return (*batch)->header.time_ns;
        }
        from = (*segment)->header().segment + 1;
    }
}

std::string entry_path(const std::string& folder, const std::string& name) {
    return folder + (folder.ends_with('/') ? "" : "/") + name;
}

Outcome<void> remark_on_files(Disk& disk, const std::string& path, Verdict& verdict) {
    std::vector<std::string>& remarks = verdict.remarks;
    if (const auto mark = disk.open(mark_path(path), Disk::Mode::read)) {
        std::array<std::byte, kMarkBytes> bytes = {};
        if (const auto got = (*mark)->read(0, bytes, {}); got.is(Fault::Kind::unreadable)) {
            remarks.push_back(got.fault().message + "; the next writer replaces this file");
        }
    }
    HeadFile head_file(disk, path);
    for (const unsigned copy : {0U, 1U}) {
        // One copy is torn while it is written, and after a crash at that time.
        if (const auto head = head_file.load_copy(copy); !head && !head_file.load_copy(copy)) {
            remarks.push_back(head.fault().message + "; the other copy serves, and the next writer mends this one");
        }
    }
    const auto names = disk.list(path);
    BOWLINE_TRY(names);
    // After the listing, so that it knows every segment but one that is being made.
    const auto head = head_file.load();
    BOWLINE_TRY(head);
    for (const std::string& name : *names) {
        const std::string file = path + '/' + name;
        const auto remark = [&](const char* text) {
            remarks.push_back(fault_at(Fault::Kind::foreign, file, text).message);
        };
        if (const auto number = segment_in_name(name)) {
            const auto segment = Segment::open(disk, path, *head, *number);
            BOWLINE_TRY(segment);
            if (segment->harm() == GapCause::foreign && *number < head->oldest) {
                verdict.other_files.push_back(file);
            } else if (!segment->harm() && *number > head->newest && !head->is_open) {
                remark(
                    "is newer than the rest of this log, as after a backup was copied over a longer journal: restore "
                    "the backup into an empty folder");
            } else if (segment->harm() == GapCause::foreign || (*number > head->newest + 1)) {
                remark("is not a segment of this log: move it away");
            } else if (segment->is_mended() || (segment->harm() && segment->harm() != GapCause::missing)) {
                remark("has a damaged header: restore it from a copy");
            }
        } else if (file != head_path(path, 0) && file != head_path(path, 1) && file != mark_path(path) &&
                   file != draft_path(path) && !is_replicas_file(name)) {
            verdict.other_files.push_back(file);
        }
    }
    return {};
}

}  // namespace

bool is_log(Disk& disk, const std::string& path) {
    if (!id_in_name(path.substr(path.rfind('/') + 1))) {
        return false;
    }
    // A file can have such a name too: macOS puts `._NAME` beside each folder that it copies.
    const auto status = disk.examine(path);
    return !status || status->is_folder;
}

Outcome<std::vector<std::string>> list_other_files(Disk& disk, const std::string& folder) {
    const auto names = disk.list(folder);
    BOWLINE_TRY(names);
    std::vector<std::string> paths;
    for (const std::string& name : *names) {
        const bool is_new_log = name.ends_with(".new") && name.contains('@');
        const std::string path = folder + '/' + name;
        if (!is_new_log && path != lock_path(folder) && path != inventory_path(folder) &&
            path != discarded_path(folder) && path != replica_records_path(folder) && !is_log(disk, path)) {
            paths.push_back(entry_path(folder, name));
        }
    }
    return paths;
}

Outcome<void> check_continuable(Disk& disk, const std::string& path) {
    auto head = HeadFile(disk, path).load();
    BOWLINE_TRY(head);
    BOWLINE_TRY(adopt_segments(disk, path, *head));
    std::vector<std::string> files = {head_path(path, 0), head_path(path, 1), mark_path(path), draft_path(path)};
    if (!head->is_sealed) {
        files.push_back(segment_path(path, head->newest));
    }
    for (const std::string& name : files) {
        const auto file = disk.open(name, Disk::Mode::write);
        std::array<std::byte, 1> byte = {};
        const auto got = file ? (*file)->read(0, byte, {}) : file.fault();
        // A writer does without a file that is missing or has an unreadable block.
        if (!got.is(Fault::Kind::absent) && !(file && got.is(Fault::Kind::unreadable))) {
            BOWLINE_TRY(got);
        }
    }
    return {};
}

bool needs_no_recovery(Disk& disk, const std::string& path) {
    auto head = HeadFile(disk, path).load();
    if (!head || !adopt_segments(disk, path, *head) || head->is_open || !check_continuable(disk, path)) {
        return false;
    }
    if (head->is_sealed) {
        return true;
    }
    auto segment = Segment::open(disk, path, *head, head->newest);
    if (!segment || segment->harm()) {
        return false;
    }
    const auto after = segment->probe(head->end.offset);  // a copy can have a head that is older than its segment
    return after && after->shape != Shape::whole;
}

Outcome<LogInfo> describe(Disk& disk, const std::string& path) {
    const auto view = LogView::open(disk, path);
    BOWLINE_TRY(view);
    const Head& head = view->head();
    LogInfo info;
    info.path = path;
    info.name = head.name;
    info.id = head.id;
    info.state = view->is_crashed() ? LogState::crashed : head.is_open ? LogState::writing : LogState::closed;
    info.is_recorded = head.is_recorded;
    info.has_failed = head.publishing.has_failed;
    info.has_ended = head.publishing.has_ended;
    info.epochs = head.epochs;
    info.first = head.first;
    info.end = view->end();
    info.synced = view->is_crashed() ? view->synced().number : view->end();
    info.created_ns = head.created_ns;
    info.last_time_ns = last_time_before(head, head.newest + 1, std::max(head.end.time_ns, view->synced().time_ns));
    info.segments = head.newest + 1 - head.oldest;
    info.bytes = head.total_bytes - head.retired_bytes;
    if (head.is_growing()) {
        BOWLINE_TRY(add_unsynced(disk, *view, info));
    }
    const auto first_time = time_of_oldest_batch(disk, *view);
    BOWLINE_TRY(first_time);
    info.first_time_ns = *first_time;
    return info;
}

Outcome<std::vector<LogInfo>> list(Disk& disk, const std::string& folder) {
    const auto names = disk.list(folder);
    BOWLINE_TRY(names);
    std::vector<LogInfo> logs;
    for (const std::string& name : *names) {
        const std::string path = entry_path(folder, name);
        if (!is_log(disk, path)) {
            continue;
        }
        auto info = describe(disk, path);
        if (!info && disk.examine(path).is(Fault::Kind::absent)) {
            // Retention has just removed it, unless it is a symbolic link that leads nowhere.
            if (const auto now = disk.list(folder); now && std::ranges::count(*now, name) == 0) {
                continue;
            }
        }
        logs.push_back(info ? std::move(*info) : LogInfo());
        if (!info) {
            logs.back().path = path;
            logs.back().fault = info.fault();
        }
    }
    std::sort(logs.begin(), logs.end(), [](const LogInfo& a, const LogInfo& b) {
        return std::tie(a.name.topic, a.name.publisher, a.created_ns, a.path) <
               std::tie(b.name.topic, b.name.publisher, b.created_ns, b.path);
    });
    return logs;
}

bool Verdict::is_sound() const {
    return remarks.empty() && std::none_of(gaps.begin(), gaps.end(), [](const Gap& gap) { return is_harm(gap.cause); });
}

Outcome<std::vector<std::string>> list_log_files(Disk& disk, const std::string& path) {
    const auto names = disk.list(path);
    BOWLINE_TRY(names);
    std::vector<std::string> files = {head_path(path, 0), head_path(path, 1), mark_path(path)};
    for (const std::string& name : *names) {
        if (segment_in_name(name) || patch_in_name(name)) {
            files.push_back(entry_path(path, name));
        }
    }
    return files;
}

Outcome<std::uint64_t> drop_cache_of(Disk& disk, const std::string& path) {
    const auto file = disk.open(path, Disk::Mode::read);
    if (file.may_pass()) {
        return file.fault();
    }
    if (!file) {
        return std::uint64_t{0};
    }
    (*file)->drop_cache();
    const auto size = (*file)->size();
    return size ? *size : std::uint64_t{0};
}

namespace {

void count_notices(Bytes records, Verdict& verdict) {
    for (; !records.empty(); records = records.subspan(protocol::topics::word_of(records.data()).size())) {
        if (!protocol::topics::Notices::are_in(records.data())) {
            continue;
        }
        for (const protocol::topics::Notice& notice : protocol::topics::Notices::of(records.data())) {
            const bool is_gap = notice.kind == protocol::topics::Notice::Kind::gap;
            verdict.ingest_gaps += is_gap ? 1 : 0;
            verdict.ingest_restarts += notice.kind == protocol::topics::Notice::Kind::restart ? 1 : 0;
            verdict.ingest_missed += is_gap ? notice.last - notice.first + 1 : 0;
        }
    }
}

}  // namespace

Outcome<Verdict> verify(Disk& disk, const std::string& path, const std::function<void(std::uint64_t bytes)>& on_batch) {
    const auto files = list_log_files(disk, path);
    BOWLINE_TRY(files);
    for (const std::string& file : *files) {
        BOWLINE_TRY(drop_cache_of(disk, file));
    }
    const auto info = describe(disk, path);
    BOWLINE_TRY(info);
    const auto reader = Reader::open(disk, path);
    BOWLINE_TRY(reader);
    Verdict verdict;
    std::vector<std::byte> buffer;
    while ((*reader)->position() < info->end) {
        const auto item = (*reader)->next_growing(buffer);
        BOWLINE_TRY(item);
        if (item->kind == Item::Kind::batch) {
            verdict.messages += item->count;
            ++verdict.batches;
            verdict.bytes += item->records.size();
            if ((*reader)->head().has_send_times) {
                count_notices(item->records, verdict);
            }
            if (on_batch) {
                on_batch(item->records.size());
            }
        } else if (item->kind != Item::Kind::gap) {
            break;
        } else if (Gap* const last = verdict.gaps.empty() ? nullptr : &verdict.gaps.back();
                   last != nullptr && last->end == item->first && last->cause == item->cause &&
                   last->file == item->file) {
            last->end += item->count;
        } else {
            verdict.gaps.push_back({item->first, item->first + item->count, item->cause, item->file});
        }
    }
    BOWLINE_TRY(remark_on_files(disk, path, verdict));
    return verdict;
}

}  // namespace bowline::journal
