#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <memory>
#include <new>
#include <span>
#include <utility>

#include "dataplane/worker/core.hpp"
#include "dataplane/worker/log_sender.hpp"
#include "dataplane/worker/packer.hpp"
#include "protocol/wire/frame.hpp"

namespace bowline::dataplane {

/// Why messages are given up.
enum class Loss : std::uint8_t {
    stream,   ///< the peer lives, and may go on handling what it has acknowledged
    peer,     ///< nothing more will be heard of those either
    farewell  ///< the peer has said what it has received
};

/// Removes and reports the messages that will not be delivered: those that are given up, and those that are withdrawn
/// by a call or by their age (R13).
///
/// A withdrawn message is reported at once, but stays where it waits. Only when the stream reaches it, and all before
/// it is acknowledged, is it cut out. The stream then goes on in a new connection, whose FIRST shows the receiver the
/// gap just as after giving up. So the wire has nothing new, and the receiver may be of any version.
template <Port P>
class UndeliveredMessages {
public:
    UndeliveredMessages(WorkerCore<P>& core, LogSender<P>& log_sender, Packer<P>& packer)
        : core_(core), log_sender_(log_sender), packer_(packer) {}

    /// Handles expiry of the give-up time or, for a peer out of view, of the retain time, which control already knows
    /// about.
    void give_up(Peer& peer) {
        Notice* const notice = peer.in_view() ? core_.notices.try_claim() : nullptr;
        if ((peer.in_view() && notice == nullptr) || peer.events.free() < kEventsAtEnd + 2) {
            // The deadline stays expired, so the next tick retries.
            ++(peer.events.free() < kEventsAtEnd + 2 ? core_.counters.events_full : core_.counters.notices_refused);
            return;
        }
        core_.recorder.note(LogKind::gave_up, &peer);
        report_abandoned(peer, Loss::peer);
        if (notice != nullptr) {
            *notice = {.kind = Notice::Kind::gave_up, .peer = peer.index};
            core_.notices.publish();
        }
    }

    [[gnu::noinline]] void report_abandoned(Peer& peer, Loss loss) {
        const bool holds = core_.config.settings.holds_after_report;
        if (holds) {
            peer.shared.hold.begin_report();
        }
        const std::uint32_t events_before = peer.events.pushed();
        core_.pending.leave_fast_path(peer);
        log_sender_.end_record(core_.turn_at, peer);
        if (peer.large.active()) {
            packer_.end_large(peer);  // accepted and partly fragmented
        }
        if (peer.inbox != nullptr) {
            // Accepted by the application's thread but not yet seen by the worker.
            peer.next_message += peer.inbox->discard();
        }
        if (peer.open.packet != nullptr) {
            core_.buffers.release_data(peer.open.packet);
            peer.open = {};
        }
        const std::uint64_t first_unhandled = peer.send.handled_message() + 1;
        protocol::Abandoned abandoned = peer.send.abandon(peer.next_message, core_.buffers.releaser(peer));
        if (loss == Loss::farewell && !peer.may_have_unacked) {
            abandoned.unsent_first = peer.said_where_it_stopped ? first_unhandled : abandoned.uncertain_first;
            abandoned.uncertain_last = abandoned.unsent_first - 1;
        } else if (peer.never_saw_unacked && !peer.may_have_unacked) {
            abandoned.unsent_first = abandoned.uncertain_first;
            abandoned.uncertain_last = abandoned.unsent_first - 1;
        } else if (protocol::mutated("r12_death_is_certain") && abandoned.uncertain_last < abandoned.uncertain_first) {
            abandoned.unsent_first = first_unhandled;
            abandoned.uncertain_last = first_unhandled - 1;
        }
        if (loss != Loss::stream) {
            abandoned.uncertain_first = first_unhandled;
            peer.send.on_all_handled();
        }
        peer.may_have_unacked = peer.may_have_unacked && peer.send.has_unhandled();
        peer.said_where_it_stopped = peer.said_where_it_stopped && loss != Loss::farewell;
        core_.delivery.report(peer, abandoned);
        if (holds) {
            peer.shared.hold.end_report(peer.events.pushed() != events_before);
        }
        log_sender_.unpin_logs();
    }

    /// See Delivery::report_unhandled(). With `on_undelivered = hold`, no later message goes on.
    void report_unhandled(Peer& peer) {
        core_.config.settings.holds_after_report ? report_abandoned(peer, Loss::peer)
                                                 : core_.delivery.report_unhandled(peer);
    }

