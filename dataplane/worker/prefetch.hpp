#pragma once

// Part of Worker: prefetching. With many active peers, each is out of cache when its turn comes. The lines that a
// message needs are fetched together rather than one miss at a time.
#include "dataplane/worker/worker.hpp"
#include "protocol/wire/bytes.hpp"
#include "protocol/wire/ethernet.hpp"
#include "protocol/wire/header.hpp"

namespace bowline::dataplane {

/// Prefetches [begin, end) for writing.
[[gnu::always_inline]] inline void prefetch_lines(const void* begin, const void* end) {
#pragma GCC unroll 32
    for (const auto* line = static_cast<const std::byte*>(begin); line < end; line += kCacheLine) {
        __builtin_prefetch(line, 1);
    }
}

template <Port P>
Peer& Worker<P>::prefetched(Peer& peer) {
    if (&peer != latest_peer_) [[unlikely]] {
        latest_peer_ = &peer;
        if (own_count_ > kPeersInCache) {
            prefetch(peer);
        }
    }
    return peer;
}

template <Port P>
[[gnu::always_inline]] inline void Worker<P>::prefetch(const Peer& peer) {
    prefetch_lines(peer.send.busy_part(), peer.receive.busy_end());
    __builtin_prefetch(&peer.ring, 1);
    prefetch_lines(&peer.windows.slots, &peer.windows.resent);
    if (!has_application_thread_) {
        prefetch_lines(&peer.reader, &peer.events);  // otherwise the application's thread writes these
    }
    __builtin_prefetch(peer.activity, 1);
}

/// Reads the slot at its offset without a VLAN tag or IP options, in IPv4 if the node has it. For other packets the
/// prefetch is useless but harmless. Returns the peer, if it has prefetched one.
template <Port P>
[[gnu::always_inline]] inline const Peer* Worker<P>::prefetch_peer_of(Packet* packet) {
    namespace wire = protocol::wire;
    const std::size_t slot_at = wire::kEthernetBytes + usual_ip_udp_bytes_ + wire::offset::kSlot;
    const RxFrame frame = port_.rx_frame(packet);
    if (frame.length < slot_at + 2) {
        return nullptr;
    }
    const std::uint16_t slot = wire::load_le16(frame.data + slot_at);
    const Peer* const peer = tags_.has_slot(slot) ? peers_[peer_of_slot(slot)].get() : nullptr;
    if (peer == nullptr || peer == latest_peer_) {
        return nullptr;
    }
    prefetch(*peer);
    return peer;
}

}  // namespace bowline::dataplane
