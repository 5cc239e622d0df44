#pragma once

#include <bitset>

#include "dataplane/intrusive_queue.hpp"
#include "dataplane/multicast/channel.hpp"
#include "dataplane/multicast/counters.hpp"
#include "protocol/multicast/packets.hpp"
#include "protocol/time.hpp"

namespace bowline::dataplane::multicast {

struct MulticastPeer;

/// The SubscriberTracker's record of one subscriber of one topic.
struct Subscriber {
    /// This state is reset whenever the subscriber opens the topic.
    struct State {
        Way way = Way::unicast;  ///< `unicast` means that the subscriber is not tracked
        bool holds = false;
        bool owes_uncast = false;
        bool needs_probe = false;
        bool is_half_step = false;  ///< see SubscriberTracker::pace_for_holder()
        int stalls = 0;             ///< consecutive ticks in which the subscriber was late and made no progress
        PacketNumber acked = 0;     ///< the subscriber has every packet before this one
        PacketNumber limit = 0;     ///< it has room for the packets before this one; 0: it sets no limit
        PacketNumber acked_at_tick = 0;
        PacketNumber limit_at_tick = 0;
        std::uint64_t number = 0;     ///< it has every message before this one
        std::uint64_t uncast_in = 0;  ///< the unacknowledged unicast packet with the last `uncast`, or 0
        protocol::Time cast_at;
        protocol::Time returns_at;   ///< the earliest time for a return to multicast
        protocol::Duration backoff;  ///< from the last fallback to `returns_at`
        PacketNumber nak_first = 0;
        PacketNumber nak_end = 0;
        std::bitset<protocol::multicast::kHistory> naks;  ///< packets to repair, by number modulo kHistory
    };

    Subscriber(MulticastPeer& of, MulticastChannel& on) : remote(of), channel(on) {}

    MulticastPeer& remote;
    MulticastChannel& channel;
    State state;
    QueueLink<Subscriber> in_topic;
    QueueLink<Subscriber> in_repairs;
    QueueLink<Subscriber> woken;
};

}  // namespace bowline::dataplane::multicast
