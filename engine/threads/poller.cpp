#include "engine/threads/poller.hpp"

#include <atomic>

namespace bowline::engine {

[[gnu::noinline]] SendStatus note_refusal(detail::PeerState& peer, dataplane::Offer offer) {
    switch (offer) {
        case dataplane::Offer::back_pressured:
            peer.back_pressured.store(peer.back_pressured.load(std::memory_order_relaxed) + 1,
                                      std::memory_order_relaxed);
            if (peer.poller->waiter != nullptr) {
                peer.poller->waiter->on_refused(peer.index);
            }
            return SendStatus::back_pressured;
        case dataplane::Offer::excluded:
            return SendStatus::excluded;
        case dataplane::Offer::too_large:
            return SendStatus::too_large;
        case dataplane::Offer::accepted:
        case dataplane::Offer::closed:
            break;
    }
    return SendStatus::closed;
}

}  // namespace bowline::engine
