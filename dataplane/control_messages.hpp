#pragma once

#include <algorithm>
#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>

#include "processor/processor.hpp"
#include "protocol/packet.hpp"
#include "protocol/receive_stream.hpp"
#include "protocol/security/session.hpp"
#include "protocol/time.hpp"
#include "protocol/wire/header_template.hpp"

/// Messages between the control thread and a worker. Control decides, the worker executes: commands are applied between
/// bursts, atomically and in order. Each direction is a bounded single-producer single-consumer ring.
namespace bowline::dataplane {

/// The number of a peer's slot in this engine. After the peer has departed, another one may get it (R47).
using PeerIndex = std::uint16_t;
inline constexpr PeerIndex kNoPeer = 0xFFFF;

struct SavedStreams;
struct WorkerSnapshot;

/// Each peer has two slots in the worker's association table, so that a pending association can coexist with the active
/// one: slot = 2 * peer + (0 or 1).
constexpr PeerIndex peer_of_slot(std::uint16_t slot) { return static_cast<PeerIndex>(slot / 2); }

/// An association's negotiated parameters, as this end needs them (§4 of docs/PROTOCOL.md).
struct Association {
    std::uint16_t local_slot = 0;   ///< our slot, carried by the peer's packets
    std::uint16_t remote_slot = 0;  ///< the peer's slot, carried by our packets
    std::uint32_t local_tag = 0;
    std::uint32_t remote_tag = 0;
    std::uint32_t peer_window_pkts = 0;  ///< free packet slots in the peer's ring for us
    std::uint64_t peer_incarnation = 0;
    std::uint64_t peer_stream_id = 0;
    protocol::StreamMemory peer_memory;     ///< what the peer remembers of our stream
    std::uint32_t message_max = 0;          ///< bytes: the smaller of the two ends' limits
    std::uint16_t packet_bytes_max = 0;     ///< UDP payload: the smaller of the two ends' limits
    bool peer_dropped_dirty : 1 = false;    ///< the peer had to forget a stream whose end was unknown (R5)
    bool peer_stream_new : 1 = false;       ///< every message of the peer's stream is for this incarnation
    bool peer_takes_ack_delay : 1 = false;  ///< ACKs may report their delay
    bool peer_takes_handled : 1 = false;    ///< packets may tell how far the application has got (R12)
    bool peer_takes_topics : 1 = false;
    bool may_pad : 1 = false;             ///< both ends have a device that uses padding
    bool peer_met_successor : 1 = false;  ///< another process had replaced this one at the peer (R8)
    bool peer_states_drops : 1 = false;   ///< if peer_dropped_dirty is false, that is certain
    bool admit = true;                    ///< the peer enters the view on activation
    protocol::Duration peer_ack_delay;
    protocol::Duration rtt;  ///< handshake RTT; 0: not measured
};

/// A frame that the worker sends for the control thread. Complete from the Ethernet header on, except for fields that
/// only the worker knows.
struct ControlFrame {
    static constexpr std::size_t kBytesMax = 456;
    std::uint16_t length = 0;
    std::uint16_t udp_payload_at = 0;  ///< 0: not UDP, send unchanged
    std::uint16_t hello_at =
        0;  ///< offset of a Hello body, 0 if none; the worker fills in window, stream_id and memory_*
    PeerIndex peer = kNoPeer;    ///< the recipient, if its worker must send the frame
    std::uint8_t key_place = 0;  ///< of the session for a HELLO behind a key message
    std::array<std::byte, kBytesMax> bytes{};
};

/// The reason given in a PeerDown event.
enum class DownReason : std::uint8_t { none, stopped, silent, restarted, gave_up, excluded };

/// From control to a worker.
struct Command {
    enum class Kind : std::uint8_t {
        adopt,              ///< peer: now configured; gets its share of the shared resources
        part,               ///< peer: no longer configured; remove it from the view, send CLOSE, drop its tags
        set_endpoints,      ///< peer, endpoints: the new destination of its packets
        associate,          ///< peer, association: activate now (initiator: the peer has answered)
        expect,             ///< peer, association: activate when its tag arrives (responder); replaces an earlier one
        cancel_expected,    ///< peer: drop the expected association
        dissociate,         ///< peer, down_reason: drop the tags, stop sending, notify the application
        forget,             ///< peer: drop the tags and the remembered state of its stream (R5)
        admit,              ///< peer: enters the view; messages flow both ways once there is an association
        exclude,            ///< peer, down_reason: leaves the view; messages stop, the association stays
        view_changed,       ///< number: id of the view that the preceding commands installed
        close_connections,  ///< peer: close both directions, as on idle expiry; the next message reopens
        rotate,             ///< peer, number: replace this conn-id with a new one; 0: the current one (R7)
        transmit,           ///< frame: send it
        transmit_packet,    ///< packet, packet_bytes: send a received packet that was rewritten in place
        release_packet,     ///< packet: control has read it
        heartbeat,          ///< peer, is_deaf: advertise our liveness and stream position
        probe,              ///< peer, is_deaf: request an immediate ack
        send_close,         ///< peer: announce that we are stopping (CLOSE)
        snapshot,           ///< snapshot: copy the statistics of the requested range of peers
        put_keys,           ///< peer, number (place), keys: see KeyTable::put()
        send_with_keys,     ///< peer, number (place; kSessionsPerPeer: none)
    };

