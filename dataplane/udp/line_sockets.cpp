#include "dataplane/udp/line_sockets.hpp"

#include <algorithm>
#include <cerrno>
#include <system_error>
#include <utility>

#include <net/if.h>
#include <sys/socket.h>

#include "dataplane/udp/group_routes.hpp"
#include "dataplane/udp/memberships.hpp"
#include "dataplane/udp/routing_table.hpp"
#include "dataplane/udp/socket_address.hpp"
#include "protocol/check.hpp"

namespace bowline::dataplane::udp {
namespace {

std::string why_line_is_not_joined(const ingest::Line& line, int error) {
    const std::string why = error != ENODEV          ? std::generic_category().message(error)
                            : line.interface.empty() ? "no route leads to its group; add /interface=NAME to the line"
                                                     : "this machine has no such interface (ip link shows them)";
    return "cannot join the line " + line.to_string() + ": " + why + ". It is tried again every second";
}

Result<Socket> open_wildcard_line(const ingest::Line& line, const SocketOptions& options) {
    Result<Socket> socket = open_line_socket({line.ip, line.port}, options);
    if (!socket) {
        return Error{socket.error().kind, socket.error().message +
                                              ". A request server answers there, unless 'retransmission_lines' has an "
                                              "address of this machine with another port"};
    }
    const int off = 0;
    const bool is_v6 = line.ip.is_v6();
    setsockopt(socket->fd.get(), is_v6 ? SOL_IPV6 : SOL_IP, is_v6 ? IPV6_RECVPKTINFO : IP_PKTINFO, &off, sizeof off);
    return socket;
}

}  // namespace

std::uint16_t segment_of(std::span<const ingest::Line> lines, std::size_t index) {
    return static_cast<std::uint16_t>(std::ranges::find(lines, lines[index].interface, &ingest::Line::interface) -
                                      lines.begin());
}

void LineMemberships::add(int fd, ingest::Line line, std::vector<protocol::wire::IpAddress> own) {
    if (line.ip.is_multicast()) {
        entries_.push_back({.fd = fd, .line = std::move(line), .own = std::move(own)});
    }
}

std::vector<std::string> LineMemberships::join() {
    std::vector<std::string> news;
    if (entries_.empty()) {
        return news;
    }
    const RoutingTable table;
    for (Entry& entry : entries_) {
        const ingest::Line& line = entry.line;
        const int interface = line.interface.empty() ? interface_for_group(table, line.ip, entry.own)
                                                     : static_cast<int>(if_nametoindex(line.interface.c_str()));
        if (interface == entry.interface && interface != 0) {
            continue;
        }
        if (entry.interface != 0) {
            change_membership(entry.fd, {line.ip, entry.interface, line.source}, false);
        }
        int error = interface != 0 ? change_membership(entry.fd, {line.ip, interface, line.source}, true) : ENODEV;
        error = error == EADDRINUSE || error == EADDRNOTAVAIL ? 0 : error;  // another entry has joined on this socket
        entry.interface = error == 0 ? interface : 0;
        if (std::exchange(entry.told_error, error) != error) {
            news.push_back(error != 0 ? why_line_is_not_joined(line, error)
                                      : "the line " + line.to_string() + " is joined now");
        }
    }
    return news;
}

Result<void> open_line_sockets(std::span<const ingest::Line> lines, const SocketOptions& options,
                               const std::vector<protocol::wire::IpAddress>& own, std::vector<Socket>& sockets,
                               LineMemberships& memberships) {
    for (std::size_t i = 0; i < lines.size(); ++i) {
        const ingest::Line& line = lines[i];
        const auto is_at_its_port = [&](const ingest::Line& other) {
            return other.ip == line.ip && other.port == line.port;
        };
        if (!line.ip.is_multicast() && std::ranges::any_of(lines.first(i), is_at_its_port)) {
            continue;  // they differ in their source, and only one socket would get the datagrams
        }
        Result<Socket> socket = line.ip.is_unspecified() ? open_wildcard_line(line, options)
                                                         : open_line_socket({line.ip, line.port}, options);
        BOWLINE_TRY(socket);
        socket->line_segment = segment_of(lines, i);
        socket->line = line.to_string();
        memberships.add(socket->fd.get(), line, own);
        sockets.push_back(*std::move(socket));
    }
    return {};
}

int send_from_line(std::span<const Socket> sockets, const protocol::wire::UdpAddress& own,
                   const protocol::wire::UdpAddress& to, std::span<const std::byte> payload) {
    const auto socket = std::ranges::find_if(
        sockets, [&](const Socket& it) { return it.line_segment && it.address == own.ip && it.port == own.port; });
    BOWLINE_CHECK(socket != sockets.end());
    const SocketAddress address = SocketAddress::of(to.ip, to.port);
    return sendto(socket->fd.get(), payload.data(), payload.size(), 0, &address.any, address.size()) >= 0 ? 0 : errno;
}

}  // namespace bowline::dataplane::udp
