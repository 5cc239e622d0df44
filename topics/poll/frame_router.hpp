#pragma once

#include <memory>

#include "topics/common/context.hpp"
#include "topics/publish/publishing.hpp"
#include "topics/subscribe/subscribing.hpp"

namespace bowline::topics {

/// Such a frame changes nothing that needs the figures' lock.
[[nodiscard]] constexpr bool is_of_replication(FrameKind kind) {
    return kind >= FrameKind::replica_status && kind <= FrameKind::recalled;
}

namespace replicas {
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

    /// A `records` or `part` frame. False if it is malformed.
    bool on_data(PeerIndex peer, const Frame& frame) {
        Feed* const feed = subscribing_.feeds.feed_of(peer, frame.topic);
        if (feed == nullptr || feed->state() != Feed::State::open) [[unlikely]] {
            return on_private_data(peer, frame);
        }
        return subscribing_.on_data(*feed, frame);
    }
    /// Any other frame. False if it is malformed.
    bool on_control(Time now, PeerIndex peer, const Frame& frame);
    /// on_control() for a frame that is_of_replication().
    bool on_replication(Time now, PeerIndex peer, const Frame& frame);
    /// Call after a poll's frames, if Agenda::advancing is set.
    void advance_replicas(Time now);
    /// The peer's stream has been replaced: by that of another process if `has_restarted`.
    void on_new_stream(Time now, PeerIndex peer, bool has_restarted);
    void on_liveness(Time now, PeerIndex peer, bool is_up);
    /// For a peer whose frames have all been read. See Publishing::release() and TopicManager::release_peer().
    bool release(PeerIndex peer, std::uint64_t incarnation);
    /// The guard has new rules in place of `before`.
    void on_rules(Time now, const Permissions& before);

    void set_replication(replicas::Replication& replication) { replication_ = &replication; }
    [[nodiscard]] ListAnswering& list_answering() const { return *list_answering_; }
    [[nodiscard]] ListAsking& list_asking() const { return *list_asking_; }

private:
    bool on_private_data(PeerIndex peer, const Frame& frame);
    bool on_permission(Time now, PeerIndex peer, const Frame& frame);

    TopicContext& node_;
    Publishing& publishing_;
    Subscribing& subscribing_;
    const std::unique_ptr<ListAnswering> list_answering_;
    const std::unique_ptr<ListAsking> list_asking_;
    replicas::Replication* replication_ = nullptr;
};

}  // namespace bowline::topics
