#pragma once

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>

#include "dataplane/deadline_wheel.hpp"
#include "dataplane/log/channel.hpp"
#include "dataplane/topics/topic_stream.hpp"
#include "dataplane/worker/associations.hpp"
#include "dataplane/worker/connections.hpp"
#include "dataplane/worker/core.hpp"
#include "dataplane/worker/inboxes.hpp"
#include "dataplane/worker/log_receiver.hpp"
#include "dataplane/worker/log_sender.hpp"
#include "dataplane/worker/packer.hpp"
#include "dataplane/worker/transmitter.hpp"
#include "dataplane/worker/undelivered.hpp"
#include "dataplane/worker/window_lender.hpp"

namespace bowline::dataplane {

/// The general path of sending: decides what a stream sends in its turn, and when its timer expires.
template <Port P>
class StreamSender {
public:
    StreamSender(WorkerCore<P>& core, Transmitter<P>& transmitter, Connections<P>& connections,
                 LogSender<P>& log_sender, Packer<P>& packer, UndeliveredMessages<P>& undelivered,
                 Associations<P>& associations, LogReceiver<P>& log_receiver, Inboxes<P>& inboxes)
        : core_(core),
          transmitter_(transmitter),
          connections_(connections),
          log_sender_(log_sender),
          packer_(packer),
          undelivered_(undelivered),
          associations_(associations),
          log_receiver_(log_receiver),
          inboxes_(inboxes) {}

    [[gnu::noinline]] void serve_data(protocol::Time now, Peer& peer) {
        core_.pending.leave_fast_path(peer);
        if (log_of<P>(peer) != nullptr) {
            log_receiver_.tell_consumed(peer);
        }
        send_waiting(now, peer);
    }

    /// Goes on beyond a turn's share of packets, for as long as the windows and the device take more.
    [[gnu::noinline]] void transmit_any_now(protocol::Time now, Peer& peer) {
        if (core_.timers.messages_expire()) {
            if (P::kTraits.has_logs && peer.log_credit != 0 && peer.open.has_frames() &&
                core_.timers.has_only_new(now, peer)) {
                return log_sender_.publish_and_reopen(peer);
            }
            undelivered_.expire(now, peer);
        }
        for (protocol::Seqno before = peer.send.window().nxt();; before = peer.send.window().nxt()) {
            core_.pending.leave_fast_path(peer);
            send_waiting(now, peer);
            if (peer.send.window().nxt() == before) {
                return;
            }
        }
    }

    /// finish_turn() for any peer. Decides whether its next turn may take the fast path.
    template <typename S>
    [[gnu::flatten, gnu::noinline]] bool finish_checked(protocol::Time now, S& stream) {
        serve_acks(now, stream);
        core_.pending.leave_fast_path(stream);
        // A quiet peer's ack does not always give it a turn, so nothing may be waiting for one (R9).
        const bool has_unsent = stream.send.window().queued_pkts() != 0 ||
                                (stream.open.has_frames() && !protocol::mutated("short_ack_leaves_unsent"));
        if (!has_unsent && may_be_quiet(stream)) {
            stream.quiet_below = stream.whole_message_below();
            stream.quiet_header = transmitter_.quiet_header_of(stream);
        }
        if constexpr (S::kIsTopics) {
            return stream.dirty =
                       stream.receive.ack_due(now) || stream.send.next_to_resend() || stream.send.may_send_new();
        } else {
            if (log_of<P>(stream) != nullptr) {
                stream.log_credit = log_sender_.log_credit_of(stream);
                stream.log_below = static_cast<std::uint16_t>(stream.whole_message_below());
            }
            return stream.dirty = has_more(now, stream);
        }
    }

    template <typename S>
    [[nodiscard]] bool may_be_quiet(const S& stream) const {
        if constexpr (S::kIsTopics) {
            return core_.short_cuts && stream.send.is_lossless();
        } else {
            return core_.short_cuts && !core_.stopping && log_of<P>(stream) == nullptr && stream.send.is_lossless() &&
                   !stream.large.active() && !stream.inbox_waiting && !stream.answer_probe && !stream.withdrawing &&
                   (stream.open.packet == nullptr || stream.open.boundary);
        }
    }

