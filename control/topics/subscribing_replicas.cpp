// Part of Subscribing: the feed of a replicated topic, which moves from one replica to another (R39).
#include <algorithm>
#include <optional>
#include <tuple>
#include <utility>

#include "control/topics/subscribing.hpp"

namespace bowline::control::topics {

using protocol::topics::TopicId;

namespace {

/// A position that another node has stored is as good as this node's own. Only a replicated topic has even epochs.
void adopt_position(std::vector<Position>& positions, std::string_view topic, std::string_view own_name) {
    const auto is_of_topic = [&](const Position& it) { return it.topic == topic && it.epoch % 2 == 0; };
    const auto is_own = [&](const Position& it) { return it.topic == topic && it.publisher == own_name; };
    if (const auto found = std::ranges::find_if(positions, is_of_topic);
        found != positions.end() && std::ranges::none_of(positions, is_own)) {
        found->publisher = own_name;
    }
}

}  // namespace

void Subscribing::consider_replica(PeerIndex peer, TopicId topic) {
    const std::string_view name = sources_[peer].offers[topic].name;
    auto known = replicated_.find(name);
    if (known == replicated_.end()) {
        Feed* const made = add_feed(outbox_.self(), name);
        if (made == nullptr) {
            return;
        }
        made->is_replicated = true;
        known = replicated_.emplace(made->name, made).first;
    }
    Feed& feed = *known->second;
    replica_offers_[feed.label].emplace(peer, topic);
    feed_of(peer, topic) == &feed ? leave_replica(feed) : choose_soon(feed);  // each offer gets an answer
}

void Subscribing::on_lead(PeerIndex peer, const protocol::topics::Frame& frame) {
    std::pmr::vector<Offer>& offers = sources_[peer].offers;
    if (frame.topic < offers.size() && offers[frame.topic].epoch == frame.a) {
        offers[frame.topic].leader_epoch = frame.b;
        if (const auto known = replicated_.find(offers[frame.topic].name); known != replicated_.end()) {
            choose_soon(*known->second);
        }
    }
}

void Subscribing::choose_soon(Feed& feed) {
    choosing_.insert(feed.label);
    look_soon();
}

/// The feed keeps its position. The new serial voids answers that are on their way.
void Subscribing::leave_replica(Feed& feed) {
    if (feed_of(feed.peer, feed.topic) == &feed) {
        close(feed);
        sources_[feed.peer].feeds[feed.topic] = nullptr;
        feed.serial = ++last_id_;
        feed.stops_at = 0;
        feed.shuns_sharing = false;
    }
    choose_soon(feed);
}

/// Every replica offers only committed messages, so any will do. The node's own is the nearest, and the leader's is the
/// most recent.
bool Subscribing::choose_replica(Feed& feed) {
    const std::uint64_t subscription = has_left_ ? 0 : earliest_for(feed.name);
    if (subscription == 0) {
        return true;
    }
    const auto merit_of = [&](PeerIndex peer, TopicId topic) {
        const Offer& offer = sources_[peer].offers[topic];
        return std::tuple(guard_.judge(peer, outbox_.self(), feed.name) == protocol::topics::Denial::none, offer.epoch,
                          sources_[peer].is_up, peer == outbox_.self(), offer.leader_epoch,
                          feed_of(peer, topic) == &feed);
    };
    std::optional<std::pair<PeerIndex, TopicId>> best;
    for (const auto& [peer, topic] : replica_offers_[feed.label]) {
        const Source& source = sources_[peer];
        const bool is_valid = !source.has_stopped && topic < source.offers.size() &&
                              source.offers[topic].is_replicated && source.offers[topic].name == feed.name &&
                              (feed.subscription == 0 || source.offers[topic].epoch >= feed.epoch);
        if (is_valid && (!best || merit_of(peer, topic) > merit_of(best->first, best->second))) {
            best = {peer, topic};
        }
    }
    if (!best || (feed_of(best->first, best->second) == &feed && feed.state != Feed::State::closed)) {
        return true;
    }
    const auto [peer, topic] = *best;
    if (feed_of(peer, topic) == &feed && feed.was_refused && feed.subscription != 0) {
        return true;  // it is offered again when there is room
    }
    leave_replica(feed);
    if (sources_[peer].offers[topic].epoch != feed.epoch && has_items_of(feed, 0)) {
        return false;
    }
    adopt_position(subscriptions_.at(subscription).first.positions, feed.name, name_of_(outbox_.self()));
    feed.peer = peer;
    accept(feed, topic, subscription);
    return true;
}

}  // namespace bowline::control::topics
