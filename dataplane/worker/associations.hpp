#pragma once

#include <algorithm>
#include <atomic>
#include <cstdint>

#include "dataplane/worker/connections.hpp"
#include "dataplane/worker/core.hpp"
#include "dataplane/worker/packer.hpp"
#include "dataplane/worker/topic_streams.hpp"
#include "dataplane/worker/undelivered.hpp"
#include "protocol/handshake.hpp"
#include "protocol/wire/control_body.hpp"

namespace bowline::dataplane {

/// Activates an association after a handshake and ends it (R5, R8), and moves peers into and out of the view. Whether
/// messages flow (in_view) is independent of whether packets have a tag (associated): a peer that leaves the view keeps
/// its association.
template <Port P>
class Associations {
public:
    Associations(WorkerCore<P>& core, Connections<P>& connections, Packer<P>& packer,
                 UndeliveredMessages<P>& undelivered, TopicStreams<P>& topic_streams)
        : core_(core),
          connections_(connections),
          packer_(packer),
          undelivered_(undelivered),
          topic_streams_(topic_streams) {}

    void adopt(Peer& peer) {
        peer.stopping = !admits_;
        core_.peers.set_own_count(core_.peers.own_count() + 1);
        core_.buffers.share_packets(core_.peers.own_count());
    }

    /// To the peer this looks like a stop. Unacknowledged data is treated as in any exclusion: the stream resumes if
    /// the peer is configured again within the retain time.
    void part(protocol::Time now, Peer& peer) {
        say_farewell(now, peer);
        exclude(now, peer, DownReason::excluded);
        dissociate(now, peer, DownReason::excluded);
        core_.peers.set_own_count(core_.peers.own_count() - 1);
        core_.buffers.share_packets(core_.peers.own_count());
    }

    void expect(Peer& peer, const Association& association) {
        if (peer.associated && peer.association.local_slot == association.local_slot) {
            // Control missed or ignored the activation of the previous association. Control wins, or the two would
            // never agree again: packets with the old tag get RESET, and the new association replaces it.
            ++core_.counters.expects_over_live;
        }
        if (peer.expected) {
            core_.peers.tags.drop(peer.candidate.local_slot);
        }
        peer.candidate = association;
        peer.expected = true;
        peer.answers_sent = 0;
        core_.peers.tags.expect(association);
    }

    /// The first packet with an expected tag puts that association into use. False if there is no room yet to notify
    /// control or the application.
    [[gnu::noinline]] bool confirm(protocol::Time now, Peer& peer, std::uint32_t tag) {
        if (peer.answers_sent == 1) {
            // The peer confirms our answer immediately. After two answers the sample is ambiguous (Karn). Only the
            // first packet is sampled, in case activation has to wait for room.
            peer.candidate.rtt = std::max(now - peer.answered_at, protocol::Duration::ns(1));
            peer.answers_sent = 0;
        }
        Notice* const notice = core_.notices.try_claim();
        if (notice == nullptr || !associate(now, peer, peer.candidate)) {
            core_.counters.notices_refused += notice == nullptr ? 1U : 0U;
            return false;
        }
        *notice = {.kind = Notice::Kind::associated, .peer = peer.index, .number = tag};
        core_.notices.publish();
        return true;
    }