    [[gnu::flatten, gnu::noinline]] void serve_deadline(protocol::Time now, Peer& peer) {
        peer.loan_is_timed = false;
        if (WindowLender::has_lent_to(peer)) {
            core_.buffers.windows.reclaim(peer);
        }
        if (const LogChannel* const log = log_of<P>(peer)) {
            if (DeadlineWheel::has_come(log->look_at, now)) {
                log_sender_.look_at_cursor(now, peer);
            }
            core_.pending.mark_dirty(peer);
        }
        protocol::Time deadline;
        if (peer.awaits_application() || core_.timers.messages_expire() || log_of<P>(peer) != nullptr) [[unlikely]] {
            serve_handled_deadline(now, peer);
            deadline = core_.timers.deadline_of(now, peer);
        } else {
            deadline = earlier(peer.send.next_deadline(), peer.receive.ack_deadline());
        }
        if (!DeadlineWheel::has_come(deadline, now)) {
            // An early look, for a lent window or a busy peer, must not affect what is sent, or when.
            core_.timers.schedule(now, peer, deadline);
            publish_progress(peer);
        } else if (peer.send.drained() || core_.timers.is_behind()) [[likely]] {
            // For a delayed ack that was not piggybacked; a timer that has to wait is set again.
            core_.pending.enlist(peer);
        } else {
            serve_send_deadline(now, peer);
        }
    }

    [[gnu::noinline]] void serve_topic_deadlines(protocol::Time now) {
        core_.topics->resources.wheel.expire(now, [&](PeerIndex peer) {
            topics::TopicStream& stream = *core_.topics->stream_of(peer);
            stream.timer_is_near = false;
            core_.pending.settle_ack(stream);
            if (!stream.is_flowing() || transmitter_.send_quiet_ack(now, stream)) {
                return;
            }
            // The timer waits for a backlog (R9), but only once per turn: no further turn follows if the device is
            // empty.
            const bool is_due = stream.send.next_deadline() <= now &&
                                (!core_.timers.is_behind() ||
                                 std::exchange(stream.waited_in_turn, core_.counters.turns) == core_.counters.turns);
            is_due ? serve_send_deadline(now, stream) : core_.topics->enlist(stream);
        });
    }

private:
    /// Sends what is lost, and then what is new. The peer has left the fast path.
    [[gnu::noinline]] void send_waiting(protocol::Time now, Peer& peer) {
        if (log_of<P>(peer) != nullptr) {
            log_sender_.tend_log(now, peer);
        }
        if (peer.withdrawing) [[unlikely]] {
            undelivered_.pass_withdrawn(peer);
        }
        if (!peer.send.is_open()) [[unlikely]] {
            if (peer.index == core_.self()) {
                return serve_self(now, peer);
            }
            if (!associations_.open_for_data(now, peer)) {
                return queue_what_waits(now, peer);
            }
        }
        if (P::kTraits.has_logs && peer.send.is_on_log()) {
            return write_log(now, peer);
        }
        inboxes_.drain_inbox(now, peer);
        for (std::size_t budget = kTurnPackets; budget > 0; --budget) {
            if (!transmitter_.batch().make_room()) {
                break;
            }
            if (peer.send.lost_pkts() != 0) [[unlikely]] {
                if (const std::optional<protocol::Seqno> lost = peer.send.next_to_resend(); lost.has_value()) {
                    if (!transmitter_.send_data(now, peer, *lost)) {
                        break;
                    }
                    peer.send.on_resent(now, *lost);
                    continue;
                }
            }
            if (LogSender<P>::awaits_log(peer)) [[unlikely]] {
                break;
            }
            if (!peer.send.may_send_new()) {
                pack_more(now, peer);
                if (!peer.large.active() && should_seal(peer)) {
                    packer_.seal_open(now, peer);
                }
                if (!peer.send.may_send_new()) {
                    break;
                }
            }
            if (peer.withdrawing) [[unlikely]] {
                if (!undelivered_.part_from_withdrawn(peer)) {
                    break;
                }
            } else if (const std::size_t sent = transmitter_.send_queued(now, peer, budget); sent > 0) [[likely]] {
                budget -= sent - 1;
                continue;
            }
            const protocol::Seqno next = peer.send.window().nxt();
            if (!transmitter_.send_data(now, peer, next)) {
                break;
            }
            core_.recorder.on_sent(now, peer.send.packet(next).sent_at);
            peer.send.on_sent_new(now);
        }
    }

