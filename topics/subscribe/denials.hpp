#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <string_view>

#include "topics/common/context.hpp"
#include "topics/subscribe/bookmarks.hpp"
#include "topics/subscribe/feed_table.hpp"
#include "topics/subscribe/opener.hpp"
#include "topics/subscribe/subscriptions.hpp"

namespace bowline::topics {

/// Which publishers this node believes, and what publishers refuse it (R29).
class Denials {
public:
    Denials(TopicContext& node, Subscriptions& subscriptions, FeedTable& feeds, Opener& opener, Bookmarks& bookmarks)
        : node_(node), subscriptions_(subscriptions), feeds_(feeds), opener_(opener), bookmarks_(bookmarks) {}

    /// Tells the peers that have rules. An empty pattern: it has been cancelled.
    void announce(std::uint64_t subscription, std::string_view pattern);
    void on_has_rules(PeerIndex peer);
    void on_pattern_denied(PeerIndex peer, const PatternDeniedFrame& frame) { deny_pattern(peer, frame.subscription); }
    void on_withdrawn(PeerIndex peer, const WithdrawnFrame& frame);
    /// The guard has new rules in place of `before`. Only the offers are left to be considered again.
    void on_rules(const Permissions& before);
    /// Returns whether this node's rules make it decline the offer of that topic.
    bool decline(Feed& feed, TopicId topic, std::uint64_t subscription);
    /// From now on, ordinary topics of that name are refused (R39).
    void know_as_replicated(std::string_view name);
    /// Also those that have no feed.
    [[nodiscard]] const std::pmr::set<std::pmr::string, std::less<>>& replicated_names() const {
        return replicated_names_;
    }
    /// Takes back the refusal that has just been reported, if that subscription is an ingest's. The log has named it.
    void keep_from_program(std::uint64_t subscription);
    void check_invariants() const;

private:
    /// Whether the feed is of an ordinary topic that has the name of a replicated one.
    [[nodiscard]] bool is_namesake(const Feed& feed) const;
    void deny_pattern(PeerIndex peer, std::uint64_t subscription);
    /// For a name that may have no feed. `next`: where its reading goes on, or 0.
    void deny_name(PeerIndex peer, std::string_view name, Denial denial, std::uint64_t subscription,
                   std::uint64_t next);
    void suspend(Feed& feed);
    /// `next`: for a feed that has no subscription, and so no position.
    void report_denied(Feed& feed, Denial denial, std::uint64_t subscription, PeerIndex decider,
                       bool is_replicated = false, std::uint64_t next = 0);

    TopicContext& node_;
    Subscriptions& subscriptions_;
    FeedTable& feeds_;
    Opener& opener_;
    Bookmarks& bookmarks_;
    std::pmr::set<std::pmr::string, std::less<>> replicated_names_{node_.memory};
};

}  // namespace bowline::topics
