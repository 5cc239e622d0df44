#pragma once

// Part of Worker: the way of a message between quiet peers (Peer::is_quiet()), in order: offer, transmit, receive, and
// the bookkeeping behind the transmission. Each step tests for the common case and otherwise falls back on the general
// way, with the same result to the byte (tests/dataplane/worker/fast_path_test.cpp).
#include "dataplane/copy_message.hpp"
#include "dataplane/worker/worker.hpp"

namespace bowline::dataplane {

/// Makes no call but a tail call, so that a flood saves no registers.
template <Port P>
Offer Worker<P>::offer(PeerIndex index, protocol::Time now, const std::byte* bytes, std::size_t size,
                       std::uint64_t& number) {
    return try_append(*peers_[index], bytes, size, number) ? Offer::accepted
                                                           : offer_any(index, now, bytes, size, number);
}

template <Port P>
bool Worker<P>::try_append(Peer& peer, const std::byte* bytes, std::size_t size, std::uint64_t& number) {
    if (!is_copied_inline(size) || !peer.open.takes_unchecked(size)) {
        return false;
    }
    number = peer.next_message++;
    copy_message(peer.open.append(size), bytes, size);
    return true;
}

template <Port P>
Offer Worker<P>::offer_any(PeerIndex index, protocol::Time now, const std::byte* bytes, std::size_t size,
                           std::uint64_t& number) {
    Peer& peer = prefetched(index);
    if (!has_room_unchecked(now, peer, size)) [[unlikely]] {
        return offer_checked(peer, now, bytes, size, number);
    }
    number = peer.next_message++;
    copy_message(peer.open.append(size), bytes, size);
    return Offer::accepted;
}

template <Port P>
Offer Worker<P>::try_claim(PeerIndex index, protocol::Time now, std::size_t size, std::byte*& at) {
    Peer& peer = prefetched(index);
    if (!has_room_unchecked(now, peer, size)) [[unlikely]] {
        return claim_checked(peer, now, size, at);
    }
    at = peer.open.at + kClaimOverhead;
    return Offer::accepted;
}

/// Whether the message fits the open packet, or the new one that a quiet peer gets without further questions.
template <Port P>
bool Worker<P>::has_room_unchecked(protocol::Time now, Peer& peer, std::size_t size) {
    const std::size_t room = peer.quiet_room;
    if (peer.open.packet != nullptr) {
        return peer.open.takes_unchecked(size);
    }
    if (size >= room || size + kClaimOverhead > room || !open_packet(now, peer)) [[unlikely]] {
        return false;
    }
    peer.open.unchecked_room = room;
    enlist(peer);
    return true;
}

/// Data leaves first; acks, timers and statistics follow while it is in flight.
template <Port P>
void Worker<P>::serve_dirty(protocol::Time now) {
    if (Peer& only = **dirty_.begin(); dirty_.has_one() && only.is_quiet() && send_open(now, only, true)) [[likely]] {
        if (!finish_turn(now, only)) {
            dirty_.clear();
        }
        return;
    }
    serve_several(now);
}

/// Sends a quiet peer's open packet, if it has one, past the queue. False, with nothing changed, if it cannot leave.
template <Port P>
bool Worker<P>::send_open(protocol::Time now, Peer& peer, bool flush) {
    if (!peer.open.has_frames()) {
        return peer.open.packet == nullptr;
    }
    if (!peer.send.may_send_at_once() || !tx_.has_room()) [[unlikely]] {
        return false;
    }
    const auto bytes = static_cast<std::size_t>(peer.open.at - peer.open.begin);
    const protocol::wire::Header header = make_header(now, peer, protocol::wire::Type::data);
    Packet* const kept =
        send_in_place(peer, header, bytes) ? peer.open.packet : send_to_device(peer, header, bytes, flush);

    note_sent(now, peer, header);
    peer.send.on_sent_at_once(now, kept, peer.next_message, static_cast<std::uint16_t>(bytes));
    if (recorder_ != nullptr) {
        recorder_->on_sent(now, peer.open.begun_at);
    }
    peer.open = {};
    return true;
}

/// Takes a plain ACK, or the next packet of an open connection. False, with nothing changed, for anything else.
template <Port P>
bool Worker<P>::receive_plain(protocol::Time now, Packet* packet) {
    settle_ack();
    const RxFrame frame = port_.rx_frame(packet);
    const protocol::wire::PlainPacket plain = matcher_.match({frame.data, frame.length});
    if (!plain || !tags_.is_in_use(plain.slot(), plain.tag()) ||
        (needs_checksums(frame) && !plain.checksums_hold(frame.ip_checksum != RxChecksum::good,
                                                         frame.udp_checksum != RxChecksum::good))) [[unlikely]] {
        return false;
    }
    return take_plain(now, packet, plain);
}

template <Port P>
bool Worker<P>::take_plain(protocol::Time now, Packet* packet, protocol::wire::PlainPacket plain) {
    Peer& peer = prefetched(peer_of_slot(plain.slot()));
    const bool is_data = plain.is_data();
    if (is_data ? !admit_next(now, peer, packet, plain) : !plain.is_ack() || !peer.send.is_open()) [[unlikely]] {
        return false;
    }
    peer.activity->last_heard_ns.store(now.ns(), std::memory_order_relaxed);
    enlist(peer);
    deferred_ack_ = plain.ack();
    ack_deferred_of_ = deferred_ack_.is_present() ? &peer : nullptr;
    if (const protocol::Duration waited = device_wait(port_, packet); waited.ns() != 0 && deferred_ack_.is_present()) {
        apply_ack(now, *std::exchange(ack_deferred_of_, nullptr), deferred_ack_, waited);
    }
    if (!is_data) [[unlikely]] {
        ++counters_.rx_ack_only;
        port_.free(packet);
    }
    return true;
}

template <Port P>
bool Worker<P>::admit_next(protocol::Time now, Peer& peer, Packet* packet, protocol::wire::PlainPacket plain) {
    const std::uint64_t consumed = peer.ring.reclaimed();
    const std::uint32_t timestamp = plain.timestamp();
    std::uint32_t each = 0;
    if (!plain.content_holds(config_.settings.message_max, each) || peer.stopping || receive_budget_.exhausted() ||
        !peer.receive.is_next(now, plain.conn_id(), plain.seqno(), timestamp, consumed)) [[unlikely]] {
        return false;
    }
    const std::uint64_t position = peer.receive.window().next_position();
    peer.receive.take_next(now, timestamp, consumed);
    receive_budget_.take();
    peer.ring.append(position,
                     {.packet = packet, .content = plain.content(), .bytes = plain.content_bytes(), .each = each});
    peer.newest_timestamp = timestamp;
    peer.has_timestamp = true;
    mark_ready(peer);
    return true;
}

/// The ack in a turn's last packet is deferred, so that the application's reply leaves first.
template <Port P>
void Worker<P>::apply_deferred_ack() {
    Peer& peer = *std::exchange(ack_deferred_of_, nullptr);
    const protocol::wire::PlainAck& ack = deferred_ack_;
    if ((!peer.is_quiet() && !peer.send.is_lossless()) || !peer.send.expects(ack.conn_id(), ack.cum_ack()))
        [[unlikely]] {
        return apply_ack(turn_at_, peer, ack);
    }
    record_rtt(peer, peer.send.on_lossless_ack(turn_at_, ack, [this](Packet* packet) { release_data(packet); }));
}

/// Sends an ack that is due and sets the peer's timer. Returns whether the peer has work left for the next turn.
template <Port P>
bool Worker<P>::finish_turn(protocol::Time now, Peer& peer) {
    settle_ack();
    if (peer.has_read) {
        take_back(peer);  // this late because the read position is on the application core's cache line
    }
    if (!peer.is_quiet() || (peer.receive.ack_due(now) && !send_ack(now, peer))) [[unlikely]] {
        return finish_checked(now, peer);
    }
    if (!peer.timer_is_near) {
        set_quiet_timer(now, peer);
    }
    return peer.dirty = false;
}

/// The one door to the general way, which knows nothing of deferred acks or cached conditions.
template <Port P>
void Worker<P>::leave_fast_path(Peer& peer) {
    settle_ack();
    peer.quiet_room = 0;
    peer.open.unchecked_room = 0;
    peer.timer_is_near = false;
}

}  // namespace bowline::dataplane
