#pragma once

#include <cstdint>

#include "dataplane/intrusive_queue.hpp"
#include "dataplane/multicast/channel.hpp"
#include "dataplane/multicast/counters.hpp"
#include "dataplane/multicast/repair_requests.hpp"
#include "protocol/multicast/packets.hpp"
#include "protocol/time.hpp"

namespace bowline::dataplane::multicast {

struct MulticastPeer;

/// The SubscriberTracker's record of one subscriber of one topic.
struct Subscriber {
    /// The Repairer's part. It is reset whenever the subscriber leaves the channel.
    struct Repairs {
        RepairRequests requests;
        PacketNumber hole_end = 0;  ///< of the last long run of missing packets
        protocol::Time probed_at;
        RepairSerial probe_serial = 0;  ///< of the probe that is being timed, or 0
        bool needs_probe = false;
        bool misses_group = false;  ///< a repair by multicast might not reach it
        bool is_put_off = false;    ///< its next repair waits for a budget
        bool is_stranded = false;   ///< it needs a packet that the channel does not have
    };
    /// The part of CatchUpTurns. It is empty unless the subscriber is `catching_up`.
    struct CatchUp {
        std::uint64_t number = 0;         ///< its stream's next message
        std::uint64_t number_before = 0;  ///< the same when the period began, or 0
        std::uint64_t progress = 0;       ///< messages, in the last period
        int failed_turns = 0;
        bool is_replaying = false;
        bool has_turn = false;
        bool is_paused = false;  ///< its stream carries nothing of the topic
    };
    /// What decides when and where it goes to the channel. It is reset when it does.
    struct Joining {
        bool is_returning = false;  ///< it has left the channel for an outage, and not for being slow
        bool yields = false;        ///< its stream stands in for the channel as bulk, whatever `congestion` is
        bool may_crowd = false;     ///< subscribers on the channel have met a queue lately; see BulkGate
        bool is_stuck = false;      ///< its stream does not catch up
        bool has_backlog = false;   ///< its stream has left messages unsent since the last tick
        int ticks = 0;              ///< since `lag` was measured
        int idle_ticks = 0;         ///< for which the channel has waited for a first subscriber
        std::uint64_t told = 0;     ///< its stream's next message, or 0 if that is unknown or not in the log
        std::uint64_t lag = 0;      ///< in messages
        PacketNumber room = 0;      ///< what it will grant
        protocol::Time left_at;
        protocol::Time heard_at;
        CatchUp catch_up;
    };
    /// This state is reset whenever the subscriber opens the topic.
    struct State {
        Way way = Way::unicast;  ///< `unicast` means that the subscriber is not tracked
        bool holds = false;
        bool owes_uncast = false;
        bool is_half_step = false;  ///< see SubscriberTracker::pace_for_holder()
        int stalls = 0;             ///< consecutive ticks in which the subscriber was late and made no progress
        PacketNumber acked = 0;     ///< the subscriber has every packet before this one
        PacketNumber limit = 0;     ///< it has room for the packets before this one; 0: it sets no limit
        PacketNumber window = 0;    ///< the most that its limit counts beyond its ack
        PacketNumber acked_at_tick = 0;
        PacketNumber limit_at_tick = 0;
        std::uint64_t number = 0;     ///< it has every message before this one
        std::uint64_t uncast_in = 0;  ///< the unacknowledged unicast packet with the last `uncast`, or 0
        protocol::Time cast_at;
        protocol::Time returns_at;   ///< the earliest time for a return to multicast
        protocol::Duration backoff;  ///< from the last fallback to `returns_at`
        Joining joining;
        Repairs repairs;
    };

    Subscriber(MulticastPeer& of, MulticastChannel& on) : remote(of), channel(on) {}

    MulticastPeer& remote;
    MulticastChannel& channel;
    State state;
    /// It may not join the channel before this packet, since reports of an earlier subscription may still come (R25).
    PacketNumber first_allowed = 0;
    QueueLink<Subscriber> in_topic;
    QueueLink<Subscriber> in_repairs;
    QueueLink<Subscriber> notable;
    QueueLink<Subscriber> woken;
};

}  // namespace bowline::dataplane::multicast
