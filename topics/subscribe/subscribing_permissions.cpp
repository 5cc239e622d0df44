// Part of Subscribing: which publishers this node believes, and what publishers refuse it (R29).
#include <utility>

#include "protocol/mutant.hpp"
#include "topics/subscribe/subscribing.hpp"

namespace bowline::topics {

using protocol::topics::Denial;
using protocol::topics::PermissionNotice;
using protocol::topics::Permissions;

void Subscribing::announce(std::uint64_t subscription, std::string_view pattern) {
    for (PeerIndex peer = 0; peer < sources_.size(); ++peer) {
        if (sources_[peer].wants_patterns) {
            guard_.notify(peer, PermissionNotice::pattern, {.a = subscription}, pattern);
        }
    }
    if (!pattern.empty() && !guard_.rules().may_subscribe(name_of_(outbox_.self()), pattern)) {
        deny_pattern(outbox_.self(), subscription);
    }
}

void Subscribing::on_rules(const Permissions& before) {
    const PeerIndex self = outbox_.self();
    if (has_left_ || protocol::mutated(protocol::Mutant::r29_feed_stays)) {
        return;
    }
    for (const auto& [id, subscription] : subscriptions_) {
        const std::string& pattern = subscription.first.pattern;
        if (before.may_subscribe(name_of_(self), pattern) && !guard_.rules().may_subscribe(name_of_(self), pattern)) {
            deny_pattern(self, id);
        }
    }
    choose_all_soon();
    // Between two streams a feed has no offer, but it still reads a shared log.
    for (Feed& feed : feeds_) {
        const bool is_between = !feed.is_offered && feed.state != Feed::State::closed;
        if (const Denial denial = is_between ? guard_.judge(feed.peer, self, feed.name) : Denial::none;
            denial != Denial::none) {
            suspend(feed);
            report_denied(feed, denial, feed.subscription, self);
        }
    }
    for (PeerIndex peer = 0; peer < sources_.size(); ++peer) {
        for (protocol::topics::TopicId topic = 0; topic < sources_[peer].offers.size(); ++topic) {
            const std::string_view name = sources_[peer].offers[topic].name;
            if (!name.empty() && guard_.judge(before, peer, self, name) != guard_.judge(peer, self, name)) {
                consider(peer, topic);
            }
        }
    }
}

void Subscribing::on_permission(PeerIndex peer, const protocol::topics::Frame& frame) {
    Source& source = sources_[peer];
    const auto notice = static_cast<PermissionNotice>(frame.flags);
    if (notice == PermissionNotice::has_rules && !std::exchange(source.wants_patterns, true)) {
        for (const auto& [id, subscription] : subscriptions_) {
            guard_.notify(peer, PermissionNotice::pattern, {.a = id}, subscription.first.pattern);
        }
    } else if (notice == PermissionNotice::pattern_denied) {
        deny_pattern(peer, frame.a);
    } else if (notice == PermissionNotice::withdrawn) {
        if (frame.topic < source.offers.size()) {
            source.offers[frame.topic] = {};
        }
        if (Feed* const feed = feed_of(peer, frame.topic); feed != nullptr && feed->subscription != 0) {
            feed->is_offered = false;
            suspend(*feed);
            const bool is_publishers = frame.b == static_cast<std::uint64_t>(Denial::publisher);
            report_denied(*feed, is_publishers ? Denial::publisher : Denial::subscriber, feed->subscription, peer);
            if (feed->is_replicated) {
                leave_replica(*feed);
            }
        }
    }
}

void Subscribing::deny_pattern(PeerIndex peer, std::uint64_t subscription) {
    const auto found = subscriptions_.find(subscription);
    if (Feed* const feed = found != subscriptions_.end() ? feed_named(peer, found->second.first.pattern) : nullptr) {
        report_denied(*feed, Denial::subscriber, subscription, peer);
    }
}

bool Subscribing::decline(Feed& feed, protocol::topics::TopicId topic, std::uint64_t subscription) {
    const Denial by_rules = guard_.judge(feed.peer, outbox_.self(), feed.name);
    const bool is_replicated = by_rules == Denial::none && is_namesake(feed);
    const Denial denial = is_replicated ? Denial::publisher : by_rules;
    if (denial == Denial::none ||
        (denial == Denial::publisher && protocol::mutated(protocol::Mutant::r29_any_publisher))) {
        return false;
    }
    const bool has_offer =
        topic < sources_[feed.peer].offers.size() && sources_[feed.peer].offers[topic].name == feed.name;
    feed.is_offered =
        has_offer && feed_of(feed.peer, topic) == &feed;  // an earlier close may have gone down with its stream
    suspend(feed);
    if (has_offer) {
        guard_.notify(feed.peer, PermissionNotice::declined,
                      {.topic = topic, .a = is_replicated ? 1U : 0U, .b = static_cast<std::uint64_t>(denial)});
    }
    report_denied(feed, denial, subscription, outbox_.self(), is_replicated);
    return true;
}

/// The feed keeps its position, and goes on there once it is allowed to. The new serial voids answers that are on their
/// way.
void Subscribing::suspend(Feed& feed) {
    close(feed);
    feed.serial = ++last_id_;
}

void Subscribing::report_denied(Feed& feed, Denial denial, std::uint64_t subscription, PeerIndex decider,
                                bool is_replicated) {
    if (const std::pair told(denial, subscription); !has_left_ && std::exchange(feed.denial, told) != told) {
        guard_.report(
            {.number = feed.subscription != 0 ? feed.next : 0,
             .label = feed.label,
             .peer = feed.peer,
             .kind = denial == Denial::publisher ? Item::Kind::publisher_denied : Item::Kind::subscription_denied},
            feed.name, decider, is_replicated);
    }
}

}  // namespace bowline::topics
