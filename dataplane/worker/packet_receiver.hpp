#pragma once

#include <algorithm>
#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <span>

#include "dataplane/connection_snapshot.hpp"
#include "dataplane/log/channel.hpp"
#include "dataplane/worker/associations.hpp"
#include "dataplane/worker/connections.hpp"
#include "dataplane/worker/core.hpp"
#include "dataplane/worker/device_wait.hpp"
#include "dataplane/worker/log_receiver.hpp"
#include "dataplane/worker/topic_streams.hpp"
#include "protocol/wire/control_body.hpp"
#include "protocol/wire/envelope.hpp"
#include "protocol/wire/ethernet.hpp"
#include "protocol/wire/header.hpp"
#include "protocol/wire/host_mac.hpp"

namespace bowline::dataplane {

[[nodiscard]] inline bool needs_checksums(const WorkerConfig& config, const RxFrame& frame) {
    return config.verify_checksums && !wire::is_host_mac(frame.data + 6);
}

/// The general path of receiving: parses any frame, and passes it to its stream or to control, or counts why not.
template <Port P>
class PacketReceiver {
public:
    PacketReceiver(WorkerCore<P>& core, Connections<P>& connections, TopicStreams<P>& topic_streams,
                   Associations<P>& associations, LogReceiver<P>& log_receiver)
        : core_(core),
          connections_(connections),
          topic_streams_(topic_streams),
          associations_(associations),
          log_receiver_(log_receiver) {}

    void add_counters(WorkerSnapshot& out) const {
        std::ranges::transform(out.decode_errors, decode_errors_, out.decode_errors.begin(), std::plus());
        std::ranges::transform(out.strays, strays_, out.strays.begin(), std::plus());
    }

    [[nodiscard]] std::uint64_t decode_errors(wire::DecodeError e) const {
        return decode_errors_[static_cast<std::size_t>(e)];
    }

    [[nodiscard]] std::uint64_t strays(wire::Stray s) const { return strays_[static_cast<std::size_t>(s)]; }

    [[gnu::noinline]] void receive_packet(protocol::Time now, Packet* packet) {
        const RxFrame frame = core_.port.rx_frame(packet);
        const bool is_checked = needs_checksums(core_.config, frame);
        const wire::Verify verify{
            .ip_checksum = is_checked && frame.ip_checksum != RxChecksum::good,
            .udp_checksum = is_checked && frame.udp_checksum != RxChecksum::good,
            .demand_udp_checksum = is_checked,
            .takes_ipv6 = core_.config.ip6.has_value(),
        };
        const wire::ParsedFrame parsed = wire::parse_frame({frame.data, frame.length}, verify);
        if (!is_our_datagram(packet, frame, parsed)) [[unlikely]] {
            return;
        }
        if (const auto segment = wire::decode(parsed.payload, core_.config.settings.message_max)) [[likely]] {
            on_segment(now, packet, frame, *segment);
        } else if (wire::is_key_message(parsed.payload)) {
            pass_to_control(Notice::Kind::unproven, kNoPeer, packet, frame);
        } else {
            ++decode_errors_[static_cast<std::size_t>(segment.error())];
            core_.port.free(packet);
        }
    }

    /// The general way to a frame's envelope. If there is none, it disposes of the packet and returns nothing.
    [[gnu::noinline]] std::span<const std::byte> find_envelope(protocol::Time now, Packet* packet) {
        const RxFrame frame = core_.port.rx_frame(packet);
        const wire::ParsedFrame parsed = wire::parse_frame(
            {frame.data, frame.length},
            {.ip_checksum = needs_checksums(core_.config, frame) && frame.ip_checksum != RxChecksum::good,
             .udp_checksum = false,
             .takes_ipv6 = core_.config.ip6.has_value()});
        if (!is_our_datagram(packet, frame, parsed)) {
            return {};
        }
        if (wire::is_envelope(parsed.payload)) {
            return parsed.payload;
        }
        if (protocol::mutated("r11_downgrade_taken") && wire::decode(parsed.payload)) {
            on_segment(now, packet, frame, *wire::decode(parsed.payload));
            return {};
        }
        core_.counters.rx_unprotected += wire::is_key_message(parsed.payload) ? 0U : 1U;
        pass_to_control(Notice::Kind::unproven, kNoPeer, packet, frame);
        return {};
    }

