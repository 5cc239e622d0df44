#pragma once

// Part of Worker: delivering messages and events to an application on the worker's thread (inline mode).
#include "dataplane/worker/worker.hpp"

namespace bowline::dataplane {

template <Port P>
template <typename OnMessage, typename OnEvent, typename OnFragment>
std::size_t Worker<P>::read(std::size_t limit, OnMessage&& on_message, OnEvent&& on_event, OnFragment&& on_fragment) {
    if (ready_.empty()) {
        return 0;
    }
    Peer& first = **ready_.begin();
    const auto deliver = [&](const std::byte* bytes, std::uint32_t size, std::uint64_t number, Packet* packet) {
        first.ready = false;
        ready_.clear();
        reading_.push(&first);
        on_message(first.index, bytes, size, number, packet);
    };
    return ready_.has_one() && limit > 0 && first.reader.read_lone(deliver)
               ? 1
               : read_any(limit, on_message, on_event, on_fragment);
}

template <Port P>
template <typename OnMessage, typename OnEvent, typename OnFragment>
std::size_t Worker<P>::read_any(std::size_t limit, OnMessage& on_message, OnEvent& on_event, OnFragment& on_fragment) {
    const auto read_from = [&](Peer* peer, std::size_t most) {
        reading_.push(peer);
        return peer->reader.read(
            most,
            [&](const std::byte* bytes, std::uint32_t size, std::uint64_t number, Packet* packet) {
                on_message(peer->index, bytes, size, number, packet);
            },
            [&](const PeerEvent& event) { on_event(peer->index, event); },
            [&](const Fragment& fragment) { on_fragment(peer->index, fragment); });
    };
    const auto has_more_to_read = [](Peer* peer) {
        peer->ready = peer->reader.has_work();
        return peer->ready;
    };
    return ready_.read_fairly(limit, read_from, has_more_to_read);
}

template <Port P>
void Worker<P>::reclaim_read() {
    const auto reclaim = [this](Peer& peer) {
        const std::uint64_t consumed = peer.reader.finish_batch();
        if (peer.ring.reclaim(consumed, [this](Packet* packet) { release_received(packet); }) &&
            peer.receive.on_consumed(consumed)) [[unlikely]] {
            enlist(peer);
        }
        if (!peer.is_quiet()) [[unlikely]] {
            after_reading(peer);
        }
    };
    if (reading_.has_one()) [[likely]] {
        reclaim(**reading_.begin());
    } else {
        std::ranges::for_each(reading_, [&](Peer* peer) { reclaim(*peer); });
    }
    reading_.clear();
}

/// Resumes what has waited for room in the peer's rings.
template <Port P>
void Worker<P>::after_reading(Peer& peer) {
    if (peer.index == self() && has_something_to_send(peer)) {
        mark_dirty(peer);
    }
    on_events_taken(peer);
}

}  // namespace bowline::dataplane