    Kind kind = Kind::release_packet;
    PeerIndex peer = kNoPeer;
    DownReason down_reason = DownReason::none;
    bool is_deaf = false;  ///< this node does not hear the peer
    std::uint32_t packet_bytes = 0;
    std::uint64_t number = 0;
    protocol::Packet* packet = nullptr;
    WorkerSnapshot* snapshot = nullptr;
    Association association;
    protocol::wire::Endpoints endpoints;
    ControlFrame frame;
    protocol::SessionKeys keys;
};

/// From a worker to control.
struct Notice {
    enum class Kind : std::uint8_t {
        frame,        ///< packet, bytes, number (length): ARP, ICMP echo, HELLO* etc.; control answers and returns it
        unknown_tag,  ///< like `frame`, with an unknown tag: may need a RESET
        reset,        ///< like `frame`: a RESET that names one of our tags
        associated,   ///< peer, number (our tag): the expected association is now active
        close,        ///< peer, packet: the peer is stopping or closing (CLOSE with a valid tag); return the packet
        wanted,       ///< peer, number (0, or our tag of an association to be replaced): start the handshake
        gave_up,      ///< peer: nothing reached it within the give-up time; its messages have been reported
        unreached,    ///< peer, number (bytes of the first stuck IP packet): alive, but our data does not reach it
        heard,        ///< peer: alive though out of view; once per exclusion
        need_first,   ///< peer, number (our current conn-id): the peer has no window for this connection (R6)
        unproven,     ///< like `frame`: a key message or, with security on, any datagram that no session covers
        key_used,     ///< peer, number (session id): the first authentic packet of that session has arrived
        key_worn,     ///< peer, number (session id): it has sent `rekey_bytes`
    };

    Kind kind = Kind::frame;
    PeerIndex peer = kNoPeer;
    std::uint32_t number = 0;
    protocol::Packet* packet = nullptr;
    std::byte* bytes = nullptr;  ///< the whole frame, writable
};
static_assert(sizeof(Notice) == 24, "there is room for several of each peer");

/// Notices per peer that the worker must be able to post, whatever the network sends. The ring has room for these and
/// more.
inline constexpr std::size_t kNoticesPerPeer = 6;

/// Per-peer state that control reads directly. The worker writes it with relaxed stores, at most once per burst.
struct alignas(processor::kLineBytesMax) PeerActivity {
    /// Of any packet with a valid tag.
    [[nodiscard]] protocol::Time last_packet() const {
        return protocol::Time::at_ns(
            std::max(last_heard_ns.load(std::memory_order_relaxed), last_deaf_ns.load(std::memory_order_relaxed)));
    }

    std::atomic<std::int64_t> last_heard_ns{INT64_MIN};  ///< a packet with a valid tag, and without kFlagDeaf
    std::atomic<std::int64_t> last_sent_ns{INT64_MIN};   ///< any packet of its association
    std::atomic<std::uint64_t> data_packets{0};          ///< sent plus admitted
    std::atomic<std::uint64_t> acknowledged{0};          ///< messages
    std::atomic<bool> settled{true};                     ///< nothing queued or unacknowledged
    std::atomic<bool> has_met{false};                    ///< there has been an association
    std::atomic<std::uint64_t> oldest_topic_packet{0};   ///< unacknowledged in its stream of topics; 0: none
    /// Set by the thread that gives the slot to a peer that returns. The worker clears it when it has restored them.
    std::atomic<const SavedStreams*> saved_streams{nullptr};
    std::atomic<std::int64_t> last_deaf_ns{INT64_MIN};  ///< a packet with a valid tag, and with kFlagDeaf
};

}  // namespace bowline::dataplane
