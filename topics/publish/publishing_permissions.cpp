// Part of Publishing: who may read this node's topics (R29).
#include <algorithm>
#include <set>
#include <utility>

#include "dataplane/multicast/context.hpp"
#include "protocol/mutant.hpp"
#include "protocol/topics/names.hpp"
#include "topics/publish/publishing.hpp"
#include "topics/subscribe/subscribing.hpp"

namespace bowline::topics {

using protocol::topics::Denial;
using protocol::topics::PermissionNotice;
using protocol::topics::Permissions;

bool Publishing::may_subscribe(PeerIndex peer, std::string_view topic) const {
    return guard_.judge(outbox_.self(), peer, topic) == Denial::none;
}

bool Publishing::may_multicast(const Permissions& rules, const Topic& topic) const {
    return rules.is_public(topic.name) && rules.may_publish(name_of_(outbox_.self()), topic.name);
}

void Publishing::introduce(protocol::Time now, Topic& topic, PeerIndex peer) {
    if (may_subscribe(peer, topic.name) || protocol::mutated(protocol::Mutant::r29_names_offered)) {
        offer(now, topic, peer);
    }
    if (const auto denied = topic.denied.find(peer); denied != topic.denied.end() && denied->second.was_reading &&
                                                     !protocol::mutated(protocol::Mutant::r29_withdrawn_once)) {
        tell_withdrawn(now, topic, peer, true);
    }
}

bool Publishing::is_introduced(const Topic& topic, PeerIndex peer) const {
    const auto found = greeted_.find(peer);
    return found != greeted_.end() && found->second.offered > topic.id;
}

// — a change of the rules —

void Publishing::on_rules(protocol::Time now, const Permissions& before) {
    for (Topic* const topic : topics_) {
        follow_rules(now, *topic, before);
    }
    for (auto& [peer, patterns] : patterns_) {
        for (auto& [subscription, pattern] : patterns) {
            judge_pattern(peer, subscription, pattern);
        }
    }
    for (const auto& [peer, greeting] : greeted_) {
        if (!before.has_rules() && guard_.rules().has_rules() && peer != outbox_.self()) {
            guard_.notify(peer, PermissionNotice::has_rules);
        }
    }
}

void Publishing::follow_rules(protocol::Time now, Topic& topic, const Permissions& before) {
    const PeerIndex self = outbox_.self();
    const Permissions was = before.for_topic(topic.name);
    const Permissions is = guard_.rules().for_topic(topic.name);
    if (guard_.hooks.restrict_log && !protocol::mutated(protocol::Mutant::r29_log_stays_lent)) {
        guard_.hooks.restrict_log(topic);
    }
    dataplane::multicast::MulticastContext* const context = outbox_.multicast_context();
    const bool changes_way = context != nullptr && may_multicast(was, topic) != may_multicast(is, topic);
    if (changes_way && context->channel(topic.id) != nullptr &&
        !protocol::mutated(protocol::Mutant::r29_channel_stays)) {
        context->channel(topic.id)->is_restricted = !may_multicast(is, topic);
        context->changed_channels.ring(topic.id);
    }
    if (was.may_publish(name_of_(self), topic.name) && !is.may_publish(name_of_(self), topic.name)) {
        guard_.report({.label = topic.label, .peer = self, .kind = Item::Kind::publication_denied}, topic.name, self);
    }
    // First, or a place that falls free would be offered to one that has just lost its permission.
    const std::set<PeerIndex> waiting(topic.refused.begin(), topic.refused.end());
    std::erase_if(topic.refused,
                  [&](PeerIndex peer) { return guard_.judge(is, self, peer, topic.name) != Denial::none; });
    std::set<PeerIndex> peers;
    std::ranges::for_each(greeted_, [&](const auto& entry) { peers.insert(entry.first); });
    std::ranges::for_each(topic.subscribers, [&](const auto& entry) { peers.insert(entry.first); });
    std::ranges::for_each(topic.denied, [&](const auto& entry) { peers.insert(entry.first); });
    for (const PeerIndex peer : peers) {
        const bool was_allowed = guard_.judge(was, self, peer, topic.name) == Denial::none;
        if (guard_.judge(is, self, peer, topic.name) != Denial::none) {
            if (waiting.contains(peer)) {
                topic.denied[peer].was_reading = true;
            }
            if (was_allowed && !protocol::mutated(protocol::Mutant::r29_reader_stays)) {
                revoke(now, topic, peer);
            }
            continue;
        }
        topic.denied.erase(peer);
        // A subscriber answers an offer by opening again, at its next message. It is then given the way that now fits.
        const auto reader = topic.subscribers.find(peer);
        const bool reopens = changes_way && reader != topic.subscribers.end() && !reader->second.shares_log;
        const bool is_granted = !was_allowed && !protocol::mutated(protocol::Mutant::r29_grant_not_offered);
        if (is_introduced(topic, peer) && (is_granted || reopens)) {
            offer(now, topic, peer);
        }
    }
}

void Publishing::revoke(protocol::Time now, Topic& topic, PeerIndex peer) {
    const auto reader = topic.subscribers.find(peer);
    // The process that has taken the place of a dead holder may never have heard of the topic.
    const bool was_reading = (reader != topic.subscribers.end() && !reader->second.has_died) ||
                             searches_.contains({peer, topic.id}) || topic.denied.contains(peer);
    if (reader != topic.subscribers.end() && !protocol::mutated(protocol::Mutant::r29_halt_waits)) {
        outbox_.set_barred(peer, topic.id, true);
    }
    if (was_reading) {
        topic.denied[peer].was_reading = true;
        report_denied(topic, peer);
    }
    remove_subscriber(now, topic, peer);
    if (is_introduced(topic, peer)) {
        tell_withdrawn(now, topic, peer, was_reading);
    }
}

/// A release up to 0.3.0 has no frame for this. It answers another offer with an open, and understands the refusal.
void Publishing::tell_withdrawn(protocol::Time now, Topic& topic, PeerIndex peer, bool was_reading) {
    const Denial denial = guard_.judge(outbox_.self(), peer, topic.name);
    guard_.notify(peer, PermissionNotice::withdrawn, {.topic = topic.id, .b = static_cast<std::uint64_t>(denial)});
    if (was_reading && !guard_.is_known_to(peer)) {
        offer(now, topic, peer);
    }
}

// — refusals —

bool Publishing::on_permission(protocol::Time now, PeerIndex peer, const protocol::topics::Frame& frame) {
    openers_.insert(peer);
    if (frame.flags == static_cast<std::uint8_t>(PermissionNotice::declined)) {
        if (at(frame.topic) == nullptr) {
            return frame.topic < slots_.size();
        }
        Topic& topic = *at(frame.topic);
        remove_subscriber(now, topic, peer);
        if (may_subscribe(peer, topic.name) && topic.declined.insert(peer).second) {
            const bool is_own = frame.b == static_cast<std::uint64_t>(Denial::publisher);
            guard_.report({.label = topic.label,
                           .peer = peer,
                           .kind = is_own ? Item::Kind::publication_denied : Item::Kind::subscriber_denied},
                          topic.name, peer, is_own && frame.a == 1);
        }
        return true;
    }
    std::pmr::map<std::uint64_t, Pattern>& patterns = patterns_[peer];
    if (frame.bytes.empty()) {
        patterns.erase(frame.a);
        return true;
    }
    const std::string_view text(static_cast<const char*>(static_cast<const void*>(frame.bytes.data())),
                                frame.bytes.size());
    if (protocol::topics::fault_of_pattern(text) != nullptr ||
        (patterns.size() == Subscribing::kSubscriptionsMax && !patterns.contains(frame.a))) {
        return false;
    }
    if (const auto [at, is_new] = patterns.try_emplace(frame.a, Pattern{std::pmr::string(text, memory_)}); is_new) {
        judge_pattern(peer, frame.a, at->second);
    }
    return true;
}

/// The answer depends only on the rules, so it does not reveal whether such a topic exists. A pattern that may read
/// some topics is not refused: the others are simply not offered.
void Publishing::judge_pattern(PeerIndex peer, std::uint64_t subscription, Pattern& pattern) {
    const bool is_denied = guard_.judge(outbox_.self(), peer, pattern.text) == Denial::subscriber;
    if (std::exchange(pattern.is_denied, is_denied) || !is_denied) {
        return;
    }
    guard_.notify(peer, PermissionNotice::pattern_denied, {.a = subscription});
    for (Topic* const topic : topics_) {
        if (protocol::topics::matches(pattern.text, topic->name)) {
            report_denied(*topic, peer);
        }
    }
}

void Publishing::report_denied_patterns(Topic& topic) {
    const auto is_refused = [&](const auto& entry) {
        return entry.second.is_denied && protocol::topics::matches(entry.second.text, topic.name);
    };
    for (const auto& [peer, patterns] : patterns_) {
        if (std::ranges::any_of(patterns, is_refused)) {
            report_denied(topic, peer);
        }
    }
}

/// Once for each process, until it is allowed. If this node may not publish the topic, no subscriber is at fault.
void Publishing::report_denied(Topic& topic, PeerIndex peer) {
    if (guard_.judge(outbox_.self(), peer, topic.name) == Denial::subscriber &&
        !std::exchange(topic.denied[peer].is_reported, true)) {
        guard_.report({.label = topic.label, .peer = peer, .kind = Item::Kind::subscriber_denied}, topic.name,
                      outbox_.self());
    }
}

}  // namespace bowline::topics
