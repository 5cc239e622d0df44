#include "dataplane/dpdk/memif/memif_link.hpp"

#include <algorithm>
#include <filesystem>

#include <fcntl.h>
#include <poll.h>
#include <rte_errno.h>
#include <rte_ethdev.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <unistd.h>

#include "dataplane/dpdk/eal/fork_guard.hpp"
#include "os/descriptor.hpp"
#include "os/limits.hpp"
#include "os/open_descriptors.hpp"
#include "os/prefault.hpp"
#include "os/unix_socket.hpp"

namespace bowline::dataplane::dpdk {
namespace {

using std::chrono::steady_clock;

constexpr std::chrono::milliseconds kHandshakePatience{500};  // a handshake takes well under 1 ms
constexpr std::chrono::milliseconds kBacklogFresh{250};
constexpr std::chrono::milliseconds kAcceptWindow{20};
constexpr std::chrono::milliseconds kRestoreDelay{100};  // lets an `rm -r` of the folder finish
constexpr unsigned kConnectionDescriptors = 7;

/// True when the descriptor is a connection over the socket at `path`, from either end.
bool is_connection(int fd, const std::string& path) {
    return os::socket_option(fd, SO_TYPE) == SOCK_SEQPACKET && os::socket_option(fd, SO_ACCEPTCONN) == 0 &&
           (os::local_path(fd) == path || os::remote_path(fd) == path);
}

/// True when the descriptor listens at `path`, even if the path has since been removed.
bool is_listener(int fd, const std::string& path) {
    return os::socket_option(fd, SO_TYPE) == SOCK_SEQPACKET && os::socket_option(fd, SO_ACCEPTCONN) == 1 &&
           os::local_path(fd) == path;
}

/// -1: there is none.
int find_socket(bool (*is_it)(int fd, const std::string& path), const std::string& path) {
    const std::vector<int> found = os::find_descriptors([&](int fd) { return is_it(fd, path); });
    return found.empty() ? -1 : found.front();
}

/// Rejects connections that queued while the link was up and interrupts were held, e.g. from a third process. If one is
/// dead by the time it is accepted, the driver closes the descriptor but keeps polling it, which kills the process.
/// Live clients retry immediately.
void refuse_waiting(int listener) {
    pollfd waiting{listener, POLLIN, 0};
    while (listener >= 0 && poll(&waiting, 1, 0) > 0) {
        if (!os::Descriptor(accept4(listener, nullptr, nullptr, SOCK_CLOEXEC))) {
            return;
        }
    }
}

/// The driver leaks its listening socket when the device closes. A connection to it would make DPDK's interrupt thread
/// read freed memory, and that thread kills the process if it finds the descriptor closed. So replace it with a
/// descriptor that never becomes ready.
void silence_listener(const std::string& path) {
    const int listener = find_socket(is_listener, path);
    if (const os::Descriptor silent(listener >= 0 ? eventfd(0, EFD_CLOEXEC) : -1); silent) {
        dup3(silent.get(), listener, O_CLOEXEC);
    }
}

/// Each connection has a new socket and new memory.
void keep_from_children(const std::string& path) {
    DeviceSpec memif;
    memif.kind = DeviceKind::memif;
    memif.target = path;
    set_close_on_exec(memif);
}

}  // namespace

MemifLink::MemifLink(MemifSocket socket, std::string path, const std::atomic<int>& open_devices, bool prefaults)
    : socket_(std::move(socket)),
      path_(std::move(path)),
      folder_(std::filesystem::path(path_).parent_path()),
      open_devices_(open_devices),
      prefaults_(prefaults) {}

MemifLink::~MemifLink() {
    watched_.reset();
    if (role() == MemifRole::server) {
        silence_listener(path_);
    }
}

Result<void> MemifLink::start(std::uint16_t port_id, std::vector<std::unique_ptr<PortGate>>& gates) {
    port_id_ = port_id;
    gates_ = &gates;
    if (role() == MemifRole::client) {
        return {};
    }
    if (const int result = rte_eth_dev_start(port_id_); result != 0) {
        return Error{Error::Kind::system, std::string("failed to start: ") + rte_strerror(-result)};
    }
    started_ = true;
    listener_ = find_socket(is_listener, path_);
    // Otherwise the interrupt thread could wait in accept() for a client that refuse_waiting() has sent away.
    fcntl(listener_, F_SETFL, O_NONBLOCK);
    return {};
}

bool MemifLink::tend() {
    const bool must_share = hold_ && open_devices_ > 1;
    if (up_ && (must_share || (watched_ ? peer_speaks() : !connected()))) {
        up_ = false;
        leaving_ = true;
        for (const auto& gate : *gates_) {
            // While the driver has not heard of it, the ring still holds the peer's last acks and its farewell.
            watched_ ? gate->close_when_drained() : gate->close();
        }
    }
    if (leaving_) {
        if (!gates_aside()) {
            return false;  // a worker is mid-burst: the next step retries
        }
        leaving_ = false;
        watched_.reset();
        if (hold_ && role() == MemifRole::server) {
            refuse_waiting(listener_);
        }
        hold_.reset();
        return false;  // now the driver sees the event
    }
    if (!up_) {
        if (connected()) {
            come_up();
        } else if (role() == MemifRole::client) {
            await_server();
        } else {
            await_client();
        }
    } else if (role() == MemifRole::client) {
        static_cast<void>(socket_.take_client_place());  // the server may have had to replace its lock file
    }
    return up_;
}

/// Lets the driver accept only connections that have just been made. One that has waited, as when this process was
/// suspended, may be dead: see refuse_waiting().
void MemifLink::await_client() {
    if (open_devices_ > 1 || listener_ < 0) {
        hold_.reset();
        return;
    }
    const steady_clock::time_point now = steady_clock::now();
    if (!hold_) {
        if (now > handshake_due_) {
            hold_.emplace();
            backlog_seen_ = now;
            if (!hold_->held() || find_socket(is_connection, path_) >= 0) {
                hold_.reset();
                handshake_due_ = now + kHandshakePatience;
            }
        }
        return;
    }
    if (pollfd waiting{listener_, POLLIN, 0}; poll(&waiting, 1, 0) > 0) {
        trouble_ = os::descriptor_shortage(kConnectionDescriptors);
        if (!trouble_.empty()) {
            return;
        }
        if (steady_clock::now() - backlog_seen_ > kBacklogFresh) {
            refuse_waiting(listener_);
        } else {
            hold_.reset();
            handshake_due_ = now + kAcceptWindow;
        }
    }
    backlog_seen_ = now;
}

/// A connection that gets no answer is kept: each new one would take another place in the server's backlog.
void MemifLink::await_server() {
    if (!started_ || was_connected_ || find_socket(is_connection, path_) < 0) {
        connect_again();
    } else if (steady_clock::now() > handshake_due_) {
        trouble_ = kNoAnswer;
    }
}

bool MemifLink::restore_socket() {
    if (listener_ < 0 || (socket_.holds_lock() && access(path_.c_str(), F_OK) == 0)) {
        restore_at_.reset();
        socket_trouble_.clear();
        note_rights();
        return false;
    }
    socket_trouble_ = "its socket or lock file is gone: recreating it as soon as the directory allows";
    if (const Result<void> usable = folder_.check_owner(); !usable) {
        socket_trouble_ = usable.error().message;
        return false;
    }
    const bool due = restore_at_ && steady_clock::now() >= *restore_at_;
    if (due || !restore_at_) {
        restore_at_ = steady_clock::now() + kRestoreDelay;
    }
    if (!due) {
        return false;
    }
    const Result<bool> ours = socket_.lock_again();
    displaced_ = ours && !*ours;
    if (!ours || !*ours || !listen_again()) {
        return false;
    }
    for (std::size_t i = 0; i < rights_.size(); ++i) {
        if (rights_.at(i)) {
            static_cast<void>(rights_.at(i)->give_to(files().at(i)));  // otherwise they are as at the start
        }
    }
    return true;
}

/// An administrator may have opened the socket to a client of another user.
void MemifLink::note_rights() {
    if (listener_ < 0 || steady_clock::now() < rights_due_) {
        return;
    }
    rights_due_ = steady_clock::now() + kRestoreDelay;
    for (std::size_t i = 0; i < rights_.size(); ++i) {
        if (std::optional<os::Rights> seen = os::Rights::of(files().at(i))) {
            rights_.at(i) = std::move(seen);
        }
    }
}

/// Puts a new socket under the driver's descriptor.
bool MemifLink::listen_again() {
    if (std::error_code ignored; std::filesystem::is_socket(path_, ignored)) {
        unlink(path_.c_str());  // we have the lock, so it is our own or a dead server's
    }
    const os::Descriptor socket = os::listen_unix(path_, {.type = SOCK_SEQPACKET, .backlog = 1});
    const bool listens = socket && dup3(socket.get(), listener_, O_CLOEXEC) >= 0;
    if (listens) {
        refresh_interrupt_sources();
    }
    return listens;
}

bool MemifLink::connected() const {
    rte_eth_link link{};
    return started_ && rte_eth_link_get_nowait(port_id_, &link) == 0 && link.link_status == RTE_ETH_LINK_UP;
}

bool MemifLink::gates_aside() const {
    return std::ranges::all_of(*gates_, [](const auto& gate) { return gate->aside(); });
}

void MemifLink::come_up() {
    keep_from_children(path_);
    was_connected_ = true;
    trouble_.clear();
    if (open_devices_ == 1) {
        hold_.emplace();
        if (!hold_->held() || !connected()) {  // the peer may have disconnected before the hold took effect
            hold_.reset();
            return;  // the next step tries again
        }
        const int connection = find_socket(is_connection, path_);
        watched_ = os::Descriptor(connection >= 0 ? fcntl(connection, F_DUPFD_CLOEXEC, 0) : -1);
        if (!watched_) {
            hold_.reset();
        }
    }
    for (const auto& gate : *gates_) {
        gate->memif_rings = watched_ ? MemifRings::find(port_id_) : MemifRings();
        if (prefaults_) {
            os::touch_pages(gate->memif_rings.region(), os::PageAccess::write);
        }
        gate->reopen();
    }
    up_ = true;
}

void MemifLink::connect_again() {
    if (started_) {
        const InterruptHold still;  // stopping races with the driver's handler
        if (!still.held()) {
            return;
        }
        rte_eth_dev_stop(port_id_);
        started_ = false;
    }
    was_connected_ = false;
    const std::string folder = std::filesystem::path(path_).parent_path().string();
    if (access(folder.c_str(), F_OK) != 0) {
        trouble_ = "the directory " + folder + " is gone: waiting for it to come back";
    } else if (const Result<void> usable = folder_.check_owner(); !usable) {
        trouble_ = usable.error().message;
    } else if (const Result<void> place = socket_.take_client_place(); !place) {
        trouble_ = place.error().message;
    } else {
        trouble_ = os::descriptor_shortage(kConnectionDescriptors);
    }
    // The driver's attempt fails at once when nobody listens.
    started_ = trouble_.empty() && access(path_.c_str(), F_OK) == 0 && rte_eth_dev_start(port_id_) == 0;
    if (started_) {
        keep_from_children(path_);  // the client has created the memory, and may wait long for an answer
    }
    handshake_due_ = steady_clock::now() + kHandshakePatience;
}

bool MemifLink::peer_speaks() const {
    pollfd waiting{watched_.get(), POLLIN | POLLRDHUP, 0};
    return poll(&waiting, 1, 0) != 0;
}

}  // namespace bowline::dataplane::dpdk
