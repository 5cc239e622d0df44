#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <span>

#include "dataplane/worker/core.hpp"
#include "dataplane/worker/envelopes.hpp"
#include "dataplane/worker/transmitter.hpp"
#include "protocol/wire/bytes.hpp"
#include "protocol/wire/control_body.hpp"
#include "protocol/wire/header.hpp"

namespace bowline::dataplane {

/// Opens, rotates and closes connections (R4, R6, R7), and sends the packets that carry neither data nor a plain ack.
template <Port P>
class Connections {
public:
    Connections(WorkerCore<P>& core, Envelopes& envelopes, Transmitter<P>& transmitter)
        : core_(core), envelopes_(envelopes), transmitter_(transmitter) {}

    [[gnu::noinline]] void open_connection(protocol::Time now, Peer& peer) {
        const bool has_log = log_of<P>(peer) != nullptr && peer.headers.stays_on_host();
        has_log&& peer.send.window().unacked_pkts() == 0 ? peer.send.open_on_log(now) : peer.send.open(now);
        core_.recorder.note(LogKind::opened, &peer, peer.send.conn_id(), peer.send.first_seqno().value());
    }

    /// `conn_id`: the connection to replace, or 0 for any. A no-op if it has already been replaced.
    void rotate(protocol::Time now, Peer& peer, std::uint64_t conn_id) {
        peer.rotation_asked = 0;
        const bool is_meant = conn_id == 0 || (peer.send.is_open() && conn_id == peer.send.conn_id()) ||
                              protocol::mutated("r7_obey_stale");
        if (peer.associated && peer.in_view() && is_meant) {
            ++core_.counters.rotations;
            core_.recorder.note(LogKind::rotated, &peer, peer.send.conn_id());
            open_connection(now, peer);
            core_.pending.mark_dirty(peer);
        }
    }

    void close_connections(protocol::Time now, Peer& peer) {
        if (!peer.associated || !peer.in_view() || (!peer.receive.is_open() && !peer.send.is_open())) {
            return;
        }
        core_.recorder.note(LogKind::closed, &peer);
        send_close(now, peer, wire::CloseReason::idle);
        peer.receive.close(core_.buffers.dropper(peer));
        peer.send.suspend();
        core_.pending.mark_dirty(peer);
    }

    [[gnu::noinline]] void send_close(protocol::Time now, Peer& peer, wire::CloseReason reason) {
        std::array<std::byte, wire::kCloseBytes> body;
        // Until a packet of the peer's stream has come, rcv_nxt is still that of its predecessor's (R4).
        const bool knows_stream = peer.receive.is_known() || protocol::mutated("r4_close_acks_any_stream");
        wire::encode_close({.reason = reason,
                            .rcv_nxt = knows_stream ? peer.receive.window().rcv_nxt().value() : 0,
                            .next_message = peer.send.acknowledged_message() + 1},
                           body.data());
        // A farewell with the number promises that the application gets nothing beyond it (R12).
        const bool is_final = reason == wire::CloseReason::orderly_stop &&
                              (peer.is_unread || !core_.delivery.lags(peer, wire::Type::close) ||
                               protocol::mutated("r12_any_farewell_is_final"));
        if (send_control(now, peer, wire::Type::close, body, 0, is_final)) {
            ++core_.counters.closes_sent;
        }
    }

    /// For an `rcv_nxt` that comes without word of the peer's application.
    void acknowledge_up_to(protocol::Time now, Peer& peer, protocol::Seqno rcv_nxt) {
        peer.send.acknowledge_up_to(now, rcv_nxt, core_.buffers.releaser(peer));
        if (!peer.association.peer_takes_handled) {
            peer.send.on_all_handled();  // it will never tell
        }
    }

    /// Nothing beyond `rcv_nxt` will ever reach the stopping peer's ring. The number names no stream, and a node of
    /// 0.1.0 may send an earlier stream's, so it counts only if the peer has shown that it knows ours (R4).
    void take_final_ack(protocol::Time now, Peer& peer, const wire::Header& header, protocol::Seqno rcv_nxt) {
        const protocol::SendWindow& window = peer.send.window();
        if (header.has(wire::kFlagAck) || (peer.send.is_open() && !peer.send.opening()) ||
            protocol::mutated("r4_close_acks_any_stream")) {
            acknowledge_up_to(now, peer, rcv_nxt);
        } else if (rcv_nxt.after(window.una()) && !rcv_nxt.after(window.nxt())) {
            peer.may_have_unacked = true;
        }
    }