    [[gnu::noinline]] bool associate(protocol::Time now, Peer& peer, const Association& association) {
        if (peer.events.free() < kEventsPerAssociation) {
            ++core_.counters.events_full;
            if (peer.associated && !peer.in_view() && peer.addressee() != association.peer_incarnation) {
                // The incarnation that we know is dead: it must not come up when there is room again.
                if (!core_.peers.tags.is_expected(peer.association.local_slot)) {
                    core_.peers.tags.drop(peer.association.local_slot);
                }
                peer.associated = false;
                core_.notify_topics(peer);
            }
            return false;
        }
        // The old tags match nothing from here on (R8): packets still in flight with them are void.
        const Association agreed = association;
        const bool restarted = peer.addressee() != 0 && peer.addressee() != agreed.peer_incarnation;
        const std::uint64_t met_before = peer.association.peer_incarnation;
        drop_tags(peer);
        core_.peers.tags.use(agreed);
        peer.associated = true;
        peer.activity->has_met.store(true, std::memory_order_relaxed);
        peer.association = AssociationInUse(agreed);
        peer.takes_topics = agreed.peer_takes_topics;
        peer.headers.allow_padding(agreed.may_pad);
        peer.has_timestamp = false;
        peer.newest_timestamp = 0;
        peer.wanted_said = false;
        peer.rotation_asked = 0;
        peer.asks.reset();
        peer.message_max = std::min(agreed.message_max, core_.config.settings.message_max);
        peer.frames_bytes_max = packer_.frames_bytes_in(agreed.packet_bytes_max);

        if (restarted) {
            go_down(peer, DownReason::restarted);
        }
        core_.recorder.note(restarted ? LogKind::restarted : LogKind::associated, &peer, agreed.peer_incarnation,
                            static_cast<std::uint64_t>(agreed.rtt.ns()));
        peer.said_where_it_stopped = false;
        resume_sending(now, peer, agreed, restarted);
        peer.never_saw_unacked = false;
        if (log_of<P>(peer) != nullptr && peer.headers.stays_on_host()) {
            peer.log->reader_incarnation = agreed.peer_incarnation;
        }
        if (peer.longest_unagreed > peer.message_max) {
            undelivered_.report_abandoned(peer, Loss::stream);  // a message exceeds the peer's limit
        }
        peer.longest_unagreed = 0;
        if (met_before != agreed.peer_incarnation) {  // otherwise its stream continues, even after a CLOSE
            core_.delivery.push_event(peer,
                                      {.first = agreed.peer_stream_new ? 1U : 0U, .kind = PeerEvent::Kind::restarted});
            peer.handled_report.on_new_stream();
            core_.delivery.note_lag(peer, false);
        }
        peer.has_stopped = false;
        peer.receive.bind(agreed.peer_incarnation, agreed.peer_stream_id, core_.buffers.dropper(peer));
        peer.send.grant(now, agreed.peer_window_pkts, agreed.peer_ack_delay);
        if (agreed.rtt.ns() > 0) {
            peer.send.sample_rtt(agreed.rtt);
        }
        if (agreed.admit) {
            peer.set_membership(Membership::in);
            peer.heard_said = false;
        }
        peer.shared.message_max.store(peer.message_max, std::memory_order_relaxed);
        if (peer.in_view()) {
            connections_.open_connection(now, peer);
            come_up(peer);
        }
        core_.pending.mark_dirty(peer);
        return true;
    }

    [[gnu::noinline]] void dissociate(protocol::Time now, Peer& peer, DownReason reason) {
        const bool was_associated = peer.associated;  // false if still waiting for room in the event ring
        core_.recorder.note(LogKind::dissociated, &peer, static_cast<std::uint64_t>(reason));
        drop_tags(peer);
        peer.associated = false;
        peer.receive.close(core_.buffers.dropper(peer));
        if (peer.in_view()) {
            peer.send.suspend();
            peer.send.expect_again(now);
        }
        go_down(peer, reason);
        if (reason == DownReason::stopped && was_associated) {
            // The peer's CLOSE reported what it received; the rest was not delivered and never will be. New messages
            // are for its successor.
            undelivered_.report_abandoned(peer, Loss::farewell);
            peer.has_stopped = true;
            peer.frames_bytes_max = protocol::Handshake::kPacketBytesMin - kPacketOverhead;
        }
        core_.pending.mark_dirty(peer);
    }

    /// Drops all state of the association and of the peer's stream. Our own stream's numbers persist, as always.
    [[gnu::noinline]] void forget(Peer& peer) {
        core_.recorder.note(LogKind::forgotten, &peer);
        drop_tags(peer);
        peer.associated = false;
        if (peer.receive.is_known()) {
            peer.dropped_dirty = !peer.receive.is_clean() && !protocol::mutated("r5_dirty_taken_clean");
            ++(peer.receive.is_clean() ? core_.counters.forgotten_clean : core_.counters.forgotten_dirty);
            core_.delivery.push_event(peer, {.kind = PeerEvent::Kind::forgotten});
        }
        peer.receive.forget(core_.buffers.dropper(peer));
        if (peer.in_view()) {
            peer.send.suspend();
            // An earlier request may have led to an association that control dropped with this command before the
            // worker saw it.
            peer.wanted_said = false;
            if (has_something_to_send(peer)) {
                core_.ask_for_greeting(peer);
            }
        }
        core_.pending.mark_dirty(peer);
    }

