#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <ctime>
#include <span>
#include <vector>

#include <netinet/in.h>
#include <sys/socket.h>
#include <sys/uio.h>

#include "dataplane/count.hpp"
#include "dataplane/large_buffer.hpp"
#include "dataplane/pool/pool_cache.hpp"
#include "dataplane/port.hpp"
#include "dataplane/udp/families.hpp"
#include "dataplane/udp/hotline.hpp"
#include "dataplane/udp/made_up_headers.hpp"
#include "dataplane/udp/socket.hpp"
#include "dataplane/udp/socket_address.hpp"
#include "os/descriptor.hpp"
#include "protocol/wire/address.hpp"

namespace bowline::dataplane::udp {

/// Reads a queue's sockets, and makes frames of their datagrams.
///
/// A datagram lands in its packet. With UDP_GRO the kernel may hand over a train of them at once, which runs on from
/// the packet into a siding. There it is parked, with all that was read after it, until bursts have taken it apart.
///
/// Thread: the queue's worker; any for the counters.
class Receiver {
public:
    struct Counters {
        Count packets;
        Count bytes;
        Count errors;
    };

    static constexpr std::size_t kReadsMax = 32;
    /// Address space, of which only what trains reach costs memory. The odd line keeps sidings in different cache sets.
    static constexpr std::size_t kSidingBytes = (64U << 10U) + kCacheLine;

    /// `families` outlives this object. `sidings`: kReadsMax of them.
    Receiver(Families& families, LargeBuffer sidings);

    /// Call once before the first receive(). False, with errno, if the sockets of lines cannot be watched.
    [[nodiscard]] bool watch_lines();

    /// Fills `packets` from the front, and returns how many. While the pool is empty, datagrams wait.
    [[nodiscard]] std::size_t receive(PoolCache& pool, std::span<Packet*> packets);
    /// The latest receive() stopped before it had found the sockets empty.
    [[nodiscard]] bool was_cut_short() const { return was_cut_short_; }
    /// Datagrams wait here, for which no socket is readable.
    [[nodiscard]] bool has_parked() const { return parked_ != parked_end_; }
    [[nodiscard]] const Counters& counters() const { return counters_; }

private:
    struct SocketReader {
        [[nodiscard]] bool is_hotline() const { return socket->is_spare; }

        const Socket* socket = nullptr;
        Hotline* hotline = nullptr;  ///< of its family
        MadeUpHeaders headers;
        bool has_control = false;     ///< the kernel says more about a datagram than who sent it
        std::size_t reads = 1;        ///< how many to try next
        std::uint64_t polled_at = 0;  ///< by processor::read_rough_cycles()
        std::uint64_t heard_at = 0;   ///< likewise; 0 since its peer has moved to another socket
    };
    /// One datagram or train, as the kernel gives it.
    struct Read {
        SocketAddress source;
        std::array<iovec, 2> places;  ///< the packet, then the siding
    };
    /// What else the kernel says about a Read: its timestamp or the length of a train's datagrams, and its destination.
    struct alignas(cmsghdr) Control {
        std::array<std::byte, CMSG_SPACE(sizeof(timespec)) + CMSG_SPACE(sizeof(in6_pktinfo))> bytes;
    };
    /// What is left of a Read in its siding.
    struct Parked {
        MadeUpHeaders headers;
        std::span<const std::byte> rest;
        std::size_t each_bytes = 0;
        bool may_be_padded = false;
    };

    std::size_t read_own(PoolCache& pool, std::span<Packet*> packets) {
        return reader_count_ > 1 ? read_any(pool, packets) : read(readers_[0], pool, packets);
    }
    std::size_t read_with_lines(PoolCache& pool, std::span<Packet*> packets);
    std::size_t read_any(PoolCache& pool, std::span<Packet*> packets);
    [[nodiscard]] bool is_due(std::size_t index, std::uint64_t now) const;
    std::size_t read(SocketReader& reader, PoolCache& pool, std::span<Packet*> packets);
    std::size_t prepare(const SocketReader& reader, PoolCache& pool, std::span<Packet*> packets);
    std::size_t call_kernel(const SocketReader& reader, std::size_t count);
    void tend_hotline(SocketReader& reader, std::size_t got);
    void add_inlet(const Socket& socket, Hotline& hotline, protocol::wire::IpAddress address);
    bool accept(SocketReader& reader, std::size_t index, Packet* packet);
    std::size_t unpark(PoolCache& pool, std::span<Packet*> packets);
    std::span<const std::byte> unpad(std::span<const std::byte> datagram);
    void make_frame(const MadeUpHeaders& headers, Packet* packet, std::size_t bytes);
    [[nodiscard]] std::byte* siding(std::size_t index) const { return &sidings_.bytes()[index * kSidingBytes]; }

    /// The main sockets and those for groups, then the hotlines that have been used.
    std::array<SocketReader, 6> readers_;
    std::size_t reader_count_ = 0;
    std::size_t latest_ = 0;            ///< the reader that has delivered last
    std::size_t latest_in_a_row_ = 0;   ///< and how often
    SocketReader* draining_ = nullptr;  ///< has older datagrams of a peer that has moved to another
    std::size_t drains_left_ = 0;
    std::uint64_t now_ = 0;  ///< kept only with several readers
    bool was_cut_short_ = false;
    bool was_empty_ = false;  ///< the socket, at the latest read
    std::size_t parked_ = 0;  ///< the oldest in `parking_`
    std::size_t parked_end_ = 0;
    os::Descriptor line_epoll_;  ///< if there are lines
    std::vector<SocketReader> lines_;
    LargeBuffer sidings_;
    Families& families_;
    Counters counters_;
    std::array<mmsghdr, kReadsMax> messages_{};
    std::array<Read, kReadsMax> reads_{};
    std::array<Parked, kReadsMax> parking_;
    std::array<Control, kReadsMax> controls_{};
};

}  // namespace bowline::dataplane::udp