    /// The general way for a packet that `sender` has provably sent.
    [[gnu::noinline]] void on_authentic(protocol::Time now, PeerIndex sender, Packet* packet,
                                        std::span<const std::byte> bytes) {
        const wire::Decoded<wire::Segment> segment = wire::decode(bytes, core_.config.settings.message_max);
        if (!segment) {
            ++decode_errors_[static_cast<std::size_t>(segment.error())];
            return core_.port.free(packet);
        }
        // Slots and tags travel in the clear, so only the key says whose association a packet may touch.
        const wire::Type type = segment->header.type;
        const bool is_for_control =
            type == wire::Type::hello || type == wire::Type::hello_ack || type == wire::Type::reset;
        if (!is_for_control && peer_of_slot(segment->header.slot) != sender) {
            ++core_.counters.rx_unknown_tag;
            return pass_to_control(Notice::Kind::unknown_tag, kNoPeer, packet, core_.port.rx_frame(packet));
        }
        on_segment(now, packet, core_.port.rx_frame(packet), *segment);
    }

    void pass_to_control(Notice::Kind kind, PeerIndex peer, Packet* packet, const RxFrame& frame) {
        Notice* notice = core_.has_spare_notices() ? core_.notices.try_claim() : nullptr;
        if (notice == nullptr) {
            ++core_.counters.notices_refused;
            core_.port.free(packet);
            return;
        }
        *notice = {.kind = kind, .peer = peer, .number = frame.length, .packet = packet, .bytes = frame.data};
        core_.notices.publish();
    }

private:
    /// Disposes of the packet unless it is UDP for this node.
    [[gnu::always_inline]] bool is_our_datagram(Packet* packet, const RxFrame& frame, const wire::ParsedFrame& parsed) {
        if (parsed.kind == wire::FrameClass::udp) [[likely]] {
            if (parsed.dst_port != core_.config.udp_port || !core_.config.has_address(parsed.dst_ip)) {
                ++core_.counters.rx_other_address;
            } else if ((parsed.vlan == 0 ? wire::kNoVlan : parsed.vlan) != core_.config.vlan) {
                ++core_.counters.rx_wrong_vlan;  // a tag with id 0 carries a priority and no VLAN (IEEE 802.1Q)
            } else [[likely]] {
                return true;
            }
        } else if (parsed.kind != wire::FrameClass::stray) {
            pass_to_control(Notice::Kind::frame, kNoPeer, packet, frame);
            return false;
        } else {
            ++strays_[static_cast<std::size_t>(parsed.stray)];
        }
        core_.port.free(packet);
        return false;
    }

