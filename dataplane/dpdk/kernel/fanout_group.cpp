#include "dataplane/dpdk/kernel/fanout_group.hpp"

#include <cerrno>
#include <csignal>
#include <cstddef>
#include <cstdio>
#include <cstring>
#include <utility>
#include <vector>

#include <arpa/inet.h>
#include <linux/if_ether.h>
#include <linux/if_packet.h>
#include <sched.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

namespace bowline::dataplane::dpdk {
namespace {

constexpr int kPidsTried = 1024;
constexpr std::size_t kStackBytes = 1U << 20U;

struct Attempt {
    const std::function<void()>& create;
    int ifindex = 0;
    int probe = -1;  ///< a packet socket on the interface; -1: none
    bool done = false;
};

int open_probe(int ifindex) {
    const int fd = socket(AF_PACKET, SOCK_RAW | SOCK_CLOEXEC, 0);
    sockaddr_ll address{};
    address.sll_family = AF_PACKET;
    address.sll_protocol = htons(ETH_P_802_EX1);
    address.sll_ifindex = ifindex;
    if (fd >= 0 && bind(fd, reinterpret_cast<const sockaddr*>(&address), sizeof(address)) != 0) {
        close(fd);
        return -1;
    }
    return fd;
}

/// The probe's protocol matches no real group's, so it can join only a group that does not exist yet.
bool group_exists(int probe, int id) {
    return setsockopt(probe, SOL_PACKET, PACKET_FANOUT, &id, sizeof(id)) != 0 && errno == EINVAL;
}

int try_this_pid(void* argument) {
    Attempt& attempt = *static_cast<Attempt*>(argument);
    const int id = (getpid() ^ attempt.ifindex) & 0xFFFF;
    // Keeps nodes that start together apart. Abstract names belong to the network namespace, as groups do.
    const int lock = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    sockaddr_un name{};
    name.sun_family = AF_UNIX;
    std::snprintf(name.sun_path + 1, sizeof(name.sun_path) - 1, "bowline-fanout-%d", id);
    const bool contested =
        bind(lock, reinterpret_cast<const sockaddr*>(&name), sizeof(name)) != 0 && errno == EADDRINUSE;
    if (!contested && !group_exists(attempt.probe, id)) {
        close(std::exchange(attempt.probe, -1));
        attempt.create();
        attempt.done = true;
    }
    close(lock);
    return 0;
}

/// As in posix_spawn(), this thread is suspended while the child runs, and no signal handler runs in the child.
bool try_another_pid(Attempt& attempt) {
    std::vector<std::byte> stack(kStackBytes);
    sigset_t all;
    sigset_t before;
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &before);
    // Without an exit signal the application's SIGCHLD handler and wait() do not see it.
    const pid_t child =
        clone(try_this_pid, stack.data() + stack.size(), CLONE_VM | CLONE_FILES | CLONE_VFORK, &attempt);
    if (child > 0) {
        waitpid(child, nullptr, __WALL);
    }
    pthread_sigmask(SIG_SETMASK, &before, nullptr);
    return child > 0;
}

}  // namespace

Result<void> with_own_fanout_group(const InterfaceState& interface, const std::function<void()>& create) {
    // Older kernels refuse every group on an interface that is down, so a probe there would tell nothing.
    Attempt attempt{
        .create = create, .ifindex = interface.index, .probe = interface.up ? open_probe(interface.index) : -1};
    try_this_pid(&attempt);
    for (int tried = 1; !attempt.done; ++tried) {
        if (tried == kPidsTried || !try_another_pid(attempt)) {
            close(attempt.probe);
            return Error{Error::Kind::system,
                         "another process has the packet fanout group that DPDK derives from this process's id: start "
                         "the node again"};
        }
    }
    return {};
}

}  // namespace bowline::dataplane::dpdk
