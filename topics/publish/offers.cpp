#include "topics/publish/offers.hpp"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "protocol/check.hpp"
#include "protocol/mutant.hpp"

namespace bowline::topics {

bool Offers::on_hello(PeerIndex peer) {
    const bool is_first = greeted_.try_emplace(peer).second;
    peers_owed_ += is_first && table_.ids_used() != 0 ? 1U : 0U;
    if (is_first && !node_.outbox.knows_symbols(peer)) {
        table_.meet_old_peer();
    }
    return is_first;
}

void Offers::on_new_stream(PeerIndex peer) {
    peers_owed_ -= owes_offers(peer) ? 1U : 0U;
    greeted_.erase(peer);
}

void Offers::on_added(Time now, Topic& topic, bool is_new_id) {
    for (auto& [peer, greeting] : greeted_) {
        greeting.offered += is_new_id && greeting.offered == topic.id ? 1 : 0;
        if (greeting.offered > topic.id && !topic.is_private()) {  // otherwise continue_offers() gets there
            introduce(now, topic, peer);
        }
    }
}

bool Offers::owes_offers(PeerIndex peer) const {
    const auto found = greeted_.find(peer);
    return found != greeted_.end() && found->second.offered != table_.ids_used();
}

void Offers::offer_next(Time now, PeerIndex peer) {
    if (owes_offers(peer)) {
        std::size_t& offered = greeted_.at(peer).offered;
        for (; offered + 1 < table_.ids_used() && table_.at(offered) == nullptr; ++offered) {
        }
        if (Topic* const topic = table_.at(offered++)) {
            introduce(now, *topic, peer);
        }
        table_.look_at_closing();
        peers_owed_ -= owes_offers(peer) ? 0U : 1U;
    }
}

[[gnu::noinline]] bool Offers::send_offers(Time now, PeerIndex peer, WorkBudget& budget) {
    while (owes_offers(peer) &&
           node_.outbox.backlog(peer) == 0) {  // after a backlog, the worker rings when there is room
        if (!budget.spend(WorkBudget::kOffer)) {
            return !protocol::mutated("r16_offers_cut_short");
        }
        offer_next(now, peer);
    }
    return false;
}

void Offers::introduce(Time now, Topic& topic, PeerIndex peer) {
    if (may_subscribe(peer, topic) || protocol::mutated("r29_names_offered")) {
        offer(now, topic, peer);
    }
    if (topic.peers.kept_out.contains(peer) && !may_subscribe(peer, topic) &&
        !protocol::mutated("r29_withdrawn_once")) {
        tell_withdrawn(now, topic, peer, true);
    }
}

void Offers::offer(Time now, Topic& topic, PeerIndex peer) {
    if (!may_offer(topic, peer)) {
        return;
    }
    if (is_spent(topic.id, peer)) {
        return warn_of_old_peer(topic, peer, "it cannot read a topic that has taken the place of a closed one");
    }
    if (const Ends::End* const before = topic.is_served() ? nullptr : ends_.find(topic.name);
        before != nullptr && node_.outbox.has_said(peer, protocol::topics::kHelloInquiries)) {
        const auto ago = [at = table_.now(now)](Time time) { return std::max<std::int64_t>((at - time).ns(), 0); };
        node_.outbox.send(peer, protocol::topics::PredecessorFrame{topic.id, before->epoch, before->end,
                                                                   std::min(before->first, before->end),
                                                                   ago(before->opened_at), ago(before->closed_at)});
    }
    const auto age = static_cast<std::uint64_t>(std::max<std::int64_t>((table_.now(now) - topic.born()).ns(), 0));
    node_.outbox.send(peer, OfferFrame{.topic = topic.id,
                                       .epoch = topic.epoch,
                                       .age_ns = age,
                                       .name = topic.name,
                                       .is_journaled = topic.journal != nullptr,
                                       .is_replicated = topic.settings.role == Role::replicated,
                                       .is_served = topic.is_served(),
                                       .is_unended = topic.is_served() && !topic.settings.served->has_ended});
    if (topic.replica.leader_epoch != 0) {
        node_.outbox.send(
            peer, LeadFrame{.topic = topic.id, .epoch = topic.epoch, .leader_epoch = topic.replica.leader_epoch});
    }
    if (topic.phase == Topic::Phase::ending) {
        tell_end(topic, peer);
    } else if (table_.is_stopping() && topic.settings.role == Role::replicated) {
        ask(topic, peer);
    }
}

void Offers::announce(Time now, Topic& topic, std::uint64_t leader_epoch) {
    const bool was_withheld = std::exchange(topic.replica.is_withheld, false);
    topic.replica.leader_epoch = leader_epoch;
    for (const auto& [peer, greeting] : greeted_) {
        if (!is_introduced(topic, peer)) {
            continue;
        }
        if (was_withheld) {
            introduce(now, topic, peer);
        } else if (may_offer(topic, peer) && may_subscribe(peer, topic)) {
            node_.outbox.send(peer, LeadFrame{.topic = topic.id, .epoch = topic.epoch, .leader_epoch = leader_epoch});
        }
    }
}

bool Offers::is_introduced(const Topic& topic, PeerIndex peer) const {
    const auto found = greeted_.find(peer);
    return found != greeted_.end() && found->second.offered > topic.id;
}

/// A released node would take each replica for another publisher.
bool Offers::may_offer(const Topic& topic, PeerIndex peer) const {
    return (topic.settings.role == Role::plain && (!topic.is_served() || topic.settings.served->peer == peer)) ||
           (topic.settings.role == Role::replicated && !topic.replica.is_withheld && node_.outbox.knows_replicas(peer));
}

bool Offers::may_subscribe(PeerIndex peer, const Topic& topic) const {
    return node_.guard.judge(node_.self(), peer, topic.name, topic.is_replicated()) == Denial::none;
}

bool Offers::may_multicast(const Permissions& rules, const Topic& topic) const {
    return rules.is_public(topic.name) &&
           rules.may_offer(node_.name_of(node_.self()), topic.name, topic.is_replicated());
}

void Offers::ask(Topic& topic, PeerIndex peer) {
    node_.outbox.send(
        peer, AskFrame{.topic = topic.id, .end = topic.writer.next_number(), .unpublished = topic.closing.unpublished});
    if (topic.settings.role == Role::replicated && node_.outbox.has_said(peer, protocol::topics::kHelloAnswersAsk) &&
        !protocol::mutated("r39_last_replica_leaves")) {
        topic.peers.unaware.insert(peer);
    }
}

/// A release up to 0.3.0 has no frame for this. It is asked for its progress, as at a stop.
void Offers::tell_end(Topic& topic, PeerIndex peer) {
    const std::uint64_t end = topic.writer.next_number();
    if (node_.outbox.knows_symbols(peer)) {
        topic.peers.unaware.insert(peer);
        node_.outbox.send(peer,
                          EndFrame{.topic = topic.id, .flags = topic.closing.flags, .epoch = topic.epoch, .end = end});
    } else if (topic.subscribers.contains(peer)) {
        node_.outbox.send(peer, AskFrame{.topic = topic.id, .end = end});
    }
}

/// A release up to 0.3.0 has no frame for this. It answers another offer with an open, and understands the refusal.
void Offers::tell_withdrawn(Time now, Topic& topic, PeerIndex peer, bool was_reading) {
    const Denial denial = node_.guard.judge(node_.self(), peer, topic.name, topic.is_replicated());
    node_.guard.notify(peer, WithdrawnFrame{.topic = topic.id, .epoch = topic.epoch, .denial = denial});
    if (was_reading && !node_.guard.is_known_to(peer)) {
        offer(now, topic, peer);
    }
}

void Offers::spend(const Topic& topic, PeerIndex peer) {
    if (is_introduced(topic, peer)) {
        greeted_.at(peer).spent[topic.id] = true;
    }
}

bool Offers::is_spent(TopicId topic, PeerIndex peer) const {
    const auto found = greeted_.find(peer);
    return found != greeted_.end() && found->second.spent[topic];
}

void Offers::warn_of_old_peer(const Topic& topic, PeerIndex peer, const char* what) const {
    if (node_.guard.hooks.log) {
        node_.guard.hooks.log(protocol::LogLevel::warning,
                              fmt::format("topic '{}': '{}' runs Bowline 0.3.0, so {}; upgrade or restart that node",
                                          topic.name, node_.name_of(peer), what));
    }
}

void Offers::check_invariants() const {
    const auto is_owed = [this](const auto& entry) { return owes_offers(entry.first); };
    BOWLINE_CHECK(static_cast<std::size_t>(std::ranges::count_if(greeted_, is_owed)) == peers_owed_);
}

}  // namespace bowline::topics
