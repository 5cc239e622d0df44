#pragma once

#include <memory>
#include <memory_resource>
#include <vector>

#include "topics/common/context.hpp"
#include "topics/publish/publishing.hpp"
#include "topics/subscribe/subscribing.hpp"

namespace bowline::topics {

/// Such a frame changes nothing that needs the figures' lock.
[[nodiscard]] constexpr bool is_of_replication(FrameKind kind) {
    switch (kind) {
        case FrameKind::replica_status:
        case FrameKind::follow:
        case FrameKind::replica_state:
        case FrameKind::replica_start:
        case FrameKind::submitter_join:
        case FrameKind::submitter_leave:
        case FrameKind::resume:
        case FrameKind::submitter_start:
        case FrameKind::committed:
        case FrameKind::submitter_denied:
        case FrameKind::resigned:
        case FrameKind::repair_request:
        case FrameKind::repair:
        case FrameKind::snapshot_list:
        case FrameKind::snapshot_request:
        case FrameKind::snapshot_piece:
        case FrameKind::submitter_skip:
        case FrameKind::submitter_stop:
        case FrameKind::results_differ:
        case FrameKind::recalled:
            return true;
        default:
            return false;
    }
}

namespace replicas {
class Replica;
class Replication;
}  // namespace replicas
class ListAnswering;
class ListAsking;

/// Gives each frame, and each change of a peer, to the parts that it concerns. Except for data, progress and the frames
/// of replication, the caller has the figures' lock.
class FrameRouter {
public:
    FrameRouter(TopicContext& node, const dataplane::topics::SharedState& shared_state, Publishing& publishing,
                Subscribing& subscribing);
    ~FrameRouter();

    /// A frame of any kind. False if it is malformed.
    bool route(Time now, PeerIndex peer, const Frame& frame);
    /// route() for a `records` or `part` frame.
    bool on_data(PeerIndex peer, const Frame& frame) {
        if (replicas::Replica* const reader = log_reader(peer, frame.topic)) {
            return on_log_data(*reader, peer, frame);
        }
        Feed* const feed = subscribing_.feeds.feed_of(peer, frame.topic);
        if (feed == nullptr || feed->state() != Feed::State::open) [[unlikely]] {
            return true;  // it was sent before the publisher heard of a close or a new open
        }
        return subscribing_.on_data(*feed, frame);
    }
    /// route() for a `replica_status`, of which each commit takes several.
    bool on_status(Time now, PeerIndex peer, const Frame& frame);
    /// Call after a poll's frames, if Agenda::advancing is set.
    void advance_replicas(Time now);
    /// The peer's stream has been replaced: by that of another process if `has_restarted`.
    void on_new_stream(Time now, PeerIndex peer, bool has_restarted);
    void on_liveness(Time now, PeerIndex peer, bool is_up);
    /// For a peer whose frames have all been read. See Publishing::release() and TopicManager::release_peer().
    bool release(PeerIndex peer, std::uint64_t incarnation);
    /// The guard has new rules in place of `before`.
    void on_rules(Time now, const Permissions& before);

    [[nodiscard]] bool has_replication() const { return replication_ != nullptr; }
    /// Whether the records of that topic are for a replica.
    [[nodiscard]] bool is_of_log(PeerIndex peer, TopicId topic) const { return log_reader(peer, topic) != nullptr; }
    /// The peer's frames of replication cannot be read until the application has read its items.
    void on_blocked(Time now, PeerIndex peer);
    void set_replication(replicas::Replication& replication) {
        replication_ = &replication;
        log_readers_.resize(node_.self() + 1U);
    }
    [[nodiscard]] ListAnswering& list_answering() const { return *list_answering_; }
    [[nodiscard]] ListAsking& list_asking() const { return *list_asking_; }

private:
    template <typename Typed>
    using ReplicaHandler = bool (replicas::Replica::*)(Time, PeerIndex, const Typed&);

    [[nodiscard]] replicas::Replica* log_reader(PeerIndex peer, TopicId topic) const {
        return replication_ != nullptr && topic < log_readers_[peer].size() ? log_readers_[peer][topic] : nullptr;
    }
    static bool on_log_data(replicas::Replica& reader, PeerIndex peer, const Frame& frame);
    template <typename Typed>
    bool to_replica(Time now, PeerIndex peer, const Frame& frame, ReplicaHandler<Typed> handler);
    /// to_replica() for a frame after which the replica may read one of the peer's logs.
    template <typename Typed>
    bool start_log(Time now, PeerIndex peer, const Frame& frame, ReplicaHandler<Typed> handler);
    template <typename Typed>
    bool to_submitter(PeerIndex peer, const Frame& frame);
    bool on_hello(PeerIndex peer, const HelloFrame& hello);
    bool on_offer(Time now, PeerIndex peer, const OfferFrame& offer);
    bool on_ask(PeerIndex peer, const AskFrame& ask);
    bool on_end(Time now, PeerIndex peer, const EndFrame& end);
    bool on_permission(Time now, PeerIndex peer, const Frame& frame);
    bool on_list_answer(PeerIndex peer, const Frame& frame);
    bool on_closed_topics(Time now, PeerIndex peer, const Frame& frame);
    [[nodiscard]] HelloFrame own_hello() const;

    TopicContext& node_;
    Publishing& publishing_;
    Subscribing& subscribing_;
    const std::unique_ptr<ListAnswering> list_answering_;
    const std::unique_ptr<ListAsking> list_asking_;
    replicas::Replication* replication_ = nullptr;
    /// By peer and its number for a topic: where the messages go. A `replica_start` or `submitter_start` gives the
    /// number to a replica, and an `offer` gives it back to the feeds, for which nullptr stands.
    std::pmr::vector<std::pmr::vector<replicas::Replica*>> log_readers_{node_.memory};
};

}  // namespace bowline::topics
