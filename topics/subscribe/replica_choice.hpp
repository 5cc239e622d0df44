#pragma once

#include <cstdint>
#include <map>
#include <memory_resource>
#include <set>
#include <string_view>
#include <utility>

#include "topics/common/context.hpp"
#include "topics/subscribe/acceptor.hpp"
#include "topics/subscribe/feed_table.hpp"
#include "topics/subscribe/key_uploads.hpp"
#include "topics/subscribe/leader_watch.hpp"
#include "topics/subscribe/opener.hpp"
#include "topics/subscribe/subscriptions.hpp"

namespace bowline::topics {

/// The feed of a replicated topic, which moves from one replica to another, and watches for a leader (R39).
class ReplicaChoice {
public:
    ReplicaChoice(TopicContext& node, Subscriptions& subscriptions, FeedTable& feeds, KeyUploads& uploads,
                  Opener& opener, Acceptor& acceptor)
        : node_(node),
          subscriptions_(subscriptions),
          feeds_(feeds),
          uploads_(uploads),
          opener_(opener),
          acceptor_(acceptor) {}

    /// Makes the topic's feed if there is none, and watches for a leader, also if no replica ever appears.
    void expect(std::string_view name);
    /// Answers a replica's offer.
    void consider(PeerIndex peer, TopicId topic);
    void on_lead(PeerIndex peer, const LeadFrame& frame);
    /// A peer is stopping. If it is a replica, or `wants_answer`, it waits for this node's answer.
    void on_ask(PeerIndex peer, TopicId topic, bool wants_answer);
    [[nodiscard]] bool watches_log_of(PeerIndex peer) const;
    /// Its feeds have left that replica.
    void forget(PeerIndex peer);
    void forget(const Feed& feed) { by_feed_.erase(feed.label); }
    /// Chooses replicas, watches leaders, and answers the replicas that are stopping.
    void serve(Time now);
    [[nodiscard]] const LeaderWatch& leader_of(const Feed& feed) const { return by_feed_.at(feed.label).leader; }
    void check_invariants() const;

private:
    /// What is known of the replicas of one feed.
    struct Replicas {
        explicit Replicas(std::pmr::memory_resource* memory) : offers(memory) {}

        std::pmr::set<std::pair<PeerIndex, TopicId>> offers;  ///< an entry may be outdated
        std::uint64_t leader_epoch = 0;                       ///< the latest that any has stated
        LeaderWatch leader;
    };

    [[nodiscard]] Feed* feed_for(std::string_view name);
    /// The peer's offer of the feed's topic, if that still holds.
    [[nodiscard]] const Offer* offer_of(const Feed& feed, PeerIndex peer, TopicId topic) const;
    /// Returns false if it has to wait for a later poll.
    bool choose(Feed& feed);
    void watch_leader(Time now, const Feed& feed, Replicas& replicas);
    [[nodiscard]] bool is_about_to_open(const Feed& feed) const;

    TopicContext& node_;
    Subscriptions& subscriptions_;
    FeedTable& feeds_;
    KeyUploads& uploads_;
    Opener& opener_;
    Acceptor& acceptor_;
    std::pmr::map<Label, Replicas> by_feed_{node_.memory};
    /// The offers of replicas that are stopping, and wait for this node's answer.
    std::pmr::set<std::pair<PeerIndex, TopicId>> asked_{node_.memory};
};

}  // namespace bowline::topics
