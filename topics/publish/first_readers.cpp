#include "topics/publish/first_readers.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

#include "protocol/mutant.hpp"

namespace bowline::topics {

void FirstReaders::begin_stop() {
    for (const Topic* const topic : table_.topics()) {
        if (topic->settings.role == Role::plain && topic->phase == Topic::Phase::open &&
            topic->front().writer.next_number() != (topic->journal != nullptr ? topic->journal->first : 1) &&
            topic->subscribers.size() == topic->subscribers.count(node_.self())) {
            asked_.try_emplace(topic->id);
            table_.look_soon();
        }
    }
}

void FirstReaders::begin_send(const Topic& topic) {
    if (topic.settings.role == Role::plain) {
        is_for_send_ = true;
        asked_.try_emplace(topic.id);
        table_.look_soon();
    }
}

void FirstReaders::end_send() {
    for (const auto& [id, peers] : std::exchange(asked_, {})) {
        if (Topic* const topic = table_.at(id); topic != nullptr && topic->phase == Topic::Phase::open) {
            topic->peers.unaware.clear();
        }
    }
    is_for_send_ = false;
}

void FirstReaders::serve(Time now) {
    constexpr Duration kLookAgain = Duration::ms(1);  // no news tells that a peer will not appear
    if (asked_.empty()) {
        return;
    }
    const bool any_lacks_hello = lacks_hello(false);
    const bool user_lacks_hello = lacks_hello(true);
    for (auto entry = asked_.begin(); entry != asked_.end();) {
        Topic* const topic = table_.at(entry->first);
        const bool is_open = topic != nullptr && topic->phase == Topic::Phase::open;  // otherwise the Closer waits
        const bool is_young = is_open && !is_for_send_ && now < topic->born() + kHelloTime;
        const bool awaits_hello =
            (is_young ? any_lacks_hello : user_lacks_hello) && !protocol::mutated("r32_stops_before_hello");
        const bool waits = is_open && (is_for_send_ || now < table_.hellos_due(topic->born())) &&
                           (ask_peers(*topic, entry->second) || awaits_hello || awaits_return());
        if (is_open && !waits) {
            topic->peers.unaware.clear();  // a release up to 0.5.0 never answers
        }
        entry = waits ? std::next(entry) : asked_.erase(entry);
    }
    table_.look_by(asked_.empty() ? Time::never() : now + kLookAgain);
}

bool FirstReaders::lacks_hello(bool uses_topics) const {
    for (PeerIndex peer = 0; peer != node_.self(); ++peer) {
        if (!offers_.greeted().contains(peer) && !(uses_topics && node_.shared.uses_no_topics(peer)) &&
            (node_.outbox.generation(peer) != 0 ? offers_.is_up(peer) : may_appear_(peer))) {
            return true;
        }
    }
    return false;
}

/// An inline node that reads no packets for long takes its peers for silent.
bool FirstReaders::awaits_return() const {
    const auto is_silent = [this](const auto& entry) {
        const PeerIndex peer = entry.first;
        return peer != node_.self() && !offers_.is_up(peer) && !node_.shared.mailbox(peer)->state().has_stopped;
    };
    return is_for_send_ && node_.shared.is_inline && std::ranges::any_of(offers_.greeted(), is_silent);
}

bool FirstReaders::ask_peers(Topic& topic, std::pmr::set<PeerIndex>& asked) {
    bool lacks_answer = false;
    for (const auto& [peer, greeting] : offers_.greeted()) {
        if (peer == node_.self() || !offers_.is_up(peer) || !offers_.may_subscribe(peer, topic) ||
            (is_for_send_ && !node_.outbox.has_said(peer, protocol::topics::kHelloInquiries))) {
            continue;
        }
        if (offers_.is_introduced(topic, peer) && asked.insert(peer).second) {
            topic.peers.unaware.insert(peer);
            node_.outbox.send(peer, AskFrame{.topic = topic.id,
                                             .end = topic.writer.next_number(),
                                             .wants_answer = true,
                                             .goes_on = is_for_send_});
        }
        lacks_answer = lacks_answer || !asked.contains(peer) ||
                       (topic.peers.unaware.contains(peer) && (is_for_send_ || !topic.subscribers.contains(peer)));
    }
    return lacks_answer && !protocol::mutated("r32_stops_before_open");
}

}  // namespace bowline::topics
