#pragma once

#include <cstdint>
#include <string>
#include <utility>

#include "journal/disk.hpp"
#include "journal/fault.hpp"
#include "journal/format.hpp"

namespace bowline::journal {

/// A log's head, in two files that are overwritten one after the other: so one is always whole, either will do, and a
/// change needs no room. It keeps no descriptor.
class HeadFile {
public:
    /// `path`: the log's own folder.
    HeadFile(Disk& disk, std::string path) : disk_(&disk), path_(std::move(path)) {}

    [[nodiscard]] Disk& disk() const { return *disk_; }
    [[nodiscard]] const std::string& path() const { return path_; }

    /// The later of the copies that are whole.
    Outcome<Head> load();
    Outcome<Head> load_copy(unsigned copy) const;
    /// Cheap. True only if no writer has acted on a later head.
    [[nodiscard]] bool is_still(std::uint64_t serial) const;

    /// For a writer, before load(): syncs what its predecessor has left, and replaces a lost or unreadable file.
    Outcome<void> prepare() const;
    /// Durably, with the next serial. It may forget epochs that nothing depends on. It may be repeated.
    /// Syncing::in_group writes only one copy: sync the file system, call store_second(), and sync it again.
    Outcome<void> store(Head& head, Syncing syncing = Syncing::alone);
    Outcome<void> store_second(const Head& head);
    /// Keeps room for epochs that begin on a full disk, as far as there is any.
    Outcome<void> reserve(const Head& head) const;

    /// Makes a log's folder with its head and mark, atomically.
    static Outcome<HeadFile> create(Disk& disk, const std::string& folder, const Head& head);
    /// The two halves of create(). The draft must be durable before it gets its name, and the name is not synced.
    static Outcome<void> draft_log(Disk& disk, const std::string& folder, const Head& head, Syncing syncing);
    static Outcome<void> name_log(Disk& disk, const std::string& folder, const Head& head);

private:
    Disk* disk_;
    std::string path_;
    unsigned worse_ = 0;  ///< the copy to be overwritten first
};

/// The furthest point of the newest segment that the head or the mark vouches for.
Outcome<Point> read_synced_point(Disk& disk, const std::string& log, const Head& head);

}  // namespace bowline::journal
