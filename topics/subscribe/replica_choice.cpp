#include "topics/subscribe/replica_choice.hpp"

#include <algorithm>
#include <optional>
#include <tuple>
#include <vector>

#include "protocol/check.hpp"

namespace bowline::topics {

Feed* ReplicaChoice::feed_for(std::string_view name) {
    Feed* const feed = feeds_.replicated_feed(name);
    if (feed != nullptr) {
        by_feed_.try_emplace(feed->label, node_.memory);
    }
    return feed;
}

void ReplicaChoice::expect(std::string_view name) {
    if (const Feed* const feed = feed_for(name)) {
        feeds_.choose_soon(*feed);
    }
}

void ReplicaChoice::consider(PeerIndex peer, TopicId topic) {
    if (Feed* const feed = feed_for(feeds_.source(peer).offers[topic].name)) {
        by_feed_.at(feed->label).offers.emplace(peer, topic);
        feeds_.feed_of(peer, topic) == feed ? opener_.leave_replica(*feed)
                                            : feeds_.choose_soon(*feed);  // each offer gets an answer
    }
}

void ReplicaChoice::forget(PeerIndex peer) {
    const auto is_its = [peer](const auto& offer) { return offer.first == peer; };
    std::erase_if(asked_, is_its);
    for (auto& [label, replicas] : by_feed_) {
        std::erase_if(replicas.offers, is_its);
        if (Feed& feed = feeds_.at(label); feed.peer() == peer) {
            opener_.forget(feed);
            feed.life.on_replica_chosen(node_.self());
        }
    }
}

bool ReplicaChoice::watches_log_of(PeerIndex peer) const {
    return std::ranges::any_of(by_feed_, [&](const auto& entry) {
        const Feed& feed = feeds_.at(entry.first);
        return feed.peer() == peer && feed.log.is_watched();
    });
}

void ReplicaChoice::on_lead(PeerIndex peer, const LeadFrame& frame) {
    std::pmr::vector<Offer>& offers = feeds_.source(peer).offers;
    if (frame.topic < offers.size() && offers[frame.topic].epoch == frame.epoch) {
        offers[frame.topic].leader_epoch = frame.leader_epoch;
        if (const Feed* const feed = feeds_.find_replicated(offers[frame.topic].name)) {
            feeds_.choose_soon(*feed);
        }
    }
}

const Offer* ReplicaChoice::offer_of(const Feed& feed, PeerIndex peer, TopicId topic) const {
    const Source& source = feeds_.source(peer);
    const bool is_valid = !source.has_stopped && topic < source.offers.size() && source.offers[topic].is_replicated &&
                          source.offers[topic].name == feed.name;
    return is_valid ? &source.offers[topic] : nullptr;
}

/// Every replica offers only committed messages, so any will do. The node's own is the nearest, and the leader's is the
/// most recent.
bool ReplicaChoice::choose(Feed& feed) {
    const std::uint64_t subscription = subscriptions_.reader_of(feed.name);
    if (subscription == 0) {
        feeds_.note_idle(feed);
        return true;
    }
    const auto merit_of = [&](PeerIndex peer, TopicId topic) {
        const Offer& offer = feeds_.source(peer).offers[topic];
        return std::tuple(node_.guard.judge(peer, node_.self(), feed.name, true) == Denial::none, offer.epoch,
                          feeds_.source(peer).is_up, peer == node_.self(), offer.leader_epoch,
                          feeds_.feed_of(peer, topic) == &feed);
    };
    std::optional<std::pair<PeerIndex, TopicId>> best;
    for (const auto& [peer, topic] : by_feed_.at(feed.label).offers) {
        const Offer* const offer = offer_of(feed, peer, topic);
        const bool is_valid = offer != nullptr && (feed.subscription() == 0 || offer->epoch >= feed.epoch());
        if (is_valid && (!best || merit_of(peer, topic) > merit_of(best->first, best->second))) {
            best = {peer, topic};
        }
    }
    if (!best || (feeds_.feed_of(best->first, best->second) == &feed && feed.state() != Feed::State::closed)) {
        return true;
    }
    const auto [peer, topic] = *best;
    if (feeds_.feed_of(peer, topic) == &feed && feed.life.was_refused() && feed.subscription() != 0) {
        return true;  // it is offered again when there is room
    }
    opener_.leave_replica(feed);
    if (feeds_.source(peer).offers[topic].epoch != feed.epoch() && feeds_.has_items_of(feed, 0)) {
        return false;
    }
    subscriptions_.adopt_position(subscription, feed.name, node_.name_of(node_.self()));
    feed.life.on_replica_chosen(peer);
    acceptor_.accept(feed, topic, subscription);
    return true;
}

void ReplicaChoice::watch_leader(Time now, const Feed& feed, Replicas& replicas) {
    if (subscriptions_.reader_of(feed.name) == 0) {
        replicas.leader = {};
        return;
    }
    std::optional<PeerIndex> leader;
    for (const auto& [peer, topic] : replicas.offers) {
        // A replica of 0.4.0 does not say when it stops leading.
        if (const Offer* const offer = offer_of(feed, peer, topic);
            offer != nullptr && offer->leader_epoch != 0 && offer->leader_epoch >= replicas.leader_epoch) {
            replicas.leader_epoch = offer->leader_epoch;
            leader = feeds_.source(peer).is_up ? std::optional(peer) : std::nullopt;
        }
    }
    const bool is_denied =
        feed.life.was_denied() || !node_.guard.rules().may_subscribe(node_.name_of(node_.self()), feed.name);
    if (is_denied && !leader) {  // no leader would help
        replicas.leader = {};
        return;
    }
    replicas.leader.update(now, leader,
                           {feed.name, feed.label, node_.self(), node_.items, node_.guard.hooks.log, node_.name_of});
}

void ReplicaChoice::on_ask(PeerIndex peer, TopicId topic, bool wants_answer) {
    if (const std::pmr::vector<Offer>& offers = feeds_.source(peer).offers;
        topic < offers.size() && (wants_answer || offers[topic].is_replicated)) {
        asked_.emplace(peer, topic);
        feeds_.look_soon();
    }
}

bool ReplicaChoice::is_about_to_open(const Feed& feed) const {
    return feeds_.is_to_choose(feed) || feed.state() == Feed::State::sharing || uploads_.is_waiting(feed);
}

void ReplicaChoice::serve(Time now) {
    constexpr Duration kAnswerSoon = Duration::us(200);
    for (auto& [label, replicas] : by_feed_) {
        Feed& feed = feeds_.at(label);
        if (feeds_.is_to_choose(feed) || replicas.leader.deadline() <= now) {
            watch_leader(node_.clock.now(now), feed, replicas);
        }
        if (feeds_.is_to_choose(feed) && choose(feed)) {
            feeds_.on_chosen(feed);
        }
        feeds_.look_by(replicas.leader.deadline());
    }
    // The answer follows the open, so the replica then knows whether it has to wait for this node.
    std::erase_if(asked_, [&](const std::pair<PeerIndex, TopicId>& asker) {
        const auto [peer, topic] = asker;
        if (topic >= feeds_.source(peer).offers.size()) {
            return true;  // its stream has been replaced
        }
        const Offer& offer = feeds_.source(peer).offers[topic];
        const Feed* const feed = offer.is_replicated ? feeds_.find_replicated(offer.name) : feeds_.feed_of(peer, topic);
        if (feed != nullptr && is_about_to_open(*feed)) {
            feeds_.look_by(now + kAnswerSoon);
            return false;
        }
        node_.outbox.send(peer, EndAckFrame{.topic = topic, .epoch = offer.epoch});
        return true;
    });
}

void ReplicaChoice::check_invariants() const {
    for (const Feed& feed : feeds_.all()) {
        BOWLINE_CHECK(feed.is_replicated == by_feed_.contains(feed.label));
    }
}

}  // namespace bowline::topics
