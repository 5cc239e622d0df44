#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <span>

#include "dataplane/intrusive_queue.hpp"
#include "dataplane/multicast/catch_up_turns.hpp"
#include "dataplane/multicast/context.hpp"
#include "dataplane/multicast/counters.hpp"
#include "dataplane/multicast/peer.hpp"
#include "dataplane/multicast/repairer.hpp"
#include "dataplane/multicast/subscriber.hpp"
#include "dataplane/topics/activity_ring.hpp"
#include "dataplane/topics/cursor.hpp"
#include "protocol/time.hpp"
#include "protocol/wire/header.hpp"

namespace bowline::dataplane::multicast {

/// Tracks a worker's subscribers that can use multicast. It moves each between unicast and multicast, passes their
/// requests to its Repairer, and tells the MulticastSender how far it may send (R24, R26, R27).
///
/// Thread: the worker's. Pure, and without heap.
class SubscriberTracker {
public:
    SubscriberTracker(MulticastContext& context, std::uint16_t worker, const topics::ActivityRing& activity_ring,
                      Counters& counters);

    /// Starts to track a subscriber of a topic that has a channel. A second call only updates `holds`.
    Subscriber& add(MulticastPeer& remote, TopicId topic, bool holds);
    void remove(Subscriber& subscriber);
    /// The topic is closed, and all its subscribers have been removed. Its log is not read after this.
    void forget(TopicId topic);
    /// Call when `remote.is_up` has changed.
    void on_liveness(protocol::Time now, MulticastPeer& remote);
    void on_report(protocol::Time now, MulticastPeer& remote, const protocol::wire::Segment& segment);

    /// Call this instead of the cursor's pack(). It writes nothing while the subscriber uses multicast or is paused.
    std::size_t pack(protocol::Time now, Subscriber& subscriber, topics::TopicCursor& cursor, std::span<std::byte> out,
                     std::size_t capacity, topics::RecordRange& known);
    /// After begin_turn(): a subscriber for which pack() is to be called even without new messages. Else nullptr.
    [[nodiscard]] const Subscriber* take_woken() { return woken_.empty() ? nullptr : &woken_.pop(); }

    void begin_turn(protocol::Time now);
    /// Writes a repair or a probe.
    Outgoing write_next(protocol::Time now, std::span<std::byte> out);
    [[nodiscard]] protocol::Time deadline() const {
        return changed_.empty() ? earlier(tick_at_, repairer_.deadline()) : protocol::Time();
    }
    /// Call after a turn. Checks that a timer runs for every subscriber with unacknowledged packets.
    void check_invariants() const;

private:
    /// Why a subscriber goes back to its stream.
    enum class Cause : std::uint8_t {
        deaf,         ///< multicast does not reach it
        unreachable,  ///< it is down, or makes no progress although it has room
        behind,       ///< it is slow, or needs a packet that the channel does not have
    };
    /// The subscribers of one topic.
    struct TrackedTopic {
        CatchUpTurns::Subscribers subscribers;
        MulticastChannel* channel = nullptr;
        PacketNumber next_at_tick = 0;
        protocol::Time crowded_until;
        CatchUpTurns turns;
        QueueLink<TrackedTopic> changed;
        QueueLink<TrackedTopic> ticking;
    };

    [[nodiscard]] TrackedTopic& topic_of(const Subscriber& subscriber) { return topics_[subscriber.channel.topic]; }
    void set_way(Subscriber& subscriber, Way way);
    void wake_at_once(Subscriber& subscriber);
    void request_heartbeats(Subscriber& subscriber);
    bool try_multicast(protocol::Time now, Subscriber& subscriber, const topics::TopicCursor& cursor,
                       std::span<std::byte>& out);
    void pace_for_holder(protocol::Time now, Subscriber& subscriber, const topics::TopicCursor& cursor);
    void fall_back(protocol::Time now, Subscriber& subscriber, Cause cause);
    void start_ticks(protocol::Time now, TrackedTopic& tracked);
    bool tick(protocol::Time now, TrackedTopic& tracked);
    bool tick(protocol::Time now, Subscriber& subscriber, PacketNumber sent_before, PacketNumber next);
    void publish_demand(TrackedTopic& tracked);

    MulticastContext& context_;
    const std::uint16_t worker_;
    Counters& counters_;
    topics::ActivityReader activity_ring_;
    Repairer repairer_;
    IntrusiveQueue<TrackedTopic, &TrackedTopic::changed> changed_;
    IntrusiveQueue<TrackedTopic, &TrackedTopic::ticking> ticking_;
    protocol::Time tick_at_ = protocol::Time::never();
    IntrusiveQueue<Subscriber, &Subscriber::woken> woken_;
    std::array<TrackedTopic, protocol::topics::kTopicsMax> topics_{};
};

}  // namespace bowline::dataplane::multicast
