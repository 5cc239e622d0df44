#pragma once

// Part of Worker: the way of a message between quiet peers (Peer::is_quiet()), in order: offer, transmit, receive, and
// the bookkeeping behind the transmission. Each step tests for the common case and otherwise falls back on the general
// way, with the same result to the byte (tests/dataplane/worker/fast_path_test.cpp).
#include "dataplane/copy_message.hpp"
#include "dataplane/worker/worker.hpp"

namespace bowline::dataplane {

template <Port P>
[[gnu::always_inline]] inline Offer Worker<P>::offer(PeerIndex index, protocol::Time now, const std::byte* bytes,
                                                     std::size_t size, std::uint64_t& number) {
    Peer& peer = *peers_[index];
    return peer.try_append(bytes, size, number) ? Offer::accepted : offer_any(peer, now, bytes, size, number);
}

/// Makes no call but a tail call, so that it saves few registers.
template <Port P>
Offer Worker<P>::offer_any(Peer& peer, protocol::Time now, const std::byte* bytes, std::size_t size,
                           std::uint64_t& number) {
    if (!has_room_unchecked(now, prefetched(peer), size)) [[unlikely]] {
        return offer_in_next_packet(peer, now, bytes, size, number);
    }
    number = peer.append(bytes, size);
    return Offer::accepted;
}

/// Whether the message fits the open packet, or the new one that a quiet peer gets without further questions.
template <Port P>
bool Worker<P>::has_room_unchecked(protocol::Time now, Peer& peer, std::size_t size) {
    if (peer.open.packet != nullptr) [[unlikely]] {
        return peer.open.takes_unchecked(size);
    }
    const std::size_t too_long = peer.quiet_below;
    if (size >= too_long) {
        return P::kTraits.has_logs && open_record_at_once(now, peer, size);
    }
    if (!open_packet(now, peer)) [[unlikely]] {
        return false;
    }
    peer.open.allow_unchecked(too_long - 1 + kClaimOverhead);
    enlist(peer);
    return true;
}

/// Data leaves first; acks, timers and statistics follow while it is in flight.
template <Port P>
void Worker<P>::serve_dirty(protocol::Time now) {
    if (ages_ != nullptr) [[unlikely]] {
        expire_dirty(now);
    }
    Peer& only = *dirty_.front();
    if (!dirty_.has_one() || !only.is_quiet() || !tx_.empty() || !send_open(now, only, true)) [[unlikely]] {
        return serve_several(now);
    }
    if (!finish_turn(now, only)) {
        dirty_.clear();
        only.clear_to_send = only.is_quiet() && only.send.may_send_at_once();  // for the next message, like the buffers
    }
    if constexpr (P::kTraits.allocates_ahead) {
        port_.allocate_ahead();
    }
}

/// Sends a quiet peer's open packet, if it has one, past the queue. False, with nothing changed, if it cannot leave.
/// `at_once`: to the device; otherwise into the batch, which must have room.
template <Port P>
bool Worker<P>::send_open(protocol::Time now, Peer& peer, bool at_once) {
    if (!peer.open.has_frames()) {
        return peer.open.packet == nullptr;
    }
    if (!peer.clear_to_send && !peer.send.may_send_at_once()) [[unlikely]] {
        return false;
    }
    if ((peer.ready || peer.handled_report.is_watched()) && peer.quiet_header.acknowledges()) [[unlikely]] {
        note_lag(peer, peer.association.peer_takes_handled && lags(peer, protocol::wire::Type::data));
    }
    const auto bytes = static_cast<std::size_t>(peer.open.at - peer.open.begin);
    const auto window = static_cast<std::uint16_t>(window_of(peer));
    Packet* const kept =
        send_in_place(now, peer, window, bytes) ? peer.open.packet : send_to_device(now, peer, window, bytes, at_once);

    if (peer.quiet_header.acknowledges()) [[likely]] {
        peer.receive.on_ack_sent(window, false);
    }
    if (peer.quiet_header.acknowledges() || peer.ring.published() == 0) [[likely]] {  // as in note_sent()
        peer.activity->last_sent_ns.store(now.ns(), std::memory_order_relaxed);
    }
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
    const RxFrame frame = port_.rx_frame(packet);
    const protocol::wire::PlainPacket plain = matcher_.match({frame.data, frame.length});
    if (!plain || (needs_checksums(frame) && !plain.checksums_hold(frame.ip_checksum != RxChecksum::good,
                                                                   frame.udp_checksum != RxChecksum::good)))
        [[unlikely]] {
        return false;
    }
    return take_plain(now, packet, plain);
}

template <Port P>
bool Worker<P>::take_plain(protocol::Time now, Packet* packet, protocol::wire::PlainPacket plain) {
    // Type, slot and tag are one word. If it is that of the last DATA, all that depends on them is known.
    if (plain.first_word() != expected_.first_word) [[unlikely]] {
        if (!tags_.is_in_use(plain.slot(), plain.tag())) {
            return false;
        }
        Peer& sender = prefetched(*peers_[peer_of_slot(plain.slot())]);
        if (plain.is_ack() && sender.send.is_open()) {
            take_bare_ack(now, sender, packet, plain.ack());
            return true;
        }
        if (!plain.is_data() || !sender.takes_in_order()) {
            return false;
        }
        expected_ = {.first_word = plain.first_word(), .peer = &sender};
    }
    Peer& peer = *expected_.peer;
    const std::uint64_t consumed = peer.ring.reclaimed();
    const std::uint32_t timestamp = plain.timestamp();
    std::uint32_t each = 0;
    if (!plain.content_holds(config_.settings.message_max, each) || receive_budget_.exhausted() ||
        !peer.receive.is_next(plain.conn_id(), plain.seqno(), timestamp, consumed)) [[unlikely]] {
        return false;
    }
    const std::uint64_t position = peer.receive.window().next_position();
    peer.receive.take_next(now, timestamp, consumed);
    receive_budget_.take();
    peer.newest_timestamp = timestamp;
    const ReceiveRing::Slot& slot = peer.ring.append(position, {packet, plain.content(), plain.content_bytes(), each});
    mark_ready(peer, &slot);
    defer_ack(now, peer, packet, plain.ack());
    return true;
}

/// The ack in a turn's last packet waits, so that the application's reply leaves first.
template <Port P>
void Worker<P>::defer_ack(protocol::Time now, Peer& peer, Packet* packet, protocol::wire::PlainAck ack) {
    peer.activity->last_heard_ns.store(now.ns(), std::memory_order_relaxed);
    enlist(peer);
    if (const protocol::Duration waited = device_wait(port_, packet); waited.ns() != 0 && ack.is_present()) {
        peer.clear_to_send = false;
        return apply_ack(now, peer, ack, waited);
    }
    deferred_ack_ = ack;
    ack_deferred_of_ = &peer;
}

template <Port P>
void Worker<P>::apply_deferred_ack(Peer& peer) {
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
    if (Peer* const acknowledged = take_deferred_ack()) {
        apply_deferred_ack(*acknowledged);
    }
    if (has_application_thread_) {
        serve_application(peer);  // this late because it touches the application core's cache lines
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
    peer.quiet_below = 0;
    peer.log_credit = 0;
    peer.open.unchecked_end = 0;
    peer.clear_to_send = peer.timer_is_near = false;
}

}  // namespace bowline::dataplane
