#pragma once

#include <algorithm>
#include <array>
#include <atomic>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <span>

#include "dataplane/copy_message.hpp"
#include "dataplane/deadline_wheel.hpp"
#include "dataplane/worker/core.hpp"
#include "dataplane/worker/envelopes.hpp"
#include "dataplane/worker/tx_batch.hpp"
#include "processor/processor.hpp"
#include "protocol/wire/bytes.hpp"
#include "protocol/wire/envelope.hpp"
#include "protocol/wire/header.hpp"
#include "protocol/wire/sack.hpp"
#include "protocol/wire_clock.hpp"

namespace bowline::dataplane {

/// Of an entry in a send window that is_record().
[[nodiscard]] inline const std::byte* frames_of(const protocol::SentPacket& sent) {
    return std::bit_cast<const std::byte*>(behind_handle(sent.packet));
}

/// The header of a packet that acknowledges nothing.
[[nodiscard]] inline wire::Header bare_header(protocol::Time now, const StreamHead& stream, wire::Type type) {
    wire::Header header;
    header.type = type;
    header.slot = stream.association.remote_slot;
    header.tag = stream.association.remote_tag;
    header.conn_id = stream.send.conn_id();
    header.seqno = stream.send.window().nxt().wire();
    header.timestamp = protocol::wire_timestamp(now);
    return header;
}

/// Writes the headers of data packets and acks, and queues packets for the device.
template <Port P>
class Transmitter {
public:
    Transmitter(WorkerCore<P>& core, Envelopes& envelopes) : envelopes_(envelopes), core_(core) {}

    [[nodiscard]] TxBatch<P>& batch() { return tx_; }
    [[nodiscard]] const TxBatch<P>& batch() const { return tx_; }
    /// Finishes and queues a packet that belongs to no stream. With security on, it is dropped.
    void send_unprotected(const wire::HeaderTemplate& headers, Packet* packet, std::byte* bowline, std::size_t bytes) {
        headers.size() != 0 && finish_as(finish_, headers, packet, bowline, bytes) ? tx_.push_or_drop(packet)
                                                                                   : port_.free(packet);
    }

    template <typename S>
    wire::Header make_header(protocol::Time now, const S& stream, wire::Type type) const {
        wire::Header header = bare_header(now, stream, type);
        if (stream.receive.can_acknowledge()) [[likely]] {
            header.flags |= wire::kFlagAck;
            header.ack_conn_id = stream.receive.ack_conn_id();
            header.cum_ack = stream.receive.cum_ack();
            header.window = static_cast<std::uint16_t>(core_.buffers.window_of(stream));
            if (stream.has_timestamp) [[likely]] {
                header.flags |= wire::kFlagEcho;
                header.echo = stream.newest_timestamp;
            }
            if constexpr (!S::kIsTopics) {
                if (stream.may_lag() && stream.association.peer_takes_handled && core_.delivery.lags(stream, type))
                    [[unlikely]] {
                    header.flags |= wire::kFlagUnhandled;
                }
            }
        }
        return header;
    }

    /// For a packet that may repeat an ack long after its first copy was lost in an outage. With the echo, the peer
    /// would take the length of that outage for a round trip (R9).
    template <typename S>
    static void drop_echo_if_repeated(wire::Header& header, const S& stream) {
        if (stream.receive.ack_deadline().is_never() && !protocol::mutated("r9_outage_is_round_trip")) {
            header.flags &= static_cast<std::uint8_t>(~wire::kFlagEcho);
            header.echo = 0;
        }
    }

    template <typename S>
    [[nodiscard]] wire::PreparedHeader quiet_header_of(const S& stream) const {
        wire::Header header = make_header(protocol::Time(), stream, S::kData);
        if constexpr (S::kIsTopics) {
            return wire::PreparedHeader(header);
        } else {
            header.flags |= wire::kFlagBoundary;
            wire::PreparedHeader prepared(header);
            prepared.set_unhandled(prepared.acknowledges() && stream.handled_report.is_owed());  // until note_lag()
            return prepared;
        }
    }

