#pragma once

// Part of Worker: bringing the data that a lone message needs into the cache, ahead of the message. It only reads. The
// code is kept warm by running it, on another worker (engine/warming/dry_run.hpp).
#include "dataplane/touch.hpp"
#include "dataplane/worker/worker.hpp"

namespace bowline::dataplane {

template <Port P>
void Worker<P>::touch_path(PeerIndex index) {
    const Peer& peer = *peers_[index];
    touch(this, &decode_errors_);
    touch(peers_[index]);
    for (const PeerList<Peer*>* const list : {&dirty_, &ready_, &reading_}) {
        touch(*list->begin());
    }
    touch(&peer.windows, peer.receive.busy_end());
    touch(&peer.ring, &peer.events);
    touch(*peer.activity);
    if (const LogChannel* const log = log_of(peer)) {
        log->touch_next();
    } else {
        tags_.touch_slot(peer.association.local_slot);
        if (keys_ != nullptr) {
            keys_->touch_session(index);
        }
        port_.touch_next(index);
    }
}

}  // namespace bowline::dataplane
