#include "journal/writer_group.hpp"

#include <algorithm>
#include <iterator>
#include <map>
#include <utility>

#include "journal/disk.hpp"
#include "journal/format.hpp"
#include "journal/head_file.hpp"
#include "journal/paths.hpp"
#include "protocol/mutant.hpp"

namespace bowline::journal {

void WriterGroup::step(Members& members, const std::function<Outcome<void>(Writer&)>& action) {
    std::erase_if(members, [&](Writer* writer) {
        const bool has_failed = writer->fault_ || !writer->note(action(*writer));
        writer->close_unsynced_files();
        return has_failed;
    });
}

void WriterGroup::sync_file_system(Members& members) {
    if (const Outcome<void> synced = members.empty() ? Outcome<void>() : folder_.lock().sync_file_system(); !synced) {
        step(members, [&](Writer& /*writer*/) { return Outcome<void>(synced.fault()); });
    }
}

void WriterGroup::store_heads(Members& members) {
    step(members, [](Writer& writer) { return writer.store_head(Syncing::in_group); });
    sync_file_system(members);
    step(members, [](Writer& writer) { return writer.head_file_.store_second(writer.head_); });
    sync_file_system(members);
    for (Writer* const writer : members) {
        writer->note_head_stored();
    }
}

void WriterGroup::sync_members(Members& members) {
    const auto is_unsynced = [](const Writer* writer) { return writer->written_.offset != writer->synced_.offset; };
    if (std::ranges::any_of(members, is_unsynced) && !protocol::mutated("r28_group_unsynced")) {
        sync_file_system(members);
    }
    step(members, [&](Writer& writer) { return is_unsynced(&writer) ? writer.confirm_sync() : Outcome<void>(); });
    Members with_gaps;
    std::ranges::copy_if(members, std::back_inserter(with_gaps), [](Writer* it) { return it->has_unsynced_gap_; });
    store_heads(with_gaps);
    std::erase_if(members, [](const Writer* writer) { return writer->has_unsynced_gap_; });
    for (Writer* const writer : members) {
        writer->note_synced();
    }
}

void WriterGroup::sync(std::span<Writer* const> writers) {
    Members members(writers.begin(), writers.end());
    sync_members(members);
}

void WriterGroup::create_logs(Members members) {
    Disk& disk = folder_.disk();
    std::vector<Folder::Claim> turns;
    // Names that differ only in case share a temporary name. All but the first of them are created alone, later.
    std::erase_if(members, [&](const Writer* writer) {
        if (!disk.examine(head_path(writer->path(), 0)).is(Fault::Kind::absent)) {
            return true;
        }
        auto turn = folder_.claim(folder_.path() + '/' + log_stem(writer->head_.name));
        turns.push_back(turn ? *turn : nullptr);
        return !turn;
    });
    step(members, [&](Writer& it) { return HeadFile::draft_log(disk, folder_.path(), it.head_, Syncing::in_group); });
    if (!protocol::mutated("r28_group_draft_unsynced")) {
        sync_file_system(members);
    }
    step(members, [&](Writer& writer) {
        Outcome<void> named = HeadFile::name_log(disk, folder_.path(), writer.head_);
        folder_.listing().add(writer.path());
        return named;
    });
    sync_file_system(members);
    for (Writer* const writer : members) {
        folder_.note_created(writer->path());
        writer->unfinished_.creation = false;
    }
}

WriterGroup::Members WriterGroup::add_segments(std::span<const Need> needs) {
    Members members;
    std::map<const Writer*, std::uint64_t> bytes;  // first of the batches, and then of the draft
    for (const Need& need : needs) {
        const Writer& writer = *need.writer;
        const Writer::Unfinished& unfinished = writer.unfinished_;
        // A segment of the full size gives up at most a quarter of its room. With more left, the Writer fills it first.
        const bool may_end = writer.head_.newest_bytes < writer.options_.segment_bytes_max() ||
                             writer.written_.offset > writer.head_.newest_bytes / 4 * 3;
        const bool is_due = writer.head_.is_sealed || writer.will_outgrow_segment() ||
                            (may_end && writer.needs_preparing(need.bytes, false));
        if (is_due && !unfinished.creation && !unfinished.seal && !unfinished.head && !unfinished.trim) {
            members.push_back(need.writer);
            bytes[need.writer] = need.bytes;
        }
    }
    sync_members(members);
    step(members, [&](Writer& writer) -> Outcome<void> {
        const std::uint64_t queued = std::max(bytes[&writer], writer.head_.is_sealed ? 0 : writer.head_.newest_bytes);
        const auto drafted = writer.draft_segment(batch_bytes(0), queued, Syncing::in_group);
        BOWLINE_TRY(drafted);
        bytes[&writer] = *drafted;
        return {};
    });
    sync_file_system(members);
    step(members, [&](Writer& writer) { return writer.adopt_draft(bytes[&writer]); });
    sync_file_system(members);
    for (Writer* const writer : members) {
        writer->unfinished_.folder_sync = false;
    }
    return members;
}

void WriterGroup::prepare(std::span<const Need> needs) {
    Members unborn;
    for (const Need& need : needs) {
        if (need.writer->unfinished_.creation) {
            unborn.push_back(need.writer);
        }
    }
    create_logs(std::move(unborn));
    Members changed = add_segments(needs);
    for (const Need& need : needs) {
        Writer& writer = *need.writer;
        if (need.has_send_times && !writer.head_.has_send_times && !writer.unfinished_.creation) {
            writer.head_.has_send_times = true;
            if (!std::exchange(writer.unfinished_.head, true)) {
                changed.push_back(&writer);
            }
        }
    }
    sync_members(changed);  // a head vouches for all that is written
    store_heads(changed);
}

void WriterGroup::close(std::span<Writer* const> writers) {
    Members members(writers.begin(), writers.end());
    std::erase_if(members, [](Writer* writer) { return !writer->write(); });
    sync_members(members);
    step(members, [](Writer& writer) { return writer.begin_closing(Syncing::in_group); });
    const Members closing = members;
    store_heads(members);
    for (Writer* const writer : closing) {
        if (writer->unfinished_.head || writer->fault_) {
            writer->head_.is_open = true;
            writer->head_.stamp = 0;
        } else {
            writer->claim_.reset();
        }
    }
}

}  // namespace bowline::journal
