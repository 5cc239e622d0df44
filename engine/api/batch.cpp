#include "engine/api/batch.hpp"

#include "engine/api/peer_slots.hpp"

namespace bowline::detail {

using dataplane::PeerEvent;

namespace {

Event::Down down_of(dataplane::DownReason reason) {
    switch (reason) {
        case dataplane::DownReason::none:
            return Event::Down::none;
        case dataplane::DownReason::stopped:
            return Event::Down::stopped;
        case dataplane::DownReason::silent:
            return Event::Down::silent;
        case dataplane::DownReason::restarted:
            return Event::Down::restarted;
        case dataplane::DownReason::gave_up:
            return Event::Down::gave_up;
        case dataplane::DownReason::excluded:
            return Event::Down::excluded;
    }
    return Event::Down::none;
}

}  // namespace

void Batch::add_event(PeerState& peer, const PeerEvent& event) {
    try_attach(peer);  // an event comes before the first message in a slot
    Event out;
    out.peer.state_ = &peer;
    out.first = event.first;
    out.last = event.last;
    switch (event.kind) {
        case PeerEvent::Kind::up:
            out.kind = Event::Kind::peer_up;
            peer.up.store(true, std::memory_order_relaxed);
            out.last = peer.incarnation.exchange(event.first, std::memory_order_relaxed);
            out.last = out.last != event.first ? out.last : 0;
            break;
        case PeerEvent::Kind::down:
            out.kind = Event::Kind::peer_down;
            out.down = down_of(event.down);
            peer.up.store(false, std::memory_order_relaxed);
            peer.has_stopped.store(out.down == Event::Down::stopped, std::memory_order_relaxed);
            break;
        case PeerEvent::Kind::undelivered:
        case PeerEvent::Kind::undelivered_ahead:
            out.kind = Event::Kind::undelivered;
            out.certainty = event.certain ? Certainty::undelivered : Certainty::uncertain;
            break;
        case PeerEvent::Kind::view_changed:
            out.kind = Event::Kind::view_changed;
            break;
        case PeerEvent::Kind::opened:
        case PeerEvent::Kind::restarted:
        case PeerEvent::Kind::forgotten:
            out.kind = Event::Kind::gap;
            break;
    }
    add_event(out);
}

[[gnu::noinline]] void Batch::add_event(const Event& event) {
    Event& kept = events_.size() < most() ? events_.emplace_back() : events_[events_added_ % most()];
    kept = event;
    ++events_added_;
    add() = {.data = static_cast<const std::byte*>(static_cast<const void*>(&kept)),
             .number = 0,
             .peer = event.peer.state_,
             .buffer = nullptr,
             .size = 0,
             .fragment = 0};
}

/// A peer's status tells what has been handed out, so it goes back too.
void Batch::forget_rest() {
    for (const Item* item = end; item-- != next;) {
        if (item->number != 0) {
            item->peer->delivered = item->number - 1;
        } else if (const Event::Kind kind = item->event().kind;
                   kind == Event::Kind::peer_up || kind == Event::Kind::peer_down) {
            item->peer->up.store(kind == Event::Kind::peer_down, std::memory_order_relaxed);
            if (item->event().restarted()) {
                item->peer->incarnation.store(item->event().last, std::memory_order_relaxed);
            }
        }
    }
}

}  // namespace bowline::detail