    /// The open packet moves into the window or, if that is closed and the queue is empty, into the queue. Only the
    /// queue has a timer, without which a lost window update would leave the packet unsent.
    [[nodiscard]] static bool should_seal(const Peer& peer) {
        return peer.open.has_frames() && (peer.send.open_for_new() || peer.send.drained());
    }

    /// Lets the long message, or else the inbox, fill more packets.
    void pack_more(protocol::Time now, Peer& peer) {
        if (peer.large.active()) {
            packer_.continue_large(now, peer);
        }
        inboxes_.drain_inbox(now, peer);
    }

    /// The queue's give-up timer reports accepted but undelivered messages. Without an association, other accepted
    /// messages are therefore queued too, unless the queue already holds something.
    void queue_what_waits(protocol::Time now, Peer& peer) {
        if (!peer.send.drained()) {
            return;
        }
        inboxes_.drain_inbox(now, peer);
        if (peer.large.active()) {
            packer_.continue_large(now, peer);
        }
        if (peer.send.drained() && peer.open.has_frames()) {
            packer_.seal_open(now, peer);
        }
    }

    /// Sends to the node itself: the packet goes unchanged into its own ring.
    void serve_self(protocol::Time now, Peer& own) {
        inboxes_.drain_inbox(now, own);
        for (;;) {
            if (own.large.active()) {
                packer_.continue_large(now, own);
            }
            if (own.open.has_frames() && !own.large.active()) {
                packer_.seal_open(now, own);
            }
            const std::uint64_t free = own.receive.window().free_pkts(own.ring.reclaimed());
            std::uint64_t moved = 0;
            for (; moved < free && !own.send.drained(); ++moved) {
                core_.buffers.receive_budget.take();
                const protocol::SentPacket& sent = own.send.packet(own.send.window().nxt());
                own.ring.store(
                    own.receive.window().next_position(),
                    {.packet = sent.packet, .content = core_.port.payload(sent.packet), .bytes = sent.payload_bytes});
                own.receive.advance_own();
                own.send.on_sent_new(now);
                own.send.acknowledge_up_to(now, own.send.window().nxt(),
                                           [this](Packet*) { core_.buffers.send_budget.give_back(); });
                own.send.on_all_handled();  // the application knows best
            }
            if (moved == 0) {
                return;
            }
            own.ring.publish(own.receive.window().next_position());
            core_.delivery.mark_ready(own);
            inboxes_.drain_inbox(now, own);
        }
    }

    /// serve_data() for a connection on the log.
    [[gnu::noinline]] void write_log(protocol::Time now, Peer& peer) {
        peer.log->is_full = false;
        for (std::size_t runs = kTurnPackets / kRunRecords; runs > 0; --runs) {
            if (!may_copy_queued(now, peer)) {
                take_what_waits(now, peer);
                if (!may_copy_queued(now, peer)) {
                    break;
                }
            }
            log_sender_.copy_queued(now, peer);
            for (std::size_t count = 1; count < kRunRecords && may_copy_queued(now, peer); ++count) {
                log_sender_.copy_queued(now, peer);
            }
            log_sender_.announce(now, peer);
        }
        if (peer.withdrawing) [[unlikely]] {
            await_reader_at_withdrawn(now, peer);
        }
        if (peer.send.window().queued_pkts() != 0
                ? !log_sender_.make_log_room(now, peer, peer.send.first_queued().payload_bytes)
                : peer.send.window().full()) {
            log_sender_.wish_for_room(now, peer);
        }
    }

