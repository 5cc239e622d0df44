#include "topics/subscribe/acceptor.hpp"

#include <algorithm>
#include <cstddef>
#include <optional>
#include <string_view>
#include <utility>

#include "protocol/mutant.hpp"

namespace bowline::topics {

namespace {

/// A topic looks younger than it is by as long as its offer has waited.
constexpr Duration kOfferDelayMax = Duration::s(60);

/// The application notices nothing, unless the topic is another one or initial values are owed.
void resume_at(const Bookmark& bookmark, Feed& feed) {
    if (bookmark.serial != 0 && bookmark.epoch == feed.epoch && !protocol::mutated("r49_hold_begins_anew")) {
        feed.opening.serial = bookmark.serial;
        feed.opening.continues_hold = true;
        feed.progress.stored = bookmark.stored;
    }
    // A publisher offers a closed topic until it is gone. Only a journal can go on in the same epoch.
    feed.end.is_told = bookmark.has_ended && bookmark.epoch == feed.epoch && !bookmark.is_journaled &&
                       !protocol::mutated("r32_farewell_end_twice");
    if (feed.end.is_told) {
        feed.values.lacks_end = false;
    } else if (bookmark.values_version != (feed.selection != nullptr ? feed.selection->shared.version : 0)) {
        return;
    }
    if (feed.selection != nullptr) {
        feed.selection->wants_all_values = false;
    }
    if ((bookmark.has_started && bookmark.epoch == feed.epoch) || feed.end.is_told) {
        feed.next = bookmark.next;
        feed.progress.handled = bookmark.next - 1;
        feed.progress.known_next = 0;
        feed.opening.continues_hold = false;
        if (!protocol::mutated("r49_options_freed")) {
            feed.opening.wants_latest = bookmark.wants_latest;
            feed.opening.wants_replay = bookmark.wants_replay;
        }
    }
}

/// A journal keeps its epoch when its topic is closed and published again. A feed that has had no start by then must
/// not take the new topic for one that is older than its subscription.
bool is_reopened_since_subscription(const Feed& feed) {
    return feed.opening.is_from_now && !feed.has_started() && feed.offer.is_journaled && !feed.is_replicated &&
           feed.offer.born >= feed.opening.subscribed_at && !protocol::mutated("r15_reopened_log_from_now");
}

}  // namespace

void Acceptor::accept(Feed& feed, TopicId topic, std::uint64_t subscription) {
    Source& source = feeds_.source(feed.peer);
    const Offer& offer = source.offers[topic];
    if (denials_.decline(feed, topic, subscription)) {
        return;
    }
    source.feeds.resize(std::max<std::size_t>(source.feeds.size(), topic + 1U));
    source.feeds[topic] = &feed;
    feed.topic = topic;
    feed.offer.is_valid = true;
    feed.offer.is_journaled = offer.is_journaled;
    feed.offer.born = offer.born;
    feed.opening.repeats = 0;
    if (std::exchange(feed.end.has_stopped, false) && protocol::mutated("r32_farewell_end_twice")) {
        feed.end.is_detached = feed.end.is_detached || feed.end.is_told;
    }
    if (feed.subscription == 0 || feed.end.is_detached ||
        (feed.epoch != offer.epoch && !protocol::mutated("r15_epoch_ignored"))) {
        begin(feed, offer, subscription);
    } else if (feed.has_started() && protocol::mutated("r16_opens_once")) {
        return;
    } else if (is_reopened_since_subscription(feed)) {
        feed.opening.from = protocol::topics::kFromBirth;
    }
    if (offer.ends_at != 0) {
        endings_.expect_end(feed, offer.ends_at, offer.has_failed);
    } else if (offer.is_journaled && feed.end.closes_at != 0 && !protocol::mutated("r32_end_outlives_offer")) {
        // If the topic is still ending, another end follows the offer. Otherwise its journal goes on in the same epoch.
        endings_.forget_end(feed);
        feed.end.stops_at = 0;
    }
    opener_.open(feed);
}

/// A log that has begun since the application asked for it is read whole, however late the two ends meet.
void Acceptor::begin(Feed& feed, const Offer& offer, std::uint64_t subscription) {
    const Interest& interest = subscriptions_.all().at(subscription);
    const auto given = std::ranges::find_if(interest.positions, [&](const Position& position) {
        return position.topic == std::string_view(feed.name) && position.publisher == node_.name_of(feed.publisher);
    });
    if (feed.subscription == 0 || (feed.opening.is_from_now && !feed.has_started())) {
        feed.progress.known_next = 0;
        feed.opening.was_journaled = false;
        feed.opening.epochs.forget_lineage();
    } else if (feed.has_started()) {
        feed.progress.known_epoch = feed.epoch;
        feed.progress.known_next = feed.next;
    }
    const std::optional<Bookmark> bookmark = feed.subscription == 0 ? bookmarks_.take(feed) : std::nullopt;
    if (bookmark) {
        feed.subscription = subscription;
        feed.progress.known_epoch = bookmark->epoch;
        feed.progress.known_next = bookmark->next;
        feed.opening.was_journaled = bookmark->is_journaled;
        feed.values.lacks_end = !bookmark->values_version && interest.wants_latest && !interest.wants_initial_values;
        if (bookmark->epochs != nullptr) {
            feed.opening.epochs = *bookmark->epochs;
        }
    }
    if (feed.progress.known_next == 0 && given != interest.positions.end()) {
        feed.progress.known_epoch = given->epoch;
        feed.progress.known_next = given->next;
    }
    feed.opening.is_from_now = feed.progress.known_next == 0 && !interest.from_first && !interest.since;
    feed.opening.subscribed_at = interest.made;
    const std::optional<Time> dropped_at = bookmarks_.dropped_at(feed, subscription);
    feed.opening.has_lost_position = feed.opening.continues_hold = false;
    const bool is_young =
        feed.subscription != 0 || (offer.born >= interest.made && !protocol::mutated("r15_young_log_from_now"));
    if (feed.progress.known_next != 0) {
        // A journal may go on from an earlier epoch. Only its publisher knows how far.
        feed.opening.from =
            offer.is_journaled || feed.progress.known_epoch == offer.epoch ? feed.progress.known_next : 1;
    } else if (dropped_at && (offer.is_journaled || offer.born < *dropped_at + kOfferDelayMax)) {
        avoid_repeats(feed, offer, *dropped_at);
    } else if (offer.is_journaled && interest.since) {
        feed.opening.from = protocol::topics::kFromTime;
        feed.opening.since = *interest.since;
    } else if (is_young && !offer.is_journaled) {
        feed.progress.known_epoch = offer.epoch;
        feed.opening.from = feed.progress.known_next = 1;
    } else if (is_young && !interest.from_first) {
        feed.opening.from = protocol::topics::kFromBirth;
    } else {
        feed.opening.from = interest.from_first ? protocol::topics::kFromFirst : protocol::topics::kFromNow;
    }
    if (const std::uint64_t left_at = feed.leave_epoch_for(offer.epoch); left_at != 0 && !offer.is_journaled) {
        feed.progress.known_epoch = offer.epoch;
        feed.opening.from = feed.progress.known_next = left_at;
    }
    if (feed.subscription == 0) {
        feed.values.due.clear();
        feed.values.lacks_end = interest.wants_latest && !interest.wants_initial_values;
    }
    feed.subscription = subscription;
    feed.epoch = offer.epoch;
    feed.opening.serial = subscriptions_.next_serial();
    feed.opening.wants_latest = interest.wants_latest;
    feed.opening.wants_replay = interest.wants_replay;
    feed.opening.epochs.begin(interest.remembers_epochs);
    feed.next = feed.end.stops_at = feed.progress.told = 0;
    feed.progress.handled = 0;
    feed.log.is_shunned = feed.offer.was_refused = false;
    feed.end.is_told = feed.end.is_detached = feed.end.is_certain = false;
    feed.parts.bytes.clear();
    endings_.forget_end(feed);
    selections_.attach(feed, subscription);
    progress_.choose_what_to_report(feed);
    if (bookmark) {
        resume_at(*bookmark, feed);
    }
}

/// The application may have had any message from before its position was dropped (R49).
void Acceptor::avoid_repeats(Feed& feed, const Offer& offer, Time dropped_at) {
    feed.opening.from =
        offer.born < dropped_at + kOfferDelayMax ? protocol::topics::kFromNow : protocol::topics::kFromBirth;
    feed.opening.is_from_now = false;
    feed.opening.has_lost_position = true;
}

}  // namespace bowline::topics
