#pragma once

// Part of Worker: transmitting one peer's messages between two steps of a turn, at the application's request.
//
// The application may be in its handler, in the middle of a batch. So only data leaves, and it says that the batch is
// not handled yet (R12). The peer stays on the dirty list: acks, cursor and timer are the next send()'s.
#include "dataplane/worker/worker.hpp"

namespace bowline::dataplane {

template <Port P>
bool Worker<P>::publish_now(PeerIndex index) {
    Peer& peer = *peers_[index];
    if (!P::kTraits.has_logs || peer.log_credit == 0 || ages_ != nullptr) {
        return false;
    }
    if (peer.open.has_frames()) {
        publish_and_reopen(peer);
    }
    return true;
}

template <Port P>
void Worker<P>::transmit_now(PeerIndex index, protocol::Time now) {
    Peer& peer = *peers_[index];
    turn_at_ = now;
    if (peer.dirty && index != self()) {
        if (peer.reader.position() != peer.ring.reclaimed() && !mutated(protocol::Mutant::r12_early_reply_confirms)) {
            peer.handled_report.watch();
        }
        batch_is_unhandled_ = !mutated(protocol::Mutant::r12_early_reply_confirms);
        if (ages_ != nullptr || !peer.is_quiet() || !tx_.empty() || !send_open(now, peer, true)) [[unlikely]] {
            transmit_any_now(now, peer);
        }
        batch_is_unhandled_ = peer.clear_to_send = false;
    }
    if (!tx_.empty()) [[unlikely]] {
        tx_.flush();
    }
    if constexpr (P::kTraits.allocates_ahead) {
        port_.allocate_ahead();
    }
}

/// Goes on beyond a turn's share of packets, for as long as the windows and the device take more.
template <Port P>
void Worker<P>::transmit_any_now(protocol::Time now, Peer& peer) {
    if (ages_ != nullptr) {
        expire(now, peer);
    }
    for (protocol::Seqno before = peer.send.window().nxt();; before = peer.send.window().nxt()) {
        leave_fast_path(peer);
        send_waiting(now, peer);
        if (peer.send.window().nxt() == before) {
            return;
        }
    }
}

}  // namespace bowline::dataplane
