#include "control/replicas/state_file.hpp"

#include <optional>
#include <span>
#include <utility>

#include "journal/format.hpp"
#include "journal/paths.hpp"
#include "protocol/mutant.hpp"
#include "protocol/random.hpp"

namespace bowline::control::replicas {

namespace {

using journal::Fault;
using journal::Outcome;

constexpr std::uint64_t kStateMagic = 0x4C50'4552'4A4C'5742;  // "BWLJREPL"
constexpr std::uint64_t kStateVersion = 1;
constexpr std::size_t kCheckedFrom = 16;
constexpr std::uint64_t kStateBytesMax = std::uint64_t{16} << 20U;

/// Returns false if the file is missing or damaged.
Outcome<bool> load_state(journal::Disk& disk, const std::string& log, OpenedCopy& copy) {
    const std::string path = log + "/replica";
    const auto file = disk.open(path, journal::Disk::Mode::read);
    if (file.is(Fault::Kind::absent) || file.is(Fault::Kind::unreadable)) {
        return false;
    }
    BOWLINE_TRY(file);
    const Outcome<std::uint64_t> size = (*file)->size();
    BOWLINE_TRY(size);
    if (*size < kCheckedFrom || *size > kStateBytesMax) {
        return false;
    }
    std::vector<std::byte> bytes(*size);
    const Outcome<std::size_t> read = (*file)->read(0, bytes, {});
    if (read.is(Fault::Kind::unreadable)) {
        return false;
    }
    BOWLINE_TRY(read);
    WordReader in(bytes);
    if (in.word() != kStateMagic || in.word() != journal::crc32c(std::span(bytes).subspan(kCheckedFrom))) {
        return false;
    }
    if (in.word() > kStateVersion) {
        return journal::fault_at(Fault::Kind::later_version, path, "was written by a later Bowline: upgrade this node");
    }
    copy.state = {in.word(), in.word(), in.word(), in.word() != 0, in.word()};
    copy.summary = Summary::read(in);
    return in.is_sound();
}

Outcome<void> write_whole(journal::Disk& disk, const std::string& path, journal::Bytes bytes) {
    const auto file = disk.open(path, journal::Disk::Mode::create);
    BOWLINE_TRY(file);
    BOWLINE_TRY((*file)->write(0, {&bytes, 1}));
    return (*file)->sync();
}

const char* loss_of(const journal::Recovery& recovery, const CopyState& state, std::uint64_t anchor) {
    if (recovery.gap) {
        return "its end is damaged";
    }
    if (state.anchor != anchor) {
        return "its folder has been restored or copied, or the attributes of its files have changed";
    }
    return recovery.was_unclean && !state.is_synced ? "it was kept in memory, and the node did not stop cleanly" : "";
}

}  // namespace

Outcome<OpenedCopy> open_copy(journaling::Journal& journal, const std::string& topic, bool is_synced,
                              std::uint64_t entropy, std::uint64_t wall_ns) {
    const auto opened = journal.open_for_replica(topic, entropy, wall_ns);
    BOWLINE_TRY(opened);
    journal::Writer& writer = *opened->lock();
    journal::Disk& disk = journal.disk();
    OpenedCopy copy{.writer = *opened, .state = {}, .summary = {}, .loss = {}};
    const Outcome<bool> is_loaded = load_state(disk, writer.path(), copy);
    BOWLINE_TRY(is_loaded);
    const std::string anchor = writer.path() + "/replica.anchor";
    if (!*is_loaded || copy.state.log != writer.id()) {
        copy.state = {};
        copy.summary = {};
        copy.loss = epochs_in(writer.epochs()).empty() ? "" : "its file `replica` is missing or damaged";
    } else if (!protocol::mutated(protocol::Mutant::r37_copy_survives)) {
        copy.loss = loss_of(writer.recovery(), copy.state, disk.changed_ns(anchor, journal::Syncing::in_group));
    }
    if (copy.state.copy == 0 || !copy.loss.empty()) {
        const std::uint64_t id = protocol::Random(~entropy).next() | 1U;
        BOWLINE_TRY(write_whole(disk, anchor, std::as_bytes(std::span(&id, 1))));
        copy.state = {.log = writer.id(), .copy = id, .anchor = disk.changed_ns(anchor, journal::Syncing::alone)};
    }
    copy.state.is_synced = is_synced;
    BOWLINE_TRY(store_state(disk, writer.path(), encode_state(copy.state, copy.summary)));
    if (const std::optional<journal::Gap>& gap = writer.recovery().gap) {  // the leader has those messages
        BOWLINE_TRY(writer.begin_epoch(journal::epoch_of(writer.epochs(), gap->first).id, gap->first));
    }
    return copy;
}

std::vector<std::byte> encode_state(const CopyState& state, const Summary& summary) {
    WordWriter out;
    for (const std::uint64_t word : {kStateMagic, std::uint64_t{0}, kStateVersion, state.log, state.copy, state.anchor,
                                     std::uint64_t{state.is_synced}, state.in_sync_among}) {
        out.add(word);
    }
    summary.write(out);
    protocol::wire::store_le64(&out.bytes[8], journal::crc32c(std::span(out.bytes).subspan(kCheckedFrom)));
    return std::move(out.bytes);
}

Outcome<void> replace_file(journal::Disk& disk, const std::string& path, journal::Bytes bytes) {
    BOWLINE_TRY(write_whole(disk, path + ".new", bytes));
    BOWLINE_TRY(disk.rename(path + ".new", path));
    return disk.sync_folder(path.substr(0, path.rfind('/')));
}

Outcome<void> store_state(journal::Disk& disk, const std::string& log, journal::Bytes encoded) {
    return replace_file(disk, log + "/replica", encoded);
}

}  // namespace bowline::control::replicas
