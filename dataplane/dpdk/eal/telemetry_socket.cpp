#include "dataplane/dpdk/eal/telemetry_socket.hpp"

#include <atomic>
#include <cstdlib>
#include <filesystem>
#include <mutex>
#include <optional>
#include <string>
#include <utility>

#include <fcntl.h>
#include <sys/socket.h>
#include <unistd.h>

#include "dataplane/dpdk/eal/dpdk_log.hpp"
#include "os/descriptor.hpp"
#include "os/kept_folder.hpp"
#include "os/open_descriptors.hpp"
#include "os/unix_socket.hpp"

namespace bowline::dataplane::dpdk {
namespace {

struct KeptSocket {
    pid_t owner;
    std::filesystem::path name;
    std::filesystem::path spare;
    int listener;  ///< DPDK's
    os::KeptFolder folder;
    os::Descriptor file;  ///< reaches the socket even when its name is gone
    std::optional<os::Rights> rights;
    std::mutex mutex;
};

KeptSocket* kept = nullptr;  // never freed: it is needed during exit
std::atomic<bool> is_exiting{false};

void at_exit() {
    if (kept == nullptr) {
        return;
    }
    std::error_code ignored;
    if (getpid() == kept->owner) {
        std::filesystem::remove(kept->spare, ignored);
    } else {
        std::filesystem::create_hard_link(kept->spare, kept->name, ignored);
    }
}

void note_file() {
    std::error_code ignored;
    std::filesystem::remove(kept->spare, ignored);  // left by a process that was killed
    std::filesystem::create_hard_link(kept->name, kept->spare, ignored);
    kept->file = os::Descriptor(open(kept->name.c_str(), O_PATH | O_CLOEXEC));
}

/// Puts a new socket under DPDK's descriptor.
bool listen_again() {
    const os::Descriptor socket = os::listen_unix(kept->name, {.type = SOCK_SEQPACKET, .backlog = 1, .blocks = true});
    const bool listens = socket && dup3(socket.get(), kept->listener, O_CLOEXEC) >= 0;
    if (listens) {
        // DPDK's thread waits on the old one until somebody calls there.
        os::connect_unix("/proc/self/fd/" + std::to_string(kept->file.get()), SOCK_SEQPACKET).reset();
        note_file();
    }
    return listens;
}

void link_socket() {
    for (const int fd : os::open_descriptors()) {
        const std::filesystem::path name = os::local_path(fd);
        if (name.filename().string().starts_with("dpdk_telemetry.") && os::socket_option(fd, SO_ACCEPTCONN) == 1) {
            kept = new KeptSocket{getpid(),
                                  name,
                                  name.parent_path() / ("." + name.filename().string()),
                                  fd,
                                  os::KeptFolder(name.parent_path()),
                                  {},
                                  {},
                                  {}};
            note_file();
            std::atexit([] { is_exiting = true; });  // runs before DPDK's, which removes the socket for good
            return;
        }
    }
}

}  // namespace

TelemetrySocketKeeper::TelemetrySocketKeeper() { std::atexit(at_exit); }

TelemetrySocketKeeper::~TelemetrySocketKeeper() { link_socket(); }

void keep_telemetry_socket() {
    if (kept == nullptr) {
        return;
    }
    const std::lock_guard lock(kept->mutex);
    if (is_exiting || !kept->folder.keep()) {
        return;
    }
    if (std::optional<os::Rights> seen = os::Rights::of(kept->name)) {
        kept->rights = std::move(seen);
    } else if (listen_again()) {
        const bool is_as_before = !kept->rights || kept->rights->give_to(kept->name);
        warn_in_dpdk_log("the telemetry socket '" + kept->name.string() + "' had been removed, and is back" +
                         (is_as_before ? "" : ", with other rights"));
    }
}

}  // namespace bowline::dataplane::dpdk
