#include "topics/subscribe/publishers.hpp"

#include <cstdint>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include <fmt/core.h>

#include "protocol/mutant.hpp"
#include "protocol/topics/names.hpp"

namespace bowline::topics {

bool Publishers::on_offer(Time now, PeerIndex peer, const OfferFrame& frame) {
    const std::string_view name = frame.name;
    Source& source = feeds_.source(peer);
    Feed* const named = source.named(name);
    const std::optional<protocol::topics::PredecessorFrame> predecessor = std::exchange(source.predecessor, {});
    const bool inquires = node_.inquires && node_.outbox.has_said(peer, protocol::topics::kHelloInquiries);
    // A name, a number and an epoch go together until the topic is closed. A feed that had not started is not told
    // that, and nor is one of an earlier stream whose publisher has forgotten this node (R49).
    if (node_.outbox.knows_symbols(peer)) {
        for (Feed* const old : {feeds_.feed_of(peer, frame.topic), named}) {
            if (old != nullptr && feeds_.feed_of(peer, old->topic()) == old &&
                (!old->has_started() || old->state() == Feed::State::closed || !old->life.is_offered()) &&
                (old->topic() != frame.topic || old->epoch() != frame.epoch || old->name != name)) {
                if (old->has_started() && old->state() != Feed::State::closed && !old->end.is_told() && !inquires) {
                    node_.warn(
                        fmt::format("topic '{}' of '{}' was closed while this node was unreachable; any messages from "
                                    "{} on are lost",
                                    old->name, node_.name_of(peer), old->next()));
                }
                inquires ? endings_.suspend(*old) : endings_.detach(*old);
            }
        }
    }
    const Feed* const numbered = feeds_.feed_of(peer, frame.topic);
    const bool is_consistent = numbered != nullptr ? numbered->name == name && numbered->epoch() == frame.epoch
                                                   : named == nullptr || feeds_.feed_of(peer, named->topic()) != named;
    if (!frame.is_valid() || !is_consistent) {
        return false;
    }
    if (constexpr TopicId kFewTopics = 32; frame.topic >= kFewTopics) {
        source.offers.reserve(protocol::topics::kTopicsMax);  // moving many of them would make a long poll
    }
    while (source.offers.size() <= frame.topic) {
        source.offers.push_back({.name = std::pmr::string(node_.memory)});
    }
    source.offers[frame.topic] = {std::pmr::string(name, node_.memory), frame.epoch,
                                  opener_.birth_in(now, frame.age_ns), frame.is_journaled};
    source.offers[frame.topic].is_replicated = frame.is_replicated;
    source.offers[frame.topic].is_served = frame.is_served;
    source.offers[frame.topic].is_unended = frame.is_unended;
    if (predecessor && predecessor->topic == frame.topic) {
        const auto ago = [at = node_.clock.now(now)](std::int64_t ns) { return at - Duration::ns(ns); };
        source.offers[frame.topic].predecessor =
            Predecessor{.epoch = predecessor->epoch,
                        .first = predecessor->first,
                        .end = predecessor->end,
                        .opened_at = ago(predecessor->opened_ago_ns),
                        .closed_at = ago(predecessor->closed_ago_ns),
                        .is_unheard = ago(predecessor->closed_ago_ns) > source.unheard_since};
    }
    consider(peer, frame.topic);
    return true;
}

bool Publishers::on_predecessor(PeerIndex peer, const protocol::topics::PredecessorFrame& frame) {
    feeds_.source(peer).predecessor = frame.is_valid() ? std::optional(frame) : std::nullopt;
    return frame.is_valid();
}

/// While the application has items of a feed before it, the feed's epoch and position must stay as they are.
bool Publishers::must_postpone(PeerIndex peer, const OfferFrame& offer) const {
    const Feed* const feed = feeds_.source(peer).named(offer.name);
    return feed != nullptr &&
           (feed->state() == Feed::State::closed ||
            (!feed->life.is_offered() && (feed->epoch() != offer.epoch || feed->topic() != offer.topic))) &&
           feed->has_started() && feeds_.has_items_of(*feed, node_.first_item);
}

bool Publishers::has_items_of(PeerIndex peer, const OfferFrame& offer) const {
    const Feed* const feed = feeds_.source(peer).named(offer.name);
    return feed != nullptr && feeds_.has_items_of(*feed, node_.first_item);
}

/// Answers an offer.
void Publishers::consider(PeerIndex peer, TopicId topic) {
    const Offer& offer = feeds_.source(peer).offers[topic];
    if (offer.is_replicated && node_.guard.judge(peer, node_.self(), offer.name, true) != Denial::publisher) {
        denials_.know_as_replicated(offer.name);
    }
    const std::uint64_t subscription = offer.is_replicated ? subscriptions_.reader_of(offer.name)
                                                           : subscriptions_.reader_of(node_.name_of(peer), offer.name);
    if (subscription == 0) {
        // Its close may have gone down with the last stream (R16).
        if (const Feed* const feed = feeds_.feed_of(peer, topic);
            feed != nullptr && !feed->keeps_hold_at_stop() && !protocol::mutated("r16_closes_once")) {
            node_.outbox.send(peer, CloseFrame{.topic = topic,
                                               .serial = feed->position.serial(),
                                               .handled = feed->released(),
                                               .missed = feed->progress.missed()});
        } else if (feed == nullptr && feeds_.source(peer).owes_close[topic] && !subscriptions_.has_left()) {
            node_.outbox.send(peer, CloseFrame{.topic = topic});
        }
        return;
    }
    if (subscriptions_.all().at(subscription).only_from.value_or(peer) != peer) {
        return;
    }
    if (feeds_.is_full() &&
        (offer.is_replicated ? feeds_.find_replicated(offer.name) : feeds_.source(peer).named(offer.name)) == nullptr) {
        return refuse(peer, topic);
    }
    if (offer.is_replicated) {
        return replicas_.consider(peer, topic);
    }
    Feed& feed = *feeds_.feed_named(peer, offer.name);
    if (feed.topic() != topic && feeds_.feed_of(peer, feed.topic()) == &feed) {
        return;  // the peer has offered one name under two numbers
    }
    acceptor_.accept(feed, topic, subscription);
}

void Publishers::refuse(PeerIndex peer, TopicId topic) {
    const Offer& offer = feeds_.source(peer).offers[topic];
    if (std::exchange(refused_[{peer, topic}], offer.epoch) != offer.epoch) {
        feeds_.report_full(peer, offer.name);
        denials_.keep_from_program(offer.is_replicated ? 0 : subscriptions_.reader_of(node_.name_of(peer), offer.name));
        node_.outbox.send(peer, CloseFrame{.topic = topic, .feeds_max = feeds_.limits.feeds});
    }
    feeds_.look_soon();
}

bool Publishers::consider_refused() {
    if (refused_.empty() || feeds_.is_full()) {
        return false;
    }
    const auto [peer, topic] = refused_.begin()->first;
    refused_.erase(refused_.begin());
    if (const Source& source = feeds_.source(peer);
        !source.offers[topic].name.empty() && source.feed_of(topic) == nullptr) {
        consider(peer, topic);
    }
    return true;
}

/// Such an end comes before any offer of its number.
void Publishers::before_end(Time now, PeerIndex peer, const EndFrame& end) {
    const Source& source = feeds_.source(peer);
    if (!end.is_gone() || (end.topic < source.offers.size() && !source.offers[end.topic].name.empty())) {
        return;
    }
    const auto offer = [&](std::string_view name, bool is_journaled) {
        on_offer(now, peer, {.topic = end.topic, .epoch = end.epoch, .name = name, .is_journaled = is_journaled});
    };
    if (const Feed* const feed = source.feed_of(end.topic)) {
        if (feed->end.has_farewell() && !feed->end.is_told() && feed->subscription() != 0 &&
            feed->epoch() == end.epoch && !feed->life.was_denied() && !protocol::mutated("r32_farewell_hides_end")) {
            offer(feed->name, feed->is_journaled());
        }
    } else if (const auto [name, bookmark] = bookmarks_.find_unended(peer, end.epoch); bookmark != nullptr) {
        offer(name, bookmark->position().was_journaled());
    }
}

void Publishers::consider_matching(std::string_view pattern) {
    for (PeerIndex peer = 0; peer <= node_.self(); ++peer) {
        for (TopicId topic = 0; topic < feeds_.source(peer).offers.size(); ++topic) {
            const Feed* const feed = feeds_.feed_of(peer, topic);
            if ((feed == nullptr || feed->subscription() == 0) &&
                protocol::topics::matches(pattern, feeds_.source(peer).offers[topic].name)) {
                consider(peer, topic);
            }
        }
    }
}

void Publishers::reconsider(Label label) {
    Feed& feed = feeds_.at(label);
    if (feed.is_replicated) {
        return feeds_.choose_soon(feed);
    }
    if (const std::pmr::vector<Offer>& offers = feeds_.source(feed.peer()).offers;
        feed.topic() < offers.size() && offers[feed.topic()].name == feed.name &&
        subscriptions_.earliest_for(feed.name) != 0) {
        consider(feed.peer(), feed.topic());
    }
}

void Publishers::on_rules(const Permissions& before) {
    if (subscriptions_.has_left() || protocol::mutated("r29_feed_stays")) {
        return;
    }
    denials_.on_rules(before);
    for (PeerIndex peer = 0; peer <= node_.self(); ++peer) {
        for (TopicId topic = 0; topic < feeds_.source(peer).offers.size(); ++topic) {
            const Offer& offer = feeds_.source(peer).offers[topic];
            if (!offer.name.empty() && node_.guard.judge(before, peer, node_.self(), offer.name, offer.is_replicated) !=
                                           node_.guard.judge(peer, node_.self(), offer.name, offer.is_replicated)) {
                consider(peer, topic);
            }
        }
    }
}

void Publishers::on_new_stream(PeerIndex peer, bool has_restarted) {
    Source& source = feeds_.source(peer);
    source.offers.clear();
    source.predecessor.reset();
    source.unheard_since = Time::never();
    refused_.erase(refused_.lower_bound({peer, 0}), refused_.upper_bound({peer, protocol::topics::kTopicsMax}));
    source.wants_patterns = false;
    feeds_.choose_all_soon();
    if (!protocol::mutated("r30_keys_sent_once")) {
        uploads_.on_new_stream(peer);
    }
    for (Feed* const feed : source.feeds) {
        if (feed == nullptr) {
            continue;
        }
        feed->on_new_stream();
        channels_.leave_groups(*feed);
        requests_.end_remote_filter(*feed);
        if (feed->is_replicated) {
            opener_.leave_replica(*feed);
        } else if (has_restarted) {
            endings_.end_log(*feed);
            feed->on_restarted();
        } else if (feed->state() != Feed::State::closed) {
            shared_logs_.give_up(*feed);  // only a request: a log that it has is read on until the next offer
        }
    }
    if (has_restarted || !protocol::mutated("r16_farewell_stays")) {
        source.has_stopped = false;  // a process also says farewell to a peer that it removes, and may add it again
    }
    if (has_restarted) {
        source.feeds.clear();
        node_.names.has_mark(node_.name_of(peer), NameTable::Mark::was_cut_off) ? source.owes_close.set()
                                                                                : source.owes_close.reset();
    }
}

void Publishers::on_liveness(PeerIndex peer, bool is_up) {
    feeds_.source(peer).is_up = is_up;
    feeds_.choose_all_soon();
    for (Feed* const feed : feeds_.source(peer).feeds) {
        if (feed != nullptr && is_up && feed->state() == Feed::State::away && feed->life.is_offered()) {
            opener_.open(*feed);
        } else if (feed != nullptr && feed->log.has_cursor()) {
            shared_logs_.watch(*feed);
        }
    }
}

void Publishers::on_stopped(PeerIndex peer) {
    feeds_.source(peer).has_stopped = true;
    feeds_.choose_all_soon();
    for (Feed* const feed : feeds_.source(peer).feeds) {
        if (feed != nullptr && !feed->log.has_cursor()) {  // a shared log is still read to its end
            endings_.end_log(*feed);
        }
    }
}

}  // namespace bowline::topics
