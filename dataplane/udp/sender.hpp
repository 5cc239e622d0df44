#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>

#include <netinet/in.h>
#include <sys/socket.h>
#include <sys/uio.h>

#include "dataplane/count.hpp"
#include "dataplane/port.hpp"
#include "dataplane/spsc_ring.hpp"
#include "dataplane/udp/address_set.hpp"
#include "dataplane/udp/families.hpp"
#include "dataplane/udp/send_news.hpp"
#include "dataplane/udp/socket.hpp"
#include "dataplane/udp/socket_address.hpp"
#include "protocol/wire/address.hpp"
#include "protocol/wire/ethernet.hpp"

namespace bowline::dataplane::udp {

/// Sends the UDP payload of frames through a queue's sockets, to where their headers say. Datagrams of one
/// length and one way form a train, which passes the kernel's stack once (UDP_SEGMENT); the last may be shorter.
/// Frames for kPaddedMac are padded to the longest of their train, within the limit of padding.hpp.
///
/// Thread: the queue's worker; any for the counters, and one other for the failures.
class Sender {
public:
    struct Counters {
        Count packets;
        Count bytes;
        Count errors;
    };

    /// `families` outlives this object.
    explicit Sender(Families& families) : families_(families) {}

    /// Returns how many packets, from the front, have been sent or dropped; their references stay with the caller. Only
    /// a full socket refuses any: what fails for one destination is dropped, so that it does not hold up the others.
    /// It first moves the packets for each destination, in their order, up to the last of them.
    [[nodiscard]] std::size_t send(std::span<Packet*> packets);

    [[nodiscard]] const Counters& counters() const { return counters_; }
    /// Those that find it full are only counted.
    [[nodiscard]] SpscRing<SendFailure>& failures() { return failures_; }

private:
    /// The most packets in a call, and so in a train. Kernels from before December 2021 refuse 64 full segments,
    /// because they count the headers towards their limit.
    static constexpr std::size_t kPacketsMax = 63;

    struct Train {
        [[nodiscard]] bool takes(const protocol::wire::ParsedFrame& frame) const;
        [[nodiscard]] std::size_t padded_bytes() const {
            return (datagrams.size() - 1) * each_bytes + datagrams.back().iov_len;
        }

        protocol::wire::IpAddress source;
        protocol::wire::IpAddress destination;
        std::uint16_t port;
        std::uint8_t hop_limit;  ///< heeded for a multicast group
        bool may_pad;            ///< all its frames are for kPaddedMac
        std::span<iovec> datagrams;
        std::size_t bytes;       ///< without padding
        std::size_t each_bytes;  ///< of the longest
        SocketAddress to;
        alignas(cmsghdr) std::array<std::byte, CMSG_SPACE(sizeof(in6_pktinfo)) + 2 * CMSG_SPACE(sizeof(int))> control;
    };

    std::span<Train> gather(std::span<Packet* const> packets);
    bool may_send(const Socket* socket, const protocol::wire::ParsedFrame& frame, const RxFrame& bytes, bool is_next);
    bool may_knock(const Socket& socket, protocol::wire::IpAddress destination);
    void address(Train& train, msghdr& message) const;
    void pad(const Train& train, msghdr& message);
    std::size_t call_kernel(std::size_t first, std::size_t count);
    std::optional<std::size_t> on_failure(Train& train, int error);
    void count_sent(const Train& train);
    void report(const Train& train, int error, bool only_as_train);
    [[nodiscard]] const Socket* socket_for(const protocol::wire::ParsedFrame& frame) const;

    Families& families_;
    const Socket* socket_ = nullptr;  ///< for the trains that have been gathered
    Counters counters_;
    AddressSet refuses_trains_;
    std::array<iovec, kPacketsMax> datagrams_{};
    std::array<iovec, 2 * kPacketsMax> pieces_{};  ///< of padded trains: two places for each of `datagrams_`
    std::array<Train, kPacketsMax> trains_{};
    std::array<mmsghdr, kPacketsMax> messages_{};
    SpscRing<SendFailure> failures_{64};
};

}  // namespace bowline::dataplane::udp
