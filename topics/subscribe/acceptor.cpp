#include "topics/subscribe/acceptor.hpp"

#include <algorithm>
#include <cstddef>
#include <optional>
#include <string_view>

#include "protocol/mutant.hpp"

namespace bowline::topics {

namespace {

/// A journal keeps its epoch when its topic is closed and published again. A feed that has had no start by then must
/// not take the new topic for one that is older than its subscription.
bool is_reopened_since_subscription(const Feed& feed) {
    return feed.opening.is_from_now() && !feed.has_started() && feed.is_journaled() && !feed.is_replicated &&
           feed.opening.born() >= feed.opening.subscribed_at() && !protocol::mutated("r15_reopened_log_from_now");
}

}  // namespace

void Acceptor::accept(Feed& feed, TopicId topic, std::uint64_t subscription) {
    Source& source = feeds_.source(feed.peer());
    const Offer& offer = source.offers[topic];
    if (denials_.decline(feed, topic, subscription)) {
        return;
    }
    if (!feed.is_replicated) {
        tails_.on_offer(feed.peer(), offer, subscription);
    }
    source.feeds.resize(std::max<std::size_t>(source.feeds.size(), topic + 1U));
    source.feeds[topic] = &feed;
    feed.on_offered(topic, offer.born, offer.is_journaled);
    const bool has_learned_start =
        !feed.has_started() && !feed.position.is_pinned() &&
        subscriptions_.given(subscription, node_.name_of(feed.publisher), feed.name) != nullptr;
    if (feed.subscription() == 0 || feed.end.is_gone() || has_learned_start ||
        (feed.epoch() != offer.epoch && !protocol::mutated("r15_epoch_ignored"))) {
        begin(feed, offer, subscription);
    } else if (feed.has_started() && protocol::mutated("r16_opens_once")) {
        return;
    } else if (is_reopened_since_subscription(feed)) {
        feed.opening.on_reopened();
    }
    feed.end.set_source(!offer.is_served   ? FeedEnd::Source::live
                        : offer.is_unended ? FeedEnd::Source::unended
                                           : FeedEnd::Source::ended);
    if (!feed.end.is_told() || offer.is_journaled) {
        feed.position.set_tail(Tail::open);
    }
    if (offer.ends_at != 0) {
        endings_.expect_end(feed, offer.ends_at, offer.has_failed);
    } else if (offer.is_journaled && feed.end.closes_at() != 0 && !protocol::mutated("r32_end_outlives_offer")) {
        // If the topic is still ending, another end follows the offer. Otherwise its journal goes on in the same epoch.
        endings_.forget(feed);
        feed.end.on_reopened();
    }
    opener_.open(feed);
}

void Acceptor::begin(Feed& feed, const Offer& offer, std::uint64_t subscription) {
    const Interest& interest = subscriptions_.all().at(subscription);
    const FeedTerms terms{.subscription = subscription,
                          .interest = interest,
                          .epoch = offer.epoch,
                          .serial = subscriptions_.next_serial(),
                          .given = subscriptions_.given(subscription, node_.name_of(feed.publisher), feed.name),
                          .dropped_at = bookmarks_.dropped_at(feed, subscription)};
    endings_.forget(feed);
    selections_.attach(feed, subscription);
    if (const std::optional<Bookmark> bookmark = feed.subscription() == 0 ? bookmarks_.take(feed) : std::nullopt) {
        progress_.choose_what_to_report(feed);  // first, or all that the freed feed has handled would count as stored
        feed.resume(*bookmark, terms);
    } else {
        feed.begin(terms);
        progress_.choose_what_to_report(feed);
    }
}

}  // namespace bowline::topics
