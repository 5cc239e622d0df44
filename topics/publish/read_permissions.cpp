#include "topics/publish/read_permissions.hpp"

#include <algorithm>
#include <set>
#include <string_view>
#include <utility>

#include "protocol/check.hpp"
#include "protocol/mutant.hpp"
#include "protocol/topics/names.hpp"

namespace bowline::topics {
namespace {

const char* list_for(const Topic& topic) { return topic.is_replicated() ? "replicate" : "publish"; }

}  // namespace

void ReadPermissions::on_rules(Time now, const Permissions& before) {
    for (Topic* const topic : table_.topics()) {
        follow_rules(now, *topic, before);
    }
    for (auto& [peer, patterns] : patterns_) {
        for (auto& [subscription, pattern] : patterns) {
            judge_pattern(peer, subscription, pattern);
        }
    }
    for (const auto& [peer, greeting] : offers_.greeted()) {
        if (!before.has_rules() && node_.guard.rules().has_rules() && peer != node_.self()) {
            node_.guard.notify(peer, HasRulesFrame{});
        }
    }
}

void ReadPermissions::follow_rules(Time now, Topic& topic, const Permissions& before) {
    const PeerIndex self = node_.self();
    const Permissions was = before.for_topic(topic.name);
    const Permissions is = node_.guard.rules().for_topic(topic.name);
    if (node_.guard.hooks.restrict_log && !protocol::mutated("r29_log_stays_lent")) {
        node_.guard.hooks.restrict_log(topic);
    }
    dataplane::multicast::MulticastContext* const context = node_.outbox.multicast_context();
    const bool changes_way =
        context != nullptr && offers_.may_multicast(was, topic) != offers_.may_multicast(is, topic);
    if (changes_way && context->channel(topic.id) != nullptr && !protocol::mutated("r29_channel_stays")) {
        context->channel(topic.id)->is_restricted = !offers_.may_multicast(is, topic);
        context->changed_channels.ring(topic.id);
    }
    const auto allows_it = [&](const Permissions& rules) {
        return topic.settings.role == Role::submissions
                   ? rules.may_submit(node_.name_of(self), topic.name)
                   : rules.may_offer(node_.name_of(self), topic.name, topic.is_replicated());
    };
    if (allows_it(was) && !allows_it(is)) {
        node_.guard.report({.label = topic.label, .peer = self, .kind = Item::Kind::publication_denied}, topic.name,
                           self, false, topic.settings.role == Role::submissions ? "submit" : list_for(topic));
    }
    // First, or a place that falls free would be offered to one that has just lost its permission.
    const std::set<PeerIndex> waiting(topic.peers.refused.begin(), topic.peers.refused.end());
    std::erase_if(topic.peers.refused, [&](PeerIndex peer) {
        return node_.guard.judge(is, self, peer, topic.name, topic.is_replicated()) != Denial::none;
    });
    std::set<PeerIndex> peers;
    std::ranges::for_each(offers_.greeted(), [&](const auto& entry) { peers.insert(entry.first); });
    std::ranges::for_each(topic.subscribers, [&](const auto& entry) { peers.insert(entry.first); });
    peers.insert(topic.peers.denied.begin(), topic.peers.denied.end());
    for (const PeerIndex peer : peers) {
        const bool was_allowed = node_.guard.judge(was, self, peer, topic.name, topic.is_replicated()) == Denial::none;
        if (node_.guard.judge(is, self, peer, topic.name, topic.is_replicated()) != Denial::none) {
            if (was_allowed && !protocol::mutated("r29_reader_stays")) {
                revoke(now, topic, peer, waiting.contains(peer));
            }
            continue;
        }
        topic.peers.denied.erase(peer);
        if (protocol::mutated("r29_grant_forgets")) {
            topic.peers.kept_out.erase(peer);
        }
        // A subscriber answers an offer by opening again, at its next message. It is then given the way that now fits.
        const auto reader = topic.subscribers.find(peer);
        const bool reopens = changes_way && reader != topic.subscribers.end() && !reader->second.shares_log;
        const bool is_granted = !was_allowed && !protocol::mutated("r29_grant_not_offered");
        if (offers_.is_introduced(topic, peer) && (is_granted || reopens)) {
            offers_.offer(now, topic, peer);
        }
    }
}

void ReadPermissions::revoke(Time now, Topic& topic, PeerIndex peer, bool was_waiting) {
    const auto reader = topic.subscribers.find(peer);
    // The process that has taken the place of a dead holder may never have heard of the topic.
    const bool was_reading = (reader != topic.subscribers.end() && !reader->second.has_died) ||
                             searches_.contains(topic, peer) || was_waiting;
    if (reader != topic.subscribers.end() && !protocol::mutated("r29_halt_waits")) {
        node_.outbox.set_barred(peer, topic.id, true);
    }
    if (was_reading) {
        topic.peers.kept_out.insert(peer);
        opens_.report_denied(topic, peer);
    }
    opens_.remove_subscriber(now, topic, peer);
    if (offers_.is_introduced(topic, peer)) {
        offers_.tell_withdrawn(now, topic, peer, was_reading);
    }
}

void ReadPermissions::judge_returned(Topic& topic, PeerIndex peer) {
    if (!offers_.may_subscribe(peer, topic)) {
        opens_.add_opener(peer);  // so that the next process at that index does not inherit the entry
        topic.peers.kept_out.insert(peer);
    }
}

bool ReadPermissions::on_declined(Time now, PeerIndex peer, const DeclinedFrame& frame) {
    opens_.add_opener(peer);
    if (table_.at(frame.topic) == nullptr) {
        return frame.topic < table_.ids_used();
    }
    Topic& topic = *table_.at(frame.topic);
    opens_.remove_subscriber(now, topic, peer);
    if (offers_.may_subscribe(peer, topic) && topic.peers.declined.insert(peer).second) {
        const bool is_own = frame.denial == Denial::publisher;
        node_.guard.report({.label = topic.label,
                            .peer = peer,
                            .kind = is_own ? Item::Kind::publication_denied : Item::Kind::subscriber_denied},
                           topic.name, peer, is_own && frame.is_replicated, list_for(topic));
    }
    return true;
}

bool ReadPermissions::on_pattern(PeerIndex peer, const PatternFrame& frame) {
    opens_.add_opener(peer);
    std::pmr::map<std::uint64_t, Pattern>& patterns = patterns_[peer];
    if (frame.pattern.empty()) {
        patterns.erase(frame.subscription);
        return true;
    }
    if (!frame.is_valid() || (patterns.size() == kSubscriptionsMax && !patterns.contains(frame.subscription))) {
        return false;
    }
    if (const auto [at, is_new] =
            patterns.try_emplace(frame.subscription, Pattern{std::pmr::string(frame.pattern, node_.memory)});
        is_new) {
        judge_pattern(peer, frame.subscription, at->second);
    }
    return true;
}

/// The answer depends only on the rules, so it does not reveal whether such a topic exists. A pattern that may read
/// some topics is not refused: the others are simply not offered.
void ReadPermissions::judge_pattern(PeerIndex peer, std::uint64_t subscription, Pattern& pattern) {
    const bool is_denied = node_.guard.judge(node_.self(), peer, pattern.text, true) == Denial::subscriber;
    if (std::exchange(pattern.is_denied, is_denied) || !is_denied) {
        return;
    }
    node_.guard.notify(peer, PatternDeniedFrame{.subscription = subscription});
    for (Topic* const topic : table_.topics()) {
        if (protocol::topics::matches(pattern.text, topic->name)) {
            opens_.report_denied(*topic, peer);
        }
    }
}

void ReadPermissions::report_denied_patterns(Topic& topic) {
    const auto is_refused = [&](const auto& entry) {
        return entry.second.is_denied && protocol::topics::matches(entry.second.text, topic.name);
    };
    for (const auto& [peer, patterns] : patterns_) {
        if (std::ranges::any_of(patterns, is_refused)) {
            opens_.report_denied(topic, peer);
        }
    }
}

void ReadPermissions::check_invariants() const {
    for (const auto& [peer, patterns] : patterns_) {
        BOWLINE_CHECK(patterns.size() <= kSubscriptionsMax);
    }
    for (const Topic* const topic : table_.topics()) {
        for (const auto& [peer, subscriber] : topic->subscribers) {
            BOWLINE_CHECK(offers_.may_subscribe(peer, *topic));
        }
    }
}

}  // namespace bowline::topics