    /// Writes the header of the window's entry before the packet's payload. `bowline` gets its start.
    template <typename S>
    [[gnu::noinline]] wire::Header write_data_header(protocol::Time now, const S& stream, protocol::Seqno seqno,
                                                     Packet* packet, std::byte*& bowline) {
        const protocol::SentPacket& sent = stream.send.packet(seqno);
        wire::Header header = make_header(now, stream, S::kData);
        header.seqno = seqno.wire();
        if (stream.send.rtt().backoff() != 0) [[unlikely]] {
            drop_echo_if_repeated(header, stream);
        }
        if (!S::kIsTopics && sent.boundary) {
            header.flags |= wire::kFlagBoundary;
        }
        bowline = port_.payload(packet) - wire::kHeaderBytes;
        const bool says_first =
            !protocol::mutated("r3_say_first_once") || (seqno == stream.send.first_seqno() && sent.transmissions == 0);
        if (stream.send.opening() && says_first) [[unlikely]] {
            bowline -= wire::kFirstExtensionBytes;
            header.flags |= wire::kFlagFirst;
            wire::encode_first_extension(
                {.first_seqno = stream.send.first_seqno().value(), .first_message = stream.send.first_message()},
                bowline + wire::kHeaderBytes);
        }
        wire::encode(header, bowline);
        return header;
    }

    /// Sends a quiet peer's open packet, if it has one, past the queue. False, with nothing changed, if it cannot
    /// leave. `at_once`: to the device; otherwise into the batch, which must have room.
    template <typename S>
    bool send_open(WorkerCore<P>& core, protocol::Time now, S& stream, bool at_once) {
        if (!stream.open.has_frames()) {
            return stream.open.packet == nullptr;
        }
        if (!stream.clear_to_send && !stream.send.may_send_at_once()) [[unlikely]] {
            return false;
        }
        if constexpr (!S::kIsTopics) {
            if (stream.may_lag() && stream.quiet_header.acknowledges()) [[unlikely]] {
                core.delivery.note_lag(stream,
                                       stream.association.peer_takes_handled && core.delivery.lags(stream, S::kData));
            }
        }
        const auto bytes = static_cast<std::size_t>(stream.open.at - stream.open.begin);
        const auto window = static_cast<std::uint16_t>(core.buffers.window_of(stream));
        Packet* const kept = send_in_place(now, stream, window, bytes)
                                 ? stream.open.packet
                                 : send_to_device(now, stream, window, bytes, at_once);

        if (stream.quiet_header.acknowledges()) [[likely]] {
            stream.receive.on_ack_sent(window, false);
        }
        if constexpr (S::kIsTopics) {
            stream.counters.on_sent(wire::kHeaderBytes + bytes);
        } else if (stream.quiet_header.acknowledges() || stream.ring.published() == 0)
            [[likely]] {  // as in note_sent()
            stream.activity->last_sent_ns.store(now.ns(), std::memory_order_relaxed);
        }
        stream.send.on_sent_at_once(now, kept, stream.next_message, static_cast<std::uint16_t>(bytes));
        if constexpr (!S::kIsTopics) {
            core.recorder.on_sent(now, stream.open.begun_at);
        }
        stream.open = {};
        return true;
    }

    template <typename S>
    bool send_data(protocol::Time now, S& stream, protocol::Seqno seqno) {
        const protocol::SentPacket& sent = stream.send.packet(seqno);
        Packet* packet = sent.packet;
        if constexpr (!S::kIsTopics) {
            if (P::kTraits.has_logs && is_record(packet)) [[unlikely]] {
                return resend_record(now, stream, seqno);
            }
        }
        if (sent.transmissions > 0 && !port_.exclusive(packet)) [[unlikely]] {
            // The device still owns the packet and may be reading it, so never rewrite it (R7).
            Packet* copy = core_.buffers.alloc();
            if (copy == nullptr) {
                return false;
            }
            std::memcpy(port_.payload(copy), port_.payload(packet), sent.payload_bytes);
            stream.send.replace_packet(seqno, copy);
            port_.free(packet);
            packet = copy;
        }
        if constexpr (S::kIsTopics) {
            stream.notice_recalls();
            if (seqno.value() < stream.recalled_before) [[unlikely]] {
                stream.erase_recalled(seqno.value(), {port_.payload(packet), sent.payload_bytes});
            }
        }
        std::byte* bowline = nullptr;
        const wire::Header header = write_data_header(now, stream, seqno, packet, bowline);
        if (protocol::mutated("r11_nonce_reused") && sent.transmissions > 0 && envelopes_.is_on() &&
            envelopes_.keys().sending(stream.index)) {
            --envelopes_.keys().sending(stream.index)->next.counter;
        }
        if constexpr (S::kIsTopics) {
            stream.counters.on_sent(wire::kHeaderBytes + sent.payload_bytes, sent.transmissions > 0);
        }
        if (finish_data(stream, packet, bowline,
                        static_cast<std::size_t>(port_.payload(packet) - bowline) + sent.payload_bytes)) {
            port_.ref(packet);
            tx_.push_or_drop(packet);
        }
        note_sent(now, stream, header);
        return true;
    }

