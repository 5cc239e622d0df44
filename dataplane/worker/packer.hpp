#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <span>

#include "dataplane/copy_message.hpp"
#include "dataplane/offer.hpp"
#include "dataplane/worker/core.hpp"
#include "dataplane/worker/log_sender.hpp"
#include "processor/processor.hpp"
#include "protocol/wire/frame.hpp"

namespace bowline::dataplane {

/// Packs messages into a peer's open packet or record, and fragments long ones. It never waits for more messages: a
/// turn sends whatever is in the open packet.
template <Port P>
class Packer {
public:
    Packer(WorkerCore<P>& core, LogSender<P>& log_sender) : log_sender_(log_sender), core_(core) {}

    /// Whether the message fits the open packet, or the new one that a quiet peer gets without further questions.
    [[nodiscard]] static bool has_room_unchecked(WorkerCore<P>& core, protocol::Time now, Peer& peer,
                                                 std::size_t size) {
        if (peer.open.packet != nullptr) [[unlikely]] {
            return P::kTraits.has_logs ? peer.takes_unchecked(size) : peer.open.takes_unchecked(size);
        }
        const std::size_t too_long = peer.quiet_below;
        if (size >= too_long) {
            return P::kTraits.has_logs && LogSender<P>::open_record_at_once(core, now, peer, size, true);
        }
        if (!core.buffers.open_packet(now, peer)) [[unlikely]] {
            return false;
        }
        peer.open.allow_unchecked(too_long - 1 + kClaimOverhead);
        core.pending.enlist(peer);
        return true;
    }

    /// offer() of a message that the open packet does not take. If that is only because it is full, the peer has passed
    /// all checks in this turn, and a quiet one stays quiet.
    [[gnu::flatten, gnu::noinline]] Offer offer_in_next_packet(Peer& peer, protocol::Time now, const std::byte* bytes,
                                                               std::size_t size, std::uint64_t& number) {
        if (P::kTraits.has_logs && peer.send.is_on_log()) {
            return offer_in_next_record(peer, now, bytes, size, number);
        }
        const std::size_t frame_max = peer.whole_frame_max();
        if (peer.open.unchecked_end == 0 || size > frame_max - kClaimOverhead ||
            size + kClaimOverhead <= peer.open.room() || peer.send.queue_full()) {
            return offer_checked(peer, now, bytes, size, number);
        }
        queue_open(now, peer);
        peer.clear_to_send = false;
        if (!core_.buffers.open_packet(now, peer)) [[unlikely]] {
            peer.open = {};
            return offer_checked(peer, now, bytes, size, number);
        }
        peer.open.allow_unchecked(frame_max);
        number = peer.append(bytes, size);
        return Offer::accepted;
    }

    /// Requires that sending to the peer is allowed.
    [[gnu::always_inline]] Offer offer_now(Peer& peer, protocol::Time now, const std::byte* bytes, std::size_t size,
                                           std::uint64_t& number) {
        if (size + wire::kFrameHeaderBytes <= peer.frames_bytes_max) [[likely]] {
            std::byte* at = nullptr;
            const Offer offer = make_room(peer, now, size, at);
            if (offer == Offer::accepted) [[likely]] {
                copy_message(at, bytes, size);
                number = commit(peer, size);
            }
            return offer;
        }
        number = peer.next_message;
        return offer_fragments(peer, now, bytes, size);
    }

    [[gnu::flatten, gnu::noinline]] Offer claim_checked(Peer& peer, protocol::Time now, std::size_t size,
                                                        std::byte*& at) {
        if (size > peer.frames_bytes_max - kClaimOverhead) [[unlikely]] {
            return refuse_claim(peer, size);
        }
        if (const Offer offer = check_offer(peer, size); offer != Offer::accepted) {
            return offer;
        }
        const Offer room = make_room(peer, now, size, at);
        if (room == Offer::accepted) {
            core_.pending.enlist(peer);  // as on the fast path, even if the claim is abandoned
        }
        return room;
    }