    bool withdraw(PeerIndex index, std::uint64_t number) {
        Peer& peer = core_.peers[index];
        if (index == core_.self() || number > last_accepted(peer)) {
            return false;
        }
        const std::uint64_t first = protocol::mutated("r13_withdraws_sent") ? peer.send.acknowledged_message() + 1
                                                                            : peer.send.first_unsent_message();
        const bool is_withdrawn = (peer.withdrawn != nullptr && peer.withdrawn->contains(number)) ||
                                  (core_.timers.messages_expire() && number <= core_.timers.ages_of(index)->reported);
        if (number < first || is_withdrawn) {
            return peer.reader.reports_as_undelivered(number);
        }
        if (!log_sender_.find_refuge(peer)) {
            return false;
        }
        try {
            if (peer.withdrawn == nullptr) {
                peer.withdrawn = std::make_unique<protocol::NumberSet>();
            }
            // Both or neither: the node is allocated first, and joins the set without a chance of failure.
            protocol::NumberSet::Spare spare = protocol::NumberSet::make_spare();
            peer.reader.report_withdrawn(number, peer.send.handled_message());
            peer.withdrawn->insert({number, number}, std::move(spare));
        } catch (const std::bad_alloc&) {
            return false;
        }
        ++core_.counters.messages_withdrawn;
        core_.recorder.note(LogKind::withdrawn, &peer, number, number);
        peer.withdrawing = true;
        core_.delivery.mark_ready(peer);
        core_.pending.mark_dirty(peer);
        return true;
    }

    /// Runs before anything is sent, so nothing leaves late.
    [[gnu::noinline]] void expire_dirty(protocol::Time now) {
        for (Peer* const peer : core_.pending.dirty) {
            if (peer->index != core_.self() && (peer->withdrawing || !core_.timers.has_only_new(now, *peer))) {
                expire(now, *peer);
            }
        }
    }

    [[gnu::noinline]] void expire(protocol::Time now, Peer& peer) {
        MessageAges& ages = *core_.timers.ages_of(peer.index);
        if (is_record(peer.open.packet) && core_.timers.judge_ages(now, peer).expired != 0) {
            log_sender_.find_refuge(peer);
            log_sender_.end_record(now, peer);
        }
        ages.expired = std::max(ages.expired, core_.timers.judge_ages(now, peer).expired);
        const std::uint64_t first = std::max(peer.send.first_unsent_message(), ages.reported + 1);
        if (ages.expired < first) {
            ages.reported = ages.expired;
            return;
        }
        core_.pending.leave_fast_path(peer);
        peer.withdrawing = true;
        // These events must never keep the peer from coming up. Without room, the stream waits for on_events_taken().
        if (peer.events.free() > kEventsPerAssociation) {
            core_.counters.messages_expired += ages.expired - first + 1;
            core_.recorder.note(LogKind::withdrawn, &peer, first, ages.expired);
            core_.delivery.push_event(
                peer,
                {.first = first, .last = ages.expired, .kind = PeerEvent::Kind::undelivered_ahead, .certain = true});
            ages.reported = ages.expired;
        }
    }

    /// Whether new packets have to wait for an ack, or for the application.
    [[nodiscard]] bool waits_at_withdrawn(const Peer& peer) const {
        return next_withdrawn(peer).first == peer.send.first_unsent_message() || peer.send.window().full();
    }

    /// Sees to it that the first queued packet has nothing of a withdrawn message, by splitting it if need be. False if
    /// it cannot leave yet.
    [[gnu::noinline]] bool part_from_withdrawn(Peer& peer) {
        const std::uint64_t withdrawn = next_withdrawn(peer).first;
        const std::uint64_t unsent = peer.send.first_unsent_message();
        if (withdrawn == unsent) {
            return false;
        }
        protocol::SentPacket rest = peer.send.first_queued();
        if (withdrawn == 0 || rest.next_message < withdrawn || protocol::mutated("r13_withdrawn_leaves")) {
            return true;
        }
        const std::span<const std::byte> frames(core_.port.payload(rest.packet), rest.payload_bytes);
        const std::size_t kept = wire::bytes_of_messages(frames, withdrawn - unsent);
        if (kept == frames.size()) {
            return true;
        }
        if (peer.send.window().full()) {
            return false;  // something is in flight, and its ack makes room
        }
        rest.packet = core_.buffers.alloc();
        if (rest.packet == nullptr) {
            return false;
        }
        core_.buffers.send_budget.take();
        rest.payload_bytes = static_cast<std::uint16_t>(frames.size() - kept);
        rest.boundary = true;
        std::memcpy(core_.port.payload(rest.packet), frames.data() + kept, rest.payload_bytes);
        peer.send.split_first_queued(rest);
        peer.send.first_queued().payload_bytes = static_cast<std::uint16_t>(kept);
        peer.send.first_queued().next_message = withdrawn;
        return true;
    }