    /// The stream passes a withdrawn message once all before it is acknowledged, and the reader's window is open. A
    /// log's reader sends an ack only if it is asked for one before it has finished, so the cursor is read first.
    [[gnu::noinline]] void await_reader_at_withdrawn(protocol::Time now, Peer& peer) {
        log_sender_.take_cursor(now, peer);
        const protocol::SendWindow& window = peer.send.window();
        const bool is_closed = !window.una().before(peer.send.limit()) && !protocol::mutated("log_closed_asks_no_ack");
        if (undelivered_.waits_at_withdrawn(peer) && (window.unacked_pkts() != 0 || is_closed) &&
            !protocol::mutated("log_withdrawn_asks_no_ack")) {
            log_sender_.wish_for_room(now, peer);
        } else {
            log_sender_.await_cursor(now, peer);
        }
    }

    bool may_copy_queued(protocol::Time now, Peer& peer) {
        return peer.send.window().queued_pkts() != 0 &&
               log_sender_.make_log_room(now, peer, peer.send.first_queued().payload_bytes) &&
               (!peer.withdrawing || undelivered_.part_from_withdrawn(peer));
    }

    /// Moves on a long message and another thread's messages: into the log if it has room, or else into the queue.
    void take_what_waits(protocol::Time now, Peer& peer) {
        pack_more(now, peer);
        log_sender_.end_record(now, peer);
        if (peer.open.has_frames() && !peer.large.active() && peer.send.window().queued_pkts() == 0) {
            packer_.seal_open(now, peer);
        }
    }

    template <typename S>
    void serve_acks(protocol::Time now, S& stream) {
        if (stream.index == core_.self()) [[unlikely]] {
            return;  // messages to self wait only for room, which finish_batch() signals
        }
        if (stream.send.peer_repeats()) [[unlikely]] {
            answer_repeat(now, stream);
        }
        bool may_ack = true;
        if constexpr (!S::kIsTopics) {
            may_ack = stream.associated;
            stream.answer_probe = stream.answer_probe && may_ack;
            if (stream.answer_probe) [[unlikely]] {
                connections_.answer_probe(now, stream);
            }
        }
        if (may_ack && stream.receive.ack_due(now)) {
            transmitter_.send_ack(now, stream);
        }
        core_.timers.schedule(now, stream, core_.timers.deadline_of(now, stream));
        publish_progress(stream);
    }

    /// Sends our last packet again if it seems lost. It carries the ack that the duplicate has made due.
    template <typename S>
    [[gnu::noinline]] void answer_repeat(protocol::Time now, S& stream) {
        const std::optional<protocol::Seqno> probe = stream.send.take_early_probe(now, !core_.timers.is_behind());
        if (probe.has_value() && transmitter_.send_data(now, stream, *probe)) {
            stream.send.on_resent(now, *probe);
        }
    }

    bool has_more(protocol::Time now, Peer& peer) {
        if (peer.index == core_.self()) [[unlikely]] {
            // If the ring is full, wait for finish_batch(); if the pool was empty, retry.
            const bool is_blocked = peer.receive.window().free_pkts(peer.ring.reclaimed()) == 0;
            return !is_blocked && has_something_to_send(peer);
        }
        if (!peer.send.is_open()) [[unlikely]] {
            return peer.answer_probe || peer.receive.ack_due(now);
        }
        const bool is_due = peer.answer_probe || peer.receive.ack_due(now) ||
                            (peer.send.lost_pkts() != 0 && peer.send.next_to_resend().has_value());
        if (is_due || LogSender<P>::awaits_log(peer)) {
            return is_due;
        }
        if (peer.withdrawing && undelivered_.waits_at_withdrawn(peer)) [[unlikely]] {
            // A look at a log's cursor may have ended the wait in this turn, and no ack follows that.
            return undelivered_.may_pass_withdrawn(peer) && !protocol::mutated("log_withdrawn_awaits_look");
        }
        if (peer.send.is_on_log()) {
            return !peer.log->is_full && (peer.send.window().queued_pkts() != 0 || peer.open.has_frames() ||
                                          peer.large.active() || peer.inbox_waiting);
        }
        return peer.send.may_send_new() || should_seal(peer) ||
               (peer.large.active() && peer.associated && !peer.send.queue_full()) ||
               (peer.inbox_waiting && peer.associated && !peer.large.active() && !peer.send.queue_full());
    }

