#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <new>
#include <span>

#include "dataplane/counter_names.hpp"
#include "dataplane/large_buffer.hpp"
#include "dataplane/worker/config.hpp"
#include "protocol/receive_stream.hpp"
#include "protocol/send_stream.hpp"
#include "protocol/wire/decoded.hpp"
#include "protocol/wire/ethernet.hpp"

namespace bowline::dataplane {

/// A snapshot of one peer's statistics in both directions. Seqnos refer to this node's stream in `Send` and to the
/// peer's in `Receive`.
struct ConnectionSnapshot {
    struct Send {
        bool open = false;
        bool opening = false;  ///< open, and the peer has not acknowledged the conn-id yet
        bool on_log = false;   ///< its packets are records in a log
        std::uint32_t conn_id = 0;
        std::uint64_t una = 0;
        std::uint64_t nxt = 0;
        std::uint64_t end = 0;  ///< one past the last queued packet
        std::uint64_t limit = 0;
        std::uint64_t in_flight_pkts = 0;
        std::uint64_t lost_pkts = 0;  ///< declared lost, not yet retransmitted
        std::uint64_t queued_pkts = 0;
        std::uint64_t acknowledged_message = 0;
        std::uint64_t handled_message = 0;
        std::uint64_t next_message = 1;
        std::int64_t srtt_ns = 0;  ///< 0: not measured
        std::int64_t rto_ns = 0;   ///< current value, including backoff and the peer's ack delay
        std::uint32_t cwnd_pkts = 0;
        std::uint32_t backoff = 0;   ///< timeouts since the peer last answered
        bool is_slowed = false;      ///< `cwnd_pkts` is less than the whole window
        bool is_unfetched = false;   ///< records have lain in the log for several milliseconds
        bool waits = false;          ///< data awaits transmission or retransmission
        bool lacks_packets = false;  ///< no pool packet for waiting data, or for the ack of data in flight
        bool device_full = false;    ///< the device refused some of the last turn's packets
        protocol::SendCounters counters;
    };
    struct Receive {
        bool open = false;
        bool known = false;  ///< without `open`: a tombstone from which the stream can resume
        std::uint32_t conn_id = 0;
        std::uint64_t rcv_nxt = 0;
        std::uint32_t out_of_order_pkts = 0;
        std::uint32_t free_pkts = 0;
        std::uint64_t unread_pkts = 0;      ///< published and not yet taken by the application
        std::uint64_t handled_message = 0;  ///< the last that the application has had
        protocol::ReceiveCounters counters;
    };

    bool in_view = false;
    bool up = false;  ///< as reported, or being reported, to the application
    bool associated = false;
    bool topics_are_busier = false;  ///< set in reports: `topic_send` has sent more packets than `send`
    Send send;
    Receive receive;
    /// The stream of topics. Its counters cover all associations, and it has no conn-ids or message numbers.
    Send topic_send;
    Receive topic_receive;
};

/// The workers' statistics. Each worker copies its own between bursts (Command::snapshot) into memory allocated at
/// start. Counters are summed; a peer's statistics come from the worker that owns it.
///
/// Owner: the control thread, except that the queried worker owns it from the command until `filled` is set.
struct WorkerSnapshot {
    explicit WorkerSnapshot(std::size_t peer_count)
        : memory(peer_count * sizeof(ConnectionSnapshot)),
          peers(static_cast<ConnectionSnapshot*>(static_cast<void*>(memory.bytes().data())),
                memory.bytes().size() / sizeof(ConnectionSnapshot)) {
        if (peers.size() != peer_count) {
            throw std::bad_alloc();
        }
    }

    /// Maximum peers copied per command, to keep turns short.
    static constexpr std::size_t kPiece = 64;

    std::size_t first = 0;  ///< the command covers kPiece peers from this index
    std::atomic<bool> filled{false};

    /// Starts a new sum.
    void clear() {
        first = 0;
        counters = {};
        departed = {};
        decode_errors = {};
        strays = {};
    }

    WorkerCounters counters;
    StreamCounters departed;  ///< of the peers that have given up their slots
    std::array<std::uint64_t, protocol::wire::kDecodeErrors> decode_errors{};
    std::array<std::uint64_t, protocol::wire::kStrays> strays{};
    LargeBuffer memory;                   ///< costs nothing until first used
    std::span<ConnectionSnapshot> peers;  ///< by peer index; zero until copied
};

}  // namespace bowline::dataplane
