#pragma once

// Part of Worker: events for the application, mainly the numbers of abandoned messages.
#include "dataplane/worker/worker.hpp"

namespace bowline::dataplane {

/// Handles expiry of the give-up time or, for a peer out of view, of the retain time, which control already knows
/// about.
template <Port P>
void Worker<P>::give_up(protocol::Time /*now*/, Peer& peer) {
    Notice* const notice = peer.in_view() ? notices_.try_claim() : nullptr;
    if ((peer.in_view() && notice == nullptr) || peer.events.free() < kEventsAtEnd + 2) {
        // The deadline stays expired, so the next tick retries.
        ++(peer.events.free() < kEventsAtEnd + 2 ? counters_.events_full : counters_.notices_refused);
        return;
    }
    note(LogKind::gave_up, &peer);
    report_abandoned(peer, Loss::peer);
    if (notice != nullptr) {
        *notice = {};
        notice->kind = Notice::Kind::gave_up;
        notice->peer = peer.index;
        notices_.publish();
    }
}

template <Port P>
void Worker<P>::report_all() {
    for (Peer* const peer : own_peers_) {
        peer->is_unread = true;  // whatever is read from here on may be thrown away
        report_abandoned(*peer, Loss::peer);
        if (has_application_thread_) {
            serve_application(*peer);
        }
    }
}

template <Port P>
void Worker<P>::report_abandoned(Peer& peer, Loss loss) {
    leave_fast_path(peer);
    end_record(turn_at_, peer);
    if (peer.large.active()) {
        end_large(peer);  // accepted and partly fragmented
    }
    if (peer.inbox != nullptr) {
        // Accepted by the application's thread but not yet seen by the worker.
        peer.next_message += peer.inbox->discard();
    }
    if (peer.open.packet != nullptr) {
        release_data(peer.open.packet);
        peer.open = {};
    }
    const std::uint64_t first_unhandled = peer.send.handled_message() + 1;
    protocol::Abandoned abandoned = peer.send.abandon(peer.next_message, [this](Packet* p) { release_data(p); });
    if (loss == Loss::farewell && !peer.may_have_unacked) {
        abandoned.unsent_first = peer.said_where_it_stopped ? first_unhandled : abandoned.uncertain_first;
        abandoned.uncertain_last = abandoned.unsent_first - 1;
    } else if (peer.never_saw_unacked && !peer.may_have_unacked) {
        abandoned.unsent_first = abandoned.uncertain_first;
        abandoned.uncertain_last = abandoned.unsent_first - 1;
    } else if (mutated(protocol::Mutant::r12_death_is_certain) &&
               abandoned.uncertain_last < abandoned.uncertain_first) {
        abandoned.unsent_first = first_unhandled;
        abandoned.uncertain_last = first_unhandled - 1;
    }
    if (loss != Loss::stream) {
        abandoned.uncertain_first = first_unhandled;
        peer.send.on_all_handled();
    }
    peer.may_have_unacked = peer.may_have_unacked && peer.send.has_unhandled();
    peer.said_where_it_stopped = peer.said_where_it_stopped && loss != Loss::farewell;
    report(peer, abandoned);
    unpin_logs();
}

template <Port P>
void Worker<P>::report(Peer& peer, const protocol::Abandoned& abandoned) {
    const std::uint64_t last = std::max(abandoned.uncertain_last, abandoned.unsent_last);
    if (abandoned.uncertain_first <= last) {
        peer.has_given_up = true;
        note(LogKind::undelivered, &peer, abandoned.uncertain_first, last);
    }
    const auto kind = peer.send.has_unhandled() ? PeerEvent::Kind::undelivered_ahead : PeerEvent::Kind::undelivered;
    if (abandoned.uncertain_first <= abandoned.uncertain_last) {
        push_event(
            peer,
            {.first = abandoned.uncertain_first, .last = abandoned.uncertain_last, .kind = kind, .certain = false});
    }
    if (abandoned.unsent_first <= abandoned.unsent_last) {
        push_event(peer,
                   {.first = abandoned.unsent_first, .last = abandoned.unsent_last, .kind = kind, .certain = true});
    }
}

template <Port P>
void Worker<P>::push_event(Peer& peer, const PeerEvent& event) {
    if (event.kind == PeerEvent::Kind::undelivered_ahead) {
        peer.events.settle(peer.send.handled_message());
    }
    // associate() has ensured there is room.
    BOWLINE_CHECK(peer.events.try_push(event, peer.receive.window().next_position()));
    peer.ring.count_event();
    mark_ready(peer);
}

}  // namespace bowline::dataplane
