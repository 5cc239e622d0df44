#pragma once

#include <bit>
#include <cstddef>
#include <cstdint>
#include <utility>

#include "dataplane/control_messages.hpp"
#include "protocol/receive_stream.hpp"
#include "protocol/send_stream.hpp"
#include "protocol/wire/frame.hpp"
#include "protocol/wire/header_template.hpp"
#include "protocol/wire/prepared_header.hpp"

namespace bowline::dataplane {

/// The packet that is being filled with messages.
struct OpenPacket {
    protocol::Packet* packet = nullptr;
    std::byte* begin = nullptr;  ///< start of the frames
    std::byte* at = nullptr;
    std::byte* end = nullptr;
    protocol::Time begun_at;
    /// The address up to which frames may be appended with no other check. Not 0 only while the peer waits to be served
    /// in this turn.
    std::uintptr_t unchecked_end = 0;
    bool boundary = false;  ///< its first frame begins a message

    [[nodiscard]] bool has_frames() const { return at != begin; }
    [[nodiscard]] std::size_t room() const { return static_cast<std::size_t>(end - at); }
    void allow_unchecked(std::size_t bytes) { unchecked_end = std::bit_cast<std::uintptr_t>(at + bytes); }
    [[nodiscard]] bool takes_unchecked(std::size_t size) const {
        return size <= protocol::wire::kFrameLengthMax &&
               std::bit_cast<std::uintptr_t>(at) + protocol::wire::kFrameHeaderBytes + size <= unchecked_end;
    }
    /// Adds the frame of a message that fits, and returns where the bytes go.
    std::byte* append(std::size_t size) {
        std::byte* const frame = std::exchange(at, at + protocol::wire::kFrameHeaderBytes + size);
        return frame + protocol::wire::encode_whole_frame(frame, static_cast<std::uint32_t>(size));
    }
};

/// The fields of an active Association that the packet path needs.
struct AssociationInUse {
    AssociationInUse() = default;
    explicit AssociationInUse(const Association& agreed)
        : remote_slot(agreed.remote_slot),
          local_slot(agreed.local_slot),
          remote_tag(agreed.remote_tag),
          local_tag(agreed.local_tag),
          packet_bytes_max(agreed.packet_bytes_max),
          peer_takes_ack_delay(agreed.peer_takes_ack_delay),
          may_pad(agreed.may_pad),
          peer_takes_handled(agreed.peer_takes_handled),
          peer_incarnation(agreed.peer_incarnation) {}

    std::uint16_t remote_slot = 0;
    std::uint16_t local_slot = 0;
    std::uint32_t remote_tag = 0;
    std::uint32_t local_tag = 0;
    std::uint16_t packet_bytes_max = 0;
    bool peer_takes_ack_delay : 1 = false;
    bool may_pad : 1 = false;
    bool peer_takes_handled = false;
    std::uint64_t peer_incarnation = 0;
};

/// The first part of a Stream: its sender, its headers, and what the fast path remembers.
struct StreamHead {
    StreamHead(PeerIndex peer, const protocol::SendStream& sender) : send(sender), index(peer) {}

    /// Nothing is lost, left from an earlier turn or unusual, so the fast path applies.
    [[nodiscard]] bool is_quiet() const { return quiet_below != 0; }

    protocol::SendStream send;
    PeerIndex index;
    bool dirty = false;          ///< in the list of streams to be served
    bool clear_to_send = false;  ///< known since its last turn: it is quiet, and may_send_at_once()
    bool timer_is_near = false;  ///< it fires before any deadline that quiet traffic can cause
    bool answer_probe = false;
    bool has_timestamp = false;
    bool up = false;                     ///< as reported to the application
    std::uint32_t frames_bytes_max = 0;  ///< per packet
    /// While the stream is quiet, one more than the longest message that fits a packet; else 0. Set at the end of a
    /// turn, cleared by PendingWork::leave_fast_path().
    std::uint32_t quiet_below = 0;
    std::uint64_t next_message = 1;         ///< the number of the next message accepted; topics leave it at 1
    PeerActivity* activity = nullptr;       ///< nullptr for the node itself
    [[no_unique_address]] OpenPacket open;  ///< the next fields lie in its padding
    bool borrows = false;                   ///< it has a window of the WindowLender
    std::uint32_t newest_timestamp = 0;     ///< the peer's timestamp that we echo; 0 unless has_timestamp
    AssociationInUse association;
    protocol::wire::HeaderTemplate headers;
    protocol::wire::PreparedHeader quiet_header;  ///< of its data packets, while it is quiet
};

/// A reliable stream of packets to and from one peer. A pair of nodes has one for messages (Peer) and may have one for
/// topics (topics::TopicStream). The worker sends, receives, acknowledges and sets timers for both with the same code.
///
/// `Kind` names the packet types, and has the fields that only this kind needs for every packet. They lie between the
/// sender and the receiver, so that all busy fields share a few cache lines. The derived class adds `ring`, the
/// ReceiveRing, which it keeps beside its reader's state. Owner: the worker.
template <typename Kind>
struct Stream : StreamHead, Kind {
    Stream(PeerIndex peer, const protocol::SendStream& sender, const protocol::ReceiveStream& receiver)
        : StreamHead(peer, sender), receive(receiver) {}

    protocol::ReceiveStream receive;
};

}  // namespace bowline::dataplane
