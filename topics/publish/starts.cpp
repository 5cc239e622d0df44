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
#include "topics/common/frame_words.hpp"

namespace bowline::topics {

namespace {

/// What a cursor reads beside its log.
struct CursorMemory {
    std::pmr::vector<std::uint64_t> scratch;
    std::shared_ptr<const dataplane::topics::KeySet> keys;
};

/// Turns what an opening asks of a journal into a number. Returns the flags that this adds to the start.
std::uint8_t place_in_journal(const Topic& topic, Frame& open) {
    if (open.b == protocol::topics::kFromBirth) {
        open.b = topic.journal->first;
    }
    if (open.b == protocol::topics::kFromNow || open.b == protocol::topics::kFromFirst) {
        return 0;
    }
    std::uint64_t end = topic.writer.next_number();
    if ((open.flags & protocol::topics::kOpenEpoch) != 0) {
        const std::vector<JournalLink::Epoch>& epochs = topic.journal->epochs;
        auto known =
            std::ranges::find(epochs, protocol::wire::load_le64(open.bytes.data()), &JournalLink::Epoch::epoch);
        if (known == epochs.end() || protocol::mutated("r23_old_epoch_from_one")) {
            // The journal was replaced, or restored from before that epoch. Any of its messages may be another one.
            return std::exchange(open.b, 1U) > 1 ? protocol::topics::kStartRewound : 0;
        }
        while (++known != epochs.end()) {
            end = protocol::mutated("r23_only_last_epoch") ? known->first : std::min(end, known->first);  // R23
        }
    }
    if (open.b <= end || protocol::mutated("r23_position_trusted")) {
        return 0;
    }
    open.b = end;
    return protocol::topics::kStartRewound;
}

/// A snapshot goes by rising number, so the restored keys cannot follow later. One that begins behind them needs none.
bool needs_restored_keys(const Topic& topic, const Frame& open) {
    return topic.replica.is_restoring && (open.flags & protocol::topics::kOpenLatest) != 0 &&
           (open.b < topic.journal->first || open.b == protocol::topics::kFromFirst) &&
           !protocol::mutated("r48_snapshot_too_early");
}

dataplane::topics::Reading reading_for(const Topic& topic, const Frame& open, std::uint64_t now_at) {
    const bool wants_latest = (open.flags & protocol::topics::kOpenLatest) != 0;
    const std::uint64_t next = topic.writer.next_number();
    const std::uint64_t keyed =
        wants_latest && !protocol::mutated("r18_joins_without_keys") ? topic.writer.oldest_keyed() : next;
    const bool wants_replay = topic.journal != nullptr && (open.flags & protocol::topics::kOpenReplay) != 0;
    if (open.b == protocol::topics::kFromNow) {
        const std::uint64_t live = std::min(now_at, next);
        return {.first = std::min(keyed, live),
                .wants_latest = wants_latest,
                .snapshot_end = keyed < live ? live : 0,
                .wants_replay = wants_replay};
    }
    const std::uint64_t oldest =
        std::min({keyed, topic.writer.view().oldest_number(),
                  wants_replay && !protocol::mutated("r22_first_is_in_memory") ? topic.journal->oldest.load() : next});
    const std::uint64_t first = open.b == protocol::topics::kFromFirst ? oldest : open.b;
    return {.first = std::min(first, next), .wants_latest = wants_latest, .wants_replay = wants_replay};
}

}  // namespace

void Starts::open(Time now, Topic& topic, PeerIndex peer, Frame frame, std::uint64_t key_set, std::uint64_t now_at) {
    const Frame asked = frame;
    const std::uint8_t rewound = topic.journal != nullptr ? place_in_journal(topic, frame) : 0;
    if (needs_restored_keys(topic, frame)) {
        return searches_.await_keys(peer, asked, key_set, std::min(now_at, topic.writer.next_number()));
    }
    auto found = topic.subscribers.find(peer);
    const bool succeeds_holder = found != topic.subscribers.end() && found->second.has_died && found->second.holds;
    if (found != topic.subscribers.end() && (found->second.serial != frame.a || found->second.has_died)) {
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
            node_.outbox.send(
                peer,
                {.kind = FrameKind::refuse, .topic = topic.id, .a = frame.a, .b = topic.settings.subscribers_max});
            node_.warn(fmt::format(
                "topic '{}' refuses '{}' until a subscriber leaves, because it has {}, which is its subscribers_max",
                topic.name, node_.name_of(peer), topic.settings.subscribers_max));
            return;
        }
        found = topic.subscribers.try_emplace(peer).first;
        found->second.serial = frame.a;
        found->second.reading = reading;
        found->second.handled = reading.first - 1;
        found->second.holds = succeeds_holder && reading.first >= topic.writer.view().oldest_number();
        found->second.is_named =
            topic.settings.hold_for_all || protocol::mutated("r17_anybody_holds") ||
            std::ranges::find(topic.settings.hold_for, node_.name_of(peer)) != topic.settings.hold_for.end();
    } else if (frame.b == protocol::topics::kFromNow || frame.b == protocol::topics::kFromFirst) {
        reading = found->second.reading;  // it has not heard the answer, but the application has
    }
    topic.peers.kept_out.erase(peer);
    Subscriber& subscriber = found->second;
    subscriber.shares_log = (frame.flags & protocol::topics::kOpenShared) != 0;
    subscriber.listens_as.reset();
    subscriber.is_up = true;
    subscribers_.list(topic, peer, subscriber);
    subscribers_.take_progress(topic, subscriber, subscriber.handled);
    const KeySets::Set* const keys = key_sets_.find(peer, subscriber.key_set = key_set);
    const bool is_prompt = subscriber.is_named || table_.is_stopping() || topic.phase != Topic::Phase::open;
    const auto flags =
        static_cast<std::uint8_t>(rewound | (is_prompt ? protocol::topics::kStartPrompt : 0) |
                                  (reading.snapshot_end != 0 ? protocol::topics::kStartSnapshot : 0) |
                                  (keys != nullptr ? protocol::topics::kStartKeys : 0) |
                                  (topic.replica.has_slotless_keys ? protocol::topics::kStartSlotless : 0));
    if ((frame.flags & protocol::topics::kOpenEpochList) != 0 && topic.journal != nullptr) {
        send_epochs(topic, peer, frame.a);
    }
    const std::array words{reading.snapshot_end, keys != nullptr ? keys->version : 0};
    node_.outbox.send(peer,
                      {.kind = FrameKind::start, .flags = flags, .topic = topic.id, .a = frame.a, .b = reading.first},
                      FrameWords(std::span(words).first(keys != nullptr             ? 2
                                                        : reading.snapshot_end != 0 ? 1
                                                                                    : 0))
                          .bytes());
    if (subscriber.shares_log) {
        return node_.outbox.halt(peer, topic.id);
    }
    // The channel has every message, so its subscribers filter for themselves, also while the stream serves them.
    const bool may_cast = (frame.flags & protocol::topics::kOpenMulticast) != 0 && open_channel(topic, peer);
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
                node_.outbox.send(peer, {.kind = FrameKind::uncast, .topic = topic.id});
            }
            run_cursor(topic, peer, reading, nullptr);
        }
    }
}