    /// Finds room for a single-packet message, in the open packet or a new one.
    [[gnu::always_inline]] Offer make_room(Peer& peer, protocol::Time now, std::size_t size, std::byte*& at) {
        const std::size_t bytes = wire::kFrameHeaderBytes + size;
        if (peer.open.packet != nullptr && peer.open.room() < bytes &&
            !(LogSender<P>::move_draft_to_log(peer) && peer.open.room() >= bytes) && !seal_open(now, peer)) {
            return Offer::back_pressured;
        }
        if (peer.open.packet == nullptr && !open_for(now, peer, bytes)) {
            return Offer::back_pressured;
        }
        at = peer.open.at + wire::kFrameHeaderBytes;
        return Offer::accepted;
    }

    std::uint64_t commit(Peer& peer, std::size_t size) {
        peer.open.append(size);
        if (core_.short_cuts && peer.send.is_open() && !core_.stopping) [[likely]] {
            peer.open.allow_unchecked(std::min<std::size_t>(peer.open.room(), peer.whole_frame_max()));
            core_.pending.enlist(peer);
        } else {
            core_.pending.mark_dirty(peer);
        }
        return peer.next_message++;
    }

    /// Queues the open packet, or publishes the open record. Returns false if the queue is full.
    [[gnu::flatten, gnu::noinline]] bool seal_open(protocol::Time now, Peer& peer) {
        if (P::kTraits.has_logs && is_record(peer.open.packet)) {
            log_sender_.end_record(now, peer);
            core_.pending.mark_dirty(peer);
            if (peer.open.packet == nullptr) {
                return true;
            }
        }
        if (!core_.buffers.windows.make_queue_room(peer)) {
            return false;
        }
        queue_open(now, peer);
        peer.open = {};
        core_.pending.mark_dirty(peer);
        return true;
    }

    /// Needs room in the queue. The caller replaces the open packet.
    void queue_open(protocol::Time now, StreamHead& peer) {
        [[maybe_unused]] const bool queued =
            peer.send.queue(now, {.packet = peer.open.packet,
                                  .sent_at = peer.open.begun_at,
                                  .next_message = peer.next_message,
                                  .payload_bytes = static_cast<std::uint16_t>(peer.open.at - peer.open.begin),
                                  .state = protocol::SentPacket::State::queued,
                                  .boundary = peer.open.boundary});
        BOWLINE_DCHECK(queued);
    }

    void continue_large(protocol::Time now, Peer& peer) {
        peer.large.cut = static_cast<std::uint32_t>(cut(peer, now, peer.large.bytes, peer.large.cut, peer.large.total));
        if (peer.large.cut == peer.large.total) {
            end_large(peer);
        }
    }

    void end_large(Peer& peer) {
        if (peer.large.from_application) {
            peer.inbox->release_large();
        }
        peer.buffers.outgoing.put_back();
        peer.large = {};
        ++peer.next_message;
    }

    /// Room for frames in a UDP payload of this size.
    [[nodiscard]] std::uint32_t frames_bytes_in(std::uint16_t packet_bytes) const {
        constexpr std::uint32_t longest_frame = wire::kFrameHeaderBytes + wire::kFrameLengthMax;
        return std::min({packet_bytes - kPacketOverhead, port_.payload_capacity(), longest_frame});
    }

private:
    [[gnu::always_inline]] Offer check_offer(Peer& peer, std::size_t size) {
        core_.pending.leave_fast_path(peer);
        if (core_.stopping) {
            return Offer::closed;
        }
        if (size > core_.config.settings.message_max || (peer.associated && size > peer.message_max)) {
            return Offer::too_large;
        }
        if (!peer.in_view()) {
            return Offer::excluded;
        }
        if (!peer.associated) {
            core_.ask_for_greeting(peer);
            peer.longest_unagreed = std::max(peer.longest_unagreed, static_cast<std::uint32_t>(size));
        }
        return peer.large.active() ? Offer::back_pressured : Offer::accepted;
    }

