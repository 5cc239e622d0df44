#pragma once

// Part of Worker: applying received acks, and sending acks that could not be piggybacked.
#include "dataplane/worker/worker.hpp"
#include "protocol/wire/sack.hpp"

namespace bowline::dataplane {

template <Port P>
void Worker<P>::on_ack(protocol::Time now, Peer& peer, const protocol::wire::Segment& segment,
                       protocol::Duration waited) {
    const protocol::wire::Header& header = segment.header;
    const protocol::AckInfo ack{
        .conn_id = header.ack_conn_id,
        .cum_ack = header.cum_ack,
        .window_pkts = header.window,
        .echo = header.has(protocol::wire::kFlagEcho) ? std::optional(header.echo) : std::nullopt,
        .delay = protocol::Duration::ns(protocol::wire::decode_ack_delay(header.ack_delay)) + waited,
        .sack = segment.sack,
        .leaves_unhandled = header.has(protocol::wire::kFlagUnhandled),
    };
    apply_ack(now, peer, ack);
}

template <Port P>
void Worker<P>::apply_ack(protocol::Time now, Peer& peer, const protocol::wire::PlainAck& ack,
                          protocol::Duration waited) {
    apply_ack(now, peer,
              {.conn_id = ack.conn_id(),
               .cum_ack = ack.cum_ack(),
               .window_pkts = ack.window(),
               .echo = ack.echo(),
               .delay = protocol::Duration::ns(ack.delay_ns()) + waited,
               .sack = {},
               .leaves_unhandled = ack.leaves_unhandled()});
}

template <Port P>
void Worker<P>::apply_ack(protocol::Time now, Peer& peer, const protocol::AckInfo& ack) {
    if (LogChannel* const log = log_of(peer)) [[unlikely]] {
        log->is_look_due = true;
    }
    const std::uint64_t lost = peer.send.counters().lost;
    const auto result = peer.send.on_ack(now, ack, [this](Packet* p) { release_data(p); });
    record_rtt(peer, peer.send.take_measured_rtt());
    const bool is_stale = result == protocol::SendStream::AckResult::stale;
    if (is_stale || peer.send.counters().lost != lost) [[unlikely]] {
        note_ack(peer, ack, is_stale, lost);
    }
}

template <Port P>
void Worker<P>::serve_acks(protocol::Time now, Peer& peer) {
    if (peer.index == self()) [[unlikely]] {
        return;  // messages to self wait only for room, which finish_batch() signals
    }
    if (peer.send.peer_repeats()) [[unlikely]] {
        answer_repeat(now, peer);
    }
    if (peer.associated) {
        if (peer.answer_probe) [[unlikely]] {
            answer_probe(now, peer);
        }
        if (peer.receive.ack_due(now)) {
            send_ack(now, peer);
        }
    } else {
        peer.answer_probe = false;
    }
    schedule(now, peer, deadline_of(now, peer));
    publish_progress(peer);
}

template <Port P>
template <bool kWithHandled>
bool Worker<P>::send_ack(protocol::Time now, Peer& peer) {
    namespace wire = protocol::wire;
    Packet* packet = port_.alloc();
    if (packet == nullptr) {
        ++counters_.no_packet;
        return false;
    }
    wire::Header header = make_header(now, peer, wire::Type::ack);
    if (header.has(wire::kFlagEcho) && peer.association.peer_takes_ack_delay) {
        header.ack_delay = wire::encode_ack_delay(peer.receive.ack_delay(now).ns());
    }
    std::byte* const payload = port_.payload(packet);
    std::size_t extension = 0;
    if (peer.receive.window().out_of_order_pkts() > 0) [[unlikely]] {
        std::array<std::uint64_t, wire::kSackWordsMax> words;
        const std::size_t room =
            (peer.association.packet_bytes_max - wire::kHeaderBytes - wire::kSackFixedBytes) / sizeof(std::uint64_t) -
            (kWithHandled ? 1 : 0);
        const std::size_t count =
            peer.receive.sack_words(std::span(words).first(std::min<std::size_t>(room, words.size())));
        if (count > 0) {
            header.flags |= wire::kFlagSack;
            extension = wire::encode_sack(std::span(words).first(count), payload);
        }
    }
    if constexpr (kWithHandled) {
        header.flags |= wire::kFlagHandled;
        extension += wire::encode_handled_extension(handled_of(peer), payload + extension);
    }
    std::byte* const bowline = payload - wire::kHeaderBytes;
    wire::encode(header, bowline);
    ++peer.receive.counters().acks_sent;
    send_once(peer, packet, bowline, wire::kHeaderBytes + extension);
    note_sent(now, peer, header);
    return true;
}

/// Sends the delayed ack that ends an exchange, if that is all that the peer's timer has fired for. The peer then needs
/// neither a turn nor another timer. False, with nothing changed, otherwise.
template <Port P>
bool Worker<P>::send_quiet_ack(protocol::Time now, Peer& peer) {
    namespace wire = protocol::wire;
    if (!DeadlineWheel::has_come(peer.receive.ack_deadline(), now) || !peer.is_quiet() || peer.dirty || peer.ready ||
        peer.send.in_flight_pkts() != 0 || peer.handled_report.is_watched() || !has_plain_timer(peer) ||
        !peer.takes_in_order()) [[unlikely]] {
        return false;
    }
    Packet* const packet = port_.alloc();
    if (packet == nullptr) [[unlikely]] {
        return false;
    }
    std::byte* const bowline = port_.payload(packet) - wire::kHeaderBytes;
    const auto window = static_cast<std::uint16_t>(window_of(peer));
    const protocol::Duration delay =
        peer.association.peer_takes_ack_delay ? peer.receive.ack_delay(now) : protocol::Duration();
    peer.quiet_header.write(bowline, peer.send.window().nxt().wire(), protocol::wire_timestamp(now));
    peer.quiet_header.write_ack(bowline, peer.receive.cum_ack(), peer.newest_timestamp, window);
    wire::PreparedHeader::make_bare_ack(bowline, wire::encode_ack_delay(delay.ns()));
    peer.receive.on_ack_sent(window, true);
    ++peer.receive.counters().acks_sent;
    peer.activity->last_sent_ns.store(now.ns(), std::memory_order_relaxed);
    publish_progress(peer, true);
    send_once(peer, packet, bowline, wire::kHeaderBytes);
    return true;
}

/// Takes a plain ACK. One that ends an exchange is applied at once and stops the timer, so that the peer needs no turn
/// and does not hold up another peer's reply.
template <Port P>
void Worker<P>::take_bare_ack(protocol::Time now, Peer& peer, Packet* packet, protocol::wire::PlainAck ack) {
    ++counters_.rx_ack_only;
    if (!peer.is_quiet() || has_application_thread_ || !ack.is_present() || ack.conn_id() != peer.send.conn_id() ||
        ack.cum_ack() != peer.send.window().nxt().wire() || device_wait(port_, packet).ns() != 0) [[unlikely]] {
        defer_ack(now, peer, packet, ack);
        return port_.free(packet);
    }
    port_.free(packet);
    peer.activity->last_heard_ns.store(now.ns(), std::memory_order_relaxed);
    peer.clear_to_send = false;  // an ack may shrink the congestion window
    record_rtt(peer, peer.send.on_lossless_ack(now, ack, [this](Packet* sent) { release_data(sent); }));
    if (peer.dirty || !peer.receive.ack_deadline().is_never() || !has_plain_timer(peer)) [[unlikely]] {
        return enlist(peer);
    }
    peer.timer_is_near = false;
    wheel_.clear(peer.index);
    publish_progress(peer, true);
}

/// Sends our last packet again if it seems lost. It carries the ack that the duplicate has made due.
template <Port P>
void Worker<P>::answer_repeat(protocol::Time now, Peer& peer) {
    const std::optional<protocol::Seqno> probe = peer.send.take_early_probe(now, !is_behind());
    if (probe.has_value() && send_data(now, peer, *probe)) {
        peer.send.on_resent(now, *probe);
    }
}

/// A PROBE asks for the window's free space. If no window exists, say so: a sender whose window was full when we closed
/// its connection sends nothing else that would reveal the close.
template <Port P>
void Worker<P>::answer_probe(protocol::Time now, Peer& peer) {
    const bool lacks_window = peer.in_view() && peer.receive.is_known() && !peer.receive.is_open() &&
                              peer.probe_conn_id == peer.receive.conn_id();
    const bool answered = peer.receive.is_open()                                     ? send_ack(now, peer)
                          : lacks_window && ask_first(now, peer, peer.probe_conn_id) ? true
                                                                                     : send_heartbeat(now, peer);
    peer.answer_probe = !answered;
}

#ifdef BOWLINE_MUTANTS
template <Port P>
void Worker<P>::send_discarded_ack(protocol::Time now, Peer& peer, const protocol::wire::Header& discarded) {
    namespace wire = protocol::wire;
    Packet* packet = port_.alloc();
    if (packet == nullptr) {
        return;
    }
    wire::Header header = make_header(now, peer, wire::Type::ack);
    header.flags = wire::kFlagAck;
    header.ack_conn_id = discarded.conn_id;
    header.cum_ack = discarded.seqno + 1;
    header.window = 64;
    std::byte* const bowline = port_.payload(packet) - wire::kHeaderBytes;
    wire::encode(header, bowline);
    send_once(peer, packet, bowline, wire::kHeaderBytes);
}
#endif

}  // namespace bowline::dataplane
