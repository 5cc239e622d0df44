#include "topics/replicas/snapshots/snapshot_file.hpp"

#include <algorithm>
#include <charconv>
#include <functional>
#include <string_view>
#include <utility>

#include <fmt/format.h>

#include "journal/format.hpp"
#include "journal/whole_file.hpp"
#include "topics/replicas/words.hpp"

namespace bowline::topics::replicas {
namespace {

constexpr std::uint64_t kSnapshotMagic = 0x5041'4E53'4A4C'5742;  // "BWLJSNAP"
constexpr std::uint64_t kSnapshotVersion = 1;
constexpr std::size_t kSnapshotCheckedFrom = 16;

std::string retention_note_path(const std::string& log) { return log + "/snapshot.retain"; }

/// 0 unless the name has such digits there.
std::uint64_t sixteen_digits_at(std::string_view name, std::size_t at) {
    const std::string_view digits = name.substr(std::min(at, name.size()), 16);
    std::uint64_t number = 0;
    std::from_chars(digits.data(), digits.data() + digits.size(), number, 16);
    return number;
}

}  // namespace

std::vector<std::byte> make_snapshot(SnapshotId id, journal::Bytes state) {
    WordWriter out;
    out.bytes.reserve(kSnapshotHeaderBytes + state.size());
    for (const std::uint64_t word :
         {kSnapshotMagic, std::uint64_t{0}, kSnapshotVersion, id.history, id.number, state.size()}) {
        out.add(word);
    }
    out.bytes.insert(out.bytes.end(), state.begin(), state.end());
    return std::move(out.bytes);
}

void seal_snapshot(std::span<std::byte> content) {
    protocol::wire::store_le64(&content[8], journal::crc32c(content.subspan(kSnapshotCheckedFrom)));
}

bool is_sound_snapshot(journal::Bytes content, SnapshotId id) {
    WordReader in(content);
    return content.size() >= kSnapshotHeaderBytes && in.word() == kSnapshotMagic &&
           in.word() == journal::crc32c(content.subspan(kSnapshotCheckedFrom)) && in.word() == kSnapshotVersion &&
           in.word() == id.history && in.word() == id.number && in.word() == content.size() - kSnapshotHeaderBytes;
}

std::string snapshot_path(const std::string& log, SnapshotId id) {
    return fmt::format("{}/snapshot.{:016x}.{:016x}", log, id.history, id.number);
}

journal::Outcome<std::vector<SnapshotId>> list_snapshots(journal::Disk& disk, const std::string& log) {
    const journal::Outcome<std::vector<std::string>> names = disk.list(log);
    BOWLINE_TRY(names);
    std::vector<SnapshotId> ids;
    for (const std::string& name : *names) {
        const SnapshotId id{.number = sixteen_digits_at(name, 26), .history = sixteen_digits_at(name, 9)};
        if (id.number != 0 && snapshot_path("", id) == '/' + name) {
            ids.push_back(id);
        }
    }
    std::ranges::sort(ids, std::greater());
    return ids;
}

journal::Outcome<std::vector<std::string>> find_damaged_snapshots(journal::Disk& disk, const std::string& log) {
    const journal::Outcome<std::vector<SnapshotId>> ids = list_snapshots(disk, log);
    BOWLINE_TRY(ids);
    std::vector<std::string> damaged;
    for (const SnapshotId id : *ids) {
        std::string path = snapshot_path(log, id);
        const auto content = journal::read_whole(disk, path, kSnapshotHeaderBytes + kSnapshotStateMax);
        BOWLINE_TRY(content);
        if (!is_sound_snapshot(*content, id) && disk.examine(path)) {  // the replica may just have removed it
            damaged.push_back(std::move(path));
        }
    }
    return damaged;
}

std::uint64_t first_needed(std::span<const SnapshotId> kept) {
    return kept.size() >= kSnapshotsKept ? kept.back().number + 1 : 1;
}

journal::Outcome<void> mark_retention(journal::Disk& disk, const std::string& log, bool respects_snapshots) {
    const std::string path = retention_note_path(log);
    if (static_cast<bool>(disk.examine(path)) == respects_snapshots) {
        return {};
    }
    BOWLINE_TRY(respects_snapshots ? journal::write_whole(disk, path, {}) : disk.remove(path));
    return disk.sync_folder(log);
}

journal::Outcome<std::uint64_t> first_needed_in(journal::Disk& disk, const std::string& log) {
    const journal::Outcome<journal::FileStatus> note = disk.examine(retention_note_path(log));
    if (note.is(journal::Fault::Kind::absent)) {
        return UINT64_MAX;
    }
    BOWLINE_TRY(note);
    const journal::Outcome<std::vector<SnapshotId>> ids = list_snapshots(disk, log);
    BOWLINE_TRY(ids);
    return first_needed(*ids);
}

}  // namespace bowline::topics::replicas
