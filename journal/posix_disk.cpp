#include "journal/posix_disk.hpp"

#include <algorithm>
#include <array>
#include <atomic>
#include <cerrno>
#include <climits>
#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <ctime>
#include <span>
#include <system_error>
#include <utility>

#include <dirent.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <sys/uio.h>
#include <sys/vfs.h>
#include <unistd.h>

#include "journal/paths.hpp"
#include "journal/posix_tasks.hpp"
#include "os/descriptor.hpp"
#include "os/kernel_release.hpp"
#include "protocol/printable.hpp"

namespace bowline::journal {
namespace {

/// Whether the error usually ends without any action of this process.
bool is_temporary(int error) {
    return error == EAGAIN || error == EBUSY || error == ETXTBSY || error == ETIMEDOUT || error == ENOMEM ||
           error == ENOBUFS || error == ENOLCK || error == ENFILE;
}

Fault system_fault(const char* verb, const std::string& path, int error) {
    const auto fault = [&](Fault::Kind kind, const std::string& remedy) {
        return Fault{kind, std::string("cannot ") + verb + " the journal's " + protocol::printable(path) + ": " +
                               std::generic_category().message(error) + "; " + remedy};
    };
    switch (error) {
        case ENOSPC:
        case EDQUOT:
            return fault(Fault::Kind::full, "make room on that disk, or keep less with journal_retain_bytes");
        case EFBIG:
            return fault(Fault::Kind::full, "raise the limit on a file's size (ulimit -f)");
        case ENOENT:
            return fault(Fault::Kind::absent, "check the path");
        case EACCES:
        case EPERM:
            return fault(Fault::Kind::refused, "give this user that right, or choose another folder");
        case EROFS:
            return fault(Fault::Kind::refused, os::advice_on_disk(error).substr(2));
        case ENOTDIR:
        case EISDIR:
        case ELOOP:
        case ENAMETOOLONG:
            return fault(Fault::Kind::refused, "check the path");
        case ENFILE:
            return fault(Fault::Kind::busy, "raise the system's limit on open files (fs.file-max)");
        case EMFILE:
            return fault(Fault::Kind::busy, "raise the limit on descriptors (ulimit -n)");
        case EAGAIN:
            return fault(Fault::Kind::busy, "look in /proc/locks for a program that has a lease on the file");
        case ENOMEM:
            return fault(Fault::Kind::busy, "free some memory, or raise the limit on it");
        case EIO:
        case EBADMSG:  // file systems report a wrong checksum with this one and the next
        case EUCLEAN:
        case ENODATA:  // the block layer reports a bad medium with this one and the next
        case EILSEQ:
            return fault(Fault::Kind::unreadable, "check the disk and the kernel's log");
        default:
            return fault(is_temporary(error) ? Fault::Kind::busy : Fault::Kind::io,
                         "check the disk and the kernel's log");
    }
}

/// For an error after which written data may be lost, whatever its number.
Fault final_fault(const char* verb, const std::string& path, int error) {
    return {Fault::Kind::io, system_fault(verb, path, error).message};
}

template <typename Call>
auto without_interruption(Call call) {
    auto result = call();
    while (result < 0 && errno == EINTR) {
        result = call();
    }
    return result;
}

template <typename Call>
auto with_patience(std::chrono::milliseconds patience, Call call) {
    return repeat_while([](auto result) { return result < 0 && is_temporary(errno); }, patience,
                        [&] { return without_interruption(call); });
}

/// Examines the open file `fd`, or `path` if `fd` is AT_FDCWD. It asks for no timestamp, because Linux would then
/// have to update the inode at the next write.
Outcome<FileStatus> examine_file(int fd, const std::string& path) {
    const bool is_open = fd != AT_FDCWD;
    struct statx status {};
    if (without_interruption([&] {
            return statx(fd, is_open ? "" : path.c_str(), is_open ? AT_EMPTY_PATH : 0,
                         STATX_TYPE | STATX_INO | STATX_SIZE, &status);
        }) != 0) {
        return system_fault("examine", path, errno);
    }
    return FileStatus{makedev(status.stx_dev_major, status.stx_dev_minor), status.stx_ino, status.stx_size,
                      S_ISDIR(status.stx_mode)};
}

os::Descriptor open_descriptor(const std::string& path, int flags, std::chrono::milliseconds patience) {
    // O_NONBLOCK: a pipe in a file's place must not hang the caller.
    const int fd = with_patience(patience, [&] { return ::open(path.c_str(), flags | O_CLOEXEC | O_NONBLOCK, 0666); });
    return os::Descriptor(fd);
}

/// Beyond the limit the kernel raises SIGXFSZ, which would end the host program.
bool exceeds_file_limit(std::uint64_t bytes) {
    rlimit limit{};
    return getrlimit(RLIMIT_FSIZE, &limit) == 0 && limit.rlim_cur != RLIM_INFINITY && bytes > limit.rlim_cur;
}

/// Moves all of `pieces` with `call`, or as much as comes before the file's end. -1 and errno on failure.
template <typename Call>
ssize_t transfer(std::span<iovec> pieces, std::uint64_t offset, Call call) {
    constexpr std::size_t kPiecesMax = 1024;
    std::size_t total = 0;
    for (std::size_t done = 0;;) {
        for (; !pieces.empty() && done >= pieces.front().iov_len; pieces = pieces.subspan(1)) {
            done -= pieces.front().iov_len;
        }
        if (pieces.empty()) {
            break;
        }
        pieces.front() = {static_cast<std::byte*>(pieces.front().iov_base) + done, pieces.front().iov_len - done};
        const ssize_t moved = without_interruption([&] {
            return call(pieces.data(), static_cast<int>(std::min(pieces.size(), kPiecesMax)),
                        static_cast<off_t>(offset + total));
        });
        if (moved < 0) {
            return moved;
        }
        if (moved == 0) {
            break;
        }
        done = static_cast<std::size_t>(moved);
        total += done;
    }
    return static_cast<ssize_t>(total);
}

class PosixFile final : public File {
public:
    PosixFile(os::Descriptor fd, std::string path, std::chrono::milliseconds patience)
        : fd_(std::move(fd)), path_(std::move(path)), patience_(patience) {}