    /// send_data() and on_sent_new() for the queued packets that may be sent now, whose headers differ only in their
    /// numbers. Returns the count, up to `most`; 0 if the next packet is blocked or needs the FIRST extension.
    [[gnu::flatten, gnu::noinline]] std::size_t send_queued(protocol::Time now, Peer& peer, std::size_t most) {
        const std::size_t count = std::min({most, tx_.room(), peer.send.sendable_pkts()});
        if (!core_.short_cuts || peer.send.opening() || count == 0) [[unlikely]] {
            return 0;
        }
        if (peer.send.window().queued_pkts() > kTurnPackets) [[unlikely]] {
            prefetch_queued(peer, count);
        }
        wire::Header header = make_header(now, peer, wire::Type::data);
        if (peer.send.rtt().backoff() != 0) [[unlikely]] {
            drop_echo_if_repeated(header, peer);
        }
        const protocol::SentPacket& first = peer.send.packet(peer.send.window().nxt());
        std::byte* const model = port_.payload(first.packet) - wire::kHeaderBytes;
        wire::encode(header, model);
        note_sent(now, peer, header);

        protocol::Time begun_at = first.sent_at;
        std::size_t begun_together = 0;
        for (std::size_t left = count; left != 0; --left, ++begun_together) {
            const protocol::Seqno seqno = peer.send.window().nxt();
            const protocol::SentPacket& next = peer.send.packet(seqno);
            if (next.sent_at != begun_at) [[unlikely]] {
                core_.recorder.on_sent(now, begun_at, begun_together);
                begun_at = next.sent_at;
                begun_together = 0;
            }
            peer.send.on_sent_new(now);
            Packet* const packet = next.packet;
            std::byte* const bowline = port_.payload(packet) - wire::kHeaderBytes;
            std::memmove(bowline, model, 16);  // the first packet is its own model; short pieces need no call
            std::memmove(bowline + 16, model + 16, 16);
            std::memmove(bowline + 32, model + 32, wire::kHeaderBytes - 32);
            wire::store_le32(bowline + wire::offset::kSeqno, seqno.wire());
            wire::store_u8(bowline + wire::offset::kFlags, header.flags | (next.boundary ? wire::kFlagBoundary : 0));
            if (finish_data(peer, packet, bowline, wire::kHeaderBytes + next.payload_bytes)) [[likely]] {
                port_.ref(packet);
                tx_.push(packet);
            }
        }
        core_.recorder.on_sent(now, begun_at, begun_together);
        return count;
    }

    template <bool kWithHandled = false, typename S>
    [[gnu::flatten, gnu::noinline]] bool send_ack(protocol::Time now, S& stream) {
        Packet* packet = port_.alloc();
        if (packet == nullptr) {
            ++core_.counters.no_packet;
            return false;
        }
        wire::Header header = make_header(now, stream, S::kAck);
        drop_echo_if_repeated(header, stream);
        if (header.has(wire::kFlagEcho) && stream.association.peer_takes_ack_delay) {
            header.ack_delay = wire::encode_ack_delay(stream.receive.ack_delay(now).ns());
        }
        std::byte* const payload = port_.payload(packet);
        std::size_t extension = 0;
        if (stream.receive.window().out_of_order_pkts() > 0) [[unlikely]] {
            std::array<std::uint64_t, wire::kSackWordsMax> words;
            const std::size_t room =
                (stream.association.packet_bytes_max - wire::kHeaderBytes - wire::kSackFixedBytes) /
                    sizeof(std::uint64_t) -
                (kWithHandled ? 1 : 0);
            const std::size_t count =
                stream.receive.sack_words(std::span(words).first(std::min<std::size_t>(room, words.size())));
            if (count > 0) {
                header.flags |= wire::kFlagSack;
                extension = wire::encode_sack(std::span(words).first(count), payload);
            }
        }
        if constexpr (kWithHandled) {
            header.flags |= wire::kFlagHandled;
            extension += wire::encode_handled_extension(core_.delivery.handled_of(stream), payload + extension);
        }
        std::byte* const bowline = payload - wire::kHeaderBytes;
        wire::encode(header, bowline);
        ++stream.receive.counters().acks_sent;
        send_once(stream, packet, bowline, wire::kHeaderBytes + extension);
        note_sent(now, stream, header);
        return true;
    }

