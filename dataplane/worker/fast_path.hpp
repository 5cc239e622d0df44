#pragma once

// Part of Worker: the way of a message between quiet peers (Peer::is_quiet()), in order: offer, transmit, receive, and
// the bookkeeping behind the transmission. Each step tests for the common case and otherwise falls back on the general
// way, with the same result to the byte (tests/dataplane/worker/fast_path_test.cpp).
#include "dataplane/worker/worker.hpp"

namespace bowline::dataplane {

template <Port P>
[[gnu::always_inline]] inline Offer Worker<P>::offer(PeerIndex index, protocol::Time now, const std::byte* bytes,
                                                     std::size_t size, std::uint64_t& number) {
    Peer& peer = core_.peers[index];
    return peer.try_append(bytes, size, number) ? Offer::accepted : offer_any(peer, now, bytes, size, number);
}

/// Makes no call but a tail call, so that it saves few registers.
template <Port P>
Offer Worker<P>::offer_any(Peer& peer, protocol::Time now, const std::byte* bytes, std::size_t size,
                           std::uint64_t& number) {
    if (!Packer<P>::has_room_unchecked(core_, now, core_.peers.prefetched(peer), size)) [[unlikely]] {
        return packer_.offer_in_next_packet(peer, now, bytes, size, number);
    }
    number = peer.append(bytes, size);
    return Offer::accepted;
}

/// Data leaves first; acks, timers and statistics follow while it is in flight.
template <Port P>
void Worker<P>::serve_dirty(protocol::Time now) {
    if (core_.timers.messages_expire()) [[unlikely]] {
        undelivered_.expire_dirty(now);
    }
    Peer& only = *core_.pending.dirty.front();
    if (!core_.pending.dirty.has_one() || !only.is_quiet() || !transmitter_.batch().empty() ||
        (!only.open.has_frames() && only.receive.ack_due(now) && core_.delivery.has_handled_batch()) ||
        !transmitter_.send_open(core_, now, only, true)) [[unlikely]] {
        return serve_several(now);
    }
    if (!finish_turn(now, only)) {
        core_.pending.dirty.clear();
        only.clear_to_send = only.is_quiet() && only.send.may_send_at_once();  // for the next message, like the buffers
    }
    if constexpr (P::kTraits.allocates_ahead) {
        core_.port.allocate_ahead();
    }
}

/// Takes a plain ACK, or the next packet of an open connection. False, with nothing changed, for anything else.
template <Port P>
bool Worker<P>::receive_plain(protocol::Time now, Packet* packet) {
    const RxFrame frame = core_.port.rx_frame(packet);
    const wire::PlainPacket plain = matcher_.match({frame.data, frame.length});
    if (!plain || (needs_checksums(core_.config, frame) &&
                   !plain.checksums_hold(frame.ip_checksum != RxChecksum::good,
                                         frame.udp_checksum != RxChecksum::good))) [[unlikely]] {
        return false;
    }
    return take_plain(now, packet, plain);
}

/// receive_packet() of a secured node. The authentication tag finds whatever the UDP checksum would.
template <Port P>
void Worker<P>::receive_protected(protocol::Time now, Packet* packet) {
    const RxFrame frame = core_.port.rx_frame(packet);
    const wire::PlainPacket outer = envelope_matcher_.match({frame.data, frame.length});
    const bool is_plain =
        outer && outer.content_bytes() >= wire::kTrailerBytes &&
        (!needs_checksums(core_.config, frame) || outer.checksums_hold(frame.ip_checksum != RxChecksum::good, false));
    const std::span<const std::byte> found = is_plain ? outer.payload() : receiver_.find_envelope(now, packet);
    if (found.empty()) [[unlikely]] {
        return;
    }
    const std::span<std::byte> envelope(frame.data + (found.data() - frame.data), found.size());
    const protocol::SessionName name = wire::nonce_of(envelope).session;
    if (const auto verdict = envelopes_.open(name, envelope); verdict != Envelopes::Verdict::authentic) [[unlikely]] {
        return verdict == Envelopes::Verdict::unknown_key
                   ? receiver_.pass_to_control(Notice::Kind::unproven, kNoPeer, packet, frame)
                   : core_.port.free(packet);
    }
    const std::span<const std::byte> bytes = envelope.first(envelope.size() - wire::kTrailerBytes);
    const wire::PlainPacket plain(frame.data, bytes.data() + wire::kHeaderBytes,
                                  static_cast<std::uint32_t>(bytes.size() - wire::kHeaderBytes));
    if (!core_.short_cuts || peer_of_slot(plain.slot()) != name.peer || !take_plain(now, packet, plain)) [[unlikely]] {
        receiver_.on_authentic(now, name.peer, packet, bytes);
    }
}

template <Port P>
bool Worker<P>::take_plain(protocol::Time now, Packet* packet, wire::PlainPacket plain) {
    // Type, slot and tag are one word. If it is that of the last DATA, all that depends on them is known.
    if (plain.first_word() != core_.peers.expected.first_word) [[unlikely]] {
        if (plain.first_word() == core_.expected_topics.first_word) {
            return TopicStreams<P>::take_expected(core_, now, packet, plain.content(), plain.content_bytes());
        }
        if (!core_.peers.tags.allows_short_cuts(plain.slot(), plain.tag())) {
            return false;
        }
        if (!plain.is_data() && !plain.is_ack()) {
            return core_.topics != nullptr &&
                   TopicStreams<P>::take_plain_topic(core_, now, packet, plain.content(), plain.content_bytes());
        }
        Peer& sender = core_.peers.prefetched(core_.peers[peer_of_slot(plain.slot())]);
        if (!plain.is_data() && sender.send.is_open()) {
            take_bare_ack(now, sender, packet, plain.ack());
            return true;
        }
        if (!plain.is_data() || !sender.takes_in_order()) {
            return false;
        }
        core_.peers.expected = {.first_word = plain.first_word(), .peer = &sender};
    }
    Peer& peer = *core_.peers.expected.peer;
    std::uint32_t each = 0;
    const ReceiveRing::Slot* slot = nullptr;
    if (!plain.content_holds(core_.config.settings.message_max, each) ||
        !core_.buffers.take_next(now, peer, packet, plain, each, slot)) [[unlikely]] {
        return false;
    }
    core_.delivery.mark_ready(peer, slot);
    core_.pending.defer_ack(now, peer, packet, plain.ack());
    return true;
}

/// Takes a plain ACK. One that ends an exchange is applied at once and stops the timer, so that the peer needs no turn
/// and does not hold up another peer's reply.
template <Port P>
void Worker<P>::take_bare_ack(protocol::Time now, Peer& peer, Packet* packet, wire::PlainAck ack) {
    ++core_.counters.rx_ack_packets;
    if (!peer.is_quiet() || core_.has_application_thread || !ack.is_present() || ack.conn_id() != peer.send.conn_id() ||
        ack.cum_ack() != peer.send.window().nxt().wire() || device_wait(core_.port, packet).ns() != 0) [[unlikely]] {
        core_.pending.defer_ack(now, peer, packet, ack);
        return core_.port.free(packet);
    }
    core_.port.free(packet);
    peer.activity->last_heard_ns.store(now.ns(), std::memory_order_relaxed);
    peer.clear_to_send = false;  // an ack may shrink the congestion window
    core_.recorder.record_rtt(peer, peer.send.on_lossless_ack(now, ack, core_.buffers.releaser(peer)));
    if (peer.dirty || !peer.receive.ack_deadline().is_never() || !peer.has_plain_timer()) [[unlikely]] {
        return core_.pending.enlist(peer);
    }
    peer.timer_is_near = false;
    core_.timers.clear(peer.index);
    publish_progress(peer, true);
}

/// Sends an ack that is due and sets the peer's timer. Returns whether the peer has work left for the next turn.
template <Port P>
template <typename S>
bool Worker<P>::finish_turn(protocol::Time now, S& stream) {
    if constexpr (!S::kIsTopics) {
        core_.pending.apply_deferred_ack(now);
        if (core_.has_application_thread) {
            inboxes_.serve_application(stream);  // this late because it touches the application core's cache lines
        }
    }
    if (!stream.is_quiet() || (stream.receive.ack_due(now) && !transmitter_.send_ack(now, stream))) [[unlikely]] {
        return sender_.finish_checked(now, stream);
    }
    if (!stream.timer_is_near) {
        core_.timers.set_quiet_timer(now, stream);
    }
    return stream.dirty = false;
}

/// reclaim_all() if one packet of a quiet peer has been read.
template <Port P>
void Worker<P>::reclaim_read() {
    Peer& peer = *core_.delivery.batch().front();
    if (peer.reader.position() != peer.ring.reclaimed() + 1 || !core_.delivery.batch().has_one() || !peer.is_quiet() ||
        peer.handled_report.is_owed()) {
        return reclaim_all();
    }
    core_.delivery.end_batch();
    if (peer.receive.on_consumed(peer.reader.finish_batch())) [[unlikely]] {
        core_.pending.enlist(peer);
    }
    core_.buffers.release_received(peer.ring.reclaim_one());
}

}  // namespace bowline::dataplane
