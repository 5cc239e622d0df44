#include "topics/publish/opens.hpp"

#include <algorithm>
#include <cstddef>
#include <span>

#include <fmt/core.h>

#include "protocol/check.hpp"
#include "protocol/mutant.hpp"
#include "topics/common/frame_words.hpp"

namespace bowline::topics {

namespace {

/// If the moment of a subscription is known this well, another round trip is not worth its time.
constexpr Duration kMomentKnownWithin = Duration::us(200);
/// The rates of two nodes' clocks differ by less than one part in this many.
constexpr std::int64_t kClockRateParts = 4096;

Duration duration_in(std::span<const std::byte> bytes, std::size_t index) {
    constexpr std::int64_t kLongest = std::int64_t{1} << 60U;  // so that no sum overflows
    return Duration::ns(std::clamp(static_cast<std::int64_t>(word_in(bytes, index)), -kLongest, kLongest));
}

}  // namespace

bool Opens::on_open(Time now, PeerIndex peer, const Frame& asked) {
    const bool has_word = asked.b == protocol::topics::kFromTime || (asked.flags & protocol::topics::kOpenEpoch) != 0;
    const bool is_extended = (asked.flags & protocol::topics::kOpenExtended) != 0;
    const std::uint64_t key_set = is_extended ? word_in(asked.bytes, 2) : 0;
    if (table_.at(asked.topic) == nullptr || !offers_.may_offer(*table_.at(asked.topic), peer) ||
        (is_extended && word_in(asked.bytes, 1) != table_.at(asked.topic)->epoch) ||
        offers_.is_spent(asked.topic, peer)) {
        return asked.topic < table_.ids_used();  // for a topic that has been closed
    }
    Topic& topic = *table_.at(asked.topic);
    if ((has_word && (asked.bytes.size() < 8 || topic.journal == nullptr)) ||
        (key_set != 0 && key_sets_.find(peer, key_set) == nullptr)) {
        return false;
    }
    openers_.insert(peer);
    if (!offers_.may_subscribe(peer, topic) && !protocol::mutated("r29_open_unchecked")) {
        report_denied(topic, peer);
        node_.outbox.send(peer, {.kind = FrameKind::refuse, .topic = topic.id, .a = asked.a});
        return true;
    }
    topic.peers.declined.erase(peer);
    node_.outbox.set_barred(peer, topic.id, false);
    searches_.erase(topic, peer);
    if (asked.b == protocol::topics::kFromTime) {
        searches_.find_time(topic, peer, asked, key_set, static_cast<std::int64_t>(word_in(asked.bytes, 0)));
    } else if (is_extended && !has_word && asked.bytes.size() >= 8 * protocol::topics::kTimedOpenWords &&
               !protocol::mutated("r15_now_is_birth")) {
        open_from_now(now, topic, peer, asked, key_set);
    } else if (!searches_.defer(topic, peer, asked, key_set)) {
        starts_.open(now, topic, peer, asked, key_set);
    }
    return true;
}

/// The nodes share no clock. The subscription was made between two ages of the topic, which lie as far apart as the
/// offer and the open took to arrive. Starting at the earlier one loses nothing.
void Opens::open_from_now(Time now, Topic& topic, PeerIndex peer, Frame frame, std::uint64_t key_set) {
    const bool is_replicated = topic.settings.role == Role::replicated;
    const bool is_older = std::exchange(frame.b, protocol::topics::kFromNow) == protocol::topics::kFromNow;
    const auto known = topic.subscribers.find(peer);
    // Only a leader is sure to have offered all that is committed.
    if ((is_older && (!is_replicated || topic.replica.leader_epoch != 0)) ||
        (known != topic.subscribers.end() && known->second.serial == frame.a && !known->second.has_died)) {
        return starts_.open(now, topic, peer, frame, key_set);
    }
    const std::int64_t wall_ns = is_replicated ? wall_ns_() : 0;
    const Duration age = std::max(table_.now(now) - topic.born(), Duration());
    const Duration waited = std::max(duration_in(frame.bytes, 4), Duration());
    const Duration latest = age - waited;
    const Duration earliest = is_older ? latest : duration_in(frame.bytes, 3);
    const std::uint64_t next = topic.writer.next_number();
    const bool is_in_doubt =
        latest - earliest > kMomentKnownWithin &&
        (is_replicated || topic.early_times.first_since(earliest, next) != topic.early_times.first_since(latest, next));
    if (is_in_doubt && (frame.flags & protocol::topics::kOpenMayRepeat) != 0 && topic.phase == Topic::Phase::open &&
        !table_.is_stopping()) {
        searches_.await_repeat(topic, peer);
        return node_.outbox.send(
            peer, {.kind = FrameKind::age, .topic = topic.id, .a = frame.a, .b = static_cast<std::uint64_t>(age.ns())});
    }
    const Duration since = earliest - waited / kClockRateParts;
    if (is_replicated) {  // its messages may be much older than this replica's topic
        searches_.find_time(topic, peer, frame, key_set, wall_ns - (age - since).ns(), is_older ? next : 1);
    } else {
        starts_.open(now, topic, peer, frame, key_set, topic.early_times.first_since(since, next));
    }
}

void Opens::answer_searches(Time now) {
    searches_.take_answered([&](const Searches::Found& found) {
        Frame open = found.open;
        open.bytes = found.epoch;
        starts_.open(now, *table_.at(open.topic), found.peer, open, found.key_set, found.number);
        table_.look_at_closing();
    });
}

bool Opens::on_close(Time now, PeerIndex peer, const Frame& frame) {
    Topic* const topic = table_.at(frame.topic);
    // The subscriber of a replicated topic may be ahead of this replica.
    if (!subscribers_.on_progress(peer, frame) && (topic == nullptr || topic->settings.role == Role::plain)) {
        return false;
    }
    if (topic != nullptr) {
        remove_subscriber(now, *topic, peer);
        if ((frame.flags & protocol::topics::kCloseNoRoom) != 0) {
            node_.warn(
                fmt::format("topic '{}' is not read by '{}', because that node reads {} topics, which is its limit",
                            topic->name, node_.name_of(peer), frame.a));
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