    /// Sends the delayed ack that ends an exchange, if that is all that the peer's timer has fired for. The peer then
    /// needs neither a turn nor another timer. False, with nothing changed, otherwise.
    template <typename S>
    bool send_quiet_ack(protocol::Time now, S& stream) {
        if (!DeadlineWheel::has_come(stream.receive.ack_deadline(), now) || !stream.is_quiet() || stream.dirty ||
            stream.send.in_flight_pkts() != 0 || stream.may_lag() || !stream.has_plain_timer() ||
            !stream.takes_in_order()) [[unlikely]] {
            return false;
        }
        Packet* const packet = port_.alloc();
        if (packet == nullptr) [[unlikely]] {
            return false;
        }
        std::byte* const bowline = port_.payload(packet) - wire::kHeaderBytes;
        const auto window = static_cast<std::uint16_t>(core_.buffers.window_of(stream));
        const protocol::Duration delay =
            stream.association.peer_takes_ack_delay ? stream.receive.ack_delay(now) : protocol::Duration();
        stream.quiet_header.write(bowline, stream.send.window().nxt().wire(), protocol::wire_timestamp(now));
        stream.quiet_header.write_ack(bowline, stream.receive.cum_ack(), stream.newest_timestamp, window);
        wire::PreparedHeader::make_bare_ack(bowline, wire::encode_ack_delay(delay.ns()), S::kAck);
        stream.receive.on_ack_sent(window, true);
        ++stream.receive.counters().acks_sent;
        if constexpr (!S::kIsTopics) {
            stream.activity->last_sent_ns.store(now.ns(), std::memory_order_relaxed);
        }
        publish_progress(stream, true);
        send_once(stream, packet, bowline, wire::kHeaderBytes);
        return true;
    }

    /// Finishes and queues a packet that nobody keeps.
    template <typename S>
    void send_once(S& stream, Packet* packet, std::byte* bowline, std::size_t bowline_bytes) {
        if constexpr (S::kIsTopics) {
            stream.counters.on_sent(bowline_bytes);
        }
        if (finish_as(finish_, stream.headers, packet, bowline, bowline_bytes)) [[likely]] {
            return tx_.push_or_drop(packet);
        }
        send_protected(stream, packet, {bowline, bowline_bytes}, false);
    }

    template <typename S>
    void note_sent(protocol::Time now, S& stream, const wire::Header& header) {
        if constexpr (S::kIsTopics) {
            stream.receive.on_ack_sent(header.window, header.type == S::kAck);
        } else {
            if (header.has(wire::kFlagAck)) [[likely]] {
                stream.receive.on_ack_sent(header.window, header.type == S::kAck);
                if (const bool lags = header.has(wire::kFlagUnhandled); lags || stream.handled_report.is_watched())
                    [[unlikely]] {
                    core_.delivery.note_lag(stream, lags);
                }
            } else if (header.type == S::kData && stream.ring.published() != 0) {
                return;  // it says nothing of our application, so it does not stand in for a heartbeat
            }
            stream.activity->last_sent_ns.store(now.ns(), std::memory_order_relaxed);
        }
    }

private:
    /// What a packet needs once its Bowline header is written; with none set, an envelope. A flag is tested in one
    /// instruction less than an enum.
    struct Finish {
        bool no_checksum = false;
        bool device_checksum = false;
        bool is_final = false;  ///< alone: a checksum in software
    };