    Outcome<std::size_t> read(std::uint64_t offset, std::span<std::byte> into, std::span<std::byte> rest) override {
        std::array<iovec, 2> pieces = {{{into.data(), into.size()}, {rest.data(), rest.size()}}};
        const ssize_t got = transfer(pieces, offset, [&](const iovec* from, int count, off_t at) {
            return with_patience(patience_, [&] { return preadv(fd_.get(), from, count, at); });
        });
        if (got < 0 && (errno == EISDIR || errno == ESPIPE)) {
            return fault_at(Fault::Kind::foreign, path_, "is not a regular file: move it away");
        }
        if (got < 0) {
            return system_fault("read", path_, errno);
        }
        return static_cast<std::size_t>(got);
    }

    Outcome<void> write(std::uint64_t offset, std::span<const Bytes> pieces) override {
        pieces_.clear();
        std::size_t bytes = 0;
        for (const Bytes piece : pieces) {
            pieces_.push_back({const_cast<std::byte*>(piece.data()), piece.size()});
            bytes += piece.size();
        }
        if (exceeds_file_limit(offset + bytes)) {
            return system_fault("write", path_, EFBIG);
        }
        const ssize_t put = transfer(pieces_, offset, [&](const iovec* from, int count, off_t at) {
            return pwritev(fd_.get(), from, count, at);
        });
        if (put != static_cast<ssize_t>(bytes)) {
            const int error = put < 0 ? errno : EIO;
            const Fault fault = system_fault("write", path_, error);
            // NFS may report the loss of an earlier write here, and then leaves it out of the next sync.
            struct statfs facts {};
            const bool is_local = fstatfs(fd_.get(), &facts) == 0 && facts.f_type != NFS_SUPER_MAGIC;
            return fault.may_pass() && is_local ? fault : final_fault("write", path_, error);
        }
        return {};
    }

    Outcome<void> sync() override {
        if (without_interruption([&] { return fdatasync(fd_.get()); }) != 0) {
            sync_error_ = errno;
        }
        return sync_error_ == 0 ? Outcome<void>() : final_fault("sync", path_, sync_error_);
    }

    Outcome<void> allocate(std::uint64_t bytes) override {
        int error = exceeds_file_limit(bytes) ? EFBIG : EINTR;
        while (error == EINTR) {
            error = posix_fallocate(fd_.get(), 0, static_cast<off_t>(bytes));
        }
        if (error != 0) {
            return system_fault("reserve room for", path_, error);
        }
        return {};
    }

    Outcome<void> truncate(std::uint64_t bytes) override {
        if (without_interruption([&] { return ftruncate(fd_.get(), static_cast<off_t>(bytes)); }) != 0) {
            return system_fault("shorten", path_, errno);
        }
        return {};
    }

    Outcome<std::uint64_t> size() override {
        const auto status = examine();
        BOWLINE_TRY(status);
        return status->bytes;
    }

    Outcome<FileStatus> examine() override { return examine_file(fd_.get(), path_); }

