#include "dataplane/dpdk/kernel/interface_watch.hpp"

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <limits>

#include <fcntl.h>
#include <linux/if_packet.h>
#include <linux/if_tun.h>
#include <net/if.h>
#include <poll.h>
#include <sys/ioctl.h>
#include <sys/socket.h>

#include "os/open_descriptors.hpp"

namespace bowline::dataplane::dpdk {
namespace {

bool is_tap(int fd) {
    std::error_code ignored;
    return std::filesystem::read_symlink("/proc/self/fd/" + std::to_string(fd), ignored) == "/dev/net/tun";
}

bool is_detached(DeviceKind kind, int fd) {
    if (kind == DeviceKind::tap) {
        ifreq request{};
        return ioctl(fd, TUNGETIFF, &request) != 0 && errno == EBADFD;
    }
    if (kind == DeviceKind::af_xdp) {
        return os::socket_option(fd, SO_ERROR) == ENETDOWN;
    }
    sockaddr_ll address{};
    socklen_t size = sizeof(address);
    return getsockname(fd, reinterpret_cast<sockaddr*>(&address), &size) == 0 && address.sll_ifindex == -1;
}

}  // namespace

InterfaceWatch::InterfaceWatch(const DeviceSpec& spec) : kind_(spec.kind), name_(spec.target), earlier_(candidates()) {}

std::vector<int> InterfaceWatch::candidates() const {
    const int domain = kind_ == DeviceKind::af_xdp ? AF_XDP : AF_PACKET;
    return os::find_descriptors(
        [&](int fd) { return kind_ == DeviceKind::tap ? is_tap(fd) : os::socket_option(fd, SO_DOMAIN) == domain; });
}

void InterfaceWatch::attach() {
    index_ = interface_state(name_).index;
    descriptors_ = candidates();
    std::erase_if(descriptors_, [this](int fd) { return std::ranges::find(earlier_, fd) != earlier_.end(); });
    for (const int fd : descriptors_) {
        fcntl(fd, F_SETFD, FD_CLOEXEC);  // a child could read the packets
    }
}

bool InterfaceWatch::gone() {
    gone_ = gone_ || std::ranges::any_of(descriptors_, [this](int fd) { return is_detached(kind_, fd); });
    return gone_;
}

InterfaceState InterfaceWatch::state() const {
    char name[IF_NAMESIZE] = {};
    return if_indextoname(static_cast<unsigned>(index_), name) != nullptr ? interface_state(name) : InterfaceState{};
}

std::uint64_t InterfaceWatch::count_drops() const {
    for (const int fd : descriptors_) {
        tpacket_stats counted{};
        socklen_t size = sizeof(counted);
        if (kind_ == DeviceKind::af_packet && getsockopt(fd, SOL_PACKET, PACKET_STATISTICS, &counted, &size) == 0) {
            drops_ += counted.tp_drops;
        }
    }
    return drops_;
}

void InterfaceWatch::unblock_senders() {
    bool full = false;
    for (const int fd : descriptors_) {
        pollfd writable{fd, POLLOUT, 0};
        if ((kind_ != DeviceKind::af_packet && kind_ != DeviceKind::pcap) || poll(&writable, 1, 0) != 0) {
            continue;
        }
        full = true;
        const int bytes = std::numeric_limits<int>::max() / 2;  // the ring or the qdisc bounds what is queued
        if (was_full_ && setsockopt(fd, SOL_SOCKET, SO_SNDBUFFORCE, &bytes, sizeof(bytes)) != 0) {
            setsockopt(fd, SOL_SOCKET, SO_SNDBUF, &bytes, sizeof(bytes));  // without CAP_NET_ADMIN: up to wmem_max
        }
    }
    was_full_ = full;
}

}  // namespace bowline::dataplane::dpdk