    /// make_header() and encode() for the open packet of a quiet peer.
    template <typename S>
    void write_quiet_header(protocol::Time now, const S& stream, std::uint16_t window, std::byte* out) {
        stream.quiet_header.write(out, stream.send.window().nxt().wire(), protocol::wire_timestamp(now));
        if (!stream.quiet_header.acknowledges()) [[unlikely]] {
            return stream.quiet_header.write_ack(out, 0, 0, 0);
        }
        stream.quiet_header.write_ack(out, stream.receive.cum_ack(), stream.newest_timestamp, window);
    }

    /// Sends the open packet, and returns the one that the window keeps. A short one is a copy: dropping one of two
    /// references would cost the driver an atomic operation in mid-transmit, which stalls until all earlier writes
    /// reach the other core.
    template <typename S>
    [[gnu::always_inline]] Packet* send_to_device(protocol::Time now, S& stream, std::uint16_t window,
                                                  std::size_t bytes, bool at_once) {
        constexpr std::size_t kCopiedMost = 240;  // bytes; a larger packet costs more to copy than the driver's wait
        Packet* const packet = stream.open.packet;
        std::byte* const bowline = port_.payload(packet) - wire::kHeaderBytes;
        write_quiet_header(now, stream, window, bowline);
        if (!finish_as(finish_, stream.headers, packet, bowline, wire::kHeaderBytes + bytes, wire::kHeaderBytes))
            [[unlikely]] {
            send_protected(stream, packet, {bowline, wire::kHeaderBytes + bytes}, true);
            if (at_once) {
                flush_envelope();
            }
            return packet;
        }
        Packet* kept = bytes <= kCopiedMost ? port_.alloc() : nullptr;
        if (kept != nullptr) [[likely]] {
            copy_blocks<S::kIsTopics ? 112 : 80>(port_.payload(kept), bowline + wire::kHeaderBytes, bytes);
        } else {
            port_.ref(kept = packet);
        }
        at_once ? tx_.send_now(packet) : tx_.push(packet);
        return kept;
    }

    /// Writes a short open packet straight into the ring of a peer on this machine, if the port has such rings.
    template <typename S>
    [[gnu::always_inline]] bool send_in_place(protocol::Time now, S& stream, std::uint16_t window, std::size_t bytes) {
        if constexpr (P::kTraits.in_place_bytes != 0) {
            const auto write = [&](std::byte* to) {
                copy_message(to + wire::kHeaderBytes, stream.open.begin, bytes);
                write_quiet_header(now, stream, window, to);
            };
            const auto length = static_cast<std::uint32_t>(wire::kHeaderBytes + bytes);
            if (!stream.headers.stays_on_host()) {
                return false;
            }
            if (length <= in_place_bytes_max_ && tx_.empty() && port_.send_in_place(stream.index, length, write))
                [[likely]] {
                ++core_.counters.tx_packets;
                return true;
            }
        }
        return false;
    }

    /// Fetches the next `count` queued packets, which have waited behind so many others that they have left the core's
    /// cache: first the port's record of each, which says where its bytes are, then the lines that take its headers.
    [[gnu::noinline]] void prefetch_queued(const Peer& peer, std::size_t count) {
        const protocol::Seqno first = peer.send.window().nxt();
        for (std::size_t i = 0; i < count; ++i) {
            const auto* const record = reinterpret_cast<const std::byte*>(peer.send.packet(first + i).packet);
            __builtin_prefetch(record);
            __builtin_prefetch(record + processor::kLineBytesMin);
        }
        for (std::size_t i = 0; i < count; ++i) {
            const std::byte* const payload = port_.payload(peer.send.packet(first + i).packet);
            __builtin_prefetch(payload - 1 - processor::kLineBytesMin);
            __builtin_prefetch(payload - 1);
        }
    }

