#pragma once

#include <cstddef>
#include <cstdint>

#include "dataplane/peer.hpp"
#include "dataplane/window_pool.hpp"
#include "dataplane/worker/config.hpp"

namespace bowline::dataplane {

/// Moves a busy peer from its own small windows into full-size ones from a pool, and back when it is idle.
class WindowLender {
public:
    /// How long an idle peer keeps a full window: a burst seldom comes alone.
    static constexpr protocol::Duration kLentFor = protocol::Duration::us(250);

    /// Has `count` windows for each direction; see WindowPool for `ready`.
    WindowLender(const protocol::Settings& settings, std::size_t count, std::size_t ready, WorkerCounters& counters)
        : pool_(settings, count, ready), settings_(settings), counters_(counters) {}

    /// False if the peer has one already, or none is left.
    bool lend_sending(Peer& peer);
    void lend_receiving(Peer& peer);
    /// Takes back those of the peer's windows that are empty.
    void reclaim(Peer& peer);

    [[nodiscard]] static bool has_lent_to(const Peer& peer) { return peer.borrows; }
    /// Whether a packet can join the peer's send queue. Lends a window if that helps.
    [[nodiscard]] bool make_queue_room(Peer& peer) {
        const protocol::SendWindow& window = peer.send.window();
        return !peer.send.queue_full() || ((window.full() || window.queued_pkts() + 1 >= window.capacity()) &&
                                           lend_sending(peer) && !peer.send.queue_full());
    }
    /// Packets that the peer's receive ring has room for, counting a window that it would be lent on demand.
    [[nodiscard]] std::uint32_t receive_room(const Peer& peer) const {
        const protocol::ReceiveWindow& window = peer.receive.window();
        const std::uint32_t capacity = pool_.has_receiving() ? settings_.window_pkts : window.capacity();
        return capacity - static_cast<std::uint32_t>(window.next_position() - peer.ring.reclaimed());
    }

private:
    WindowPool pool_;
    protocol::Settings settings_;
    WorkerCounters& counters_;
};

}  // namespace bowline::dataplane
