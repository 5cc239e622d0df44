#include "topics/publish/publishing.hpp"

#include <algorithm>
#include <array>
#include <memory>

#include "protocol/mutant.hpp"
#include "topics/common/frame_words.hpp"

namespace bowline::topics {

using dataplane::topics::Reading;
using protocol::Time;
using protocol::topics::Frame;
using protocol::topics::FrameKind;

namespace {

/// A topic without a message in this time is no longer polled by its readers.
constexpr protocol::Duration kRetireAfter = protocol::Duration::ms(100);

/// What a cursor reads beside its log.
struct CursorMemory {
    std::pmr::vector<std::uint64_t> scratch;
    std::shared_ptr<const dataplane::topics::KeySet> keys;
};

}  // namespace

const Topic* Publishing::find(std::string_view name) const {
    const auto is_it = [name](const Topic* topic) {
        return topic->name == name && topic->settings.role == Role::plain;
    };
    for (const std::pmr::vector<Topic*>* const topics : {&topics_, &closing_}) {
        if (const auto found = std::ranges::find_if(*topics, is_it); found != topics->end()) {
            return *found;
        }
    }
    return nullptr;
}

std::optional<protocol::topics::TopicId> Publishing::next_id() const {
    if (slots_.size() < protocol::topics::kTopicsMax && (has_met_old_peer_ || free_ids_.empty())) {
        return static_cast<protocol::topics::TopicId>(slots_.size());
    }
    return free_ids_.empty() ? std::nullopt : std::optional(free_ids_.front());
}

Topic& Publishing::add(Time now, std::string name, TopicSettings settings, std::span<std::byte> memory,
                       std::uint64_t epoch, const Journaling& journaling) {
    for (std::pmr::vector<Topic*>* const topics : {&active_, &timed_, &topics_, &slots_}) {
        topics->reserve(protocol::topics::kTopicsMax);
    }
    Topic& topic = made_.emplace_back(next_id().value(), static_cast<Label>(kOwnLabel + made_.size()), std::move(name),
                                      std::move(settings), memory, epoch, now, journaling.link, memory_);
    const bool is_new_id = topic.id == slots_.size();
    is_new_id ? slots_.push_back(nullptr) : free_ids_.pop_front();
    topic.is_withheld = topic.settings.role == Role::replicated || topic.settings.role == Role::submissions;
    if (!topic.is_private()) {
        topics_.push_back(slots_[topic.id] = &topic);
    }
    if (topic.settings.role == Role::plain) {
        topic.early_times.reserve();
    }
    if (journaling.link != nullptr) {
        journaled_.push_back(&topic);
        if (journaling.stage.empty()) {
            topic.taken = &journaling.link->taken;
        } else {
            topic.stage = std::make_unique<Stage>(topic, journaling.stage);
        }
    }
    for (auto& [peer, greeting] : greeted_) {
        greeting.offered += is_new_id && greeting.offered == topic.id ? 1 : 0;
        if (greeting.offered > topic.id && !topic.is_private()) {  // otherwise continue_offers() gets there
            introduce(now, topic, peer);
        }
    }
    if (!topic.is_private()) {
        report_denied_patterns(topic);
    }
    return topic;
}

// — messages —

Refusal Publishing::make_any_room(Topic& topic, std::size_t size, std::optional<std::uint64_t> key) {
    const auto grant = [&] {
        if (topic.times_next_send()) [[unlikely]] {
            topic.begin_timing(clock_.now());
        }
        return Refusal::none;
    };
    if (topic.is_sealed) {
        return Refusal::closed;
    }
    if (size > topic.message_max || (key && size > topic.keyed_message_max)) {
        return Refusal::too_large;
    }
    if (key && !topic.writer.has_room_for_key(*key)) {
        return Refusal::too_many_keys;
    }
    if (topic.writer.has_room(topic.word_for(size, key.has_value()))) {
        return grant();
    }
    if (topic.is_withheld) {
        return Refusal::held;
    }
    if (topic.journal != nullptr && topic.taken != nullptr && !topic.journal->may_skip &&
        topic.journal->state == JournalLink::State::failed) {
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
    return grant();
}

void Publishing::activate(Topic& topic) {
    if (topic.settings.role == Role::plain) {
        topic.early_times.mark(clock_.now(topic.born) - topic.born, topic.writer.next_number() - 1);
    }
    const bool is_looked_at_next = !topic.is_active && (look_at_.is_never() || look_at_ == Time());
    if (!is_looked_at_next && topic.early_times.wants_every_poll()) {
        timed_.push_back(&topic);
        deadline_ = Time();
    }
    if (topic.is_active) {
        return topic.set_active(true);
    }
    if (topic.next_at_last_look == 0 || !protocol::mutated(protocol::Mutant::r19_idle_stays_idle)) {
        topic.writer.activate(activity_ring_, topic.id);
    }
    topic.set_active(true);
    topic.next_at_last_look = 0;
    active_.push_back(&topic);
    if (topic.settings.role == Role::submissions) {
        deadline_ = Time();  // the leader may be this node
    }
    if (look_at_.is_never()) {
        deadline_ = look_at_ = Time();
    }
}

void Publishing::retire(Topic& topic) {
    if (topic.is_active) {
        topic.set_active(false);
        topic.writer.retire();
        std::erase(active_, &topic);
    }
}

// — peers —

void Publishing::offer(Time now, Topic& topic, PeerIndex peer) {
    if (!may_offer(topic, peer)) {
        return;
    }
    if (const auto greeting = greeted_.find(peer); greeting != greeted_.end() && greeting->second.spent[topic.id]) {
        return warn_of_old_peer(topic, peer, "it cannot read a topic that has taken the place of a closed one");
    }
    const auto age = static_cast<std::uint64_t>(std::max<std::int64_t>((clock_.now(now) - topic.born).ns(), 0));
    outbox_.send(peer,
                 {.kind = FrameKind::offer,
                  .flags = static_cast<std::uint8_t>(
                      (topic.journal != nullptr ? protocol::topics::kOfferJournaled : 0) |
                      (topic.settings.role == Role::replicated ? protocol::topics::kOfferReplicated : 0)),
                  .topic = topic.id,
                  .a = topic.epoch,
                  .b = age},
                 topic.name);
    if (topic.leader_epoch != 0) {
        outbox_.send(peer, {.kind = FrameKind::lead, .topic = topic.id, .a = topic.epoch, .b = topic.leader_epoch});
    }
    if (topic.phase == Topic::Phase::ending) {
        tell_end(topic, peer);
    } else if (is_stopping_ && topic.settings.role == Role::replicated) {
        ask(topic, peer);
    }
}

void Publishing::on_hello(PeerIndex peer) {
    if (greeted_.try_emplace(peer).second) {
        peers_owed_offers_ += slots_.empty() ? 0U : 1U;
        has_met_old_peer_ = has_met_old_peer_ || !outbox_.knows_symbols(peer);
        repeat_ends(peer);
        look_at_closing();
        if (guard_.rules().has_rules() && peer != outbox_.self()) {
            guard_.notify(peer, protocol::topics::PermissionNotice::has_rules);
        }
    }
}

bool Publishing::owes_offers(PeerIndex peer) const {
    const auto found = greeted_.find(peer);
    return found != greeted_.end() && found->second.offered != slots_.size();
}

void Publishing::offer_next(Time now, PeerIndex peer) {
    if (owes_offers(peer)) {
        std::size_t& offered = greeted_.at(peer).offered;
        for (; offered + 1 < slots_.size() && slots_[offered] == nullptr; ++offered) {
        }
        if (Topic* const topic = slots_[offered++]) {
            introduce(now, *topic, peer);
        }
        look_at_closing();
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
    key_sets_.erase(peer);
    if (has_restarted) {
        std::erase_if(unheard_ends_, [peer](const auto& entry) { return entry.first.first == peer; });
    }
    for (Topic* const topic : is_stopping_ ? topics_ : closing_) {
        if (has_restarted) {
            topic->unaware.erase(peer);
        }
    }
    look_at_closing();
    std::erase_if(searches_, [peer](const auto& entry) { return entry.first.first == peer; });
    if (!openers_.contains(peer)) {
        return;
    }
    for (Topic* const each : topics_) {
        Topic& topic = *each;
        topic.refused.erase(peer);
        if (has_restarted) {
            topic.denied.erase(peer);
            topic.declined.erase(peer);
        }
        const auto found = topic.subscribers.find(peer);
        if (found != topic.subscribers.end()) {
            found->second.key_set = 0;
        }
        // The subscriber of a replicated topic may have moved to another replica meanwhile.
        if ((!has_restarted && topic.settings.role == Role::plain) || found == topic.subscribers.end()) {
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
    is_up ? void(down_.erase(peer)) : void(down_.insert(peer));
    look_at_closing();
    if (!openers_.contains(peer)) {
        return;
    }
    for (Topic* const each : topics_) {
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

Reading Publishing::reading_for(const Topic& topic, const Frame& open, std::uint64_t now_at) {
    const bool wants_latest = (open.flags & protocol::topics::kOpenLatest) != 0;
    const std::uint64_t next = topic.writer.next_number();
    const std::uint64_t keyed = wants_latest && !protocol::mutated(protocol::Mutant::r18_joins_without_keys)
                                    ? topic.writer.oldest_keyed()
                                    : next;
    const bool wants_replay = topic.journal != nullptr && (open.flags & protocol::topics::kOpenReplay) != 0;
    if (open.b == protocol::topics::kFromNow) {
        const std::uint64_t live = std::min(now_at, next);
        return {.first = std::min(keyed, live),
                .wants_latest = wants_latest,
                .snapshot_end = keyed < live ? live : 0,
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
    const bool is_extended = (asked.flags & protocol::topics::kOpenExtended) != 0;
    const std::uint64_t key_set = is_extended ? word_in(asked.bytes, 2) : 0;
    const auto greeting = greeted_.find(peer);
    if (at(asked.topic) == nullptr || !may_offer(*at(asked.topic), peer) ||
        (is_extended && word_in(asked.bytes, 1) != at(asked.topic)->epoch) ||
        (greeting != greeted_.end() && greeting->second.spent[asked.topic])) {
        return asked.topic < slots_.size();  // for a topic that has been closed
    }
    Topic& topic = *at(asked.topic);
    if ((has_word && (asked.bytes.size() < 8 || topic.journal == nullptr)) ||
        (key_set != 0 && key_set_of(peer, key_set) == nullptr)) {
        return false;
    }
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
        search(topic, peer, asked, key_set, static_cast<std::int64_t>(word_in(asked.bytes, 0)));
    } else if (is_extended && !has_word && asked.bytes.size() >= 8 * protocol::topics::kTimedOpenWords &&
               !protocol::mutated(protocol::Mutant::r15_now_is_birth)) {
        open_from_now(now, topic, peer, asked, key_set);
    } else if (!defer(topic, peer, asked, key_set)) {
        open(now, topic, peer, asked, key_set);
    }
    return true;
}

void Publishing::open(Time now, Topic& topic, PeerIndex peer, Frame frame, std::uint64_t key_set,
                      std::uint64_t now_at) {
    const std::uint8_t rewound = topic.journal != nullptr ? place_in_journal(topic, frame) : 0;
    auto found = topic.subscribers.find(peer);
    const bool succeeds_holder = found != topic.subscribers.end() && found->second.has_died && found->second.holds;
    if (found != topic.subscribers.end() && (found->second.serial != frame.a || found->second.has_died)) {
        unlist(now, topic, peer, found->second);
        topic.subscribers.erase(found);
        found = topic.subscribers.end();
    }
    Reading reading = reading_for(topic, frame, now_at);
    if (found == topic.subscribers.end()) {
        const auto is_listed = [](const auto& entry) { return entry.second.is_listed; };
        if (topic.subscribers.size() >= topic.settings.subscribers_max &&
            std::ranges::count_if(topic.subscribers, is_listed) >= topic.settings.subscribers_max) {
            topic.refused.insert(peer);
            outbox_.send(peer, {.kind = FrameKind::refuse, .topic = topic.id, .a = frame.a});
            return;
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
    const SubscriberKeys* const keys = key_set_of(peer, subscriber.key_set = key_set);
    const bool is_prompt = subscriber.is_named || is_stopping_ || topic.phase != Topic::Phase::open;
    const auto flags = static_cast<std::uint8_t>(rewound | (is_prompt ? protocol::topics::kStartPrompt : 0) |
                                                 (reading.snapshot_end != 0 ? protocol::topics::kStartSnapshot : 0) |
                                                 (keys != nullptr ? protocol::topics::kStartKeys : 0) |
                                                 (topic.has_slotless_keys ? protocol::topics::kStartSlotless : 0));
    if ((frame.flags & protocol::topics::kOpenEpochList) != 0 && topic.journal != nullptr) {
        send_epochs(topic, peer, frame.a);
    }
    const std::array words{reading.snapshot_end, keys != nullptr ? keys->version : 0};
    outbox_.send(peer, {.kind = FrameKind::start, .flags = flags, .topic = topic.id, .a = frame.a, .b = reading.first},
                 FrameWords(std::span(words).first(keys != nullptr             ? 2
                                                   : reading.snapshot_end != 0 ? 1
                                                                               : 0))
                     .bytes());
    if (subscriber.shares_log) {
        return outbox_.halt(peer, topic.id);
    }
    // The channel has every message, so its subscribers filter for themselves, also while the stream serves them.
    const bool may_cast = (frame.flags & protocol::topics::kOpenMulticast) != 0 && open_channel(topic, peer);
    run_cursor(topic, peer, reading, may_cast ? nullptr : keys);
    if (may_cast) {
        offer_channel(topic, peer, subscriber);
    }
}

void Publishing::run_cursor(const Topic& topic, PeerIndex peer, Reading reading, const SubscriberKeys* keys) {
    std::shared_ptr<CursorMemory> memory;
    if (reading.wants_latest || keys != nullptr) {
        const std::size_t words = reading.wants_latest ? dataplane::topics::scratch_words_for(topic.settings.shape) : 0;
        memory = std::allocate_shared<CursorMemory>(
            std::pmr::polymorphic_allocator<>(memory_),
            CursorMemory{std::pmr::vector<std::uint64_t>(words, memory_), keys != nullptr ? keys->keys : nullptr});
        reading.scratch = memory->scratch;
        reading.keys = memory->keys.get();
    }
    if (reading.wants_replay) {
        reading.replay = &topic.journal->reader(peer, memory_).queue;
    }
    // An earlier process may have written timestamps into the journal.
    reading.strips_stamps = !outbox_.knows_symbols(peer) && (topic.is_stamped || topic.journal != nullptr);
    outbox_.run(peer, topic.id, topic.serial(), topic.writer.view(), reading, std::move(memory));
}

/// Without memory for the channel, the subscriber simply stays on its stream.
bool Publishing::open_channel(const Topic& topic, PeerIndex peer) {
    dataplane::multicast::MulticastContext* const context = outbox_.multicast_context();
    return context != nullptr && peer != outbox_.self() && (!topic.is_stamped || outbox_.knows_symbols(peer)) &&
           (may_multicast(guard_.rules(), topic) || protocol::mutated(protocol::Mutant::r29_restricted_is_cast)) &&
           context->open_channel(topic.id, topic.name, topic.writer.view());
}

void Publishing::offer_channel(const Topic& topic, PeerIndex peer, Subscriber& subscriber) {
    subscriber.listens_as = peer;
    outbox_.cast(peer, topic.id, subscriber.holds);
    outbox_.send(peer, {.kind = FrameKind::source,
                        .topic = topic.id,
                        .a = outbox_.multicast_context()->setup.source,
                        .b = topic.settings.shape.history_bytes});
}

/// A channel waits for those who hold.
void Publishing::set_hold(const Topic& topic, Subscriber& subscriber, bool holds) {
    if (subscriber.holds.exchange(holds) != holds && subscriber.listens_as) {
        outbox_.cast(*subscriber.listens_as, topic.id, holds);
    }
}

/// Progress creates nothing, so that a late word cannot bring back a subscriber that has left (R16).
bool Publishing::on_progress(PeerIndex peer, const Frame& frame) {
    if (at(frame.topic) == nullptr || frame.b >= at(frame.topic)->writer.next_number()) {
        return frame.topic < slots_.size() && made_.size() != topics_.size();  // it may be about a closed topic
    }
    Topic& topic = *at(frame.topic);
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
    if (topic.phase == Topic::Phase::ending) [[unlikely]] {
        look_at_closing();
    }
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
    Topic* const topic = at(frame.topic);
    // The subscriber of a replicated topic may be ahead of this replica.
    if (!on_progress(peer, frame) && (topic == nullptr || topic->settings.role == Role::plain)) {
        return false;
    }
    if (topic != nullptr) {
        remove_subscriber(now, *topic, peer);
    }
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
                      .label = topic.label,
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
    look_at_closing();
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
        if (subscriber.hold_ends.is_never()) {
            subscriber.hold_ends = clock_.now(now) + topic.settings.hold_limit;
        }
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
        std::erase_if(active_, [now](Topic* topic) {
            const std::uint64_t next = topic->writer.next_number();
            const std::uint64_t before = std::exchange(topic->next_at_last_look, next);
            if (before == next) {
                topic->set_active(false);
                topic->writer.retire();
                return true;
            }
            topic->writer.stay_active();
            if (before != 0) [[unlikely]] {  // otherwise activate() has just made a mark
                topic->early_times.mark(now - topic->born, next);
                if (!topic->early_times.wants_every_poll()) {
                    return false;
                }
            }
            topic->mark_next_send();
            return false;
        });
        look_at_ = active_.empty() ? Time::never() : now + kRetireAfter;
    }
    std::ranges::for_each(timed_, &Topic::mark_next_send);
    timed_.clear();
    deadline_ = look_at_;
    std::erase_if(held_, [&](protocol::topics::TopicId id) { return !tend_holds(now, *at(id)); });
    std::erase_if(closing_, [&](Topic* topic) { return continue_closing(now, *topic); });
}

void Publishing::begin_stop() {
    is_stopping_ = true;
    for (Topic* const topic : topics_) {
        retire(*topic);  // so that cursors tell at once what they have filtered out
        for (const auto& [peer, subscriber] : topic->subscribers) {
            ask(*topic, peer);
        }
        for (const auto& [peer, greeting] : greeted_) {
            if (topic->settings.role == Role::replicated && !topic->subscribers.contains(peer) &&
                is_introduced(*topic, peer) && may_offer(*topic, peer) && may_subscribe(peer, topic->name)) {
                ask(*topic, peer);
            }
        }
    }
}

bool Publishing::is_drained() const {
    // A closed topic's subscribers are owed its end.
    const auto is_ending = [](const Topic* topic) { return topic->phase < Topic::Phase::gone; };
    const auto is_read = [this](const Topic& topic) {
        const auto is_behind = [&](const auto& entry) {
            return (entry.second.is_up || entry.second.holds) && entry.second.handled + 1 != topic.writer.next_number();
        };
        const auto may_come = [this](PeerIndex peer) { return greeted_.contains(peer) && !down_.contains(peer); };
        return std::ranges::none_of(topic.subscribers, is_behind) && std::ranges::none_of(topic.unaware, may_come) &&
               !is_being_opened(topic);
    };
    return std::ranges::none_of(closing_, is_ending) && std::ranges::all_of(topics_, [&](const Topic* each) {
               const Topic& topic = *each;
               const std::uint64_t synced = topic.journal != nullptr ? topic.journal->synced.load() : 0;
               const bool is_syncing = topic.journal != nullptr && topic.journal->state != JournalLink::State::failed &&
                                       synced + 1 != topic.front().writer.next_number();
               return !is_syncing && synced < topic.writer.next_number() && (topic.has_heir || is_read(topic));
           });
}

}  // namespace bowline::topics
