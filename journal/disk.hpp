#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "journal/fault.hpp"

namespace bowline::journal {

using Bytes = std::span<const std::byte>;

/// The unit in which a file becomes unreadable: one page of the kernel's cache.
inline constexpr std::size_t kBlockBytes = 4096;

struct FileStatus {
    std::uint64_t device = 0;
    std::uint64_t inode = 0;
    std::uint64_t bytes = 0;
    bool is_folder = false;

    /// Reliable only while one of the two files is open, because inodes are reused.
    [[nodiscard]] bool is_same_file(const FileStatus& other) const {
        return device == other.device && inode == other.inode;
    }
};

/// An open file. It stays readable after its name is removed. Thread: one at a time.
class File {
public:
    virtual ~File() = default;

    /// Fills `into` and then `rest`, in one system call. Returns the bytes read: fewer only at the file's end.
    virtual Outcome<std::size_t> read(std::uint64_t offset, std::span<std::byte> into, std::span<std::byte> rest) = 0;
    /// Writes all pieces, one behind the other. After a fault any part of them may have been written.
    virtual Outcome<void> write(std::uint64_t offset, std::span<const Bytes> pieces) = 0;
    /// Makes content and size durable. After a fault, what was written may be readable and still never become durable.
    virtual Outcome<void> sync() = 0;
    /// Reserves room for the first `bytes`. What is added reads as zeros.
    virtual Outcome<void> allocate(std::uint64_t bytes) = 0;
    virtual Outcome<void> truncate(std::uint64_t bytes) = 0;
    virtual Outcome<std::uint64_t> size() = 0;
    virtual Outcome<FileStatus> examine() = 0;
    /// An offset from which on there are only zeros. It need not be the least.
    virtual Outcome<std::uint64_t> zeros_from() = 0;
    /// Has later reads come from the disk itself, except those of bytes that are not synced. Needs no right to write.
    virtual void drop_cache() = 0;
};

/// Held until it is destroyed, or its process ends.
class Lock {
public:
    virtual ~Lock() = default;

    /// The status of the locked file, even if its name was removed.
    virtual Outcome<FileStatus> examine() = 0;
    /// Whether sync_file_system() makes data as durable as File::sync() does, and reports every failure.
    virtual bool can_sync_file_system() = 0;
    /// Makes all files and names on the locked file's file system durable, also those that are not open. It fails if
    /// any write there has failed since the lock was taken, and from then on.
    virtual Outcome<void> sync_file_system() = 0;
};

/// Who makes a change durable.
enum class Syncing : std::uint8_t {
    alone,     ///< the call that makes it
    in_group,  ///< a later Lock::sync_file_system()
};

/// Two clocks of a machine, read at the same moment.
struct ClockReading {
    std::uint64_t monotonic_ns = 0;  ///< since any origin; nobody can set this clock
    std::uint64_t wall_ns = 0;       ///< the system clock, since 1970
};

/// Runs tasks that wait for the disk, and do not depend on each other. This one runs them in order, on the calling
/// thread. Another may run them at the same time, so that their syncs overlap. Thread: one.
class TaskRunner {
public:
    using Task = std::function<void(std::size_t)>;

    virtual ~TaskRunner() = default;

    /// Calls `task` for each index below `count`, and returns when no call is running any more. If a call throws, so
    /// does this, and others may have been left out.
    virtual void run(std::size_t count, const Task& task) {
        for (std::size_t index = 0; index != count; ++index) {
            task(index);
        }
    }
};

/// All that the journal needs of a file system. A new or changed name is durable once its folder is synced.
///
/// Thread: PosixDisk, any; the simulated one, one.
class Disk {
public:
    enum class Mode : std::uint8_t {
        read,
        write,   ///< and read
        create,  ///< and write. A file of that name is emptied
    };

    virtual ~Disk() = default;

    virtual Outcome<std::unique_ptr<File>> open(const std::string& path, Mode mode) = 0;
    /// Needs no descriptor.
    virtual Outcome<FileStatus> examine(const std::string& path) = 0;
    /// Whether the process is so near its limit that the journal should keep no file open between calls.
    virtual bool is_short_of_descriptors() = 0;
    /// The names in a folder, sorted.
    virtual Outcome<std::vector<std::string>> list(const std::string& folder) = 0;
    /// Its parent must exist. That it exists itself is no fault.
    virtual Outcome<void> make_folder(const std::string& folder) = 0;
    virtual Outcome<void> sync_folder(const std::string& folder) = 0;
    /// Of a file or a folder, within one folder; atomic.
    virtual Outcome<void> rename(const std::string& from, const std::string& to) = 0;
    /// Of a file or an empty folder.
    virtual Outcome<void> remove(const std::string& path) = 0;
    /// Makes the file if need be. Fault::Kind::locked if anybody holds it, also in this process.
    virtual Outcome<std::unique_ptr<Lock>> lock(const std::string& path) = 0;
    /// Takes nothing, and needs no right to write.
    virtual bool is_locked(const std::string& path) = 0;
    /// When the file last changed, by a clock that no copy can carry over. Makes that time durable. 0: unknown.
    virtual std::uint64_t changed_ns(const std::string& path, Syncing syncing) = 0;
    /// When the file was made. Unlike changed_ns(), a new owner, mode or name leaves that as it is. 0: unknown.
    virtual std::uint64_t created_ns(const std::string& path) = 0;
    /// The clocks of the machine that uses the disk. Without them, the journal takes every timestamp as it is.
    virtual std::optional<ClockReading> read_clocks() { return std::nullopt; }
    /// The disk outlives it.
    virtual std::unique_ptr<TaskRunner> make_task_runner() { return std::make_unique<TaskRunner>(); }

    /// How often a Segment has treated a read error as damage. If this grows, a second read may give another result.
    std::atomic<std::uint64_t> read_errors = 0;
};

}  // namespace bowline::journal
