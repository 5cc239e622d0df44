#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "protocol/time.hpp"
#include "topics/common/outbox.hpp"

namespace bowline::topics::replicas {

/// What a node's replicas know of its exchange with peers, apart from statuses (R53).
///
/// A replica that hears no other cannot tell whose network has failed. So it asks *witnesses*: the peers on other
/// machines that are up, or have lately fallen silent.
class Contacts {
public:
    explicit Contacts(std::size_t peers) : peers_(peers) {}

    /// The peer's frames wait behind messages that the application has not read.
    void on_blocked(protocol::Time now, PeerIndex peer) {
        peers_[peer].blocked_until = any_blocked_until_ = now + kMemory;
    }
    [[nodiscard]] bool is_blocked(protocol::Time now, PeerIndex peer) const { return now < peers_[peer].blocked_until; }
    [[nodiscard]] bool is_any_blocked(protocol::Time now) const { return now < any_blocked_until_; }

    void on_down(protocol::Time now, PeerIndex peer) { peers_[peer].down_at = now; }
    /// Whether the peer was a witness at that time.
    [[nodiscard]] bool is_witness(const Outbox& outbox, PeerIndex peer, protocol::Time time) const {
        if (!outbox.knows_replicas(peer) || outbox.mailbox(peer).is_on_host.load(std::memory_order_relaxed)) {
            return false;
        }
        const dataplane::topics::Mailbox::State state = outbox.mailbox(peer).state();
        return state.is_up || (!state.has_stopped && peers_[peer].down_at > time);
    }
    /// Sends a ping to each witness that has none outstanding. All replicas of a node may call it in one poll.
    void ping(protocol::Time now, Outbox& outbox);
    /// When the latest ping was sent that has been acknowledged.
    [[nodiscard]] protocol::Time reached_at(const Outbox& outbox);

private:
    /// Longer than the pause between two polls of a slow program.
    static constexpr protocol::Duration kMemory = protocol::Duration::ms(100);

    struct Peer {
        protocol::Time blocked_until;
        protocol::Time down_at;
    };
    struct Ping {
        PeerIndex peer = 0;
        std::uint32_t generation = 0;
        std::uint64_t commands = 0;  ///< that the peer's mailbox had taken, this one included
        protocol::Time sent_at;
    };

    std::vector<Peer> peers_;
    std::vector<Ping> pings_;  ///< outstanding, in the order of their peers
    protocol::Time any_blocked_until_;
    protocol::Time next_ping_at_;
    protocol::Time reached_at_;
};

}  // namespace bowline::topics::replicas
