#pragma once

// Part of Worker: delivering messages and events to an application on the worker's thread (inline mode).
#include "dataplane/worker/worker.hpp"

namespace bowline::dataplane {

template <Port P>
template <typename OnMessage, typename OnEvent, typename OnFragment>
std::size_t Worker<P>::read(std::size_t limit, OnMessage&& on_message, OnEvent&& on_event, OnFragment&& on_fragment) {
    constexpr std::uint32_t header = protocol::wire::kFrameHeaderBytes;
    const ReceiveRing::Slot* const slot = lone_packet_;
    if (slot == nullptr || slot->each + header != slot->bytes || limit == 0) {
        return ready_.empty() ? 0 : read_any(limit, on_message, on_event, on_fragment);
    }
    Peer& peer = *ready_.front();
    lone_packet_ = nullptr;
    peer.ready = false;
    ready_.clear();
    reading_.push(&peer);
    on_message(peer.index, slot->content + header, slot->each, peer.reader.pass_lone(), slot->packet);
    return 1;
}

template <Port P>
template <typename OnMessage, typename OnEvent, typename OnFragment>
std::size_t Worker<P>::read_any(std::size_t limit, OnMessage&& on_message, OnEvent&& on_event,
                                OnFragment&& on_fragment) {
    lone_packet_ = nullptr;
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

/// reclaim_all() if one packet of a quiet peer has been read.
template <Port P>
void Worker<P>::reclaim_read() {
    Peer& peer = *reading_.front();
    if (peer.reader.position() != peer.ring.reclaimed() + 1 || !reading_.has_one() || !peer.is_quiet() ||
        peer.handled_report.is_owed()) {
        return reclaim_all();
    }
    reading_.clear();
    if (peer.receive.on_consumed(peer.reader.finish_batch())) [[unlikely]] {
        enlist(peer);
    }
    release_received(peer.ring.reclaim_one());
}

template <Port P>
void Worker<P>::reclaim_all() {
    for (Peer* const peer : reading_) {
        const std::uint64_t consumed = peer->reader.finish_batch();
        if (peer->ring.reclaim(consumed, [this](Packet* packet) { release_received(packet); }) &&
            peer->receive.on_consumed(consumed)) [[unlikely]] {
            enlist(*peer);
        }
        note_progress(*peer);
        if (!peer->is_quiet()) [[unlikely]] {
            after_reading(*peer);
        }
    }
    reading_.clear();
}

/// Resumes what has waited for room in the peer's rings.
template <Port P>
void Worker<P>::after_reading(Peer& peer) {
    if (peer.index == self() && has_something_to_send(peer)) {
        mark_dirty(peer);
    }
    if (log_of(peer) != nullptr) {
        tell_consumed(peer);
    }
    if (retired_logs_ != nullptr) {
        unpin_logs();
    }
    on_events_taken(peer);
}

}  // namespace bowline::dataplane