    Outcome<std::uint64_t> zeros_from() override {
        for (off_t end = 0;;) {
            const off_t data = lseek(fd_.get(), end, SEEK_DATA);
            if (data < 0 && errno == ENXIO) {
                return static_cast<std::uint64_t>(end);
            }
            end = data < 0 ? data : lseek(fd_.get(), data, SEEK_HOLE);
            if (end <= data) {
                return size();
            }
        }
    }

    void drop_cache() override { posix_fadvise(fd_.get(), 0, 0, POSIX_FADV_DONTNEED); }

private:
    os::Descriptor fd_;
    std::string path_;
    std::chrono::milliseconds patience_;
    std::vector<iovec> pieces_;
    int sync_error_ = 0;  ///< kept, because Linux reports it only once
};

/// A lock of the open file, not of the process: closing another descriptor does not lose it, and a second engine in the
/// same process is refused.
struct flock whole_file(short type) {
    struct flock range {};
    range.l_type = type;
    range.l_whence = SEEK_SET;
    return range;
}

/// syncfs() reports failed writes since Linux 5.8, and a failed commit of the file system's own journal since 5.17.
bool does_syncfs_report_errors() { return os::is_linux_at_least("5.17"); }

/// On NFS, FUSE and overlayfs, syncfs() may return before the data is durable, or miss an error.
bool is_syncfs_reliable(int fd) {
    struct statfs facts {};
    return does_syncfs_report_errors() && fstatfs(fd, &facts) == 0 &&
           (facts.f_type == EXT4_SUPER_MAGIC || facts.f_type == XFS_SUPER_MAGIC || facts.f_type == BTRFS_SUPER_MAGIC ||
            facts.f_type == TMPFS_MAGIC);
}

class PosixLock final : public Lock {
public:
    PosixLock(os::Descriptor fd, std::string path) : fd_(std::move(fd)), path_(std::move(path)) {}
    ~PosixLock() override {
        // A child that has not reached its exec yet still has a copy, so closing is not enough.
        if (getpid() == owner_) {
            const struct flock range = whole_file(F_UNLCK);
            fcntl(fd_.get(), F_OFD_SETLK, &range);
        }
    }

    Outcome<FileStatus> examine() override { return examine_file(fd_.get(), path_); }

    bool can_sync_file_system() override { return can_sync_file_system_; }

