#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "bowline/result.hpp"
#include "dataplane/ingest/line.hpp"
#include "dataplane/udp/socket.hpp"
#include "protocol/wire/address.hpp"

/// The lines of ingests on kernel sockets. Each has a socket of its own, so the kernel sorts the datagrams, limits no
/// number of groups, and drops only those of a line that is flooded.
namespace bowline::dataplane::udp {

/// Tells the lines at one address apart by their interfaces, which the made-up headers could not show otherwise.
[[nodiscard]] std::uint16_t segment_of(std::span<const ingest::Line> lines, std::size_t index);

/// Keeps the groups of lines joined, also after their interface has been missing or replaced.
///
/// Thread: one at a time, beside the sockets' reader.
class LineMemberships {
public:
    /// `fd` is the line's socket, and outlives this. `own`: the node's addresses, as for GroupRoutes.
    void add(int fd, ingest::Line line, std::vector<protocol::wire::IpAddress> own);
    /// Joins what is not joined on the right interface. Returns lines for the log about what has changed.
    [[nodiscard]] std::vector<std::string> join();

private:
    struct Entry {
        int fd = -1;
        ingest::Line line;
        std::vector<protocol::wire::IpAddress> own;
        int interface = 0;  ///< on which it is joined; 0: none
        int told_error = 0;
    };

    std::vector<Entry> entries_;
};

/// Appends a socket for each line to `sockets`, and their groups to `memberships`. The datagrams of a line at a
/// wildcard address appear with that as their destination.
[[nodiscard]] Result<void> open_line_sockets(std::span<const ingest::Line> lines, const SocketOptions& options,
                                             const std::vector<protocol::wire::IpAddress>& own,
                                             std::vector<Socket>& sockets, LineMemberships& memberships);

/// Sends from the socket of the unicast line at `own`, beside its reader. Returns errno, or 0.
[[nodiscard]] int send_from_line(std::span<const Socket> sockets, const protocol::wire::UdpAddress& own,
                                 const protocol::wire::UdpAddress& to, std::span<const std::byte> payload);

}  // namespace bowline::dataplane::udp