    void on_segment(protocol::Time now, Packet* packet, const RxFrame& frame, const wire::Segment& segment) {
        const wire::Header& header = segment.header;
        switch (header.type) {
            case wire::Type::hello:
            case wire::Type::hello_ack:
                pass_to_control(Notice::Kind::frame, kNoPeer, packet, frame);
                return;
            case wire::Type::reset:
                pass_to_control(Notice::Kind::reset, kNoPeer, packet, frame);
                return;
            default:
                break;
        }
        core_.peers.expected = {};
        core_.expected_topics = {};
        if (!core_.peers.tags.is_known(header.slot, header.tag)) [[unlikely]] {
            ++core_.counters.rx_unknown_tag;
            core_.recorder.note(LogKind::unknown_tag, nullptr);
            pass_to_control(Notice::Kind::unknown_tag, kNoPeer, packet, frame);
            return;
        }
        Peer& peer = core_.peers[peer_of_slot(header.slot)];
        if (core_.peers.tags.is_expected(header.slot) && !associations_.confirm(now, peer, header.tag)) [[unlikely]] {
            core_.port.free(packet);  // the peer retries
            return;
        }
        if (core_.peers.tags.is_watched(header.slot)) [[unlikely]] {
            on_heard_in_backoff(now, peer, header.slot);
        }
        if (header.type != wire::Type::data && header.has(wire::kFlagDeaf) && !protocol::mutated("r51_deaf_peer_is_up"))
            [[unlikely]] {
            on_deaf(now, peer, header.type);
        } else {
            peer.activity->last_heard_ns.store(now.ns(), std::memory_order_relaxed);
            if (peer.membership == Membership::out) [[unlikely]] {
                note_heard_out_of_view(peer);
            }
        }
        if (header.type >= wire::Type::topic_data) {
            return topic_streams_.on_topic_packet(now, peer, packet, segment) ? void() : core_.port.free(packet);
        }
        if (header.has(wire::kFlagAck)) {
            core_.pending.on_ack(now, peer, segment, device_wait(core_.port, packet));
        }
        if (header.has(wire::kFlagDrained)) {
            peer.receive.on_drained(header.seqno);
        }
        bool kept = false;
        switch (header.type) {
            case wire::Type::data:
                kept = on_data(now, peer, packet, segment);
                break;
            case wire::Type::ack:
                ++core_.counters.rx_ack_packets;
                break;
            case wire::Type::probe:
                peer.answer_probe = true;
                peer.probe_conn_id = header.conn_id;
                break;
            case wire::Type::heartbeat:
                break;
            case wire::Type::hello_done:
                pass_to_control(Notice::Kind::frame, peer.index, packet, frame);
                kept = true;
                break;
            case wire::Type::close:
                kept = on_close(now, peer, packet, frame, segment);
                break;
            case wire::Type::need_first:
                connections_.on_need_first(peer, segment);
                break;
            default:
                ++core_.counters.rx_unexpected;
                break;
        }
        if (header.has(wire::kFlagHandled)) {
            peer.send.on_handled(segment.handled);  // after a farewell has acknowledged
        }
        if (LogChannel* const log = log_of<P>(peer)) {
            log->is_look_due = true;
        }
        core_.pending.mark_dirty(peer);
        if (!kept) {
            core_.port.free(packet);
        }
    }

    bool on_data(protocol::Time now, Peer& peer, Packet* packet, const wire::Segment& segment) {
        using Verdict = protocol::ReceiveStream::Verdict;
        if (peer.stopping) {
            return false;  // the peer has been told where its stream ended
        }
        if (!peer.in_view() && !protocol::mutated("r6_admit_excluded")) [[unlikely]] {
            on_excluded_data(now, peer);
            return false;
        }
        const wire::Header& header = segment.header;
        if (header.conn_id > peer.receive.conn_id() && header.has(wire::kFlagFirst) &&
            peer.events.free() <= kEventsAtEnd) [[unlikely]] {
            ++core_.counters.events_full;  // no room for the event if this opens a connection: the peer retransmits
            return false;
        }
        if (!core_.buffers.has_room_for(peer, segment)) [[unlikely]] {
            return false;
        }
        const std::uint64_t consumed = peer.ring.reclaimed();
        const auto conn_id_before = peer.receive.conn_id();
        const protocol::ReceiveStream::Admission admission =
            peer.receive.admit(now, segment, consumed, core_.buffers.dropper(peer));
        if (admission.opened) [[unlikely]] {
            core_.delivery.push_event(peer, {.first = segment.first.first_message, .kind = PeerEvent::Kind::opened});
        }
        if (admission.opened || peer.receive.conn_id() != conn_id_before) [[unlikely]] {
            core_.recorder.note(LogKind::peer_opened, &peer, header.conn_id, segment.first.first_message);
        }
        if (core_.buffers.keep_admitted(now, peer, packet, segment, admission, 0)) [[likely]] {
            if (admission.verdict == Verdict::in_order) {
                core_.delivery.mark_ready(peer);
            }
            return true;
        }
        if (admission.verdict == Verdict::stale) {
            core_.recorder.note(LogKind::stale_data, &peer, header.conn_id);
        }
        if (admission.verdict == Verdict::no_window) {
#ifdef BOWLINE_MUTANTS
            if (protocol::mutated("r1_ack_discarded")) {
                connections_.send_discarded_ack(now, peer, header);
            }
#endif
            static_cast<void>(connections_.ask_first(now, peer, header.conn_id));
        }
        return false;
    }