void Starts::send_epochs(const Topic& topic, PeerIndex peer, std::uint64_t serial) {
    using protocol::topics::kEpochEntryBytes;
    const std::size_t most = protocol::mutated("r23_epoch_list_cut") ? 1 : protocol::topics::kEpochListMax;
    const auto epochs = std::span(topic.journal->epochs).last(std::min(topic.journal->epochs.size(), most));
    std::array<char, protocol::topics::kNameBytesMax> entries{};  // as much as a command to the worker can carry
    std::byte* const bytes = std::as_writable_bytes(std::span(entries)).data();
    for (std::size_t sent = 0; sent < epochs.size();) {
        const Frame frame{.kind = FrameKind::epochs, .topic = topic.id, .a = serial, .b = sent};
        std::size_t size = 0;
        for (; sent < epochs.size() && size + kEpochEntryBytes <= entries.size(); ++sent, size += kEpochEntryBytes) {
            protocol::wire::store_le64(bytes + size, epochs[sent].epoch);
            protocol::wire::store_le64(bytes + size + 8, epochs[sent].first);
        }
        node_.outbox.send(peer, frame, {entries.data(), size});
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
    node_.outbox.send(peer, {.kind = FrameKind::source,
                             .topic = topic.id,
                             .a = node_.outbox.multicast_context()->setup.source,
                             .b = topic.settings.shape.history_bytes});
}

}  // namespace bowline::topics
