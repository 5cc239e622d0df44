#include "topics/publish/key_sets.hpp"

#include <algorithm>
#include <cstddef>
#include <memory_resource>
#include <optional>
#include <span>
#include <string_view>
#include <utility>

#include "protocol/check.hpp"
#include "protocol/mutant.hpp"

namespace bowline::topics {

bool KeySets::on_keys(PeerIndex peer, const KeysFrame& frame) {
    PeerKeys& sets = by_peer_[peer];
    if (frame.action == KeyAction::drop_set) {
        sets.erase(frame.set);  // a cursor keeps its set for as long as it needs it
        return true;
    }
    if (!frame.is_valid() || (sets.size() == kSubscriptionsMax && !sets.contains(frame.set))) {
        return false;
    }
    Set& set = sets[frame.set];
    if (set.keys == nullptr) {
        set.keys = std::allocate_shared<dataplane::topics::KeySet>(std::pmr::polymorphic_allocator<>(node_.memory),
                                                                   node_.memory);
    }
    const std::size_t count = frame.keys.size();
    if (frame.action == KeyAction::remove) {
        for (std::size_t index = 0; index != count; ++index) {
            set.keys->erase(frame.keys[index]);
        }
        return true;
    }
    std::size_t total = 0;
    std::ranges::for_each(sets, [&total](const auto& entry) { total += entry.second.keys->size(); });
    // A subscriber sends its changes in order, but a set that is new to this node in its present state.
    const std::size_t room = 2 * std::size_t{protocol::topics::kKeysMax} - total;
    if (count > room) {
        return false;
    }
    node_.outbox.keep_for_worker(
        peer, set.keys->reserve(frame.is_last ? count : std::clamp<std::uint64_t>(frame.keys_left, count, room)));
    for (std::size_t index = 0; index != count; ++index) {
        set.keys->insert(frame.keys[index]);
    }
    if (frame.is_last) {
        set.version = frame.version;
        for (const Topic* const topic : table_.topics()) {
            if (const auto found = topic->subscribers.find(peer);
                found != topic->subscribers.end() && found->second.key_set == frame.set) {
                node_.outbox.mark(peer, KeysAppliedFrame{.topic = topic->id, .version = set.version});
            }
        }
    }
    return true;
}

const KeySets::Set* KeySets::find(PeerIndex peer, std::uint64_t id) const {
    const auto sets = by_peer_.find(peer);
    return sets != by_peer_.end() && sets->second.contains(id) ? &sets->second.at(id) : nullptr;
}

void KeySets::on_new_stream(PeerIndex peer) {
    by_peer_.erase(peer);
    std::erase_if(deferred_, [peer](const auto& entry) { return entry.first.second == peer; });
}

/// A subscriber waits only for the answers to its latest two requests, which have up to 17 frames together.
void KeySets::defer(PeerIndex peer, const ValueRequestFrame& frame) {
    constexpr std::size_t kFramesMax = 64;
    std::pmr::list<Request>& requests = deferred_[{frame.topic, peer}];
    const std::span<const std::byte> keys = frame.keys.bytes();
    requests.push_back({frame, std::pmr::vector<std::byte>(keys.begin(), keys.end(), node_.memory)});
    requests.back().frame.keys = Words(requests.back().keys);
    if (requests.size() > kFramesMax) {
        requests.pop_front();
    }
}

void KeySets::answer_deferred(TopicId topic) {
    for (auto it = deferred_.lower_bound({topic, 0}); it != deferred_.end() && it->first.first == topic;
         it = deferred_.erase(it)) {
        for (const Request& request : it->second) {
            on_value_request(it->first.second, request.frame);
        }
    }
}

/// This thread writes the slots, so it reads them without a race. Only a subscriber gets an answer (R29).
bool KeySets::on_value_request(PeerIndex peer, const ValueRequestFrame& frame) {
    if (!frame.is_valid()) {
        return false;
    }
    Topic* const topic = table_.at(frame.topic);
    if (topic == nullptr || !topic->subscribers.contains(peer) || topic->subscribers.at(peer).has_died) {
        return true;
    }
    if (topic->replica.is_restoring && !protocol::mutated("r48_values_too_early")) {
        defer(peer, frame);
        return true;
    }
    const dataplane::topics::LogView& log = topic->writer.view();
    Subscriber& subscriber = topic->subscribers.at(peer);
    if (frame.keys.empty()) {  // about all keys
        subscriber.values_end = topic->writer.next_number();
        subscriber.lacks_values = topic->may_lack_values();
    }
    for (std::size_t index = 0; index != frame.keys.size(); ++index) {
        const std::optional<std::uint32_t> slot = topic->writer.find_slot(frame.keys[index]);
        if (!slot) {
            subscriber.lacks_values = subscriber.lacks_values || topic->may_lack_values();
            continue;
        }
        if (log.number_in(*slot) >= frame.before) {
            subscriber.values_end = std::max(subscriber.values_end, log.number_in(*slot) + 1);
            continue;
        }
        const std::span<const std::byte> record(log.slot(*slot), protocol::topics::word_of(log.slot(*slot)).size());
        for (std::size_t offset = 0; offset < record.size(); offset += protocol::topics::kBodyBytesMax) {
            node_.outbox.send(
                peer, ValueFrame{.topic = topic->id,
                                 .number = log.number_in(*slot),
                                 .record_size = static_cast<std::uint32_t>(record.size()),
                                 .offset = static_cast<std::uint32_t>(offset),
                                 .bytes = record.subspan(
                                     offset, std::min(record.size() - offset, protocol::topics::kBodyBytesMax))});
        }
    }
    if (frame.is_last) {
        node_.outbox.send(peer, ValuesEndFrame{.topic = topic->id,
                                               .token = frame.token,
                                               .end = std::exchange(subscriber.values_end, 1U),
                                               .is_uncertain = std::exchange(subscriber.lacks_values, false)});
    }
    return true;
}

void KeySets::check_invariants() const {
    for (const auto& [peer, sets] : by_peer_) {
        BOWLINE_CHECK(sets.size() <= kSubscriptionsMax && !sets.contains(0));
    }
}

}  // namespace bowline::topics