    template <typename S>
    [[gnu::noinline]] void serve_send_deadline(protocol::Time now, S& stream) {
        const protocol::SendCounters before = stream.send.counters();
        const protocol::SendStream::Due due = stream.send.on_deadline(now);
        core_.recorder.note_losses(stream, before);
        look_for_progress(now, stream);
        if (stream.send.counters().timeouts != before.timeouts) {
            core_.peers.tags.set_watched(stream.association.local_slot, true);
            core_.peers.expected = {};
            core_.expected_topics = {};
        }
        if (due.tail_probe.has_value() && transmitter_.send_data(now, stream, *due.tail_probe)) {
            stream.send.on_resent(now, *due.tail_probe);
        } else if (due.window_probe) {
            connections_.send_control(now, stream, S::kProbe);
        }
        if constexpr (!S::kIsTopics) {
            if (due.gave_up) {
                undelivered_.give_up(stream);
            }
            core_.buffers.windows.reclaim(stream);
        }
        core_.pending.mark_dirty(stream);
    }

    [[gnu::noinline]] void serve_handled_deadline(protocol::Time now, Peer& peer) {
        if (peer.handled_report.deadline() <= now) {
            connections_.tell_handled(now, peer);
        }
        if (core_.timers.unhandled_deadline(peer) > now || core_.timers.is_behind()) {
            return;
        }
        if (peer.events.free() < kEventsAtEnd + 2) {
            ++core_.counters.events_full;  // the deadline stays expired, so the next tick retries
            return;
        }
        undelivered_.report_unhandled(peer);
        core_.pending.mark_dirty(peer);
    }

    /// Detects a peer that answers but never receives our data. The cause is nearly always a path MTU smaller than both
    /// ends assume.
    [[gnu::noinline]] void look_for_progress(protocol::Time now, const StreamHead& peer) {
        const protocol::SendStream& stream = peer.send;
        constexpr protocol::Duration most = protocol::Duration::s(2);
        if (!stream.is_open() || !stream.is_stuck()) [[likely]] {
            return;
        }
        const protocol::Duration patience = std::min(most, core_.config.settings.give_up / 4);
        const protocol::Time since = stream.last_progress();
        const protocol::Time heard = peer.activity->last_packet();
        if (now - since < patience || heard < since + patience / 2 || !core_.has_spare_notices()) {
            return;
        }
        Notice notice{.kind = Notice::Kind::unreached, .peer = peer.index};
        notice.number = wire::ip_udp_bytes(peer.headers.is_v6()) + std::uint32_t{wire::kHeaderBytes} +
                        stream.packet(stream.window().una()).payload_bytes;
        static_cast<void>(core_.notices.try_push(notice));  // the next timeout retries
    }

    static constexpr std::size_t kRunRecords = 8;  ///< that are copied into a log before its reader is notified

    WorkerCore<P>& core_;
    Transmitter<P>& transmitter_;
    Connections<P>& connections_;
    LogSender<P>& log_sender_;
    Packer<P>& packer_;
    UndeliveredMessages<P>& undelivered_;
    Associations<P>& associations_;
    LogReceiver<P>& log_receiver_;
    Inboxes<P>& inboxes_;
};

}  // namespace bowline::dataplane
