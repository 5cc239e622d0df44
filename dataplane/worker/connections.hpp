#pragma once

// Part of Worker: opening, rotating and closing connections; CLOSE and NEED_FIRST (R4, R6, R7).
#include "dataplane/worker/worker.hpp"

namespace bowline::dataplane {

template <Port P>
void Worker<P>::open_connection(protocol::Time now, Peer& peer) {
    const bool has_log = log_of(peer) != nullptr && peer.headers.stays_on_host();
    has_log&& peer.send.window().unacked_pkts() == 0 ? peer.send.open_on_log(now) : peer.send.open(now);
    note(LogKind::opened, &peer, peer.send.conn_id(), peer.send.first_seqno().value());
}

/// If sending to the peer is allowed, the first data reopens a closed connection, so idle expiry does not delay a
/// message.
template <Port P>
bool Worker<P>::open_for_data(protocol::Time now, Peer& peer) {
    if (peer.membership == Membership::entering) {
        enter_view(now, peer);  // it was waiting for room in the event ring
    }
    if (peer.associated && peer.in_view() && !peer.send.is_open() && has_something_to_send(peer)) {
        open_connection(now, peer);
    }
    return peer.send.is_open();
}

/// `conn_id`: the connection to replace, or 0 for any. A no-op if it has already been replaced.
template <Port P>
void Worker<P>::rotate(protocol::Time now, Peer& peer, std::uint64_t conn_id) {
    peer.rotation_asked = 0;
    const bool is_meant = conn_id == 0 || (peer.send.is_open() && conn_id == peer.send.conn_id()) ||
                          mutated(protocol::Mutant::r7_obey_stale);
    if (peer.associated && peer.in_view() && is_meant) {
        ++counters_.rotations;
        note(LogKind::rotated, &peer, peer.send.conn_id());
        open_connection(now, peer);
        mark_dirty(peer);
    }
}

template <Port P>
void Worker<P>::close_connections(protocol::Time now, Peer& peer) {
    if (!peer.associated || !peer.in_view() || (!peer.receive.is_open() && !peer.send.is_open())) {
        return;
    }
    note(LogKind::closed, &peer);
    send_close(now, peer, protocol::wire::CloseReason::idle);
    peer.receive.close([&](std::uint64_t position) { drop_position(peer, position); });
    peer.send.suspend();
    mark_dirty(peer);
}

template <Port P>
void Worker<P>::send_close(protocol::Time now, Peer& peer, protocol::wire::CloseReason reason) {
    namespace wire = protocol::wire;
    std::array<std::byte, wire::kCloseBytes> body;
    // Until a packet of the peer's stream has come, rcv_nxt is still that of its predecessor's (R4).
    const bool knows_stream = peer.receive.is_known() || mutated(protocol::Mutant::r4_close_acks_any_stream);
    wire::encode_close({.reason = reason,
                        .rcv_nxt = knows_stream ? peer.receive.window().rcv_nxt().value() : 0,
                        .next_message = peer.send.acknowledged_message() + 1},
                       body.data());
    // A farewell with the number promises that the application gets nothing beyond it (R12).
    const bool is_final =
        reason == wire::CloseReason::orderly_stop &&
        (peer.is_unread || !lags(peer, wire::Type::close) || mutated(protocol::Mutant::r12_any_farewell_is_final));
    if (send_control(now, peer, wire::Type::close, body, 0, is_final)) {
        ++counters_.closes_sent;
    }
}

/// Handles a CLOSE for the named connections or for the peer's process. Returns true if control now owns the packet.
template <Port P>
bool Worker<P>::on_close(protocol::Time now, Peer& peer, Packet* packet, const RxFrame& frame,
                         const protocol::wire::Segment& segment) {
    namespace wire = protocol::wire;
    const auto body = wire::decode_close(segment.content);
    if (!body) {
        ++counters_.rx_unexpected;
        return false;
    }
    ++counters_.closes_received;
    switch (body->reason) {
        case wire::CloseReason::orderly_stop:
            if (log_of(peer) != nullptr && !mutated(protocol::Mutant::log_farewell_overtakes)) {
                read_log(now, peer, SIZE_MAX, kLogBytes);  // what it has written before
            }
            take_final_ack(now, peer, segment.header, protocol::Seqno(body->rcv_nxt));
            peer.said_where_it_stopped = peer.said_where_it_stopped || segment.header.has(wire::kFlagHandled);
            pass_to_control(Notice::Kind::close, peer.index, packet, frame);
            return true;
        case wire::CloseReason::idle: {
            // Match each direction by its own conn-id, so that a late duplicate cannot close a newer connection (R4).
            const bool any = mutated(protocol::Mutant::r4_any_close);
            const bool receiving = peer.receive.is_open() && (any || segment.header.conn_id == peer.receive.conn_id());
            const bool sending =
                peer.send.is_open() &&
                (any || (segment.header.has(wire::kFlagAck) && segment.header.ack_conn_id == peer.send.conn_id()));
            if (receiving) {
                peer.receive.close([&](std::uint64_t position) { drop_position(peer, position); });
            }
            if (sending) {
                peer.send.suspend();  // send() reopens when there is data
            }
            counters_.closes_stale += receiving || sending ? 0U : 1U;
            note(receiving || sending ? LogKind::peer_closed : LogKind::stale_close, &peer);
            return false;
        }
        case wire::CloseReason::excluded:
            // Nothing to do: pending data is retransmitted until the peer asks for it or we give up.
            return false;
    }
    return false;
}

/// For an `rcv_nxt` that comes without word of the peer's application.
template <Port P>
void Worker<P>::acknowledge_up_to(protocol::Time now, Peer& peer, protocol::Seqno rcv_nxt) {
    peer.send.acknowledge_up_to(now, rcv_nxt, [this](Packet* p) { release_data(p); });
    if (!peer.association.peer_takes_handled) {
        peer.send.on_all_handled();  // it will never tell
    }
}

/// Nothing beyond `rcv_nxt` will ever reach the stopping peer's ring. The number names no stream, and a node of 0.1.0
/// may send an earlier stream's, so it counts only if the peer has shown that it knows ours (R4).
template <Port P>
void Worker<P>::take_final_ack(protocol::Time now, Peer& peer, const protocol::wire::Header& header,
                               protocol::Seqno rcv_nxt) {
    const protocol::SendWindow& window = peer.send.window();
    if (header.has(protocol::wire::kFlagAck) || (peer.send.is_open() && !peer.send.opening()) ||
        mutated(protocol::Mutant::r4_close_acks_any_stream)) {
        acknowledge_up_to(now, peer, rcv_nxt);
    } else if (rcv_nxt.after(window.una()) && !rcv_nxt.after(window.nxt())) {
        peer.may_have_unacked = true;
    }
}

/// Sends NEED_FIRST: the peer's connection has no window here and can no longer get one (R2), so the peer must open
/// another (R6). Returns false if rate-limited.
template <Port P>
bool Worker<P>::ask_first(protocol::Time now, Peer& peer, std::uint32_t conn_id) {
    namespace wire = protocol::wire;
    if (mutated(protocol::Mutant::r6_never_ask)) {
        return false;
    }
    if (!peer.asks.try_ask(now, conn_id) && !mutated(protocol::Mutant::r6_ask_always)) {
        ++counters_.asks_suppressed;
        return false;
    }
    std::array<std::byte, wire::kNeedFirstBytes> body;
    wire::encode_need_first({.rcv_nxt = peer.receive.is_known() ? peer.receive.window().rcv_nxt().value() : 0},
                            body.data());
    const bool sent = send_control(now, peer, wire::Type::need_first, body, conn_id);
    if (sent) {
        ++counters_.need_first_sent;
        note(LogKind::need_first_sent, &peer, conn_id, peer.receive.window().rcv_nxt().value());
    }
    return sent;
}

/// The peer has no window for our data. Control rotates if the request names the current connection (R7).
template <Port P>
void Worker<P>::on_need_first(Peer& peer, const protocol::wire::Segment& segment) {
    const std::uint32_t conn_id = segment.header.ack_conn_id;
    const bool is_present =
        (peer.send.is_open() && conn_id == peer.send.conn_id()) || mutated(protocol::Mutant::r7_obey_stale);
    if (!is_present || peer.rotation_asked == conn_id) {
        ++(is_present ? counters_.need_first_received : counters_.need_first_stale);
        note(is_present ? LogKind::need_first_received : LogKind::need_first_stale, &peer, conn_id);
        return;
    }
    ++counters_.need_first_received;
    note(LogKind::need_first_received, &peer, conn_id);
    Notice notice;
    notice.kind = Notice::Kind::need_first;
    notice.peer = peer.index;
    notice.number = conn_id;
    if (notices_.try_push(notice)) {
        peer.rotation_asked = conn_id;
    } else {
        ++counters_.notices_refused;  // the peer asks again
    }
}

}  // namespace bowline::dataplane