    /// Sends NEED_FIRST: the peer's connection has no window here and can no longer get one (R2), so the peer must open
    /// another (R6). Returns false if rate-limited.
    [[gnu::noinline]] bool ask_first(protocol::Time now, Peer& peer, std::uint32_t conn_id) {
        if (protocol::mutated("r6_never_ask")) {
            return false;
        }
        const bool may_ask = peer.asks.try_ask(now, conn_id);
        if (!may_ask && !protocol::mutated("r6_ask_always")) {
            ++core_.counters.asks_suppressed;
            return false;
        }
        std::array<std::byte, wire::kNeedFirstBytes> body;
        wire::encode_need_first({.rcv_nxt = peer.receive.is_known() ? peer.receive.window().rcv_nxt().value() : 0},
                                body.data());
        const bool sent = send_control(now, peer, wire::Type::need_first, body, conn_id);
        if (sent) {
            ++core_.counters.need_first_sent;
            core_.recorder.note(LogKind::need_first_sent, &peer, conn_id, peer.receive.window().rcv_nxt().value());
        }
        return sent;
    }

    /// The peer has no window for our data. Control rotates if the request names the current connection (R7).
    void on_need_first(Peer& peer, const wire::Segment& segment) {
        const std::uint32_t conn_id = segment.header.ack_conn_id;
        const bool is_present =
            (peer.send.is_open() && conn_id == peer.send.conn_id()) || protocol::mutated("r7_obey_stale");
        ++(is_present ? core_.counters.need_first_received : core_.counters.need_first_stale);
        core_.recorder.note(is_present ? LogKind::need_first_received : LogKind::need_first_stale, &peer, conn_id);
        if (!is_present || peer.rotation_asked == conn_id) {
            return;
        }
        if (core_.notices.try_push({.kind = Notice::Kind::need_first, .peer = peer.index, .number = conn_id})) {
            peer.rotation_asked = conn_id;
        } else {
            ++core_.counters.notices_refused;  // the peer asks again
        }
    }

    /// A PROBE asks for the window's free space. If no window exists, say so: a sender whose window was full when we
    /// closed its connection sends nothing else that would reveal the close.
    [[gnu::noinline]] void answer_probe(protocol::Time now, Peer& peer) {
        const bool lacks_window = peer.in_view() && peer.receive.is_known() && !peer.receive.is_open() &&
                                  peer.probe_conn_id == peer.receive.conn_id();
        const bool answered = peer.receive.is_open() ? transmitter_.send_ack(now, peer)
                              : lacks_window && ask_first(now, peer, peer.probe_conn_id) ? true
                                                                                         : send_heartbeat(now, peer);
        peer.answer_probe = !answered;
    }

    /// If the packet is lost, or cannot be sent, the next heartbeat tells the same.
    void tell_handled(protocol::Time now, Peer& peer) {
        peer.handled_report.on_number_sent();
        if (peer.associated && peer.association.peer_takes_handled) {
            peer.receive.is_open() ? transmitter_.template send_ack<true>(now, peer)
                                   : send_control(now, peer, wire::Type::heartbeat, {}, 0, true);
        }
    }

    /// Also repeats how far the application has got, in case the last word of that was lost.
    bool send_heartbeat(protocol::Time now, Peer& peer, bool is_deaf = false) {
        const bool with_handled =
            core_.delivery.handled_of(peer) != 0 && !protocol::mutated("r12_heartbeat_tells_nothing");
        return send_control(now, peer, wire::Type::heartbeat, {}, 0, with_handled, is_deaf);
    }

    void send_probe(protocol::Time now, Peer& peer, bool is_deaf) {
        send_control(now, peer, wire::Type::probe, {}, 0, false, is_deaf);
    }

    /// Without note_sent(): control would conclude that its probes have left, and blame the peers for the unread
    /// answers.
    [[gnu::noinline]] void send_bare_heartbeats(protocol::Time now) {
        for (Peer* const peer : core_.peers.own()) {
            if (!peer->associated || peer->headers.size() == 0) {
                continue;
            }
            Packet* const packet = core_.buffers.alloc();
            if (packet == nullptr) {
                return;
            }
            std::byte* const bowline = core_.port.payload(packet) - wire::kHeaderBytes;
            wire::encode(bare_header(now, *peer, wire::Type::heartbeat), bowline);
            transmitter_.send_once(*peer, packet, bowline, wire::kHeaderBytes);
            transmitter_.batch().drain();
        }
    }

