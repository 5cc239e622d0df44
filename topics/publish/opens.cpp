#include "topics/publish/opens.hpp"

#include <algorithm>
#include <cstddef>
#include <span>

#include <fmt/core.h>

#include "protocol/check.hpp"
#include "protocol/mutant.hpp"

namespace bowline::topics {

namespace {

/// If the moment of a subscription is known this well, another round trip is not worth its time.
constexpr Duration kMomentKnownWithin = Duration::us(200);
/// The rates of two nodes' clocks differ by less than one part in this many.
constexpr std::int64_t kClockRateParts = 4096;

}  // namespace

bool Opens::on_open(Time now, PeerIndex peer, const OpenFrame& asked) {
    if (table_.at(asked.topic) == nullptr || !offers_.may_offer(*table_.at(asked.topic), peer) ||
        (asked.offer_epoch && *asked.offer_epoch != table_.at(asked.topic)->epoch) ||
        offers_.is_spent(asked.topic, peer)) {
        return asked.topic < table_.ids_used();  // for a topic that has been closed
    }
    Topic& topic = *table_.at(asked.topic);
    if (!asked.is_valid() || (asked.needs_journal() && topic.journal == nullptr) ||
        (asked.key_set != 0 && key_sets_.find(peer, asked.key_set) == nullptr)) {
        return false;
    }
    openers_.insert(peer);
    if (!offers_.may_subscribe(peer, topic) && !protocol::mutated("r29_open_unchecked")) {
        report_denied(topic, peer);
        node_.outbox.send(peer, RefuseFrame{.topic = topic.id, .serial = asked.serial});
        return true;
    }
    topic.peers.declined.erase(peer);
    node_.outbox.set_barred(peer, topic.id, false);
    searches_.erase(topic, peer);
    if (asked.from == protocol::topics::kFromTime) {
        searches_.find_time(topic, peer, asked, asked.since_ns);
    } else if (asked.timing && !asked.from_epoch && !protocol::mutated("r15_now_is_birth")) {
        open_from_now(now, topic, peer, asked);
    } else if (!searches_.defer(topic, peer, asked)) {
        starts_.open(now, topic, peer, asked);
    }
    return true;
}

/// The nodes share no clock. The subscription was made between two ages of the topic, which lie as far apart as the
/// offer and the open took to arrive. Starting at the earlier one loses nothing.
void Opens::open_from_now(Time now, Topic& topic, PeerIndex peer, OpenFrame frame) {
    const bool is_replicated = topic.settings.role == Role::replicated;
    const bool is_older = std::exchange(frame.from, protocol::topics::kFromNow) == protocol::topics::kFromNow;
    const auto known = topic.subscribers.find(peer);
    // Only a leader is sure to have offered all that is committed.
    if ((is_older && (!is_replicated || topic.replica.leader_epoch != 0)) ||
        (known != topic.subscribers.end() && known->second.serial == frame.serial && !known->second.has_died)) {
        return starts_.open(now, topic, peer, frame);
    }
    const std::int64_t wall_ns = is_replicated ? wall_ns_() : 0;
    const Duration age = std::max(table_.now(now) - topic.born(), Duration());
    const Duration waited = std::max(Duration::ns(frame.timing->subscription_age_ns), Duration());
    const Duration latest = age - waited;
    const Duration earliest = is_older ? latest : Duration::ns(frame.timing->topic_age_ns);
    const std::uint64_t next = topic.writer.next_number();
    const bool is_in_doubt =
        latest - earliest > kMomentKnownWithin &&
        (is_replicated || topic.early_times.first_since(earliest, next) != topic.early_times.first_since(latest, next));
    if (is_in_doubt && frame.may_repeat && topic.phase == Topic::Phase::open && !table_.is_stopping()) {
        searches_.await_repeat(topic, peer);
        return node_.outbox.send(
            peer, AgeFrame{.topic = topic.id, .serial = frame.serial, .age_ns = static_cast<std::uint64_t>(age.ns())});
    }
    const Duration since = earliest - waited / kClockRateParts;
    if (is_replicated) {  // its messages may be much older than this replica's topic
        searches_.find_time(topic, peer, frame, wall_ns - (age - since).ns(), is_older ? next : 1);
    } else {
        starts_.open(now, topic, peer, frame, topic.early_times.first_since(since, next));
    }
}

void Opens::answer_searches(Time now) {
    searches_.take_answered([&](const Searches::Found& found) {
        starts_.open(now, *table_.at(found.open.topic), found.peer, found.open, found.number);
        table_.look_at_closing();
    });
}

bool Opens::on_close(Time now, PeerIndex peer, const CloseFrame& frame) {
    Topic* const topic = table_.at(frame.topic);
    // The subscriber of a replicated topic may be ahead of this replica.
    if (!subscribers_.on_progress(peer, frame.progress()) &&
        (topic == nullptr || topic->settings.role == Role::plain)) {
        return false;
    }
    if (topic != nullptr && frame.is_pause) {
        if (const auto found = topic->subscribers.find(peer);
            found != topic->subscribers.end() && found->second.serial == frame.serial) {
            found->second.listens_as.reset();
            node_.outbox.halt(peer, topic->id);
        }
    } else if (topic != nullptr) {
        remove_subscriber(now, *topic, peer);
        if (frame.is_cancelled) {
            subscribers_.on_cancelled(peer);
        }
        if (frame.feeds_max) {
            node_.warn(
                fmt::format("topic '{}' is not read by '{}', because that node reads {} topics, which is its limit",
                            topic->name, node_.name_of(peer), *frame.feeds_max));
        }
    }
    return true;
}

void Opens::remove_subscriber(Time now, Topic& topic, PeerIndex peer) {
    topic.peers.refused.erase(peer);
    searches_.erase(topic, peer);
    if (const auto found = topic.subscribers.find(peer); found != topic.subscribers.end()) {
        subscribers_.unlist(now, topic, peer, found->second);
        topic.subscribers.erase(found);
        if (!protocol::mutated("r16_cursor_outlives_close")) {
            node_.outbox.halt(peer, topic.id);
        }
    }
}

/// Once for each process, until it is allowed. If this node may not publish the topic, no subscriber is at fault.
void Opens::report_denied(Topic& topic, PeerIndex peer) {
    if (node_.guard.judge(node_.self(), peer, topic.name, topic.is_replicated()) == Denial::subscriber &&
        topic.peers.denied.insert(peer).second) {
        node_.guard.report({.label = topic.label, .peer = peer, .kind = Item::Kind::subscriber_denied}, topic.name,
                           node_.self());
    }
}

void Opens::check_invariants() const {
    for (const Topic* const topic : table_.topics()) {
        BOWLINE_CHECK(
            std::ranges::all_of(topic->subscribers, [this](const auto& entry) { return is_opener(entry.first); }));
    }
}

}  // namespace bowline::topics