    /// Sends a record of an earlier connection as a packet. The window goes on pointing into the log.
    [[gnu::noinline]] bool resend_record(protocol::Time now, Peer& peer, protocol::Seqno seqno) {
        Packet* const packet = core_.buffers.alloc();
        if (packet == nullptr) {
            return false;
        }
        const protocol::SentPacket& sent = peer.send.packet(seqno);
        std::memcpy(port_.payload(packet), frames_of(sent), sent.payload_bytes);
        std::byte* bowline = nullptr;
        const wire::Header header = write_data_header(now, peer, seqno, packet, bowline);
        send_once(peer, packet, bowline,
                  static_cast<std::size_t>(port_.payload(packet) - bowline) + sent.payload_bytes);
        note_sent(now, peer, header);
        return true;
    }

    /// For a packet of a send window. Returns true if the caller is to queue it, false if an envelope went in its
    /// place.
    [[nodiscard]] bool finish_data(StreamHead& peer, Packet* packet, std::byte* bowline, std::size_t bowline_bytes) {
        if (finish_as(finish_, peer.headers, packet, bowline, bowline_bytes)) [[likely]] {
            return true;
        }
        send_protected(peer, packet, {bowline, bowline_bytes}, true);
        return false;
    }

    /// Writes the outer headers and checksums. False for an envelope, which comes last so that others never test for
    /// it.
    bool finish_as(const Finish& finish, const wire::HeaderTemplate& headers, Packet* packet, std::byte* bowline,
                   std::size_t bowline_bytes) {
        return finish_as(finish, headers, packet, bowline, bowline_bytes,
                         static_cast<std::size_t>(port_.payload(packet) - bowline));
    }
    /// `header_bytes`: from `bowline` to the packet's payload.
    bool finish_as(const Finish& finish, const wire::HeaderTemplate& headers, Packet* packet, std::byte* bowline,
                   std::size_t bowline_bytes, std::size_t header_bytes) {
        const auto before = static_cast<std::uint32_t>(headers.size() + header_bytes);
        const auto after = static_cast<std::uint32_t>(bowline_bytes - header_bytes);
        if (finish.no_checksum || (headers.stays_on_host() && finish.is_final)) [[likely]] {
            headers.write(bowline, bowline_bytes);
            port_.seal(packet, before, after);
            return true;
        }
        if (!finish.device_checksum && !finish.is_final) {
            return false;
        }
        headers.write(bowline, bowline_bytes);
        if (finish.device_checksum) {
            headers.fill_pseudo_header_sum(bowline, bowline_bytes);
            port_.seal_with_checksum(packet, before, after);
        } else {
            headers.fill_udp_checksum(bowline, bowline_bytes);
            port_.seal(packet, before, after);
        }
        return true;
    }

    /// Queues the envelope of a packet. With `is_kept` the send window keeps the plaintext, and each transmission gets
    /// a buffer and a counter of its own; otherwise this takes over the packet. A failure is a loss like any other.
    [[gnu::flatten, gnu::noinline]] void send_protected(StreamHead& peer, Packet* packet, std::span<std::byte> plain,
                                                        bool is_kept) {
        Packet* const envelope = is_kept ? port_.alloc() : packet;
        if (envelope == nullptr) [[unlikely]] {
            ++core_.counters.no_packet;
            return;
        }
        std::byte* const out = port_.payload(envelope) - (port_.payload(packet) - plain.data());
        if (!envelopes_.protect(peer.index, plain, out)) [[unlikely]] {
            return port_.free(envelope);
        }
        finish_as(finish_of_device_, peer.headers, envelope, out, plain.size() + wire::kTrailerBytes);
        tx_.push_or_drop(envelope);
    }

    /// Out of line, or the plain way would prepare the call too. There is no envelope if a buffer or a key was lacking.
    [[gnu::noinline]] void flush_envelope() {
        if (!tx_.empty()) [[likely]] {
            tx_.flush();
        }
    }

    Envelopes& envelopes_;
    WorkerCore<P>& core_;
    P& port_ = core_.port;
    Finish finish_of_device_{.no_checksum = !core_.config.write_checksums,
                             .device_checksum = core_.config.write_checksums && port_.checksum_offload(),
                             .is_final = true};
    Finish finish_ = envelopes_.is_on() ? Finish() : finish_of_device_;
    /// For send_in_place(), which would skip the envelope.
    std::uint32_t in_place_bytes_max_ = envelopes_.is_on() ? 0 : P::kTraits.in_place_bytes;
    TxBatch<P> tx_{port_, core_.counters};
};

}  // namespace bowline::dataplane
