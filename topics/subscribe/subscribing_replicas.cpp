// Part of Subscribing: the feed of a replicated topic, which moves from one replica to another (R39).
#include <algorithm>
#include <optional>
#include <tuple>
#include <utility>

#include "protocol/mutant.hpp"
#include "topics/subscribe/subscribing.hpp"

namespace bowline::topics {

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

void Subscribing::know_as_replicated(std::string_view name) {
    if (replicated_names_.contains(name) || replicated_names_.size() == kFeedsMax) {
        return;
    }
    replicated_names_.emplace(name);
    for (const Source& source : sources_) {
        const auto named = source.by_name.find(name);
        if (named == source.by_name.end() || named->second->subscription == 0 || has_left_) {
            continue;
        }
        // Between two streams a feed has no offer, but it still reads a shared log.
        if (Feed& feed = *named->second; feed.is_offered || feed.state != Feed::State::closed) {
            decline(feed, feed.topic, feed.subscription);
        }
    }
}

bool Subscribing::is_namesake(const Feed& feed) const {
    return !feed.is_replicated && replicated_names_.contains(feed.name) &&
           !protocol::mutated(protocol::Mutant::r39_plain_mixed_in);
}

Feed* Subscribing::replicated_feed(std::string_view name) {
    if (const auto known = replicated_.find(name); known != replicated_.end()) {
        return known->second;
    }
    Feed* const made = add_feed(outbox_.self(), name);
    if (made != nullptr) {
        made->is_replicated = true;
        replicated_.emplace(made->name, made);
        replicas_.try_emplace(made->label, memory_);
    }
    return made;
}

void Subscribing::consider_replica(PeerIndex peer, TopicId topic) {
    if (Feed* const feed = replicated_feed(sources_[peer].offers[topic].name)) {
        replicas_.at(feed->label).offers.emplace(peer, topic);
        feed_of(peer, topic) == feed ? leave_replica(*feed) : choose_soon(*feed);  // each offer gets an answer
    }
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

void Subscribing::choose_all_soon() {
    for (const auto& [name, feed] : replicated_) {
        choose_soon(*feed);
    }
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

const Subscribing::Offer* Subscribing::replica_offer(const Feed& feed, PeerIndex peer, TopicId topic) const {
    const Source& source = sources_[peer];
    const bool is_valid = !source.has_stopped && topic < source.offers.size() && source.offers[topic].is_replicated &&
                          source.offers[topic].name == feed.name;
    return is_valid ? &source.offers[topic] : nullptr;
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
    for (const auto& [peer, topic] : replicas_.at(feed.label).offers) {
        const Offer* const offer = replica_offer(feed, peer, topic);
        const bool is_valid = offer != nullptr && (feed.subscription == 0 || offer->epoch >= feed.epoch);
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

void Subscribing::watch_leader(protocol::Time now, const Feed& feed, Replicas& replicas) {
    if (has_left_ || earliest_for(feed.name) == 0) {
        replicas.leader = {};
        return;
    }
    std::optional<PeerIndex> leader;
    for (const auto& [peer, topic] : replicas.offers) {
        // A replica of 0.4.0 does not say when it stops leading.
        if (const Offer* const offer = replica_offer(feed, peer, topic);
            offer != nullptr && offer->leader_epoch != 0 && offer->leader_epoch >= replicas.leader_epoch) {
            replicas.leader_epoch = offer->leader_epoch;
            leader = sources_[peer].is_up ? std::optional(peer) : std::nullopt;
        }
    }
    const bool is_denied = feed.denial.first != protocol::topics::Denial::none ||
                           !guard_.rules().may_subscribe(name_of_(outbox_.self()), feed.name);
    if (is_denied && !leader) {  // no leader would help
        replicas.leader = {};
        return;
    }
    replicas.leader.update(now, leader, {feed.name, feed.label, outbox_.self(), items_, guard_.hooks.log, name_of_});
}

// — replicas that stop —

void Subscribing::on_replica_ask(PeerIndex peer, TopicId topic) {
    if (const std::pmr::vector<Offer>& offers = sources_[peer].offers;
        topic < offers.size() && offers[topic].is_replicated) {
        asked_.emplace(peer, topic);
        look_soon();
    }
}

bool Subscribing::is_about_to_open(const Feed& feed) const {
    const auto upload = uploads_.find(feed.peer);
    return choosing_.contains(feed.label) || feed.state == Feed::State::sharing ||
           (upload != uploads_.end() && std::ranges::count(upload->second.waiting, &feed) != 0);
}

void Subscribing::serve_replicas(protocol::Time now) {
    constexpr protocol::Duration kAnswerSoon = protocol::Duration::us(200);
    for (auto& [label, replicas] : replicas_) {
        Feed& feed = *by_label_[label];
        if (choosing_.contains(label) || replicas.leader.deadline() <= now) {
            watch_leader(clock_.now(now), feed, replicas);
        }
        if (choosing_.contains(label) && choose_replica(feed)) {
            choosing_.erase(label);
        }
        look_by(replicas.leader.deadline());
    }
    // The answer follows the open, so the replica then knows whether it has to wait for this node.
    std::erase_if(asked_, [&](const std::pair<PeerIndex, TopicId>& asker) {
        const auto [peer, topic] = asker;
        if (topic >= sources_[peer].offers.size()) {
            return true;  // its stream has been replaced
        }
        const Offer& offer = sources_[peer].offers[topic];
        if (const auto known = replicated_.find(offer.name);
            known != replicated_.end() && is_about_to_open(*known->second)) {
            look_by(now + kAnswerSoon);
            return false;
        }
        outbox_.send(peer, {.kind = protocol::topics::FrameKind::end_ack, .topic = topic, .a = offer.epoch});
        return true;
    });
}

}  // namespace bowline::topics
