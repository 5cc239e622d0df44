#include "topics/publish/starts.hpp"

#include <algorithm>
#include <array>
#include <cstddef>
#include <memory>
#include <memory_resource>
#include <span>
#include <utility>
#include <vector>

#include <fmt/core.h>

#include "protocol/mutant.hpp"

namespace bowline::topics {

namespace {

/// What a cursor reads beside its log.
struct CursorMemory {
    std::pmr::vector<std::uint64_t> scratch;
    std::shared_ptr<const dataplane::topics::KeySet> keys;
};

/// Turns what an opening asks of a journal into a number. Returns whether the subscriber is rewound.
bool place_in_journal(const Topic& topic, OpenFrame& open) {
    if (open.from == protocol::topics::kFromBirth) {
        open.from = topic.journal->first;
    }
    if (open.from == protocol::topics::kFromNow || open.from == protocol::topics::kFromFirst) {
        return false;
    }
    std::uint64_t end = topic.writer.next_number();
    if (open.from_epoch) {
        const std::vector<JournalLink::Epoch>& epochs = topic.journal->epochs;
        auto known = std::ranges::find(epochs, *open.from_epoch, &JournalLink::Epoch::epoch);
        if (known == epochs.end() || protocol::mutated("r23_old_epoch_from_one")) {
            // The journal was replaced, or restored from before that epoch. Any of its messages may be another one.
            return std::exchange(open.from, 1U) > 1;
        }
        while (++known != epochs.end()) {
            end = protocol::mutated("r23_only_last_epoch") ? known->first : std::min(end, known->first);  // R23
        }
    }
    if (open.from <= end || protocol::mutated("r23_position_trusted")) {
        return false;
    }
    open.from = end;
    return true;
}

/// A snapshot goes by rising number, so the restored keys cannot follow later. One that begins behind them needs none.
bool needs_restored_keys(const Topic& topic, const OpenFrame& open) {
    return topic.replica.is_restoring && open.wants_latest &&
           (open.from < topic.journal->first || open.from == protocol::topics::kFromFirst) &&
           !protocol::mutated("r48_snapshot_too_early");
}

dataplane::topics::Reading reading_for(Topic& topic, const OpenFrame& open, std::uint64_t now_at) {
    const bool wants_latest = open.wants_latest;
    const std::uint64_t next = topic.writer.next_number();
    const std::uint64_t keyed =
        wants_latest && !protocol::mutated("r18_joins_without_keys") ? topic.writer.oldest_keyed() : next;
    const bool wants_replay = topic.journal != nullptr && open.wants_replay;
    if (open.from == protocol::topics::kFromNow) {
        const std::uint64_t live = std::min(now_at, next);
        return {.first = std::min(keyed, live),
                .wants_latest = wants_latest,
                .snapshot_end = keyed < live ? live : 0,
                .wants_replay = wants_replay};
    }
    const std::uint64_t oldest =
        std::min({keyed, topic.writer.view().oldest_number(),
                  wants_replay && !protocol::mutated("r22_first_is_in_memory") ? topic.journal->oldest.load() : next});
    const std::uint64_t first = open.from == protocol::topics::kFromFirst ? oldest : open.from;
    return {.first = std::min(first, next), .wants_latest = wants_latest, .wants_replay = wants_replay};
}

}  // namespace

void Starts::open(Time now, Topic& topic, PeerIndex peer, OpenFrame frame, std::uint64_t now_at) {
    const OpenFrame asked = frame;
    const bool is_rewound = topic.journal != nullptr && place_in_journal(topic, frame);
    if (needs_restored_keys(topic, frame)) {
        return searches_.await_keys(peer, asked, std::min(now_at, topic.writer.next_number()));
    }
    auto found = topic.subscribers.find(peer);
    const bool succeeds_holder = found != topic.subscribers.end() && found->second.has_died && found->second.holds;
    if (found != topic.subscribers.end() && (found->second.serial != frame.serial || found->second.has_died)) {
        subscribers_.unlist(now, topic, peer, found->second);
        topic.subscribers.erase(found);
        found = topic.subscribers.end();
    }
    dataplane::topics::Reading reading = reading_for(topic, frame, now_at);
    if (found == topic.subscribers.end()) {
        const auto is_listed = [](const auto& entry) { return entry.second.is_listed; };
        if (topic.subscribers.size() >= topic.settings.subscribers_max &&
            std::ranges::count_if(topic.subscribers, is_listed) >= topic.settings.subscribers_max) {
            topic.peers.refused.insert(peer);
            if (!protocol::mutated("r32_refused_end_once")) {
                topic.peers.kept_out.insert(peer);
            }
            node_.outbox.send(peer, RefuseFrame{.topic = topic.id,
                                                .serial = frame.serial,
                                                .subscribers_max = topic.settings.subscribers_max});
            node_.warn(fmt::format(
                "topic '{}' refuses '{}' until a subscriber leaves, because it has {}, which is its subscribers_max",
                topic.name, node_.name_of(peer), topic.settings.subscribers_max));
            return;
        }
        found = topic.subscribers.try_emplace(peer).first;
        found->second.serial = frame.serial;
        found->second.reading = reading;
        found->second.handled = reading.first - 1;
        found->second.holds = succeeds_holder && reading.first >= topic.writer.view().oldest_number();
        found->second.is_named =
            topic.settings.hold_for_all || protocol::mutated("r17_anybody_holds") ||
            std::ranges::find(topic.settings.hold_for, node_.name_of(peer)) != topic.settings.hold_for.end();
    } else if (frame.from == protocol::topics::kFromNow || frame.from == protocol::topics::kFromFirst) {
        reading = found->second.reading;  // it has not heard the answer, but the application has
    }
    topic.peers.kept_out.erase(peer);
    Subscriber& subscriber = found->second;
    subscriber.shares_log = frame.shares_log;
    subscriber.listens_as.reset();
    subscriber.is_up = true;
    subscribers_.list(topic, peer, subscriber);
    subscribers_.take_progress(topic, subscriber, subscriber.handled);
    const KeySets::Set* const keys = key_sets_.find(peer, subscriber.key_set = frame.key_set);
    const bool is_prompt = subscriber.is_named || table_.is_stopping() || topic.phase != Topic::Phase::open;
    if (frame.wants_epochs && topic.journal != nullptr) {
        send_epochs(topic, peer, frame.serial);
    }
    node_.outbox.send(peer, StartFrame{.topic = topic.id,
                                       .serial = frame.serial,
                                       .first = reading.first,
                                       .snapshot_end = reading.snapshot_end,
                                       .keys_version = keys != nullptr ? std::optional(keys->version) : std::nullopt,
                                       .is_prompt = is_prompt,
                                       .is_rewound = is_rewound,
                                       .has_slotless_keys = topic.replica.has_slotless_keys});
    if (subscriber.shares_log) {
        return node_.outbox.halt(peer, topic.id);
    }
    // The channel has every message, so its subscribers filter for themselves, also while the stream serves them.
    const bool may_cast = frame.can_multicast && !topic.is_served() && open_channel(topic, peer);
    run_cursor(topic, peer, reading, may_cast ? nullptr : keys);
    if (may_cast) {
        offer_channel(topic, peer, subscriber);
    }
}

/// A subscriber passes over what its new cursor repeats. One that shares the log gives that up by itself.
void Starts::allow_stamps(Topic& topic) {
    if (topic.writer.view().may_have_stamps()) {
        return;
    }
    topic.writer.allow_stamps();
    for (auto& [peer, subscriber] : topic.subscribers) {
        if (offers_.greeted().contains(peer) && !node_.outbox.knows_symbols(peer) && !subscriber.shares_log &&
            !subscriber.has_died) {
            dataplane::topics::Reading reading = subscriber.reading;
            reading.first = subscriber.handled + 1;
            if (std::exchange(subscriber.listens_as, std::nullopt)) {
                node_.outbox.halt(peer, topic.id);
                node_.outbox.send(peer, UncastFrame{.topic = topic.id});
            }
            run_cursor(topic, peer, reading, nullptr);
        }
    }
}

void Starts::send_epochs(const Topic& topic, PeerIndex peer, std::uint64_t serial) {
    const std::size_t most = protocol::mutated("r23_epoch_list_cut") ? 1 : protocol::topics::kEpochListMax;
    const auto epochs = std::span(topic.journal->epochs).last(std::min(topic.journal->epochs.size(), most));
    for (std::size_t sent = 0; sent < epochs.size(); sent += EpochsFrame::kEntriesMax) {
        std::array<std::uint64_t, 2 * EpochsFrame::kEntriesMax> words{};
        std::size_t count = 0;
        for (std::size_t index = sent; index < epochs.size() && count < words.size(); ++index) {
            words[count++] = epochs[index].epoch;
            words[count++] = epochs[index].first;
        }
        node_.outbox.send(
            peer,
            EpochsFrame{.topic = topic.id, .serial = serial, .offset = sent, .entries = Words(words).first(count)});
    }
}

void Starts::run_cursor(const Topic& topic, PeerIndex peer, dataplane::topics::Reading reading,
                        const KeySets::Set* keys) {
    std::shared_ptr<CursorMemory> memory;
    if (reading.wants_latest || keys != nullptr) {
        const std::size_t words = reading.wants_latest ? dataplane::topics::scratch_words_for(topic.settings.shape) : 0;
        memory = std::allocate_shared<CursorMemory>(
            std::pmr::polymorphic_allocator<>(node_.memory),
            CursorMemory{std::pmr::vector<std::uint64_t>(words, node_.memory), keys != nullptr ? keys->keys : nullptr});
        reading.scratch = memory->scratch;
        reading.keys = memory->keys.get();
    }
    if (reading.wants_replay) {
        reading.replay = &topic.journal->reader(peer, node_.memory).queue;
    }
    // An earlier process may have written timestamps into the journal.
    reading.strips_stamps =
        !node_.outbox.knows_symbols(peer) && (topic.writer.view().may_have_stamps() || topic.journal != nullptr);
    node_.outbox.run(peer, topic.id, topic.serial(), topic.writer.view(), reading, std::move(memory));
}

/// Without memory for the channel, the subscriber simply stays on its stream.
bool Starts::open_channel(const Topic& topic, PeerIndex peer) {
    dataplane::multicast::MulticastContext* const context = node_.outbox.multicast_context();
    const bool may_open =
        context != nullptr && peer != node_.self() &&
        (!topic.writer.view().may_have_stamps() || node_.outbox.knows_symbols(peer)) &&
        (offers_.may_multicast(node_.guard.rules(), topic) || protocol::mutated("r29_restricted_is_cast"));
    return may_open && context->open_channel(topic.id, topic.name, topic.writer.view());
}

void Starts::offer_channel(const Topic& topic, PeerIndex peer, Subscriber& subscriber) {
    subscriber.listens_as = peer;
    node_.outbox.cast(peer, topic.id, subscriber.holds);
    node_.outbox.send(peer, SourceFrame{.topic = topic.id,
                                        .source = node_.outbox.multicast_context()->setup.source,
                                        .history_bytes = topic.settings.shape.history_bytes});
}

}  // namespace bowline::topics
