#include "topics/replicas/snapshots/snapshot_file.hpp"

#include <algorithm>
#include <charconv>
#include <functional>
#include <string_view>
#include <utility>

#include <fmt/format.h>

#include "journal/format.hpp"
#include "journal/paths.hpp"
#include "journal/whole_file.hpp"
#include "topics/replicas/words.hpp"

namespace bowline::topics::replicas {
namespace {

constexpr std::uint64_t kSnapshotMagic = 0x5041'4E53'4A4C'5742;  // "BWLJSNAP"
constexpr std::uint64_t kNoteMagic = 0x4554'4F4E'4A4C'5742;      // "BWLJNOTE"
constexpr std::uint64_t kNoteBytesMax = 65'536;
constexpr std::uint64_t kSnapshotVersion = 1;
constexpr std::size_t kSnapshotCheckedFrom = 16;

std::string retention_note_path(const std::string& log) { return log + "/snapshot.retain"; }

std::string note_path(const std::string& log, SnapshotId id) {
    return fmt::format("{}/note.{:016x}.{:016x}", log, id.history, id.number);
}

/// 0 unless the name has such digits there.
std::uint64_t sixteen_digits_at(std::string_view name, std::size_t at) {
    const std::string_view digits = name.substr(std::min(at, name.size()), 16);
    std::uint64_t number = 0;
    std::from_chars(digits.data(), digits.data() + digits.size(), number, 16);
    return number;
}

/// Stores the checksum of a file that has `start` and then `rest`.
void seal(std::span<std::byte> start, journal::Bytes rest = {}) {
    protocol::wire::store_le64(&start[8], journal::crc32c(rest, journal::crc32c(start.subspan(kSnapshotCheckedFrom))));
}

}  // namespace

SnapshotState SnapshotState::copy_of(journal::Bytes state, const std::function<void()>& meanwhile) {
    constexpr std::ptrdiff_t kStep = 1 << 20;
    const auto copy = std::make_shared<std::vector<std::byte>>();
    copy->reserve(state.size());
    for (; meanwhile && std::ssize(state) > kStep; state = state.subspan(kStep)) {
        copy->insert(copy->end(), state.begin(), state.begin() + kStep);
        meanwhile();
    }
    copy->insert(copy->end(), state.begin(), state.end());
    return {*copy, copy};
}

std::vector<std::byte> snapshot_header(SnapshotId id, journal::Bytes state) {
    WordWriter out;
    for (const std::uint64_t word :
         {kSnapshotMagic, std::uint64_t{0}, kSnapshotVersion, id.history, id.number, state.size()}) {
        out.add(word);
    }
    seal(out.bytes, state);
    return std::move(out.bytes);
}

void SnapshotCheck::add(journal::Bytes piece) {
    const auto before = [&](std::size_t offset) { return std::min(piece.size(), offset - std::min(offset, size_)); };
    const journal::Bytes of_header = piece.first(before(kSnapshotHeaderBytes));
    header_.insert(header_.end(), of_header.begin(), of_header.end());
    crc_ = journal::crc32c(piece.subspan(before(kSnapshotCheckedFrom)), crc_);
    size_ += piece.size();
}

bool SnapshotCheck::is_sound(SnapshotId id) const {
    WordReader in(header_);
    return size_ >= kSnapshotHeaderBytes && in.word() == kSnapshotMagic && in.word() == crc_ &&
           in.word() == kSnapshotVersion && in.word() == id.history && in.word() == id.number &&
           in.word() == size_ - kSnapshotHeaderBytes;
}

bool is_sound_snapshot(journal::Bytes content, SnapshotId id) {
    SnapshotCheck check;
    check.add(content);
    return check.is_sound(id);
}

std::string snapshot_path(const std::string& log, SnapshotId id) {
    return fmt::format("{}/snapshot.{:016x}.{:016x}", log, id.history, id.number);
}

void SnapshotNote::write(WordWriter& out) const {
    out.add(epoch);
    out.add(results.size());
    for (const SentResult& it : results) {
        out.add(it.service);
        out.add(it.id.epoch);
        out.add(it.id.number);
        out.add(it.history);
    }
}

SnapshotNote SnapshotNote::read(WordReader& in) {
    SnapshotNote note{.epoch = in.number()};
    for (std::uint64_t left = in.word(); left != 0 && in.is_sound(); --left) {
        note.results.push_back({in.word(), {in.number(), in.number()}, in.number()});
    }
    return in.is_sound() ? note : SnapshotNote();
}

journal::Outcome<SnapshotNote> load_snapshot_note(journal::Disk& disk, const std::string& log, SnapshotId id) {
    const auto bytes = journal::read_whole(disk, note_path(log, id), kNoteBytesMax);
    BOWLINE_TRY(bytes);
    if (const auto status = disk.examine(note_path(log, id));
        bytes->empty() && status && status->bytes - 1 < kNoteBytesMax) {
        return journal::fault_at(journal::Fault::Kind::unreadable, note_path(log, id), "cannot be read");
    }
    WordReader in(*bytes);
    in.require(bytes->size() > kSnapshotCheckedFrom && in.word() == kNoteMagic &&
               in.word() == journal::crc32c(std::span(*bytes).subspan(kSnapshotCheckedFrom)) &&
               in.word() == kSnapshotVersion && in.word() == id.history && in.word() == id.number);
    return SnapshotNote::read(in);
}

journal::Outcome<void> store_snapshot_note(journal::Disk& disk, const std::string& log, SnapshotId id,
                                           const SnapshotNote& note) {
    WordWriter out;
    for (const std::uint64_t word : {kNoteMagic, std::uint64_t{0}, kSnapshotVersion, id.history, id.number}) {
        out.add(word);
    }
    note.write(out);
    seal(out.bytes);
    const std::string draft = log + "/note.new";
    BOWLINE_TRY(journal::write_whole(disk, draft, out.bytes));
    BOWLINE_TRY(disk.rename(draft, note_path(log, id)));
    return disk.sync_folder(log);
}

journal::Outcome<void> remove_snapshot(journal::Disk& disk, const std::string& log, SnapshotId id) {
    for (const std::string& path : {snapshot_path(log, id), note_path(log, id)}) {
        if (const journal::Outcome<void> removed = disk.remove(path); !removed.is(journal::Fault::Kind::absent)) {
            BOWLINE_TRY(removed);
        }
    }
    return {};
}

std::string path_aside(const std::string& path) { return std::string(path).insert(path.rfind('/') + 1, "discarded."); }

journal::Outcome<void> set_snapshot_aside(journal::Disk& disk, const std::string& log, SnapshotId id) {
    for (const std::string& path : {snapshot_path(log, id), note_path(log, id)}) {
        if (const journal::Outcome<void> moved = disk.rename(path, path_aside(path));
            !moved.is(journal::Fault::Kind::absent)) {
            BOWLINE_TRY(moved);
        }
    }
    return disk.sync_folder(log);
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
        if (const auto file = disk.open(path, journal::Disk::Mode::read)) {
            (*file)->drop_cache();
        }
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
