#include "topics/closed/tails.hpp"

#include <algorithm>
#include <span>
#include <string>
#include <utility>

#include "protocol/mutant.hpp"

namespace bowline::topics {

namespace {

bool has_position(const Feed* feed) {
    return feed != nullptr && feed->subscription() != 0 && (feed->has_started() || feed->position.is_pinned());
}

}  // namespace

std::optional<Tails::Place> Tails::find(PeerIndex peer, std::string_view topic, std::uint64_t subscription) const {
    const std::string_view publisher = node_.name_of(peer);
    const Feed* const feed = feeds_.source(peer).named(topic);
    const bool is_denied = feed != nullptr && feed->life.was_denied();
    if (has_position(feed)) {
        const bool has_started = feed->has_started();
        return Place{.epoch = has_started ? feed->epoch() : feed->position.epoch(),
                     .next = has_started ? feed->next() : feed->position.next(),
                     .tail = feed->position.tail(),
                     .wants_end = has_started && !feed->end.is_told(),
                     .is_denied = is_denied};
    }
    if (const Bookmark* const bookmark = bookmarks_.find(publisher, topic)) {
        return Place{.epoch = bookmark->position().epoch(),
                     .next = bookmark->position().next(),
                     .tail = bookmark->position().tail(),
                     .wants_end = bookmark->stage() == Bookmark::Stage::reading,
                     .is_denied = is_denied || bookmark->is_denied()};
    }
    const GivenPosition* const given = subscriptions_.given(subscription, publisher, topic);
    return given != nullptr ? std::optional(Place{given->epoch, given->next, given->tail, false, is_denied})
                            : std::nullopt;
}

std::vector<std::string> Tails::topics_of(PeerIndex peer, std::uint64_t subscription) const {
    const std::string_view publisher = node_.name_of(peer);
    std::vector<std::string> topics;
    const auto add = [&](std::string_view topic) {
        if (subscriptions_.earliest_for(topic) == subscription) {
            topics.emplace_back(topic);
        }
    };
    // Usually all are offered, and counting those takes far less of a poll than a walk through the names.
    const Source& source = feeds_.source(peer);
    const auto is_offered = [](const Feed* feed) {
        return feed != nullptr && !feed->is_replicated && feed->life.is_offered();
    };
    if (std::cmp_not_equal(std::ranges::count_if(source.feeds, is_offered), source.by_name.size())) {
        for (const auto& [name, feed] : source.by_name) {
            if (has_position(feed) && !is_offered(feed)) {
                add(name);
            }
        }
    }
    bookmarks_.for_each_of(publisher, add);
    const GivenPositions& given = subscriptions_.all().at(subscription).given;
    for (auto next = given.lower_bound(TopicOfPublisher(publisher, {}));
         next != given.end() && next->first.first == publisher; ++next) {
        add(next->first.second);
    }
    std::ranges::sort(topics);
    topics.erase(std::unique(topics.begin(), topics.end()), topics.end());
    return topics;
}

void Tails::settle(PeerIndex peer, std::string_view topic, std::uint64_t subscription, Tail tail) {
    if (Feed* const feed = feeds_.source(peer).named(topic); has_position(feed)) {
        feed->position.set_tail(tail);
    } else if (Bookmark* const bookmark = bookmarks_.find(node_.name_of(peer), topic)) {
        bookmark->set_tail(tail);
    } else if (GivenPosition* const given = subscriptions_.given(subscription, node_.name_of(peer), topic)) {
        given->tail = tail;
    }
}

void Tails::report(PeerIndex peer, std::string_view topic, std::uint64_t first, std::uint64_t last) {
    if (!protocol::mutated("r56_lost_tail_untold")) {
        node_.items.push_back({.number = first,
                               .second = last,
                               .size = node_.names.add(topic),
                               .peer = peer,
                               .kind = Item::Kind::incomplete});
    }
}

void Tails::on_unknown(PeerIndex peer, std::string_view topic, std::uint64_t subscription) {
    const std::optional<Place> place = find(peer, topic, subscription);
    if (place && place->tail == Tail::open && !place->is_denied) {
        report(peer, topic, place->next, 0);
        settle(peer, topic, subscription, Tail::reported);
    }
}

void Tails::on_ended(PeerIndex peer, std::string_view topic, std::uint64_t subscription, JournalLink::Epoch end,
                     bool remembers) {
    const std::optional<Place> place = find(peer, topic, subscription);
    const bool is_same = place && place->epoch == end.epoch;
    if (place && (place->is_denied || (is_same && place->tail == Tail::reported))) {
        return;
    }
    if (!is_same) {
        on_unknown(peer, topic, subscription);
    }
    const std::uint64_t first = is_same                                                 ? place->next
                                : bookmarks_.has_dropped_final(end.epoch, subscription) ? end.first
                                                                                        : 1;
    if (first < end.first) {
        report(peer, topic, first, end.first - 1);
    }
    if (is_same) {
        settle(peer, topic, subscription, first < end.first ? Tail::reported : Tail::known);
    }
    if (remembers && first < end.first) {
        passed_.emplace_back(subscription,
                             Position{std::string(node_.name_of(peer)), std::string(topic), end.epoch, end.first});
        feeds_.look_soon();
    }
}

/// With a journal, the start tells what has become of the position.
void Tails::on_offer(PeerIndex peer, const Offer& offer, std::uint64_t subscription) {
    if (!node_.inquires || subscriptions_.is_of_ingest(subscription)) {
        return;
    }
    const std::optional<Place> place = find(peer, offer.name, subscription);
    const std::optional<Predecessor>& before = offer.predecessor;
    if (!place && before && before->is_unheard && before->first != before->end) {
        on_missed(peer, offer, subscription);
    } else if (place && !offer.is_journaled && place->epoch != offer.epoch) {
        before ? on_ended(peer, offer.name, subscription, {before->epoch, before->end}, false)
               : on_unknown(peer, offer.name, subscription);
    }
}

/// A subscription that does not start now gets a journal's earlier messages in any case.
void Tails::on_missed(PeerIndex peer, const Offer& offer, std::uint64_t subscription) {
    const Predecessor& before = *offer.predecessor;
    const Interest& interest = subscriptions_.all().at(subscription);
    if ((interest.from_first ? before.closed_at : before.opened_at) < interest.made ||
        bookmarks_.may_have_dropped(node_.name_of(peer), offer.name, subscription) ||
        bookmarks_.has_dropped_final(before.epoch, subscription)) {
        return;
    }
    if (!offer.is_journaled) {
        report(peer, offer.name, before.first, before.end - 1);
    } else if (!interest.from_first) {
        subscriptions_.give(subscription,
                            {std::string(node_.name_of(peer)), std::string(offer.name), before.epoch, before.first},
                            Tail::open);
    }
}

void Tails::serve(Time now) {
    const auto is_report = [](const Item& item) { return item.kind == Item::Kind::incomplete; };
    if (passed_.empty() || subscriptions_.has_left()) {  // the stop drops the events
        return;
    }
    if (std::ranges::any_of(std::span(node_.items).subspan(node_.first_item), is_report)) {
        return feeds_.look_by(now + Duration::us(200));
    }
    for (const auto& [subscription, position] : std::exchange(passed_, {})) {
        subscriptions_.give(subscription, position, Tail::known);
    }
}

}  // namespace bowline::topics