    template <typename S>
    [[gnu::noinline]] bool send_control(protocol::Time now, S& stream, wire::Type type,
                                        std::span<const std::byte> body = {}, std::uint32_t about_conn_id = 0,
                                        bool with_handled = false, bool is_deaf = false) {
        Packet* packet = stream.headers.size() != 0 ? core_.port.alloc() : nullptr;
        if (packet == nullptr) {
            ++core_.counters.no_packet;
            return false;
        }
        wire::Header header = transmitter_.make_header(now, stream, type);
        transmitter_.drop_echo_if_repeated(header, stream);
        if constexpr (!S::kIsTopics) {
            if (!has_something_to_send(stream)) {
                header.flags |= wire::kFlagDrained;
            }
            if (is_deaf) {
                header.flags |= wire::kFlagDeaf;
            }
        }
        if (about_conn_id != 0) {
            // The packet names a connection but acknowledges nothing, since there is no window.
            header.ack_conn_id = about_conn_id;
            header.flags &= static_cast<std::uint8_t>(~(wire::kFlagAck | wire::kFlagEcho | wire::kFlagUnhandled));
            header.cum_ack = 0;
            header.window = 0;
            header.echo = 0;
        }
        std::byte* const payload = core_.port.payload(packet);
        std::byte* const bowline = payload - wire::kHeaderBytes;
        std::size_t extension = 0;
        if constexpr (!S::kIsTopics) {
            if (with_handled && stream.association.peer_takes_handled) {
                header.flags |= wire::kFlagHandled;
                extension = wire::encode_handled_extension(core_.delivery.handled_of(stream), payload);
            }
        }
        wire::encode(header, bowline);
        if (!body.empty()) {
            std::memcpy(payload + extension, body.data(), body.size());
        }
        transmitter_.send_once(stream, packet, bowline, wire::kHeaderBytes + extension + body.size());
        transmitter_.note_sent(now, stream, header);
        return true;
    }

    [[gnu::noinline]] void transmit_frame(protocol::Time now, const ControlFrame& frame) {
        Packet* packet = frame.length <= core_.port.payload_capacity() ? core_.port.alloc() : nullptr;
        if (packet == nullptr) {
            ++core_.counters.no_packet;
            return;
        }
        std::byte* const bytes = core_.port.payload(packet);
        std::memcpy(bytes, frame.bytes.data(), frame.length);
        if (frame.hello_at != 0) {
            Peer& peer = core_.peers[frame.peer];
            if (wire::load_u8(bytes + frame.hello_at - wire::kHeaderBytes + 1) ==
                static_cast<std::uint8_t>(wire::Type::hello_ack)) {
                ++peer.answers_sent;
                peer.answered_at = now;
            }
            const protocol::StreamMemory memory = peer.receive.memory();
            // Messages that are withdrawn before the first meeting are a gap too. Those given up by then are not.
            const bool is_stream_new =
                peer.next_message == 1 || (peer.association.peer_incarnation == 0 && !peer.has_given_up);
            wire::fill_hello({.window = core_.buffers.window_of(peer),
                              .stream_id = peer.send.stream_id(),
                              .memory_incarnation = memory.incarnation,
                              .memory_stream_id = memory.stream_id,
                              .memory_rcv_nxt = memory.rcv_nxt,
                              .memory_flags = (memory.known ? wire::kMemoryPresent : 0) |
                                              (peer.dropped_dirty ? wire::kMemoryDroppedDirty : 0) |
                                              (is_stream_new ? wire::kStreamNew : 0)},
                             bytes + frame.hello_at);
        }
        if (envelopes_.is_on() && frame.udp_payload_at != 0 && !envelopes_.protect_frame(frame, bytes)) {
            return core_.port.free(packet);
        }
        if (frame.udp_payload_at != 0 && core_.config.write_checksums) {
            std::byte* const datagram = bytes + frame.udp_payload_at - wire::kUdpBytes;
            const std::size_t size = static_cast<std::size_t>(bytes + frame.length - datagram);
            wire::store_be16(datagram + 6, 0);
            const std::uint64_t pseudo = wire::pseudo_header_sum(bytes + wire::ip_offset(bytes), size);
            const auto sum =
                static_cast<std::uint16_t>(~wire::checksum_fold(wire::checksum_add(pseudo, {datagram, size})));
            wire::store_le16(datagram + 6, sum == 0 ? std::uint16_t{0xFFFF} : sum);
        }
        core_.port.seal(packet, 0, frame.length);
        transmitter_.batch().push_or_drop(packet);
    }

#ifdef BOWLINE_MUTANTS
    void send_discarded_ack(protocol::Time now, Peer& peer, const wire::Header& discarded) {
        Packet* packet = core_.port.alloc();
        if (packet == nullptr) {
            return;
        }
        wire::Header header = transmitter_.make_header(now, peer, wire::Type::ack);
        header.flags = wire::kFlagAck;
        header.ack_conn_id = discarded.conn_id;
        header.cum_ack = discarded.seqno + 1;
        header.window = 64;
        std::byte* const bowline = core_.port.payload(packet) - wire::kHeaderBytes;
        wire::encode(header, bowline);
        transmitter_.send_once(peer, packet, bowline, wire::kHeaderBytes);
    }
#endif

private:
    WorkerCore<P>& core_;
    Envelopes& envelopes_;
    Transmitter<P>& transmitter_;
};

}  // namespace bowline::dataplane
