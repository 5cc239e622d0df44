#include "topics/publish/subscribers.hpp"

#include <algorithm>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/check.hpp"
#include "protocol/mutant.hpp"

namespace bowline::topics {

void Subscribers::list(Topic& topic, PeerIndex peer, Subscriber& subscriber) {
    if (!subscriber.blocks) {
        subscriber.hold_ends = Time::never();
    }
    if (!std::exchange(subscriber.is_listed, true)) {
        tell(Item::Kind::joined, topic, peer, subscriber);
        std::erase(cancelled_, node_.name_of(peer));
        const std::vector<std::string>& names = topic.settings.hold_for;
        for (std::size_t place = 0; subscriber.is_named && place != names.size(); ++place) {
            if (names[place] == node_.name_of(peer)) {
                topic.peers.joined_holders.insert(place);
            }
        }
        take_progress(topic, subscriber, subscriber.handled);
    }
}

void Subscribers::unlist(Time now, Topic& topic, PeerIndex peer, Subscriber& subscriber) {
    end_hold(topic, subscriber);
    table_.look_at_closing();
    if (std::exchange(subscriber.is_listed, false)) {
        tell(Item::Kind::left, topic, peer, subscriber);
        for (const PeerIndex refused : std::exchange(topic.peers.refused, {})) {
            offers_.offer(now, topic, refused);
        }
    }
}

void Subscribers::tell(Item::Kind kind, const Topic& topic, PeerIndex peer, const Subscriber& subscriber) {
    if (topic.is_served()) {
        return;  // the program does not know of it
    }
    const bool has_joined = kind == Item::Kind::joined;
    const std::uint64_t missed = kind == Item::Kind::left ? subscriber.missed.load() : 0;
    node_.items.push_back({.number = has_joined ? subscriber.handled + 1 : missed,
                           .second = has_joined ? 0 : subscriber.handled.load(),
                           .label = topic.label,
                           .peer = peer,
                           .kind = kind});
}

/// One that is far behind would only stop the publisher, so it has to catch up first.
void Subscribers::take_progress(const Topic& topic, Subscriber& subscriber, std::uint64_t handled) {
    subscriber.handled.store(handled, std::memory_order_relaxed);
    if (topic.phase == Topic::Phase::ending) [[unlikely]] {
        table_.look_at_closing();
    }
    if (!subscriber.holds && subscriber.is_named && subscriber.is_listed &&
        (handled + 1 >= topic.writer.middle_number() || protocol::mutated("r17_holds_from_afar"))) {
        set_hold(topic, subscriber, true);
    }
    if (subscriber.blocks && handled + 1 >= topic.writer.oldest_after_segment()) {
        subscriber.blocks = false;
        subscriber.hold_ends = subscriber.is_up ? Time::never() : subscriber.hold_ends;
        note_room();
    }
}

/// Progress creates nothing, so that a late word cannot bring back a subscriber that has left (R16).
bool Subscribers::on_progress(PeerIndex peer, const ProgressFrame& frame) {
    if (table_.at(frame.topic) == nullptr || frame.handled >= table_.at(frame.topic)->writer.next_number()) {
        return frame.topic < table_.ids_used() && table_.has_unreadable();  // it may be about a closed topic
    }
    Topic& topic = *table_.at(frame.topic);
    if (protocol::mutated("r16_progress_revives") && !topic.subscribers.contains(peer)) {
        list(topic, peer, topic.subscribers[peer]);
    }
    if (const auto found = topic.subscribers.find(peer);
        found != topic.subscribers.end() && found->second.serial == frame.serial) {
        found->second.missed.store(std::min(frame.missed, topic.writer.next_number() - 1), std::memory_order_relaxed);
        if (frame.handled > found->second.handled) {
            take_progress(topic, found->second, frame.handled);
        }
    }
    return true;
}

void Subscribers::on_cancelled(PeerIndex peer) {
    const std::string_view name = node_.name_of(peer);
    const auto is_read = [peer](const Topic* topic) { return topic->subscribers.contains(peer); };
    if (std::ranges::none_of(table_.topics(), is_read) && std::ranges::find(cancelled_, name) == cancelled_.end()) {
        if (cancelled_.size() == kCancelledMax) {
            cancelled_.pop_front();
        }
        cancelled_.emplace_back(name);
    }
}

/// A holder goes on holding, since it or its successor will open again where it was.
void Subscribers::on_new_stream(Time now, PeerIndex peer, bool has_restarted) {
    for (Topic* const each : table_.topics()) {
        Topic& topic = *each;
        topic.peers.refused.erase(peer);
        if (has_restarted) {
            topic.peers.denied.erase(peer);
            topic.peers.kept_out.erase(peer);
            topic.peers.declined.erase(peer);
        }
        const auto found = topic.subscribers.find(peer);
        if (found != topic.subscribers.end()) {
            found->second.key_set = 0;
            found->second.told_silence = 0;
        }
        // The subscriber of a replicated topic may have moved to another replica meanwhile.
        if ((!has_restarted && topic.settings.role == Role::plain) || found == topic.subscribers.end()) {
            continue;
        }
        if (found->second.holds && !protocol::mutated("r17_restart_unholds")) {
            found->second.has_died = true;
            found->second.is_up = false;
            tend_soon(topic);
        } else {
            unlist(now, topic, peer, found->second);
            topic.subscribers.erase(found);
        }
    }
}

void Subscribers::on_liveness(Time now, PeerIndex peer, bool is_up) {
    for (Topic* const each : table_.topics()) {
        Topic& topic = *each;
        const auto found = topic.subscribers.find(peer);
        if (found == topic.subscribers.end() || found->second.has_died) {
            continue;
        }
        Subscriber& subscriber = found->second;
        subscriber.is_up = is_up;
        if (is_up) {
            list(topic, peer, subscriber);
        } else if (subscriber.holds) {
            tend_soon(topic);
        } else {
            unlist(now, topic, peer, subscriber);
        }
    }
}

bool Subscribers::is_held(Topic& topic, std::uint64_t oldest) {
    bool is_held = false;
    for (auto& [peer, subscriber] : topic.subscribers) {
        if (subscriber.holds && subscriber.handled + 1 < oldest) {
            is_held = !protocol::mutated("r17_holder_overrun");
            if (!subscriber.blocks) {
                subscriber.blocks = true;
                tend_soon(topic);
            }
        }
    }
    return is_held;
}

void Subscribers::serve(Time now) {
    std::erase_if(held_, [&](TopicId id) { return !tend_holds(now, *table_.at(id)); });
}

void Subscribers::note_room() {
    has_room_ = true;
    if (!table_.journaled().empty()) {
        node_.agenda.raise(News::room);  // a stage or a replica may have been waiting for it
    }
}

/// A channel waits for those who hold.
void Subscribers::set_hold(const Topic& topic, Subscriber& subscriber, bool holds) {
    if (subscriber.holds.exchange(holds) != holds && subscriber.listens_as) {
        node_.outbox.cast(*subscriber.listens_as, topic.id, holds);
    }
}

void Subscribers::end_hold(const Topic& topic, Subscriber& subscriber) {
    if (subscriber.blocks.exchange(false)) {
        note_room();
    }
    set_hold(topic, subscriber, false);
    subscriber.hold_ends = Time::never();
}

/// A send has no clock, so the hold is timed from the next poll.
void Subscribers::tend_soon(Topic& topic) {
    held_.insert(topic.id);
    table_.look_soon();
}

/// Returns whether a hold is still being timed.
bool Subscribers::tend_holds(Time now, Topic& topic) {
    bool is_timed = false;
    for (auto& [peer, subscriber] : topic.subscribers) {
        if (!subscriber.holds || (!subscriber.blocks && subscriber.is_up) || protocol::mutated("r17_hold_never_ends")) {
            continue;
        }
        if (subscriber.hold_ends.is_never()) {
            subscriber.hold_ends = table_.now(now) + topic.settings.hold_limit;
        }
        if (subscriber.hold_ends > now) {
            table_.look_by(subscriber.hold_ends);
            is_timed = true;
            continue;
        }
        tell(Item::Kind::hold_expired, topic, peer, subscriber);
        subscriber.is_up ? end_hold(topic, subscriber) : unlist(now, topic, peer, subscriber);
    }
    return is_timed;
}

void Subscribers::check_invariants() const {
    BOWLINE_CHECK(std::ranges::all_of(held_, [this](TopicId id) { return table_.at(id) != nullptr; }));
    for (const Topic* const topic : table_.topics()) {
        for (const auto& [peer, subscriber] : topic->subscribers) {
            BOWLINE_CHECK(subscriber.handled < topic->writer.next_number());
            BOWLINE_CHECK(!subscriber.holds || subscriber.is_listed);
            BOWLINE_CHECK(!subscriber.blocks || (subscriber.holds && held_.contains(topic->id)));
        }
    }
}

}  // namespace bowline::topics
