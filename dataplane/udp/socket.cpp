#include "dataplane/udp/socket.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <climits>
#include <cstring>
#include <string>
#include <system_error>
#include <utility>

#include <linux/sock_diag.h>
#include <netinet/in.h>
#include <netinet/udp.h>
#include <sys/socket.h>

#include "dataplane/udp/socket_address.hpp"
#include "os/kernel_release.hpp"

namespace bowline::dataplane::udp {
namespace {

using protocol::wire::IpAddress;

/// IPV6_PREFER_SRC_PUBLIC (RFC 5014), which the C library's headers lack.
constexpr int kPreferStableSource = 2;

bool set_option(const os::Descriptor& fd, int level, int name, int value) {
    return setsockopt(fd.get(), level, name, &value, sizeof value) == 0;
}

os::Descriptor new_socket(IpAddress address) {
    return os::Descriptor(socket(address.is_v6() ? AF_INET6 : AF_INET, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
}

/// Returns what was granted. The kernel reports twice that.
std::uint32_t grow_buffer(const os::Descriptor& fd, int name, std::uint64_t wanted_bytes) {
    const auto granted = [&] {
        int bytes = 0;
        socklen_t size = sizeof bytes;
        getsockopt(fd.get(), SOL_SOCKET, name, &bytes, &size);
        return static_cast<std::uint32_t>(bytes / 2);
    };
    if (granted() < wanted_bytes) {
        set_option(fd, SOL_SOCKET, name, static_cast<int>(std::min<std::uint64_t>(wanted_bytes, INT_MAX / 2)));
    }
    return granted();
}

Offloads ask_for(const os::Descriptor& fd, Offloads wanted) {
    mmsghdr none{};
    return {.batches = wanted.batches && sendmmsg(fd.get(), &none, 0, 0) == 0 &&
                       (recvmmsg(fd.get(), &none, 0, 0, nullptr) == 0 || errno == EAGAIN),
            // A kernel that does not know the option would ignore it in a message, and send one huge datagram.
            .gso = wanted.gso && set_option(fd, SOL_UDP, UDP_SEGMENT, 0),
            .gro = wanted.gro && set_option(fd, SOL_UDP, UDP_GRO, 1)};
}

/// False if an option is refused that the transport cannot do without. Sandboxes lack some of the others.
bool set_ip_options(const Socket& socket) {
    const os::Descriptor& fd = socket.fd;
    const bool is_wildcard = socket.address.is_unspecified() && !socket.is_spare;
    set_option(fd, SOL_IP, IP_FREEBIND, 1);  // holds for both families
    if (socket.address.is_v6()) {
        set_option(fd, SOL_IPV6, IPV6_MTU_DISCOVER, IPV6_PMTUDISC_DO);
        set_option(fd, SOL_IPV6, IPV6_MULTICAST_ALL, 0);
        // Peers know this node by its stable address, and would ignore packets from a temporary one (RFC 8981).
        set_option(fd, SOL_IPV6, IPV6_ADDR_PREFERENCES, kPreferStableSource);
        return set_option(fd, SOL_IPV6, IPV6_V6ONLY, 1) &&
               (!is_wildcard || set_option(fd, SOL_IPV6, IPV6_RECVPKTINFO, 1));
    }
    set_option(fd, SOL_IP, IP_MTU_DISCOVER, IP_PMTUDISC_DO);
    // Or a wildcard would get the multicast groups that other programs join.
    set_option(fd, SOL_IP, IP_MULTICAST_ALL, 0);
    return !is_wildcard || set_option(fd, SOL_IP, IP_PKTINFO, 1);
}

/// False with errno.
bool create(Socket& socket, const SocketOptions& options) {
    socket.fd = new_socket(socket.address);
    if (!socket.fd || !set_ip_options(socket)) {
        return false;
    }
    Offloads wanted = options.offloads;
    wanted.gro = wanted.gro && !socket.is_spare && !options.timestamps;
    socket.offloads = ask_for(socket.fd, wanted);
    socket.has_timestamps = options.timestamps && set_option(socket.fd, SOL_SOCKET, SO_TIMESTAMPNS, 1);
    socket.rmem_bytes = grow_buffer(socket.fd, SO_RCVBUF, options.buffer_bytes);
    socket.wmem_bytes = grow_buffer(socket.fd, SO_SNDBUF, options.buffer_bytes);
    return true;
}

/// Older kernels give a connected socket some of the datagrams of the others that share its port.
bool keeps_connected_sockets_apart() { return os::is_linux_at_least("5.10"); }

/// With several queues, the one that hears a peer is seldom the one that answers it.
void add_spares(std::vector<Socket>& sockets, const SocketOptions& options) {
    const std::size_t count = options.queues == 1 && keeps_connected_sockets_apart() ? sockets.size() : 0;
    for (std::size_t i = 0; i < count; ++i) {
        Socket spare;
        spare.address = sockets[i].address;
        spare.port = sockets[i].port;
        spare.is_spare = true;
        if (create(spare, options) && set_option(spare.fd, SOL_SOCKET, SO_REUSEPORT, 1) &&
            set_option(sockets[i].fd, SOL_SOCKET, SO_REUSEPORT, 1)) {
            sockets.push_back(std::move(spare));
        }
    }
}

/// Returns errno, or 0. The first socket of an address binds before it allows sharing: so it fails if the port is
/// taken, even by another node that shares it among its own sockets.
int open_socket(Socket& socket, const SocketOptions& options, bool is_first) {
    if (!create(socket, options)) {
        return errno;
    }
    SocketAddress own = SocketAddress::of(socket.address, socket.port);
    socklen_t size = own.size();
    const auto share = [&] { return options.queues == 1 || set_option(socket.fd, SOL_SOCKET, SO_REUSEPORT, 1); };
    if (!(is_first || share()) || bind(socket.fd.get(), &own.any, size) != 0 || !share() ||
        getsockname(socket.fd.get(), &own.any, &size) != 0) {
        return errno;
    }
    socket.port = ntohs(socket.address.is_v6() ? own.v6.sin6_port : own.v4.sin_port);
    return 0;
}

Error cannot_open(const Socket& socket, int error) {
    const std::string port = "UDP port " + std::to_string(socket.port);
    const std::string what = "cannot open " + port + " on " + socket.address.to_string() + ": ";
    if (error == EADDRINUSE) {
        return {Error::Kind::system,
                what + "it is in use, perhaps by another node (ss -ulpn shows by whom); give this one another `port`"};
    }
    if (error == EACCES && socket.port != 0 && socket.port < 1024) {
        return {Error::Kind::system, what + "it needs a privilege; choose a `port` from 1024 on"};
    }
    if (error == EAFNOSUPPORT) {
        return {Error::Kind::system,
                what + "this machine has no " + socket.address.family() + "; use the other family"};
    }
    const bool is_limit = error == EMFILE || error == ENFILE;
    return {Error::Kind::system,
            what + std::generic_category().message(error) + (is_limit ? "; raise the limit (ulimit -n)" : "")};
}

}  // namespace

Result<std::vector<std::vector<Socket>>> open_sockets(const SocketOptions& options) {
    // The port that the kernel has chosen for one family may be taken in the other.
    for (int tries_left = options.port == 0 ? 16 : 0;; --tries_left) {
        std::vector<std::vector<Socket>> queues(options.queues);
        std::uint16_t port = options.port;
        int error = 0;
        for (std::size_t i = 0; i < options.addresses.size() * queues.size() && error == 0; ++i) {
            Socket socket;
            socket.address = options.addresses[i / queues.size()];
            socket.port = port;
            error = open_socket(socket, options, i % queues.size() == 0);
            if (error == 0) {
                port = socket.port;
                queues[i % queues.size()].push_back(std::move(socket));
            } else if (error == EAFNOSUPPORT && socket.address.is_v6() && socket.address.is_unspecified() &&
                       options.addresses.size() > 1) {
                error = 0;
            } else if (error != EADDRINUSE || tries_left == 0) {
                return cannot_open(socket, error);
            }
        }
        if (error == 0) {
            add_spares(queues.front(), options);
            return queues;
        }
    }
}

Result<Socket> open_group_socket(IpAddress any, const SocketOptions& options) {
    Socket socket;
    socket.address = any;
    socket.port = options.port;
    socket.is_for_groups = true;
    const SocketAddress own = SocketAddress::of(any, options.port);
    if (create(socket, options) && set_option(socket.fd, SOL_SOCKET, SO_REUSEADDR, 1) &&
        bind(socket.fd.get(), &own.any, own.size()) == 0) {
        return socket;
    }
    const int error = errno;
    return Error{
        Error::Kind::system,
        "cannot open UDP port " + std::to_string(options.port) + " for multicast groups (" +
            std::generic_category().message(error) + "), so topics come by unicast" +
            (error == EADDRINUSE ? "; ss -ulpn shows who has it: give all nodes another `multicast_port`" : "")};
}

Result<Socket> open_line_socket(const protocol::wire::UdpAddress& address, SocketOptions options) {
    Socket socket;
    socket.address = address.ip;
    socket.port = address.port;
    socket.is_for_groups = true;
    options.timestamps = true;
    options.buffer_bytes = options.line_buffer_bytes;
    const SocketAddress own = SocketAddress::of(address.ip, address.port);
    if (create(socket, options) && (!address.ip.is_multicast() || set_option(socket.fd, SOL_SOCKET, SO_REUSEADDR, 1)) &&
        bind(socket.fd.get(), &own.any, own.size()) == 0) {
        // With the privilege, beyond rmem_max.
        if (set_option(socket.fd, SOL_SOCKET, SO_RCVBUFFORCE, static_cast<int>(options.buffer_bytes))) {
            socket.rmem_bytes = static_cast<std::uint32_t>(options.buffer_bytes);
        }
        return socket;
    }
    const int error = errno;
    return Error{Error::Kind::system,
                 "cannot open a socket for the line " + address.to_string(0) + ": " +
                     std::generic_category().message(error) +
                     (error == EADDRINUSE ? "; ss -ulpn shows who has its port"
                      : error == EMFILE   ? "; each line takes a descriptor: raise the limit (ulimit -n)"
                      : error == EINVAL && address.ip.is_v6() ? "; udp cannot take a group whose scope is one link"
                                                              : "")};
}

std::uint32_t drops_of(const Socket& socket) {
    std::array<std::uint32_t, SK_MEMINFO_VARS> figures{};
    socklen_t size = sizeof figures;
    getsockopt(socket.fd.get(), SOL_SOCKET, SO_MEMINFO, figures.data(), &size);
    return figures[SK_MEMINFO_DROPS];
}

std::optional<bool> machine_has(IpAddress address) {
    const os::Descriptor probe = new_socket(address);
    if (!probe) {
        return std::nullopt;
    }
    set_option(probe, SOL_IP, IP_BIND_ADDRESS_NO_PORT, 1);
    const SocketAddress own = SocketAddress::of(address, 0);
    if (bind(probe.get(), &own.any, own.size()) == 0) {
        return true;
    }
    return errno == EADDRNOTAVAIL ? std::optional(false) : std::nullopt;
}

}  // namespace bowline::dataplane::udp
