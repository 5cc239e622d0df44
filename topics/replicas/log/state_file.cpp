#include "topics/replicas/log/state_file.hpp"

#include <algorithm>
#include <initializer_list>
#include <optional>
#include <span>
#include <utility>

#include "journal/format.hpp"
#include "journal/paths.hpp"
#include "journal/reader.hpp"
#include "journal/whole_file.hpp"
#include "protocol/mutant.hpp"
#include "protocol/random.hpp"
#include "topics/replicas/snapshots/snapshot_file.hpp"

namespace bowline::topics::replicas {

namespace {

using journal::Fault;
using journal::Outcome;

constexpr std::uint64_t kStateMagic = 0x4C50'4552'4A4C'5742;   // "BWLJREPL"
constexpr std::uint64_t kCommitMagic = 0x544D'4D43'4A4C'5742;  // "BWLJCMMT"
constexpr std::uint64_t kGapMagic = 0x5350'4147'4A4C'5742;     // "BWLJGAPS"
constexpr std::uint64_t kStateVersion = 1;
constexpr std::size_t kCheckedFrom = 16;
constexpr std::uint64_t kStateBytesMax = std::uint64_t{16} << 20U;

std::string state_path(const std::string& log) { return log + "/replica"; }
std::string anchor_path(const std::string& log) { return log + "/replica.anchor"; }
std::string gap_path(const std::string& log) { return log + "/replica.gap"; }
std::string commit_path(const std::string& log) { return log + "/replica.commit"; }

WordWriter begin_file(std::uint64_t magic, std::initializer_list<std::uint64_t> words) {
    WordWriter out;
    for (const std::uint64_t word : {magic, std::uint64_t{0}, kStateVersion}) {
        out.add(word);
    }
    std::ranges::for_each(words, [&out](std::uint64_t word) { out.add(word); });
    return out;
}

journal::Bytes end_file(WordWriter& out) {
    protocol::wire::store_le64(&out.bytes[8], journal::crc32c(std::span(out.bytes).subspan(kCheckedFrom)));
    return out.bytes;
}

/// What follows the version. Empty if the file is missing or damaged.
Outcome<std::vector<std::byte>> load_file(journal::Disk& disk, const std::string& path, std::uint64_t magic) {
    auto bytes = journal::read_whole(disk, path, kStateBytesMax);
    BOWLINE_TRY(bytes);
    WordReader in(*bytes);
    if (bytes->size() < kCheckedFrom + 8 || in.word() != magic ||
        in.word() != journal::crc32c(std::span(*bytes).subspan(kCheckedFrom))) {
        return std::vector<std::byte>();
    }
    if (in.word() > kStateVersion) {
        return journal::fault_at(Fault::Kind::later_version, path, "was written by a later Bowline: upgrade this node");
    }
    bytes->erase(bytes->begin(), bytes->begin() + kCheckedFrom + 8);
    return bytes;
}

struct StoredState {
    CopyState state;
    Summary summary;
    std::uint64_t created_ns = 0;  ///< of the file into which it was written; 0: unknown
};

/// Its log is 0 if the file is missing or damaged.
Outcome<StoredState> load_state(journal::Disk& disk, const std::string& log) {
    const auto bytes = load_file(disk, state_path(log), kStateMagic);
    BOWLINE_TRY(bytes);
    WordReader in(*bytes);
    StoredState stored{
        {in.word(), in.word(), in.word(), in.word() != 0, in.word()}, Summary::read(in), in.word_if_any()};
    stored.summary.read_results(in);
    return in.is_sound() ? std::move(stored) : StoredState();
}

Outcome<CommitPoint> load_commit_point(journal::Disk& disk, const journal::Writer& writer) {
    const auto bytes = load_file(disk, commit_path(writer.path()), kCommitMagic);
    BOWLINE_TRY(bytes);
    WordReader in(*bytes);
    return in.word() == writer.id() ? CommitPoint{in.word(), in.number(), in.word()} : CommitPoint();
}

/// A restore makes `replica` anew, or puts the content of an earlier such file into it. A new owner does neither.
const char* loss_of(journal::Disk& disk, const journal::Writer& writer, const StoredState& stored, OpenedCopy& copy) {
    const std::uint64_t created_ns = disk.created_ns(state_path(writer.path()));
    const bool knows_creation = created_ns != 0 && stored.created_ns != 0;
    const std::uint64_t anchor = disk.changed_ns(anchor_path(writer.path()), journal::Syncing::in_group);
    if (writer.recovery().gap) {
        return "its end is damaged";
    }
    if (const auto id = journal::read_whole(disk, anchor_path(writer.path()), 8);
        !id || WordReader(*id).word() != stored.state.copy) {
        return "its file `replica.anchor` is missing or damaged";
    }
    if (knows_creation && created_ns != stored.created_ns && !protocol::mutated("r37_restore_unnoticed")) {
        return "its folder has been restored or copied";
    }
    if (anchor != stored.state.anchor && !knows_creation) {
        return "its folder has been restored or copied, or the attributes of its files have changed";
    }
    if (writer.recovery().was_unclean && !stored.state.is_synced) {
        return "it was kept in memory, and the node did not stop cleanly";
    }
    copy.touched_at = anchor != stored.state.anchor ? anchor : 0;
    return "";
}

/// A snapshot proves that its messages were committed, also if a power cut has left an earlier commit point (R44).
/// Version 0.5.0 did not note its gaps, so this also looks where a program would begin to read.
Outcome<void> consider_snapshots(journal::Disk& disk, const journal::Writer& writer, std::uint64_t end,
                                 OpenedCopy& copy) {
    const Epochs epochs = epochs_in(writer.epochs());
    if (epochs.empty()) {
        return {};
    }
    const auto gap = load_file(disk, gap_path(writer.path()), kGapMagic);
    BOWLINE_TRY(gap);
    const Outcome<std::vector<SnapshotId>> ids = list_snapshots(disk, writer.path());
    BOWLINE_TRY(ids);
    copy.has_snapshots = !ids->empty();
    copy.whole_from = std::max(writer.figures().first, WordReader(*gap).number());
    std::vector<std::uint64_t> starts{writer.figures().first};
    for (const SnapshotId id : *ids) {
        const Outcome<SnapshotNote> note = load_snapshot_note(disk, writer.path(), id);
        if (note && id.number < end && survives(copy.summary.histories(), id.history, id.number) &&
            (note->epoch == 0 || contains(epochs, end, {id.history, id.number, note->epoch})) &&
            !protocol::mutated("r44_valid_by_commit_point")) {
            copy.committed = std::max(copy.committed, id.number);
        }
        starts.push_back(id.number + 1);
    }
    const auto reader = journal::Reader::open(disk, writer.path());
    BOWLINE_TRY(reader);
    std::vector<std::byte> buffer;
    for (const std::uint64_t start : starts) {
        (*reader)->seek(std::max(start, copy.whole_from));
        for (auto item = (*reader)->next_growing(buffer);
             item && item->kind == journal::Item::Kind::gap && !journal::is_harm(item->cause);
             item = (*reader)->next_growing(buffer)) {
            copy.whole_from = item->first + item->count;
        }
    }
    copy.whole_from = std::min(copy.whole_from, end);
    return {};
}

/// Needs no room, so the old id is gone even if the new one cannot be stored.
Outcome<void> remove_anchor(journal::Disk& disk, const std::string& log) {
    const Outcome<void> removed = disk.remove(anchor_path(log));
    if (removed.is(Fault::Kind::absent)) {
        return {};
    }
    BOWLINE_TRY(removed);
    return disk.sync_folder(log);
}

}  // namespace

Outcome<OpenedCopy> open_copy(journaling::Journal& journal, const std::string& topic, bool is_synced,
                              std::uint64_t entropy, std::uint64_t wall_ns) {
    const auto opened = journal.open_for_replica(topic, entropy, wall_ns);
    BOWLINE_TRY(opened);
    journal::Writer& writer = *opened->lock();
    journal::Disk& disk = journal.disk();
    Outcome<StoredState> stored = load_state(disk, writer.path());
    BOWLINE_TRY(stored);
    const Outcome<CommitPoint> point = load_commit_point(disk, writer);
    BOWLINE_TRY(point);
    const Epochs epochs = epochs_in(writer.epochs());
    const std::uint64_t end = writer.recovery().gap ? writer.recovery().gap->first : writer.end();
    OpenedCopy copy{.writer = *opened, .state = {}, .summary = {}, .loss = {}};
    if (stored->state.log != writer.id()) {
        copy.loss = epochs.empty() ? "" : "its file `replica` is missing or damaged";
    } else {
        if (!protocol::mutated("r37_copy_survives")) {
            copy.loss = loss_of(disk, writer, *stored, copy);
        }
        copy.state = stored->state;
        copy.summary = std::move(stored->summary);
    }
    if (point->history == copy.summary.history() && contains(epochs, end, *point)) {
        copy.committed = point->number;
    } else if (point->history == copy.summary.history() && copy.loss.empty()) {
        copy.loss = "it lacks messages that it has once known to be committed";
    }
    if (copy.loss.empty()) {
        copy.committed = std::max(copy.committed, std::min(copy.summary.number(), end - 1));
    }
    BOWLINE_TRY(consider_snapshots(disk, writer, end, copy));
    if (copy.state.copy == 0 || !copy.loss.empty()) {
        BOWLINE_TRY(remove_anchor(disk, writer.path()));
        copy.state = {.log = writer.id(), .copy = protocol::Random(~entropy).next() | 1U};
        copy.touched_at = 0;
    }
    const bool has_changed = std::exchange(copy.state.is_synced, is_synced) != is_synced || copy.state.anchor == 0;
    if (const std::optional<journal::Gap>& gap = writer.recovery().gap) {  // the leader has those messages
        BOWLINE_TRY(writer.begin_epoch(journal::epoch_of(writer.epochs(), gap->first).id, gap->first));
    }
    SummaryBytes summary;
    summary.assign(copy.summary);
    if (const Outcome<std::uint64_t> anchor = store_state(disk, writer, copy.state, summary); anchor.may_pass()) {
        copy.must_be_stored = has_changed;
    } else {
        BOWLINE_TRY(anchor);
        copy.state.anchor = *anchor;
    }
    return copy;
}

Outcome<std::uint64_t> store_state(journal::Disk& disk, journal::Writer& writer, CopyState state,
                                   const SummaryBytes& summary) {
    const std::string path = state_path(writer.path());
    if (state.anchor == 0) {
        BOWLINE_TRY(writer.write());  // which makes a new log
        BOWLINE_TRY(journal::write_whole(disk, anchor_path(writer.path()), std::as_bytes(std::span(&state.copy, 1))));
        state.anchor = disk.changed_ns(anchor_path(writer.path()), journal::Syncing::alone);
    }
    BOWLINE_TRY(disk.open(path + ".new", journal::Disk::Mode::create));
    WordWriter out = begin_file(
        kStateMagic, {state.log, state.copy, state.anchor, std::uint64_t{state.is_synced}, state.in_sync_among});
    const auto results = summary.out.bytes.begin() + static_cast<std::ptrdiff_t>(summary.results_at);
    out.bytes.insert(out.bytes.end(), summary.out.bytes.begin(), results);
    out.add(disk.created_ns(path + ".new"));
    out.bytes.insert(out.bytes.end(), results, summary.out.bytes.end());
    BOWLINE_TRY(journal::replace_file(disk, path, end_file(out)));
    return state.anchor;
}

Outcome<void> try_write(journal::Disk& disk, journal::Writer& writer) {
    const std::vector<std::byte> content(std::size_t{64} << 10U, std::byte{1});  // as much as a first segment
    const journal::Bytes bytes = content;
    const std::string path = state_path(writer.path()) + ".new";
    const auto file = disk.open(path, journal::Disk::Mode::create);
    BOWLINE_TRY(file);
    Outcome<void> written = (*file)->write(0, {&bytes, 1});
    static_cast<void>(disk.remove(path));  // otherwise the next store_state() replaces it
    return written;
}

Outcome<void> store_commit_point(journal::Disk& disk, const journal::Writer& writer, CommitPoint point) {
    auto file = disk.open(commit_path(writer.path()), journal::Disk::Mode::write);
    if (file.is(Fault::Kind::absent)) {
        file = disk.open(commit_path(writer.path()), journal::Disk::Mode::create);
    }
    BOWLINE_TRY(file);
    WordWriter out = begin_file(kCommitMagic, {writer.id(), point.history, point.number, point.epoch});
    const journal::Bytes bytes = end_file(out);
    return (*file)->write(0, {&bytes, 1});
}

Outcome<void> store_whole_from(journal::Disk& disk, const journal::Writer& writer, std::uint64_t number) {
    WordWriter out = begin_file(kGapMagic, {number});
    return journal::replace_file(disk, gap_path(writer.path()), end_file(out));
}

Outcome<std::uint64_t> first_unsummarized(journal::Disk& disk, const std::string& log) {
    const Outcome<StoredState> stored = load_state(disk, log);
    BOWLINE_TRY(stored);
    const Outcome<std::uint64_t> needed = first_needed_in(disk, log);
    BOWLINE_TRY(needed);
    return protocol::mutated("r38_trims_before_start") ? UINT64_MAX : std::min(stored->summary.number() + 1, *needed);
}

}  // namespace bowline::topics::replicas
