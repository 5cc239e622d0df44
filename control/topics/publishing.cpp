#include "control/topics/publishing.hpp"

#include <algorithm>
#include <array>

#include "protocol/mutant.hpp"

namespace bowline::control::topics {

using dataplane::topics::Reading;
using protocol::Time;
using protocol::topics::Frame;
using protocol::topics::FrameKind;

namespace {

/// A topic without a message in this time is no longer polled by its readers.
constexpr protocol::Duration kRetireAfter = protocol::Duration::ms(100);

}  // namespace

const Topic* Publishing::find(std::string_view name) const {
    const auto found = std::ranges::find(topics_, name, &Topic::name);
    return found != topics_.end() ? &*found : nullptr;
}

Topic& Publishing::add(Time now, std::string name, TopicSettings settings, std::span<std::byte> memory,
                       std::uint64_t epoch, const Journaling& journaling) {
    active_.reserve(protocol::topics::kTopicsMax);
    Topic& topic = topics_.emplace_back(static_cast<protocol::topics::TopicId>(topics_.size()), std::move(name),
                                        std::move(settings), memory, epoch, now, journaling.link, memory_);
    if (journaling.link != nullptr) {
        journaled_.push_back(&topic);
        if (journaling.stage.empty()) {
            topic.taken = &journaling.link->taken;
        } else {
            topic.stage = std::make_unique<Stage>(topic, journaling.stage);
        }
    }
    for (auto& [peer, offered] : greeted_) {
        if (offered == topic.id) {  // otherwise continue_offers() gets there
            ++offered;
            introduce(now, topic, peer);
        }
    }
    report_denied_patterns(topic);
    return topic;
}

// — messages —

Refusal Publishing::make_any_room(Topic& topic, std::size_t size, std::optional<std::uint64_t> key) {
    if (size > topic.message_max || (key && size > topic.settings.shape.keyed_message_max)) {
        return Refusal::too_large;
    }
    if (key && !topic.writer.slot_for(*key)) {
        return Refusal::too_many_keys;
    }
    if (topic.writer.has_room(RecordWord::of(size, key.has_value()))) {
        return Refusal::none;
    }
    if (topic.taken != nullptr && !topic.journal->may_skip && topic.journal->state == JournalLink::State::failed) {
        if (!protocol::mutated(protocol::Mutant::r20_refusal_forgotten)) {
            topic.writer.end_segment();  // or a shorter message would still fit
        }
        return Refusal::journal_failed;
    }
    bool is_held = topic.taken != nullptr && *topic.taken < topic.writer.oldest_after_segment() - 1 &&
                   !protocol::mutated(protocol::Mutant::r21_journal_overrun);
    for (auto& [peer, subscriber] : topic.subscribers) {
        if (subscriber.holds && subscriber.handled + 1 < topic.writer.oldest_after_segment()) {  // R17
            is_held = is_held || !protocol::mutated(protocol::Mutant::r17_holder_overrun);
            if (!subscriber.blocks) {
                subscriber.blocks = true;
                tend_soon(topic);
            }
        }
    }
    if (is_held) {
        topic.back_pressured.store(topic.back_pressured + 1, std::memory_order_relaxed);
        return Refusal::held;
    }
    topic.writer.begin_segment();
    return Refusal::none;
}

void Publishing::activate(Topic& topic) {
    if (topic.next_at_last_look == 0 || !protocol::mutated(protocol::Mutant::r19_idle_stays_idle)) {
        topic.writer.activate(activity_ring_, topic.id);
    }
    topic.is_active = true;
    topic.next_at_last_look = 0;
    active_.push_back(&topic);
    if (look_at_.is_never()) {
        deadline_ = look_at_ = Time();
    }
}

// — peers —

void Publishing::offer(Time now, const Topic& topic, PeerIndex peer) {
    const auto age = static_cast<std::uint64_t>(std::max<std::int64_t>((now - topic.born).ns(), 0));
    outbox_.send(peer,
                 {.kind = FrameKind::offer,
                  .flags = topic.journal != nullptr ? protocol::topics::kOfferJournaled : std::uint8_t{0},
                  .topic = topic.id,
                  .a = topic.epoch,
                  .b = age},
                 topic.name);
}

void Publishing::on_hello(PeerIndex peer) {
    if (greeted_.try_emplace(peer, 0).second) {
        peers_owed_offers_ += topics_.empty() ? 0U : 1U;
        if (guard_.rules().has_rules() && peer != outbox_.self()) {
            guard_.notify(peer, protocol::topics::PermissionNotice::has_rules);
        }
    }
}

bool Publishing::owes_offers(PeerIndex peer) const {
    const auto found = greeted_.find(peer);
    return found != greeted_.end() && found->second != topics_.size();
}

void Publishing::offer_next(Time now, PeerIndex peer) {
    if (owes_offers(peer)) {
        introduce(now, topics_[greeted_.at(peer)++], peer);
        peers_owed_offers_ -= owes_offers(peer) ? 0U : 1U;
    }
}

[[gnu::noinline]] bool Publishing::send_offers(Time now, PeerIndex peer, WorkBudget& budget) {
    while (owes_offers(peer) && outbox_.backlog(peer) == 0) {  // after a backlog, the worker rings when there is room
        if (!budget.spend(WorkBudget::kOffer)) {
            return !protocol::mutated(protocol::Mutant::r16_offers_cut_short);
        }
        offer_next(now, peer);
    }
    return false;
}

/// A holder goes on holding, since it or its successor will open again where it was (R17).
void Publishing::on_new_stream(Time now, PeerIndex peer, bool has_restarted) {
    peers_owed_offers_ -= owes_offers(peer) ? 1U : 0U;
    greeted_.erase(peer);
    patterns_.erase(peer);
    std::erase_if(searches_, [peer](const auto& entry) { return entry.first.first == peer; });
    if (!openers_.contains(peer)) {
        return;
    }
    for (Topic& topic : topics_) {
        topic.refused.erase(peer);
        if (has_restarted) {
            topic.denied.erase(peer);
            topic.declined.erase(peer);
        }
        const auto found = topic.subscribers.find(peer);
        if (!has_restarted || found == topic.subscribers.end()) {
            continue;
        }
        if (found->second.holds && !protocol::mutated(protocol::Mutant::r17_restart_unholds)) {
            found->second.has_died = true;
            found->second.is_up = false;
            tend_soon(topic);
        } else {
            unlist(now, topic, peer, found->second);
            topic.subscribers.erase(found);
        }
    }
}

void Publishing::on_liveness(Time now, PeerIndex peer, bool is_up) {
    if (!openers_.contains(peer)) {
        return;
    }
    for (Topic& topic : topics_) {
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

Reading Publishing::reading_for(const Topic& topic, const Frame& open) {
    const bool wants_latest = (open.flags & protocol::topics::kOpenLatest) != 0;
    const std::uint64_t next = topic.writer.next_number();
    const std::uint64_t keyed = wants_latest && !protocol::mutated(protocol::Mutant::r18_joins_without_keys)
                                    ? topic.writer.oldest_keyed()
                                    : next;
    const bool wants_replay = topic.journal != nullptr && (open.flags & protocol::topics::kOpenReplay) != 0;
    if (open.b == protocol::topics::kFromNow) {
        return {.first = keyed,
                .wants_latest = wants_latest,
                .snapshot_end = keyed != next ? next : 0,
                .wants_replay = wants_replay};
    }
    const std::uint64_t oldest = std::min({keyed, topic.writer.view().oldest_number(),
                                           wants_replay && !protocol::mutated(protocol::Mutant::r22_first_is_in_memory)
                                               ? topic.journal->oldest.load()
                                               : next});
    const std::uint64_t first = open.b == protocol::topics::kFromFirst ? oldest : open.b;
    return {.first = std::min(first, next), .wants_latest = wants_latest, .wants_replay = wants_replay};
}

bool Publishing::on_open(Time now, PeerIndex peer, const Frame& asked) {
    const bool has_word = asked.b == protocol::topics::kFromTime || (asked.flags & protocol::topics::kOpenEpoch) != 0;
    if (asked.topic >= topics_.size() ||
        (has_word && (asked.bytes.size() < 8 || topics_[asked.topic].journal == nullptr))) {
        return false;
    }
    Topic& topic = topics_[asked.topic];
    openers_.insert(peer);
    if (!may_subscribe(peer, topic.name) && !protocol::mutated(protocol::Mutant::r29_open_unchecked)) {
        report_denied(topic, peer);
        outbox_.send(peer, {.kind = FrameKind::refuse, .topic = topic.id, .a = asked.a});
        return true;
    }
    topic.declined.erase(peer);
    outbox_.set_barred(peer, topic.id, false);
    searches_.erase({peer, topic.id});
    if (asked.b == protocol::topics::kFromTime) {
        search(topic, peer, asked);
        return true;
    }
    Frame frame = asked;
    const std::uint8_t rewound = topic.journal != nullptr ? place_in_journal(topic, frame) : 0;
    auto found = topic.subscribers.find(peer);
    const bool succeeds_holder = found != topic.subscribers.end() && found->second.has_died && found->second.holds;
    if (found != topic.subscribers.end() && (found->second.serial != frame.a || found->second.has_died)) {
        unlist(now, topic, peer, found->second);
        topic.subscribers.erase(found);
        found = topic.subscribers.end();
    }
    Reading reading = reading_for(topic, frame);
    if (found == topic.subscribers.end()) {
        const auto is_listed = [](const auto& entry) { return entry.second.is_listed; };
        if (topic.subscribers.size() >= topic.settings.subscribers_max &&
            std::ranges::count_if(topic.subscribers, is_listed) >= topic.settings.subscribers_max) {
            topic.refused.insert(peer);
            outbox_.send(peer, {.kind = FrameKind::refuse, .topic = topic.id, .a = frame.a});
            return true;
        }
        found = topic.subscribers.try_emplace(peer).first;
        found->second.serial = frame.a;
        found->second.reading = reading;
        found->second.handled = reading.first - 1;
        found->second.holds = succeeds_holder && reading.first >= topic.writer.view().oldest_number();
        found->second.is_named =
            topic.settings.hold_for_all || protocol::mutated(protocol::Mutant::r17_anybody_holds) ||
            std::ranges::find(topic.settings.hold_for, name_of_(peer)) != topic.settings.hold_for.end();
    } else if (frame.b == protocol::topics::kFromNow || frame.b == protocol::topics::kFromFirst) {
        reading = found->second.reading;  // it has not heard the answer, but the application has
    }
    Subscriber& subscriber = found->second;
    subscriber.shares_log = (frame.flags & protocol::topics::kOpenShared) != 0;
    subscriber.listens_as.reset();
    subscriber.is_up = true;
    list(topic, peer, subscriber);
    take_progress(topic, subscriber, subscriber.handled);
    const auto flags =
        static_cast<std::uint8_t>(rewound | (subscriber.is_named || is_stopping_ ? protocol::topics::kStartPrompt : 0) |
                                  (reading.snapshot_end != 0 ? protocol::topics::kStartSnapshot : 0));
    if ((frame.flags & protocol::topics::kOpenEpochList) != 0 && topic.journal != nullptr) {
        send_epochs(topic, peer, frame.a);
    }
    std::array<char, 8> end{};
    protocol::wire::store_le64(std::as_writable_bytes(std::span(end)).data(), reading.snapshot_end);
    outbox_.send(peer, {.kind = FrameKind::start, .flags = flags, .topic = topic.id, .a = frame.a, .b = reading.first},
                 {end.data(), reading.snapshot_end != 0 ? end.size() : 0});
    if (reading.wants_replay && !subscriber.shares_log) {
        reading.replay = &topic.journal->reader(peer, memory_).queue;
    }
    subscriber.shares_log ? outbox_.halt(peer, topic.id) : outbox_.run(peer, topic.id, topic.writer.view(), reading);
    if ((frame.flags & protocol::topics::kOpenMulticast) != 0) {
        offer_channel(topic, peer, subscriber);
    }
    return true;
}

/// Without memory for the channel, the subscriber simply stays on its stream.
void Publishing::offer_channel(const Topic& topic, PeerIndex peer, Subscriber& subscriber) {
    dataplane::multicast::MulticastContext* const context = outbox_.multicast_context();
    if (context != nullptr && !subscriber.shares_log && peer != outbox_.self() &&
        (may_multicast(guard_.rules(), topic) || protocol::mutated(protocol::Mutant::r29_restricted_is_cast)) &&
        context->open_channel(topic.id, topic.name, topic.writer.view())) {
        subscriber.listens_as = peer;
        outbox_.cast(peer, topic.id, subscriber.holds);
        outbox_.send(peer, {.kind = FrameKind::source,
                            .topic = topic.id,
                            .a = context->setup.source,
                            .b = topic.settings.shape.history_bytes});
    }
}

/// A channel waits for those who hold.
void Publishing::set_hold(const Topic& topic, Subscriber& subscriber, bool holds) {
    if (subscriber.holds.exchange(holds) != holds && subscriber.listens_as) {
        outbox_.cast(*subscriber.listens_as, topic.id, holds);
    }
}

/// Progress creates nothing, so that a late word cannot bring back a subscriber that has left (R16).
bool Publishing::on_progress(PeerIndex peer, const Frame& frame) {
    if (frame.topic >= topics_.size() || frame.b >= topics_[frame.topic].writer.next_number()) {
        return false;
    }
    Topic& topic = topics_[frame.topic];
    if (protocol::mutated(protocol::Mutant::r16_progress_revives) && !topic.subscribers.contains(peer)) {
        list(topic, peer, topic.subscribers[peer]);
    }
    if (const auto found = topic.subscribers.find(peer);
        found != topic.subscribers.end() && found->second.serial == frame.a && frame.b > found->second.handled) {
        take_progress(topic, found->second, frame.b);
    }
    return true;
}

/// One that is far behind would only stop the publisher, so it has to catch up first.
void Publishing::take_progress(const Topic& topic, Subscriber& subscriber, std::uint64_t handled) {
    subscriber.handled.store(handled, std::memory_order_relaxed);
    if (!subscriber.holds && subscriber.is_named && subscriber.is_listed &&
        (handled + 1 >= topic.writer.middle_number() || protocol::mutated(protocol::Mutant::r17_holds_from_afar))) {
        set_hold(topic, subscriber, true);
    }
    if (subscriber.blocks && handled + 1 >= topic.writer.oldest_after_segment()) {
        subscriber.blocks = false;
        subscriber.hold_ends = subscriber.is_up ? Time::never() : subscriber.hold_ends;
        note_room();
    }
}

void Publishing::note_room() {
    has_room_ = true;
    if (!journaled_.empty()) {
        bells_.has_news = true;  // a stage may have been waiting for it
    }
}

bool Publishing::on_close(Time now, PeerIndex peer, const Frame& frame) {
    if (!on_progress(peer, frame)) {
        return false;
    }
    remove_subscriber(now, topics_[frame.topic], peer);
    return true;
}

void Publishing::remove_subscriber(Time now, Topic& topic, PeerIndex peer) {
    topic.refused.erase(peer);
    searches_.erase({peer, topic.id});
    if (const auto found = topic.subscribers.find(peer); found != topic.subscribers.end()) {
        unlist(now, topic, peer, found->second);
        topic.subscribers.erase(found);
        if (!protocol::mutated(protocol::Mutant::r16_cursor_outlives_close)) {
            outbox_.halt(peer, topic.id);
        }
    }
}

void Publishing::tell(Item::Kind kind, const Topic& topic, PeerIndex peer, const Subscriber& subscriber) {
    const bool has_joined = kind == Item::Kind::joined;
    items_.push_back({.number = has_joined ? subscriber.handled + 1 : 0,
                      .second = has_joined ? 0 : subscriber.handled.load(),
                      .label = kOwnLabel | topic.id,
                      .peer = peer,
                      .kind = kind});
}

void Publishing::list(Topic& topic, PeerIndex peer, Subscriber& subscriber) {
    if (!subscriber.blocks) {
        subscriber.hold_ends = Time::never();
    }
    if (!std::exchange(subscriber.is_listed, true)) {
        tell(Item::Kind::joined, topic, peer, subscriber);
        take_progress(topic, subscriber, subscriber.handled);
    }
}

void Publishing::unlist(Time now, Topic& topic, PeerIndex peer, Subscriber& subscriber) {
    end_hold(topic, subscriber);
    if (std::exchange(subscriber.is_listed, false)) {
        tell(Item::Kind::left, topic, peer, subscriber);
        for (const PeerIndex refused : std::exchange(topic.refused, {})) {
            offer(now, topic, refused);
        }
    }
}

// — time —

void Publishing::end_hold(const Topic& topic, Subscriber& subscriber) {
    if (subscriber.blocks.exchange(false)) {
        note_room();
    }
    set_hold(topic, subscriber, false);
    subscriber.hold_ends = Time::never();
}

/// A send has no clock, so the hold is timed from the next poll.
void Publishing::tend_soon(Topic& topic) {
    held_.insert(topic.id);
    deadline_ = Time();
}

/// Returns whether a hold is still being timed.
bool Publishing::tend_holds(Time now, Topic& topic) {
    bool is_timed = false;
    for (auto& [peer, subscriber] : topic.subscribers) {
        if (!subscriber.holds || (!subscriber.blocks && subscriber.is_up) ||
            protocol::mutated(protocol::Mutant::r17_hold_never_ends)) {
            continue;
        }
        subscriber.hold_ends = earlier(subscriber.hold_ends, now + topic.settings.hold_limit);
        if (subscriber.hold_ends > now) {
            deadline_ = earlier(deadline_, subscriber.hold_ends);
            is_timed = true;
            continue;
        }
        tell(Item::Kind::hold_expired, topic, peer, subscriber);
        subscriber.is_up ? end_hold(topic, subscriber) : unlist(now, topic, peer, subscriber);
    }
    return is_timed;
}

void Publishing::on_deadline(Time now) {
    if (look_at_ <= now) {
        std::erase_if(active_, [](Topic* topic) {
            const std::uint64_t next = topic->writer.next_number();
            topic->is_active = std::exchange(topic->next_at_last_look, next) != next;
            if (!topic->is_active) {
                topic->writer.retire();
            }
            return !topic->is_active;
        });
        look_at_ = active_.empty() ? Time::never() : now + kRetireAfter;
    }
    deadline_ = look_at_;
    std::erase_if(held_, [&](protocol::topics::TopicId id) { return !tend_holds(now, topics_[id]); });
}

void Publishing::begin_stop() {
    is_stopping_ = true;
    for (const Topic& topic : topics_) {
        for (const auto& [peer, subscriber] : topic.subscribers) {
            outbox_.send(peer, {.kind = FrameKind::ask, .topic = topic.id, .a = topic.writer.next_number()});
        }
    }
}

bool Publishing::is_drained() const {
    return std::ranges::all_of(topics_, [](const Topic& topic) {
        const std::uint64_t synced = topic.journal != nullptr ? topic.journal->synced.load() : 0;
        const bool is_syncing = topic.journal != nullptr && topic.journal->state != JournalLink::State::failed &&
                                synced + 1 != topic.front().writer.next_number();
        return !is_syncing && synced < topic.writer.next_number() &&
               std::ranges::all_of(topic.subscribers, [&](const auto& entry) {
                   return !entry.second.is_up || entry.second.handled + 1 == topic.writer.next_number();
               });
    });
}

}  // namespace bowline::control::topics
