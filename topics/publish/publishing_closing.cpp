// Part of Publishing: closing a topic, and freeing its number (R32).
#include <algorithm>
#include <span>
#include <utility>

#include <fmt/format.h>

#include "protocol/mutant.hpp"
#include "topics/common/frame_words.hpp"
#include "topics/publish/publishing.hpp"

namespace bowline::topics {

using protocol::Time;
using protocol::topics::FrameKind;

namespace {

/// A peer that uses no topics never says hello, so the wait for one needs a limit.
constexpr protocol::Duration kHelloTime = protocol::Duration::ms(1000);

}  // namespace

void Publishing::close(Topic& topic) {
    if (topic.phase == Topic::Phase::open) {
        topic.phase = Topic::Phase::draining;
        topic.front().is_sealed = true;
        topic.last = topic.front().writer.next_number() - 1;
        topic.front().writer.end_segment();  // so that the next send looks at that
        closing_.push_back(&topic);
        deadline_ = Time();
    }
}

/// A release up to 0.3.0 has no frame for this. It is asked for its progress, as at a stop.
void Publishing::tell_end(Topic& topic, PeerIndex peer) {
    const std::uint64_t end = topic.writer.next_number();
    if (outbox_.knows_symbols(peer)) {
        topic.unaware.insert(peer);
        outbox_.send(peer, {.kind = FrameKind::end, .topic = topic.id, .a = topic.epoch, .b = end});
    } else if (topic.subscribers.contains(peer)) {
        outbox_.send(peer, {.kind = FrameKind::ask, .topic = topic.id, .a = end});
    }
}

bool Publishing::on_end_ack(PeerIndex peer, const protocol::topics::Frame& frame) {
    if ((frame.flags & protocol::topics::kEndGone) != 0) {
        if (const auto found = unheard_ends_.find({peer, frame.topic});
            found != unheard_ends_.end() && found->second.frame.a == frame.a) {
            unheard_ends_.erase(found);
        }
    } else if (Topic* const topic = at(frame.topic); topic != nullptr && topic->epoch == frame.a) {
        topic->unaware.erase(peer);
        deadline_ = Time();
    }
    return true;
}

void Publishing::send_gone(PeerIndex peer, const LastEnd& end) {
    outbox_.send(peer, end.frame, FrameWords(std::span(&end.first, 1)).bytes());
}

void Publishing::repeat_ends(PeerIndex peer) {
    for (auto end = unheard_ends_.lower_bound({peer, 0}); end != unheard_ends_.end() && end->first.first == peer;) {
        if (outbox_.knows_symbols(peer) && !protocol::mutated(protocol::Mutant::r32_end_sent_once)) {
            send_gone(peer, (end++)->second);
        } else {
            end = unheard_ends_.erase(end);
        }
    }
}

/// The streams begin with the node's first topic, and this thread learns of each one only later.
Time Publishing::hellos_due(const Topic& topic) const {
    if (protocol::mutated(protocol::Mutant::r32_gone_before_hello)) {
        return {};
    }
    for (PeerIndex peer = 0; peer != outbox_.self(); ++peer) {
        if (outbox_.generation(peer) != 0 && !greeted_.contains(peer) && !down_.contains(peer)) {
            return topic.born + kHelloTime;
        }
    }
    return made_.front().born + kHelloTime;
}

/// A peer acknowledges the end only after its open, so one that has subscribed in time is not left out.
bool Publishing::is_read_to_end(const Topic& topic) const {
    const auto is_up = [this](PeerIndex peer) { return !down_.contains(peer); };
    return std::ranges::none_of(topic.unaware, is_up) &&
           std::ranges::none_of(
               greeted_, [&](const auto& entry) { return entry.second.offered <= topic.id && is_up(entry.first); }) &&
           std::ranges::none_of(
               searches_,
               [&](const auto& entry) { return entry.first.second == topic.id && is_up(entry.first.first); }) &&
           std::ranges::none_of(topic.subscribers, [&](const auto& entry) {
               return entry.second.is_listed && entry.second.handled + 1 < topic.writer.next_number();
           });
}

void Publishing::tell_gone(Time now, Topic& topic) {
    const protocol::topics::Frame gone{.kind = FrameKind::end,
                                       .flags = protocol::topics::kEndGone,
                                       .topic = topic.id,
                                       .a = topic.epoch,
                                       .b = topic.writer.next_number()};
    const LastEnd last_end{gone, topic.journal != nullptr ? topic.journal->first : 1};
    topic.refused.clear();
    std::erase_if(searches_, [&](const auto& entry) { return entry.first.second == topic.id; });
    for (auto& [peer, subscriber] : topic.subscribers) {
        if (subscriber.holds && subscriber.handled + 1 < gone.b) {
            tell(Item::Kind::hold_expired, topic, peer, subscriber);
        }
        unlist(now, topic, peer, subscriber);
        outbox_.halt(peer, topic.id);
        if (greeted_.contains(peer) && !outbox_.knows_symbols(peer)) {
            outbox_.send(peer, {.kind = FrameKind::records, .topic = topic.id, .a = gone.b});  // a gap for the rest
            warn_of_old_peer(topic, peer, "it is not told that the topic is closed, and will not read that name again");
        } else if (!subscriber.has_died) {
            unheard_ends_[{peer, topic.id}] = last_end;
        }
    }
    for (auto& [peer, greeting] : greeted_) {
        if (!may_offer(topic, peer)) {
            continue;
        }
        const bool has_heard_of_it = greeting.offered > topic.id && may_subscribe(peer, topic.name);
        if (!outbox_.knows_symbols(peer)) {
            greeting.spent[topic.id] = greeting.spent[topic.id] || greeting.offered > topic.id;
        } else if (has_heard_of_it || topic.subscribers.contains(peer) || topic.denied.contains(peer)) {
            send_gone(peer, last_end);
        }
    }
    topic.subscribers.clear();
    topic.unaware.clear();
    topic.denied.clear();
    topic.declined.clear();
    held_.erase(topic.id);
    std::erase(topics_, &topic);
    slots_[topic.id] = nullptr;
}

void Publishing::warn_of_old_peer(const Topic& topic, PeerIndex peer, const char* what) const {
    if (guard_.hooks.log) {
        guard_.hooks.log(protocol::LogLevel::warning,
                         fmt::format("topic '{}': '{}' runs Bowline 0.3.0, so {}; upgrade or restart that node",
                                     topic.name, name_of_(peer), what));
    }
}

/// Returns whether the topic has been freed.
bool Publishing::continue_closing(Time now, Topic& topic) {
    using Phase = Topic::Phase;
    JournalLink* const journal = topic.journal;
    if (topic.phase == Phase::draining) {
        const bool has_failed = journal != nullptr && journal->state == JournalLink::State::failed;
        if (topic.writer.next_number() !=
            (has_failed && topic.stage != nullptr ? journal->synced + 1 : topic.front().writer.next_number())) {
            return false;  // the journal has news when it has synced more
        }
        if (topic.settings.role == Role::submissions && *topic.taken + 1 != topic.writer.next_number()) {
            return false;
        }
        topic.phase = Phase::ending;
        topic.gone_at = clock_.now(now) + topic.settings.hold_limit;
        retire(topic);
        for (const auto& [peer, greeting] : greeted_) {
            if (topic.settings.role == Role::plain && is_introduced(topic, peer) && may_subscribe(peer, topic.name) &&
                !greeting.spent[topic.id]) {
                tell_end(topic, peer);
            }
        }
    }
    if (topic.phase == Phase::ending) {
        const Time gone_at = is_read_to_end(topic) ? earlier(hellos_due(topic), topic.gone_at) : topic.gone_at;
        if (topic.settings.role == Role::plain && now < gone_at &&
            !protocol::mutated(protocol::Mutant::r32_waits_for_nobody)) {
            deadline_ = earlier(deadline_, gone_at);
            return false;
        }
        topic.phase = Phase::gone;
        tell_gone(now, topic);
        if (journal != nullptr) {
            journal->is_ending = true;
            bells_.is_awaited = true;
            hooks.wake_journal();
        }
    }
    if (journal != nullptr && journal->threads != 0) {
        return false;
    }
    if (journal != nullptr) {
        pass_journal_events(topic);
        std::erase(journaled_, &topic);
    }
    hooks.release(topic);
    topic.early_times.release();
    topic.phase = Phase::closed;
    free_ids_.push_back(topic.id);
    if (topic.settings.role == Role::plain || topic.settings.role == Role::submissions) {
        items_.push_back(
            {.second = topic.last, .label = topic.label, .peer = outbox_.self(), .kind = Item::Kind::closed});
    }
    return true;
}

}  // namespace bowline::topics