    /// Handles a CLOSE for the named connections or for the peer's process. Returns true if control now owns the
    /// packet.
    [[gnu::noinline]] bool on_close(protocol::Time now, Peer& peer, Packet* packet, const RxFrame& frame,
                                    const wire::Segment& segment) {
        const auto body = wire::decode_close(segment.content);
        if (!body) {
            ++core_.counters.rx_unexpected;
            return false;
        }
        ++core_.counters.closes_received;
        switch (body->reason) {
            case wire::CloseReason::orderly_stop:
                if (log_of<P>(peer) != nullptr && !protocol::mutated("log_farewell_overtakes")) {
                    log_receiver_.read_log(now, peer, SIZE_MAX, kLogBytes);  // what it has written before
                }
                connections_.take_final_ack(now, peer, segment.header, protocol::Seqno(body->rcv_nxt));
                peer.said_where_it_stopped = peer.said_where_it_stopped || segment.header.has(wire::kFlagHandled);
                pass_to_control(Notice::Kind::close, peer.index, packet, frame);
                return true;
            case wire::CloseReason::idle: {
                // Match each direction by its own conn-id, so that a late duplicate cannot close a newer connection
                // (R4).
                const bool any = protocol::mutated("r4_any_close");
                const bool receiving =
                    peer.receive.is_open() && (any || segment.header.conn_id == peer.receive.conn_id());
                const bool sending =
                    peer.send.is_open() &&
                    (any || (segment.header.has(wire::kFlagAck) && segment.header.ack_conn_id == peer.send.conn_id()));
                if (receiving) {
                    peer.receive.close(core_.buffers.dropper(peer));
                }
                if (sending) {
                    peer.send.suspend();  // send() reopens when there is data
                }
                core_.counters.closes_stale += receiving || sending ? 0U : 1U;
                core_.recorder.note(receiving || sending ? LogKind::peer_closed : LogKind::stale_close, &peer);
                return false;
            }
            case wire::CloseReason::excluded:
                // Nothing to do: pending data is retransmitted until the peer asks for it or we give up.
                return false;
        }
        return false;
    }

    /// Any packet shows that the path may be back, whichever stream has timed out (R9).
    [[gnu::noinline]] void on_heard_in_backoff(protocol::Time now, Peer& peer, std::uint16_t slot) {
        const auto tell = [&](auto& stream) {
            const bool is_backed_off = stream.send.on_peer_heard(now, peer.activity->last_packet());
            if (is_backed_off) {
                core_.pending.mark_dirty(stream);
            }
            return is_backed_off;
        };
        topics::TopicStream* const topics = core_.topics != nullptr ? core_.topics->stream_of(peer.index) : nullptr;
        const bool topics_wait = topics != nullptr && !topics->is_unwanted && tell(*topics);
        const bool messages_wait = tell(peer);
        core_.peers.tags.set_watched(slot, topics_wait || messages_wait);
    }

    /// Such a packet is no sign of life (R51). If the path works again, the answer to a PROBE is one, and the PROBE
    /// itself is one for the peer.
    [[gnu::noinline]] void on_deaf(protocol::Time now, Peer& peer, wire::Type type) {
        peer.activity->last_deaf_ns.store(now.ns(), std::memory_order_relaxed);
        if (type == wire::Type::heartbeat) {
            connections_.send_probe(now, peer, false);
        }
    }

    /// Tells control, once, that a peer out of view is alive.
    void note_heard_out_of_view(Peer& peer) {
        if (!peer.heard_said) {
            peer.heard_said = core_.notices.try_push({.kind = Notice::Kind::heard, .peer = peer.index});
        }
    }

    /// Rejects data from a peer out of view, and tells the peer (R6).
    void on_excluded_data(protocol::Time now, Peer& peer) {
        ++core_.counters.excluded_data;
        core_.recorder.note(LogKind::excluded_data, &peer);
        constexpr std::uint64_t about_exclusion = UINT64_MAX;
        if (!peer.asks.try_ask(now, about_exclusion)) {
            ++core_.counters.asks_suppressed;
            return;
        }
        connections_.send_close(now, peer, wire::CloseReason::excluded);
    }

    WorkerCore<P>& core_;
    Connections<P>& connections_;
    TopicStreams<P>& topic_streams_;
    Associations<P>& associations_;
    LogReceiver<P>& log_receiver_;
    std::array<std::uint64_t, wire::kDecodeErrors> decode_errors_{};
    std::array<std::uint64_t, wire::kStrays> strays_{};
};

}  // namespace bowline::dataplane