    Outcome<void> sync_file_system() override {
        // syncfs() reports the errors since its descriptor was opened, so it needs one that is older than all writes.
        // fsync() then fails if the file system has shut down. On ext4 without a journal, it flushes the disk's cache.
        if (without_interruption([&] { return syncfs(fd_.get()); }) != 0 ||
            without_interruption([&] { return fsync(fd_.get()); }) != 0) {
            sync_error_ = errno;
        }
        return sync_error_ == 0 ? Outcome<void>() : final_fault("sync", parent_of(path_), sync_error_);
    }

private:
    os::Descriptor fd_;
    std::string path_;
    bool can_sync_file_system_ = is_syncfs_reliable(fd_.get());
    std::atomic<int> sync_error_ = 0;  ///< kept, because Linux reports it only once
    pid_t owner_ = getpid();
};

}  // namespace

Outcome<std::unique_ptr<File>> PosixDisk::open(const std::string& path, Mode mode) {
    os::Descriptor fd = open_descriptor(path,
                                        mode == Mode::read    ? O_RDONLY
                                        : mode == Mode::write ? O_RDWR
                                                              : O_RDWR | O_CREAT | O_TRUNC,
                                        patience_);
    if (!fd) {
        return system_fault(mode == Mode::read ? "read" : "write", path, errno);
    }
    return std::unique_ptr<File>(std::make_unique<PosixFile>(std::move(fd), path, patience_));
}

Outcome<FileStatus> PosixDisk::examine(const std::string& path) { return examine_file(AT_FDCWD, path); }

bool PosixDisk::is_short_of_descriptors() {
    // Linux gives out the lowest free number. So this one is open only if three quarters of all have been in use.
    rlimit limit{};
    return getrlimit(RLIMIT_NOFILE, &limit) == 0 && limit.rlim_cur <= INT_MAX &&
           fcntl(static_cast<int>(limit.rlim_cur * 3 / 4), F_GETFD) >= 0;
}

Outcome<std::vector<std::string>> PosixDisk::list(const std::string& folder) {
    DIR* const listing = opendir(folder.c_str());
    if (listing == nullptr) {
        return system_fault("read", folder, errno);
    }
    const std::unique_ptr<DIR, void (*)(DIR*)> closer(listing, [](DIR* open) { closedir(open); });
    std::vector<std::string> names;
    for (;;) {
        errno = 0;
        const dirent* const entry = readdir(listing);
        if (entry == nullptr) {
            break;
        }
        if (std::string name = entry->d_name; name != "." && name != "..") {
            names.push_back(std::move(name));
        }
    }
    if (errno != 0) {
        return system_fault("read", folder, errno);
    }
    std::sort(names.begin(), names.end());
    return names;
}

Outcome<void> PosixDisk::make_folder(const std::string& folder) {
    if (mkdir(folder.c_str(), 0777) == 0) {
        return {};
    }
    const int error = errno;
    struct stat status {};
    if (stat(folder.c_str(), &status) == 0 && S_ISDIR(status.st_mode)) {
        return {};
    }
    return system_fault("make", folder, error == EEXIST ? ENOTDIR : error);
}

Outcome<void> PosixDisk::sync_folder(const std::string& folder) {
    const os::Descriptor fd = open_descriptor(folder, O_RDONLY | O_DIRECTORY, patience_);
    if (!fd) {
        return system_fault("sync", folder, errno);
    }
    // EINVAL: this file system has nothing to sync in a folder.
    if (without_interruption([&] { return fsync(fd.get()); }) != 0 && errno != EINVAL) {
        return final_fault("sync", folder, errno);
    }
    return {};
}

Outcome<void> PosixDisk::rename(const std::string& from, const std::string& to) {
    if (std::rename(from.c_str(), to.c_str()) != 0) {
        return system_fault("make", to, errno);
    }
    return {};
}

Outcome<void> PosixDisk::remove(const std::string& path) {
    if (std::remove(path.c_str()) != 0) {
        return system_fault("remove", path, errno);
    }
    return {};
}

Outcome<std::unique_ptr<Lock>> PosixDisk::lock(const std::string& path) {
    os::Descriptor fd = open_descriptor(path, O_RDWR | O_CREAT, patience_);
    if (!fd) {
        return system_fault("write", path, errno);
    }
    const struct flock range = whole_file(F_WRLCK);
    if (fcntl(fd.get(), F_OFD_SETLK, &range) != 0) {
        const int error = errno;
        Fault fault = system_fault("lock", path, error);
        fault.kind = error == EAGAIN || error == EACCES ? Fault::Kind::locked : fault.kind;
        return fault;
    }
    return std::unique_ptr<Lock>(std::make_unique<PosixLock>(std::move(fd), path));
}

std::uint64_t PosixDisk::created_ns(const std::string& path) {
    struct statx status {};
    if (::statx(AT_FDCWD, path.c_str(), 0, STATX_BTIME, &status) != 0 || (status.stx_mask & STATX_BTIME) == 0) {
        return 0;
    }
    return static_cast<std::uint64_t>(status.stx_btime.tv_sec) * 1'000'000'000 + status.stx_btime.tv_nsec;
}

std::uint64_t PosixDisk::changed_ns(const std::string& path, Syncing syncing) {
    // fdatasync() would leave the time in the cache. If this fails, a power cut at worst causes a needless epoch.
    if (const auto fd = syncing == Syncing::alone ? open_descriptor(path, O_RDONLY, patience_) : os::Descriptor()) {
        without_interruption([&] { return fsync(fd.get()); });
    }
    struct stat status {};
    if (::stat(path.c_str(), &status) != 0) {
        return 0;
    }
    const auto ns_of = [](const timespec& time) { return time.tv_sec * 1'000'000'000 + time.tv_nsec; };
    // A copy that is made within the same tick of the kernel's clock would get the same time.
    constexpr timespec kStep = {.tv_sec = 0, .tv_nsec = 500'000};
    constexpr std::int64_t kTicksMaxNs = 20'000'000;
    for (std::int64_t waited_ns = 0; waited_ns < kTicksMaxNs; waited_ns += kStep.tv_nsec) {
        timespec tick{};
        clock_gettime(CLOCK_REALTIME_COARSE, &tick);
        if (const std::int64_t ahead_ns = ns_of(status.st_ctim) - ns_of(tick); ahead_ns < 0 || ahead_ns > kTicksMaxNs) {
            break;
        }
        nanosleep(&kStep, nullptr);
    }
    return static_cast<std::uint64_t>(ns_of(status.st_ctim));
}

bool PosixDisk::is_locked(const std::string& path) {
    const os::Descriptor fd = open_descriptor(path, O_RDONLY, patience_);
    if (!fd) {
        return errno != ENOENT;  // on doubt there is a writer, whose unfinished write must not be called damage
    }
    struct flock range = whole_file(F_WRLCK);
    return fcntl(fd.get(), F_OFD_GETLK, &range) != 0 || range.l_type != F_UNLCK;
}

std::unique_ptr<TaskRunner> PosixDisk::make_task_runner() { return make_threaded_runner(*this); }

}  // namespace bowline::journal