    [[gnu::flatten, gnu::noinline]] Offer offer_checked(Peer& peer, protocol::Time now, const std::byte* bytes,
                                                        std::size_t size, std::uint64_t& number) {
        const Offer offer = check_offer(peer, size);
        return offer == Offer::accepted ? offer_now(peer, now, bytes, size, number) : offer;
    }

    [[gnu::flatten, gnu::noinline]] Offer offer_in_next_record(Peer& peer, protocol::Time now, const std::byte* bytes,
                                                               std::size_t size, std::uint64_t& number) {
        if (!(LogSender<P>::move_draft_to_log(peer) && peer.takes_unchecked(size)) &&
            (size >= peer.log_below || !log_sender_.publish_at_once(peer) ||
             !LogSender<P>::open_record_at_once(core_, now, peer, size, false))) {
            return offer_checked(peer, now, bytes, size, number);
        }
        number = peer.append(bytes, size);
        return Offer::accepted;
    }

    /// A claim that does not fit in a packet. Packets are small until a handshake has settled their size, so one that
    /// fits in ours only has to wait.
    [[gnu::noinline]] Offer refuse_claim(Peer& peer, std::size_t size) {
        // Size 0, since a refused claim must not count as a message that the peer has to take.
        const Offer offer = check_offer(peer, size > core_.config.settings.message_max ? size : 0);
        if (offer != Offer::accepted && offer != Offer::back_pressured) {
            return offer;
        }
        const bool may_fit_later =
            !peer.associated && kClaimOverhead + size <= frames_bytes_in(core_.config.packet_bytes_max);
        return may_fit_later ? Offer::back_pressured : Offer::too_large;
    }

    /// Opens a record or a packet with room for `bytes` of frames.
    bool open_for(protocol::Time now, Peer& peer, std::size_t bytes) {
        if (P::kTraits.has_logs && peer.send.is_on_log()) {
            if (log_sender_.open_record(now, peer, bytes)) {
                return true;
            }
            // Behind full logs, all neighbours together get one queue's worth of memory.
            if (peer.send.window().queued_pkts() != 0 &&
                core_.buffers.send_budget.used() > core_.config.settings.send_queue_pkts) {
                return false;
            }
        }
        return core_.buffers.open_packet(now, peer);
    }

    /// Accepts a multi-packet message whole: into packets if the queue has room, otherwise into the peer's large
    /// buffer, from which it is fragmented as the queue drains.
    [[gnu::noinline]] Offer offer_fragments(Peer& peer, protocol::Time now, const std::byte* bytes, std::size_t size) {
        const std::uint64_t needed = size / (peer.frames_bytes_max - wire::kFrameHeaderBytes) + 2;
        if (needed > peer.send.queue_free_pkts()) {
            core_.buffers.windows.lend_sending(peer);
        }
        const std::uint64_t free =
            std::min(peer.send.queue_free_pkts(), core_.buffers.send_budget.left_for(peer.send.window().size()));
        // Waiting only helps a message for which room is certain to come.
        const std::uint64_t certain = std::min(peer.send.queue_pkts_max(), core_.buffers.send_budget.guaranteed());
        if (needed > free && needed <= certain) {
            return Offer::back_pressured;
        }
        std::size_t done = 0;
        if (needed <= free) {
            done = cut(peer, now, bytes, 0, size);
            if (done == size) {
                ++peer.next_message;
                return Offer::accepted;
            }
        }
        std::byte* const buffer = peer.buffers.outgoing.take();
        std::memcpy(buffer + done, bytes + done, size - done);
        peer.large = {.bytes = buffer,
                      .total = static_cast<std::uint32_t>(size),
                      .cut = static_cast<std::uint32_t>(done),
                      .from_application = false};
        core_.pending.mark_dirty(peer);
        return Offer::accepted;
    }