    [[gnu::noinline]] void say_farewell(protocol::Time now, Peer& peer) {
        if (!peer.associated) {
            return;
        }
        if (core_.topics != nullptr) {
            topic_streams_.follow_peers(now);  // the command before this one may have replaced the association
        }
        // Admit nothing more from this peer, so that the CLOSE stays accurate.
        peer.stopping = true;
        core_.notify_topics(peer);
        if (!peer.is_unread && core_.delivery.lags(peer, wire::Type::close)) {
            // The CLOSE cannot name a number, and all that is untold becomes uncertain.
            connections_.tell_handled(now, peer);
        }
        // CLOSE is not acknowledged. A few copies make it unlikely that the peer has to time out.
        for (int copy = 0; copy < 3; ++copy) {
            if (core_.topics != nullptr && !admits_) {  // a peer that is merely removed may come back for more
                topic_streams_.end_topics(peer);
            }
            connections_.send_close(now, peer, wire::CloseReason::orderly_stop);
        }
    }

    void stop_admitting() {
        admits_ = false;
        core_.peers.expected = {};
        for (Peer* const peer : core_.peers.own()) {
            peer->stopping = true;
        }
    }

    /// Control admits the peer. It enters the view as soon as there is room for the application's events.
    void admit(protocol::Time now, Peer& peer) {
        peer.candidate.admit = true;
        if (!peer.in_view()) {
            peer.set_membership(Membership::entering);
            enter_view(now, peer);
        }
    }

    [[gnu::noinline]] void exclude(protocol::Time now, Peer& peer, DownReason reason) {
        const bool was_in_view = peer.in_view();
        peer.set_membership(Membership::out);
        peer.candidate.admit = false;
        if (!was_in_view) {
            return;
        }
        core_.recorder.note(LogKind::excluded, &peer, static_cast<std::uint64_t>(reason));
        peer.heard_said = false;
        peer.asks.reset();
        peer.send.retain(now + core_.config.settings.retain_time);
        peer.receive.close(core_.buffers.dropper(peer));
        if (peer.up) {
            go_down(peer, reason);
            core_.notify_topics(peer);
        }
        if (reason == DownReason::stopped && peer.associated) {
            // The command to dissociate may come a turn later, and whoever sees the peer go down may ask what it
            // missed.
            undelivered_.report_abandoned(peer, Loss::farewell);
        } else if (core_.config.settings.exclusion == protocol::Exclusion::discard) {
            undelivered_.report_abandoned(peer, Loss::peer);
        }
        core_.pending.mark_dirty(peer);
    }

    /// If sending to the peer is allowed, the first data reopens a closed connection, so idle expiry does not delay a
    /// message.
    bool open_for_data(protocol::Time now, Peer& peer) {
        if (peer.membership == Membership::entering) {
            enter_view(now, peer);  // it was waiting for room in the event ring
        }
        if (peer.associated && peer.in_view() && !peer.send.is_open() && has_something_to_send(peer)) {
            connections_.open_connection(now, peer);
        }
        return peer.send.is_open();
    }

    /// Reports the node's view as an event among its own messages. Of several unread views, the latest is enough.
    [[gnu::noinline]] void tell_view(std::uint64_t id) {
        Peer& own = core_.peers[core_.self()];
        if (own.events.free() <= kEventsAtEnd) {
            view_untold_ = id;
            return;
        }
        view_untold_ = 0;
        core_.recorder.note(LogKind::view_installed, nullptr, id);
        core_.delivery.push_event(own, {.first = id, .kind = PeerEvent::Kind::view_changed});
    }

