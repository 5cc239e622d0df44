#include "dataplane/dpdk/memif/memif_socket.hpp"

#include <cerrno>
#include <cstring>
#include <filesystem>
#include <utility>

#include <fcntl.h>
#include <sys/file.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "os/descriptor.hpp"
#include "os/obstacle.hpp"
#include "os/unix_socket.hpp"

namespace bowline::dataplane::dpdk {
namespace {

Error failed(Error::Kind kind, const std::string& path, const std::string& what) {
    return {kind, "memif:" + path + ": " + what};
}

bool is_named(int fd, const std::string& path) {
    struct stat held {};
    struct stat named {};
    return fstat(fd, &held) == 0 && stat(path.c_str(), &named) == 0 && held.st_ino == named.st_ino &&
           held.st_dev == named.st_dev;
}

enum class Lock { ours, theirs, error };

/// Tries to take the lock file. A holder unlinks the file on release, so retry if the file we locked is no longer
/// linked.
Lock take_lock(const std::string& path, os::Descriptor& file) {
    for (;;) {
        file = os::Descriptor(open(path.c_str(), O_CREAT | O_RDWR | O_CLOEXEC | O_NOFOLLOW, 0666));
        if (!file) {
            return Lock::error;
        }
        if (flock(file.get(), LOCK_EX | LOCK_NB) != 0) {
            return errno == EWOULDBLOCK ? Lock::theirs : Lock::error;
        }
        if (is_named(file.get(), path)) {
            return Lock::ours;
        }
    }
}

std::string read_holder(int fd) {
    char text[32] = {};
    const ssize_t length = pread(fd, text, sizeof(text) - 1, 0);
    return length > 0 ? " (process " + std::string(text, static_cast<std::size_t>(length)) + ")" : "";
}

void write_holder(int fd) {
    const std::string pid = std::to_string(getpid());
    if (ftruncate(fd, 0) == 0) {
        // Informational only; nothing depends on it.
        [[maybe_unused]] const ssize_t written = pwrite(fd, pid.data(), pid.size(), 0);
    }
}

}  // namespace

bool MemifSocket::served(const std::string& path) {
    return os::connect_unix(path, SOCK_SEQPACKET) || errno == EAGAIN;  // EAGAIN: its backlog is full
}

Result<MemifSocket> MemifSocket::claim(const std::string& path, MemifRole wanted) {
    const std::string directory = std::filesystem::path(path).parent_path().string();
    if (access(directory.c_str(), F_OK) != 0) {
        if (errno == EACCES) {
            return failed(Error::Kind::system, path, std::strerror(EACCES) + os::obstacle_to_changing(path, EACCES));
        }
        return failed(Error::Kind::system, path,
                      "the directory " + directory + " does not exist: create it, or choose another path");
    }
    if (wanted == MemifRole::client) {
        return MemifSocket(path, MemifRole::client);
    }
    os::Descriptor file;
    const Lock lock = take_lock(path + ".lock", file);
    if (lock == Lock::error) {
        const int error = errno;
        const std::string obstacle = os::obstacle_to_opening(path + ".lock", error);
        return failed(
            Error::Kind::system, path,
            "cannot lock " + path + ".lock: " + os::explain_file_errno(error) +
                (error == ENOENT || error == ENOTDIR ? ": choose a directory that this user may write to" : obstacle));
    }
    if (lock == Lock::theirs) {
        const std::string holder = read_holder(file.get());
        if (wanted == MemifRole::automatic) {
            return MemifSocket(path, MemifRole::client);
        }
        return failed(Error::Kind::system, path,
                      "another process" + holder + " is its server already: use role=client, or another path");
    }
    if (served(path)) {
        // A third-party server (VPP, testpmd), which takes no lock.
        MemifSocket(path, MemifRole::server, std::move(file)).release();
        if (wanted == MemifRole::automatic) {
            return MemifSocket(path, MemifRole::client);
        }
        return failed(Error::Kind::system, path,
                      "another process is already listening on it: use role=client, or another path");
    }
    write_holder(file.get());
    MemifSocket socket(path, MemifRole::server, std::move(file));
    struct stat found {};
    if (lstat(path.c_str(), &found) == 0) {
        if (!S_ISSOCK(found.st_mode)) {
            return failed(Error::Kind::configuration, path, "the file exists and is not a socket");
        }
        if (unlink(path.c_str()) != 0) {
            const int error = errno;
            const std::string obstacle = os::obstacle_to_changing(path, error);
            return failed(
                Error::Kind::system, path,
                std::string("a dead process left its socket and it cannot be removed: ") +
                    os::explain_file_errno(error) +
                    (obstacle.empty() && os::advice_on_disk(error).empty() ? ": remove it, or choose another path"
                                                                           : obstacle));
        }
    }
    return socket;
}

MemifSocket::MemifSocket(std::string path, MemifRole role, os::Descriptor lock_file)
    : path_(std::move(path)), role_(role), lock_file_(std::move(lock_file)) {}

MemifSocket::~MemifSocket() { release(); }

bool MemifSocket::holds_lock() const { return is_named(lock_file_.get(), path_ + ".lock"); }

Result<bool> MemifSocket::lock_again() {
    if (holds_lock()) {
        return true;
    }
    os::Descriptor file;
    const Lock lock = take_lock(path_ + ".lock", file);
    const int error = errno;
    if (lock == Lock::ours) {
        write_holder(file.get());
        lock_file_ = std::move(file);
    }
    if (lock == Lock::error) {
        return failed(Error::Kind::system, path_, "cannot lock " + path_ + ".lock: " + std::strerror(error));
    }
    return lock == Lock::ours;
}

Result<void> MemifSocket::take_client_place() {
    if (!holds_lock()) {
        release();
        lock_file_ = os::Descriptor(open((path_ + ".lock").c_str(), O_RDWR | O_CLOEXEC | O_NOFOLLOW));
    }
    struct flock place {};
    place.l_type = F_WRLCK;
    place.l_len = 1;
    // A lock of another length is the server's, on a file system that makes flock() a record lock.
    if (!lock_file_ || fcntl(lock_file_.get(), F_SETLK, &place) == 0 || fcntl(lock_file_.get(), F_GETLK, &place) != 0 ||
        place.l_type == F_UNLCK || place.l_len != 1) {
        return {};
    }
    return Error{Error::Kind::system, "the memif joins two processes already, a server" +
                                          read_holder(lock_file_.get()) + " and a client" +
                                          (place.l_pid > 0 ? " (process " + std::to_string(place.l_pid) + ")" : "") +
                                          ": stop that client, or give each pair of nodes a path of its own"};
}

void MemifSocket::release() {
    if (lock_file_ && role_ == MemifRole::server && holds_lock()) {
        unlink((path_ + ".lock").c_str());  // before unlocking, so that a waiter does not take a stale file
    }
    lock_file_.reset();
}

}  // namespace bowline::dataplane::dpdk
