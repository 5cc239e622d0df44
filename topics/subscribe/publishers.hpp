#pragma once

#include <map>
#include <string_view>
#include <utility>

#include "topics/common/context.hpp"
#include "topics/subscribe/acceptor.hpp"
#include "topics/subscribe/bookmarks.hpp"
#include "topics/subscribe/channels.hpp"
#include "topics/subscribe/denials.hpp"
#include "topics/subscribe/endings.hpp"
#include "topics/subscribe/feed_table.hpp"
#include "topics/subscribe/key_uploads.hpp"
#include "topics/subscribe/opener.hpp"
#include "topics/subscribe/replica_choice.hpp"
#include "topics/subscribe/shared_logs.hpp"
#include "topics/subscribe/subscriptions.hpp"
#include "topics/subscribe/value_requests.hpp"

namespace bowline::topics {

/// Follows what each peer offers, and whether it is there.
class Publishers {
public:
    Publishers(TopicContext& node, Subscriptions& subscriptions, FeedTable& feeds, SharedLogs& shared_logs,
               Channels& channels, ValueRequests& requests, KeyUploads& uploads, Opener& opener, Endings& endings,
               Denials& denials, Acceptor& acceptor, ReplicaChoice& replicas, Bookmarks& bookmarks)
        : node_(node),
          subscriptions_(subscriptions),
          feeds_(feeds),
          shared_logs_(shared_logs),
          channels_(channels),
          requests_(requests),
          uploads_(uploads),
          opener_(opener),
          endings_(endings),
          denials_(denials),
          acceptor_(acceptor),
          replicas_(replicas),
          bookmarks_(bookmarks) {}

    /// These two return false for a frame that no publisher sends.
    bool on_offer(Time now, PeerIndex peer, const OfferFrame& frame);
    bool on_predecessor(PeerIndex peer, const protocol::topics::PredecessorFrame& frame);
    /// Call before Endings takes the frame. Opens its feed again, if that was freed, or closed by a farewell.
    void before_end(Time now, PeerIndex peer, const EndFrame& end);
    /// Answers one of the offers that have found no room, if there is some now. Returns whether it has done so.
    bool consider_refused();
    /// Whether an offer has to wait for a later poll.
    [[nodiscard]] bool must_postpone(PeerIndex peer, const OfferFrame& offer) const;
    /// Whether the application has yet to take items of the offer's feed.
    [[nodiscard]] bool has_items_of(PeerIndex peer, const OfferFrame& offer) const;
    /// Answers the offers that a new subscription matches.
    void consider_matching(std::string_view pattern);
    /// Opens a feed that has been closed again, if a subscription wants it. Call this once its items have been removed.
    void reconsider(Label label);
    /// The guard has new rules in place of `before`.
    void on_rules(const Permissions& before);
    void on_new_stream(PeerIndex peer, bool has_restarted);
    void on_liveness(PeerIndex peer, bool is_up);
    /// The peer's process has said farewell.
    void on_stopped(PeerIndex peer);

private:
    void consider(PeerIndex peer, TopicId topic);
    void refuse(PeerIndex peer, TopicId topic);

    TopicContext& node_;
    Subscriptions& subscriptions_;
    FeedTable& feeds_;
    SharedLogs& shared_logs_;
    Channels& channels_;
    ValueRequests& requests_;
    KeyUploads& uploads_;
    Opener& opener_;
    Endings& endings_;
    Denials& denials_;
    Acceptor& acceptor_;
    ReplicaChoice& replicas_;
    Bookmarks& bookmarks_;
    /// The epochs of the offers for which the FeedTable had no room. An entry may be outdated.
    std::pmr::map<std::pair<PeerIndex, TopicId>, std::uint64_t> refused_{node_.memory};
};

}  // namespace bowline::topics
