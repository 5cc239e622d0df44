#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "journal/disk.hpp"
#include "topics/replicas/services/last_results.hpp"
#include "topics/replicas/words.hpp"

/// The files of a replica's snapshots (docs/reference/JOURNAL_FORMAT.md). `log` is the path of its journal log. Pure.
/// Thread: any one.
namespace bowline::topics::replicas {

/// The message after which a snapshot was taken. The greater one is the newer.
struct SnapshotId {
    std::uint64_t number = 0;  ///< 0: no snapshot
    std::uint64_t history = 0;

    std::uint64_t epoch = 0;  ///< of that message, which follows from the other two; 0: not known

    bool operator==(const SnapshotId& other) const { return number == other.number && history == other.history; }
    std::strong_ordering operator<=>(const SnapshotId& other) const {
        return number != other.number ? number <=> other.number : history <=> other.history;
    }
};

/// What version 0.5.0 does not know of a snapshot, and is therefore kept in a file beside it.
struct SnapshotNote {
    void write(WordWriter& out) const;
    /// An empty one if there is none.
    [[nodiscard]] static SnapshotNote read(WordReader& in);

    std::uint64_t epoch = 0;  ///< see SnapshotId
    std::vector<SentResult> results = {};
};

inline constexpr std::size_t kSnapshotHeaderBytes = 48;
inline constexpr std::size_t kSnapshotStateMax = std::size_t{1} << 30U;
/// So that there is one before a damaged one.
inline constexpr std::size_t kSnapshotsKept = 2;

/// What a program has saved.
struct SnapshotState {
    /// `meanwhile` is called after each MiB of the copy.
    [[nodiscard]] static SnapshotState copy_of(journal::Bytes state, const std::function<void()>& meanwhile = {});

    journal::Bytes bytes = {};
    std::shared_ptr<const void> owner = {};  ///< keeps the bytes valid and unchanged
};

/// What a file has before its state. It reads all of that for the checksum.
[[nodiscard]] std::vector<std::byte> snapshot_header(SnapshotId id, journal::Bytes state);
[[nodiscard]] bool is_sound_snapshot(journal::Bytes content, SnapshotId id);

/// The same check for a file that comes in pieces.
class SnapshotCheck {
public:
    void add(journal::Bytes piece);
    [[nodiscard]] std::uint64_t size() const { return size_; }
    [[nodiscard]] bool is_sound(SnapshotId id) const;

private:
    std::vector<std::byte> header_;
    std::uint64_t size_ = 0;
    std::uint32_t crc_ = 0;
};

/// Where a snapshot is while it is being fetched. All have one name, so crashes leave at most one.
[[nodiscard]] inline std::string fetched_snapshot_path(const std::string& log) { return log + "/snapshot.fetched.new"; }
[[nodiscard]] std::string snapshot_path(const std::string& log, SnapshotId id);
/// An empty one if its file is missing or damaged.
journal::Outcome<SnapshotNote> load_snapshot_note(journal::Disk& disk, const std::string& log, SnapshotId id);
/// Durably. Call before the snapshot gets its name.
journal::Outcome<void> store_snapshot_note(journal::Disk& disk, const std::string& log, SnapshotId id,
                                           const SnapshotNote& note);
/// With its note. That it is gone already is no fault.
journal::Outcome<void> remove_snapshot(journal::Disk& disk, const std::string& log, SnapshotId id);
/// Likewise, but the files stay under names that no replica reads.
journal::Outcome<void> set_snapshot_aside(journal::Disk& disk, const std::string& log, SnapshotId id);
[[nodiscard]] std::string path_aside(const std::string& path);
/// The newest first, without their epochs.
journal::Outcome<std::vector<SnapshotId>> list_snapshots(journal::Disk& disk, const std::string& log);
/// Reads each from the disk itself, and returns the paths of those that are damaged.
journal::Outcome<std::vector<std::string>> find_damaged_snapshots(journal::Disk& disk, const std::string& log);
/// The first message that retention has to keep, so that each of the `kept` can be used. Until there are two, the
/// topic's beginning stands in for the one before.
[[nodiscard]] std::uint64_t first_needed(std::span<const SnapshotId> kept);

/// Notes in the folder whether retention has to respect the snapshots, for the time in which no replica has it open.
journal::Outcome<void> mark_retention(journal::Disk& disk, const std::string& log, bool respects_snapshots);
/// first_needed() by that note and the files. Without the note, no message is needed.
journal::Outcome<std::uint64_t> first_needed_in(journal::Disk& disk, const std::string& log);

}  // namespace bowline::topics::replicas
