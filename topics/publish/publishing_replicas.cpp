// Part of Publishing: what a replica needs of its topics (R39).
#include <algorithm>
#include <utility>

#include "protocol/mutant.hpp"
#include "topics/common/frame_words.hpp"
#include "topics/publish/publishing.hpp"

namespace bowline::topics {

bool Publishing::begin_segment(Topic& topic) {
    if (*topic.taken < topic.writer.oldest_after_segment() - 1) {
        return false;
    }
    topic.writer.begin_segment();
    return true;
}

/// A released node would take each replica for another publisher.
bool Publishing::may_offer(const Topic& topic, PeerIndex peer) const {
    return topic.settings.role == Role::plain ||
           (topic.settings.role == Role::replicated && !topic.is_withheld && outbox_.knows_replicas(peer));
}

void Publishing::announce(protocol::Time now, Topic& topic, std::uint64_t leader_epoch) {
    const bool was_withheld = std::exchange(topic.is_withheld, false);
    topic.leader_epoch = leader_epoch;
    for (const auto& [peer, greeting] : greeted_) {
        if (!is_introduced(topic, peer)) {
            continue;
        }
        if (was_withheld) {
            introduce(now, topic, peer);
        } else if (may_offer(topic, peer) && may_subscribe(peer, topic.name)) {
            outbox_.send(
                peer,
                {.kind = protocol::topics::FrameKind::lead, .topic = topic.id, .a = topic.epoch, .b = leader_epoch});
        }
    }
}

void Publishing::ask(Topic& topic, PeerIndex peer) {
    outbox_.send(peer, {.kind = protocol::topics::FrameKind::ask, .topic = topic.id, .a = topic.writer.next_number()});
    if (topic.settings.role == Role::replicated && outbox_.has_said(peer, protocol::topics::kHelloAnswersAsk) &&
        !protocol::mutated(protocol::Mutant::r39_last_replica_leaves)) {
        topic.unaware.insert(peer);
    }
}

bool Publishing::defer(const Topic& topic, PeerIndex peer, const protocol::topics::Frame& open, std::uint64_t key_set) {
    if (topic.settings.role != Role::replicated || open.b >= protocol::topics::kNumberLimit ||
        protocol::mutated(protocol::Mutant::r39_ahead_is_rewound)) {
        return false;
    }
    std::uint64_t first = open.b;
    if ((open.flags & protocol::topics::kOpenEpoch) != 0) {
        const std::vector<JournalLink::Epoch>& epochs = topic.journal->epochs;
        auto known = std::ranges::find(epochs, word_in(open.bytes, 0), &JournalLink::Epoch::epoch);
        if (known == epochs.end()) {
            return false;
        }
        while (++known != epochs.end()) {
            first = std::min(first, known->first);
        }
    }
    if (first <= topic.writer.next_number()) {
        return false;
    }
    const auto flags = static_cast<std::uint8_t>(open.flags & ~protocol::topics::kOpenEpoch);
    searches_[{peer, topic.id}] = {
        {.kind = open.kind, .flags = flags, .topic = open.topic, .a = open.a, .b = first}, nullptr, key_set};
    return true;
}

}  // namespace bowline::topics