    /// The application has read events: retries work that was waiting for room in the event ring.
    void on_events_taken(Peer& peer) {
        if (view_untold_ != 0 && peer.index == core_.self()) [[unlikely]] {
            tell_view(view_untold_);
        }
        if (peer.membership == Membership::entering || peer.withdrawing) [[unlikely]] {
            core_.pending.mark_dirty(peer);  // deferred to send(), which has `now`
        }
    }

private:
    /// Handles unacknowledged data: resumes if the peer remembers the stream, retransmits if the peer certainly never
    /// had the data, and reports it if that is unknown (R5, R8).
    void resume_sending(protocol::Time now, Peer& peer, const Association& association, bool restarted) {
        const protocol::StreamMemory& memory = association.peer_memory;
        const auto release = core_.buffers.releaser(peer);
        if (restarted && !protocol::mutated("r8_replay")) {
            if (protocol::mutated("r8_silent_restart")) {
                peer.send.abandon(peer.next_message, release);
                return;
            }
            return undelivered_.report_abandoned(peer, Loss::peer);
        }
        if (memory.known && memory.incarnation == core_.config.incarnation &&
            memory.stream_id == peer.send.stream_id()) {
            return connections_.acknowledge_up_to(now, peer, protocol::Seqno(memory.rcv_nxt));
        }
        if (association.peer_met_successor && peer.send.has_unhandled() && !protocol::mutated("r8_return_certain")) {
            // The peer no longer knows how far its application got with our stream.
            undelivered_.report_unhandled(peer);
        }
        if (association.peer_states_drops && !association.peer_dropped_dirty &&
            !protocol::mutated("r5_stale_greeting")) {
            return;  // snd_una begins a message, unless the peer has acknowledged data since it wrote its greeting
        }
        // The peer may have forgotten our stream with its end unknown, so it can resume only at a message boundary.
        const bool is_uncertain =
            association.peer_dropped_dirty && core_.config.settings.on_uncertain == protocol::OnUncertain::report;
        const protocol::SendWindow& window = peer.send.window();
        if (association.peer_dropped_dirty && !is_uncertain && window.unacked_pkts() > 0) {
            peer.may_have_unacked = true;
        }
        const protocol::Seqno from = peer.send.next_boundary(is_uncertain ? window.nxt() : window.una());
        const bool goes_on =
            from != window.end() || (peer.open.has_frames() ? peer.open.boundary : peer.large.cut == 0);
        if (!goes_on || (from != window.una() && core_.config.settings.holds_after_report)) {
            return undelivered_.report_abandoned(peer, Loss::stream);
        }
        if (from != window.una()) {
            core_.delivery.report(peer, peer.send.abandon_before(from, release));
        }
    }

    void drop_tags(Peer& peer) {
        core_.peers.tags.drop_both(peer.index);
        core_.notify_topics(peer);
        peer.expected = false;
    }

    [[gnu::noinline]] void enter_view(protocol::Time now, Peer& peer) {
        if (peer.events.free() < kEventsPerAssociation) {
            ++core_.counters.events_full;  // on_events_taken() tries again
            return;
        }
        peer.set_membership(Membership::in);
        peer.heard_said = false;
        peer.asks.reset();
        core_.recorder.note(LogKind::admitted, &peer);
        core_.pending.mark_dirty(peer);
        if (!peer.associated) {
            peer.send.expect_again(now);
            return;
        }
        // Either end may have dropped data in flight when the peer left, so both directions restart (R7), the peer's at
        // our request (R6).
        ++core_.counters.rotations;
        connections_.open_connection(now, peer);
        come_up(peer);
        if (peer.receive.is_known() && !peer.receive.is_open()) {
            static_cast<void>(connections_.ask_first(now, peer, peer.receive.conn_id()));
        }
    }

    void come_up(Peer& peer) {
        if (!peer.up) {
            peer.up = true;
            core_.notify_topics(peer);
            core_.delivery.push_event(peer, {.first = peer.association.peer_incarnation, .kind = PeerEvent::Kind::up});
        }
    }

    void go_down(Peer& peer, DownReason reason) {
        if (peer.up) {
            peer.up = false;
            core_.delivery.push_event(
                peer, {.first = last_accepted(peer) + 1, .kind = PeerEvent::Kind::down, .down = reason});
        }
    }

    WorkerCore<P>& core_;
    Connections<P>& connections_;
    Packer<P>& packer_;
    UndeliveredMessages<P>& undelivered_;
    TopicStreams<P>& topic_streams_;
    std::uint64_t view_untold_ = 0;  ///< id of a view whose event is waiting for room; 0: none
    bool admits_ = true;
};

}  // namespace bowline::dataplane
