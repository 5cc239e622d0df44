#pragma once

#include <array>
#include <atomic>
#include <cstdint>

#include "dataplane/host/backlog.hpp"
#include "dataplane/host/ring.hpp"
#include "dataplane/host/ring_copier.hpp"
#include "protocol/wire/header_template.hpp"

namespace bowline::dataplane::host {

/// What two processes share, and nobody else.
struct PairMemory {
    std::array<RingMemory, 2> towards;  ///< by the reader's side
};

/// A worker's doorbells: a bit for each class of links. All its neighbours can write it, so it is only a hint.
using BellWord = std::atomic<std::uint64_t>;
inline constexpr std::uint32_t kBellClasses = 63;  ///< the last bit is the control thread's

/// This process's end of a pair of rings. It belongs to a worker from Switchboard::attach() until `released`.
struct Link {
    /// What a reader wants done after the next packet. A reader that polls the ring wants nothing.
    enum Request : std::uint32_t {
        fence = 1,  ///< it may ask for `wake` at any moment; the only request that lasts
        ring_bell = 2,
        wake = 4,
    };
    enum class Polling : std::uint8_t {
        watched,  ///< polled on every turn
        cooling,  ///< polled, but the bell has been asked for
        belled,   ///< not polled
        none,     ///< broken or released
    };

    Link(PairMemory& memory, std::uint32_t side, BellWord& bells, std::uint32_t bell_class, int connected_socket)
        : in(memory.towards[side]),
          their_requests(&memory.towards[1 - side].requests),
          out(memory.towards[1 - side]),
          our_requests(&memory.towards[side].requests),
          their_bells(&bells),
          their_bell(std::uint64_t{1} << (bell_class % kBellClasses)),
          socket(connected_socket) {}

    /// With or without checksums.
    [[nodiscard]] std::uint32_t bytes_max() const { return packet_bytes_max + checked_bytes_max; }
    [[nodiscard]] bool has_packet() const { return in.is_next(in.peek()); }

    RingReader in;
    /// Stripped from what is sent and put before what is received. Empty: the link carries whole frames.
    protocol::wire::HeaderTemplate headers;
    std::uint32_t id = 0;                ///< its place on the switchboard
    std::uint32_t packet_bytes_max = 0;  ///< kInlineBytes to kPacketBytesMax; fits the packet buffers of both ends
    Backlog::Queue backlog;
    std::atomic<std::uint32_t>* their_requests;
    RingWriter out;
    RingCopier copier;

    std::atomic<std::uint32_t>* our_requests;
    BellWord* their_bells;
    std::uint64_t their_bell;
    int socket;  ///< carries wake-ups; -1 in a simulation
    /// On a link with checksums. Its `packet_bytes_max` is 0, which turns every packet off the usual way for free.
    std::uint32_t checked_bytes_max = 0;
    Polling polling = Polling::none;
    std::uint32_t taken_at_review = 0;
    std::uint32_t taken_at_detach = 0;
    std::atomic<bool> broken{false};    ///< the neighbour has written rubbish
    std::atomic<bool> released{false};  ///< the worker will not touch it again
};

}  // namespace bowline::dataplane::host