    /// Fragments [from, total) of a message while there is room. Returns the offset reached.
    [[gnu::flatten, gnu::noinline]] std::size_t cut(Peer& peer, protocol::Time now, const std::byte* bytes,
                                                    std::size_t from, std::size_t total) {
        constexpr std::size_t worth_starting = 64;  // minimum bytes to start a message in a partly filled packet
        LogSender<P>::move_draft_to_log(peer);
        if (is_record(peer.open.packet) && !peer.open.has_frames()) {
            log_sender_.end_record(now, peer);  // an abandoned claim may have little room
        }
        while (from < total) {
            const bool first = from == 0;
            const std::size_t header = first ? wire::kFirstFrameHeaderBytes : wire::kFrameHeaderBytes;
            if (peer.open.packet != nullptr && peer.open.has_frames() &&
                (!first || peer.open.room() < header + worth_starting)) {
                if (!seal_open(now, peer)) {
                    return from;
                }
            }
            if (!core_.buffers.windows.make_queue_room(peer) ||
                (peer.open.packet == nullptr && !open_for(now, peer, peer.frames_bytes_max))) {
                return from;
            }
            OpenPacket& open = peer.open;
            if (!open.has_frames()) {
                open.boundary = first;
            }
            if (first && total <= wire::kFrameLengthMax && wire::kFrameHeaderBytes + total <= open.room()) {
                // The message was too long for a packet when offered, before the handshake set the packet size.
                std::memcpy(open.append(total), bytes, total);
                core_.pending.mark_dirty(peer);
                return total;
            }
            const auto length = static_cast<std::uint32_t>(
                std::min({total - from, open.room() - header, std::size_t{wire::kFrameLengthMax}}));
            if (first) {
                open.at += wire::encode_first_frame(open.at, length, static_cast<std::uint32_t>(total));
            } else if (from + length == total) {
                open.at += wire::encode_last_frame(open.at, length);
            } else {
                open.at += wire::encode_middle_frame(open.at, length);
            }
            std::memcpy(open.at, bytes + from, length);
            open.at += length;
            from += length;
            core_.pending.mark_dirty(peer);
            if (from < total) {
                [[maybe_unused]] const bool sealed = seal_open(now, peer);  // a non-final fragment ends its packet
                BOWLINE_DCHECK(sealed);
                if (core_.short_cuts && !peer.send.is_on_log() && peer.open.packet == nullptr) {
                    from = cut_middle(peer, now, bytes, from, total);
                }
            }
        }
        return from;
    }

    /// cut() for the fragments that fill a packet each, behind one that has been queued. Their buffers have long left
    /// the core's cache, so several are taken at once, and the waits for them overlap.
    std::size_t cut_middle(Peer& peer, protocol::Time now, const std::byte* bytes, std::size_t from,
                           std::size_t total) {
        const auto length = static_cast<std::uint32_t>(peer.frames_bytes_max - wire::kFrameHeaderBytes);
        std::array<Packet*, 16> packets;
        for (;;) {
            const std::size_t wanted =
                std::min({packets.size(), (total - from - 1) / length, peer.send.queue_free_pkts(),
                          core_.buffers.send_budget.left_for(peer.send.window().size())});
            std::size_t count = 0;
            for (; count < wanted && (packets[count] = port_.alloc()) != nullptr; ++count) {
                processor::prefetch_for_writing(port_.payload(packets[count]));
            }
            for (Packet* const packet : std::span(packets).first(count)) {
                std::byte* const begin = port_.payload(packet);
                std::memcpy(begin + wire::encode_middle_frame(begin, length), bytes + from, length);
                from += length;
                core_.buffers.send_budget.take();
                [[maybe_unused]] const bool queued =
                    peer.send.queue(now, {.packet = packet,
                                          .sent_at = now,
                                          .next_message = peer.next_message,
                                          .payload_bytes = static_cast<std::uint16_t>(peer.frames_bytes_max)});
                BOWLINE_DCHECK(queued);
            }
            if (count != packets.size()) {
                return from;
            }
        }
    }

    LogSender<P>& log_sender_;
    WorkerCore<P>& core_;
    P& port_ = core_.port;
};

}  // namespace bowline::dataplane