    /// Whether withdrawn messages are next in the stream, and nothing keeps it from moving past them.
    [[nodiscard, gnu::noinline]] bool may_pass_withdrawn(const Peer& peer) const {
        const protocol::SendWindow& window = peer.send.window();
        const bool is_next = next_withdrawn(peer).first == peer.send.first_unsent_message();
        const MessageAges* const ages = core_.timers.ages_of(peer.index);
        const bool is_reported = !core_.timers.messages_expire() || ages->reported == ages->expired;
        // A new connection sends one packet even into a closed window, where it could no longer be withdrawn.
        const bool has_room = !peer.send.is_open() || window.una().before(peer.send.limit()) ||
                              protocol::mutated("r13_forces_closed_window");
        // One report must be able to span all from the first unhandled message on, so the queue has to bound that.
        const bool is_bounded = (peer.associated && peer.in_view()) || !peer.send.has_unhandled();
        return is_next && window.unacked_pkts() == 0 && is_reported && has_room && is_bounded;
    }

    /// Moves the stream past withdrawn messages that are next in it.
    [[gnu::noinline]] void pass_withdrawn(Peer& peer) {
        for (;;) {
            if (peer.withdrawn != nullptr) {
                peer.withdrawn->drop_through(peer.send.acknowledged_message());
            }
            const protocol::NumberSet::Range withdrawn = next_withdrawn(peer);
            peer.withdrawing = withdrawn.first != 0;
            if (protocol::mutated("r13_skips_before_ack") && withdrawn.first == peer.send.first_unsent_message()) {
                peer.send.acknowledge_up_to(core_.turn_at, peer.send.window().nxt(), core_.buffers.releaser(peer));
            }
            if (!may_pass_withdrawn(peer)) {
                return;
            }
            drop_withdrawn(peer, withdrawn.last);
        }
    }

private:
    /// The first withdrawn messages that the stream has not passed; `first` is 0 if there are none.
    [[nodiscard]] protocol::NumberSet::Range next_withdrawn(const Peer& peer) const {
        const std::uint64_t unsent = peer.send.first_unsent_message();
        if (core_.timers.messages_expire() && core_.timers.ages_of(peer.index)->expired >= unsent) {
            return {unsent, core_.timers.ages_of(peer.index)->expired};
        }
        return peer.withdrawn != nullptr ? peer.withdrawn->first_from(unsent) : protocol::NumberSet::Range();
    }

    /// Cuts the messages up to `last` from the queue, the open packet, the large message and the inbox, in that order.
    void drop_withdrawn(Peer& peer, std::uint64_t last) {
        std::uint64_t number = peer.send.first_unsent_message();  // of the first frame that is left
        const auto bytes_to_cut = [&](const std::byte* frames, std::size_t bytes) {
            return wire::bytes_of_messages({frames, bytes}, last + 1 - number);
        };
        const protocol::SendWindow& window = peer.send.window();
        std::uint64_t pkts = 0;
        for (; pkts < window.queued_pkts(); ++pkts) {
            const protocol::SentPacket& queued = window.at(window.nxt() + pkts);
            if (bytes_to_cut(core_.port.payload(queued.packet), queued.payload_bytes) < queued.payload_bytes) {
                break;
            }
            number = queued.next_message;
            core_.buffers.release_data(queued.packet);
        }
        peer.send.skip(last, pkts);

        if (!peer.send.drained()) {
            protocol::SentPacket& first = peer.send.first_queued();
            std::byte* const frames = core_.port.payload(first.packet);
            const std::size_t cut = bytes_to_cut(frames, first.payload_bytes);
            first.payload_bytes = static_cast<std::uint16_t>(first.payload_bytes - cut);
            first.boundary = true;
            std::memmove(frames, frames + cut, first.payload_bytes);
            return;
        }
        if (OpenPacket& open = peer.open; open.has_frames()) {
            const std::size_t cut = bytes_to_cut(open.begin, static_cast<std::size_t>(open.at - open.begin));
            open.at -= cut;
            open.boundary = true;
            std::memmove(open.begin, open.begin + cut, static_cast<std::size_t>(open.at - open.begin));
            if (!open.has_frames()) {
                core_.buffers.release_data(open.packet);
                open = {};
            }
        }
        if (peer.next_message <= last && peer.large.active()) {
            packer_.end_large(peer);
        }
        if (peer.next_message <= last) {
            peer.next_message += peer.inbox->discard(last + 1 - peer.next_message);
        }
    }

    WorkerCore<P>& core_;
    LogSender<P>& log_sender_;
    Packer<P>& packer_;
};

}  // namespace bowline::dataplane
