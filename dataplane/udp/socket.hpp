#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "bowline/result.hpp"
#include "dataplane/udp/socket_buffer.hpp"
#include "os/descriptor.hpp"
#include "protocol/wire/address.hpp"

namespace bowline::dataplane::udp {

/// What makes a socket faster, if the kernel has it.
struct Offloads {
    bool batches = true;  ///< sendmmsg and recvmmsg
    bool gso = true;      ///< UDP_SEGMENT
    bool gro = true;      ///< UDP_GRO
};

/// A socket that never blocks or fragments.
struct Socket {
    os::Descriptor fd;
    protocol::wire::IpAddress address;  ///< unspecified: all of this family, and each datagram says which
    std::uint16_t port = 0;
    Offloads offloads;             ///< those that were wanted and granted
    std::uint32_t rmem_bytes = 0;  ///< as granted, in the terms of socket_buffer.hpp
    std::uint32_t wmem_bytes = 0;
    bool is_spare = false;        ///< not bound, but it may share the port: for a Hotline
    bool is_for_groups = false;   ///< only receives: see Memberships
    bool has_timestamps = false;  ///< the kernel says when each datagram arrived
    bool takes_padding = false;   ///< only a node's own do, because an exchange's datagram may begin with zeros
    /// Set if it is an ingest's line: see segment_of(). It only receives, and is_for_groups is set too.
    std::optional<std::uint16_t> line_segment;
    std::string line;  ///< that line, as in a configuration
};

struct SocketOptions {
    std::vector<protocol::wire::IpAddress> addresses;  ///< one of each family at most
    std::uint16_t port = 0;                            ///< 0: the kernel chooses
    std::uint16_t queues = 1;
    std::uint64_t buffer_bytes = 0;  ///< to ask for, in each direction
    Offloads offloads;
    bool timestamps = false;  ///< ask for SO_TIMESTAMPNS. It turns UDP_GRO off, because a train has only one timestamp
    std::uint64_t line_buffer_bytes = line_rmem_bytes(0, 0);  ///< replaces `buffer_bytes` for a line
};

/// For each queue, a socket for each address. All have one port, which no other program can then take. An address need
/// not exist yet. `::` beside another address is left out if the kernel has no IPv6. An only queue also gets a spare
/// for each, after them, if the kernel allows.
[[nodiscard]] Result<std::vector<std::vector<Socket>>> open_sockets(const SocketOptions& options);

/// A socket for what multicast groups of the family of `any`, a wildcard, get at `options.port`. Every process of the
/// machine may have one, and gets its own copies.
[[nodiscard]] Result<Socket> open_group_socket(protocol::wire::IpAddress any, const SocketOptions& options);

/// A socket for one line of an ingest, at a group or at an address of this machine. Only a group is shared with other
/// processes. It has timestamps if the kernel gives any.
[[nodiscard]] Result<Socket> open_line_socket(const protocol::wire::UdpAddress& address, SocketOptions options);

/// What the kernel has dropped for want of room, modulo 2^32. It also counts long datagrams with a wrong checksum.
[[nodiscard]] std::uint32_t drops_of(const Socket& socket);

/// Whether an interface has this address, ready for use. Nullopt if the kernel cannot be asked.
[[nodiscard]] std::optional<bool> machine_has(protocol::wire::IpAddress address);

}  // namespace bowline::dataplane::udp
