#include "topics/subscribe/denials.hpp"

#include <utility>

#include "protocol/check.hpp"
#include "protocol/mutant.hpp"

namespace bowline::topics {

namespace {

/// An ingest's subscription asks nothing of any peer but its source.
bool concerns(const TopicContext& node, const Interest* interest, PeerIndex peer) {
    return interest == nullptr || interest->source.empty() || interest->source == node.name_of(peer);
}

}  // namespace

void Denials::announce(std::uint64_t subscription, std::string_view pattern) {
    for (PeerIndex peer = 0; peer <= node_.self(); ++peer) {
        if (feeds_.source(peer).wants_patterns && concerns(node_, subscriptions_.find(subscription), peer)) {
            node_.guard.notify(peer, PatternFrame{.subscription = subscription, .pattern = pattern});
        }
    }
    if (!pattern.empty() && !node_.guard.rules().may_subscribe(node_.name_of(node_.self()), pattern)) {
        deny_pattern(node_.self(), subscription);
    }
}

void Denials::on_has_rules(PeerIndex peer) {
    if (!std::exchange(feeds_.source(peer).wants_patterns, true)) {
        for (const auto& [id, subscription] : subscriptions_.all()) {
            if (concerns(node_, &subscription, peer)) {
                node_.guard.notify(peer, PatternFrame{.subscription = id, .pattern = subscription.pattern});
            }
        }
    }
}

void Denials::on_withdrawn(PeerIndex peer, const WithdrawnFrame& frame) {
    if (Source& source = feeds_.source(peer); frame.topic < source.offers.size()) {
        source.offers[frame.topic] = {};
    }
    if (Feed* const feed = feeds_.feed_of(peer, frame.topic); feed != nullptr && feed->subscription() != 0) {
        feed->life.on_offer_void();
        suspend(*feed);
        report_denied(*feed, frame.denial, feed->subscription(), peer);
        if (feed->is_replicated) {
            opener_.leave_replica(*feed);
        }
    } else if (const auto [name, bookmark] = bookmarks_.find_unended(peer, frame.epoch);
               bookmark != nullptr && !protocol::mutated("r49_freed_not_denied")) {
        bookmark->on_denied();
        const FeedPosition& position = bookmark->position();
        deny_name(peer, name, frame.denial, position.subscription(),
                  bookmark->stage() == Bookmark::Stage::reading ? position.next() : 0);
    }
}

void Denials::on_rules(const Permissions& before) {
    const PeerIndex self = node_.self();
    for (const auto& [id, subscription] : subscriptions_.all()) {
        const std::string& pattern = subscription.pattern;
        if (before.may_subscribe(node_.name_of(self), pattern) &&
            !node_.guard.rules().may_subscribe(node_.name_of(self), pattern)) {
            deny_pattern(self, id);
        }
    }
    feeds_.choose_all_soon();
    // Between two streams a feed has no offer, but it still reads a shared log.
    for (Feed& feed : feeds_.all()) {
        const bool is_between = !feed.life.is_offered() && feed.state() != Feed::State::closed;
        if (const Denial denial =
                is_between ? node_.guard.judge(feed.peer(), self, feed.name, feed.is_replicated) : Denial::none;
            denial != Denial::none) {
            suspend(feed);
            report_denied(feed, denial, feed.subscription(), self);
        }
    }
}

void Denials::deny_pattern(PeerIndex peer, std::uint64_t subscription) {
    if (const Interest* const interest = subscriptions_.find(subscription)) {
        deny_name(peer, interest->pattern, Denial::subscriber, subscription, 0);
    }
}

void Denials::deny_name(PeerIndex peer, std::string_view name, Denial denial, std::uint64_t subscription,
                        std::uint64_t next) {
    if (Feed* const feed = feeds_.feed_named(peer, name)) {
        report_denied(*feed, denial, subscription, peer, false, next);
        feeds_.note_idle(*feed);
    } else {
        feeds_.report_full(peer, name);
        keep_from_program(subscription);
    }
}

bool Denials::decline(Feed& feed, TopicId topic, std::uint64_t subscription) {
    const Denial by_rules = node_.guard.judge(feed.peer(), node_.self(), feed.name, feed.is_replicated);
    const bool is_replicated = by_rules == Denial::none && is_namesake(feed);
    const Denial denial = is_replicated ? Denial::publisher : by_rules;
    if (denial == Denial::none || (denial == Denial::publisher && protocol::mutated("r29_any_publisher"))) {
        return false;
    }
    const bool has_offer =
        topic < feeds_.source(feed.peer()).offers.size() && feeds_.source(feed.peer()).offers[topic].name == feed.name;
    if (has_offer && feeds_.feed_of(feed.peer(), topic) == &feed) {
        feed.life.on_offered(topic);  // it gets a close, since an earlier one may have gone down with its stream
    } else {
        feed.life.on_offer_void();
    }
    suspend(feed);
    if (has_offer) {
        node_.guard.notify(feed.peer(),
                           DeclinedFrame{.topic = topic, .is_replicated = is_replicated, .denial = denial});
    }
    report_denied(feed, denial, subscription, node_.self(), is_replicated);
    return true;
}

void Denials::know_as_replicated(std::string_view name) {
    if (replicated_names_.contains(name) || replicated_names_.size() == FeedTable::kFeedsMax) {
        return;
    }
    replicated_names_.emplace(name);
    for (PeerIndex peer = 0; peer <= node_.self() && !subscriptions_.has_left(); ++peer) {
        // Between two streams a feed has no offer, but it still reads a shared log.
        if (Feed* const feed = feeds_.source(peer).named(name);
            feed != nullptr && feed->subscription() != 0 &&
            (feed->life.is_offered() || feed->state() != Feed::State::closed)) {
            decline(*feed, feed->topic(), feed->subscription());
        }
    }
}

bool Denials::is_namesake(const Feed& feed) const {
    return !feed.is_replicated && replicated_names_.contains(feed.name) && !protocol::mutated("r39_plain_mixed_in");
}

/// The feed keeps its position, and goes on there once it is allowed to. The new serial voids answers that are on their
/// way.
void Denials::suspend(Feed& feed) {
    opener_.close(feed);
    feed.position.renew_serial(subscriptions_.next_serial());
}

void Denials::report_denied(Feed& feed, Denial denial, std::uint64_t subscription, PeerIndex decider,
                            bool is_replicated, std::uint64_t next) {
    if (!subscriptions_.has_left() && feed.life.on_denied(denial, subscription)) {
        node_.guard.report(
            {.number = feed.subscription() != 0 ? feed.next() : next,
             .label = feed.label,
             .peer = feed.peer(),
             .kind = denial == Denial::publisher ? Item::Kind::publisher_denied : Item::Kind::subscription_denied},
            feed.name, decider, is_replicated, feed.is_replicated ? "replicate" : "publish");
        keep_from_program(subscription);
    }
}

void Denials::keep_from_program(std::uint64_t subscription) {
    if (subscriptions_.is_of_ingest(subscription)) {
        node_.items.pop_back();
    }
}

void Denials::check_invariants() const {
    for (const Feed& feed : feeds_.all()) {
        BOWLINE_CHECK(feed.state() != Feed::State::open ||
                      (!is_namesake(feed) &&
                       node_.guard.judge(feed.peer(), node_.self(), feed.name, feed.is_replicated) == Denial::none));
    }
}

}  // namespace bowline::topics
