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
    report_abandoned(peer, false);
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
        report_abandoned(*peer, false);
    }
}

template <Port P>
void Worker<P>::report_abandoned(Peer& peer, bool nothing_uncertain) {
    leave_fast_path(peer);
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
    protocol::Abandoned abandoned = peer.send.abandon(peer.next_message, [this](Packet* p) { release_data(p); });
    if (!std::exchange(peer.may_have_unacked, false) && nothing_uncertain) {
        abandoned.unsent_first = abandoned.uncertain_first;
        abandoned.uncertain_last = abandoned.uncertain_first - 1;
    }
    report(peer, abandoned);
}

template <Port P>
void Worker<P>::report(Peer& peer, const protocol::Abandoned& abandoned) {
    const std::uint64_t last = std::max(abandoned.uncertain_last, abandoned.unsent_last);
    if (abandoned.uncertain_first <= last) {
        note(LogKind::undelivered, &peer, abandoned.uncertain_first, last);
    }
    if (abandoned.uncertain_first <= abandoned.uncertain_last) {
        push_event(peer, {.first = abandoned.uncertain_first,
                          .last = abandoned.uncertain_last,
                          .kind = PeerEvent::Kind::undelivered,
                          .certain = false});
    }
    if (abandoned.unsent_first <= abandoned.unsent_last) {
        push_event(peer, {.first = abandoned.unsent_first,
                          .last = abandoned.unsent_last,
                          .kind = PeerEvent::Kind::undelivered,
                          .certain = true});
    }
}

template <Port P>
void Worker<P>::push_event(Peer& peer, const PeerEvent& event) {
    // associate() has ensured there is room.
    BOWLINE_CHECK(peer.events.try_push(event, peer.receive.window().next_position()));
    peer.ring.count_event();
    mark_ready(peer);
}

}  // namespace bowline::dataplane
