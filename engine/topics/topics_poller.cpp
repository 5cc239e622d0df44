#include "engine/topics/topics_poller.hpp"

#include <bit>
#include <optional>
#include <utility>

#include "engine/state.hpp"
#include "topics/calls/subscriber_calls.hpp"

namespace bowline::engine {
namespace {

using TopicItem = topics::Item;

/// Nothing for an item with records.
std::optional<Event::Kind> event_kind_of(TopicItem::Kind kind) {
    switch (kind) {
        case TopicItem::Kind::gap:
            return Event::Kind::topic_gap;
        case TopicItem::Kind::started:
            return Event::Kind::topic_started;
        case TopicItem::Kind::refused:
            return Event::Kind::topic_refused;
        case TopicItem::Kind::joined:
            return Event::Kind::subscriber_joined;
        case TopicItem::Kind::left:
            return Event::Kind::subscriber_left;
        case TopicItem::Kind::hold_expired:
            return Event::Kind::hold_expired;
        case TopicItem::Kind::rewound:
            return Event::Kind::topic_rewound;
        case TopicItem::Kind::deferred:
            return Event::Kind::topic_deferred;
        case TopicItem::Kind::journal_full:
            return Event::Kind::journal_full;
        case TopicItem::Kind::journal_gap:
            return Event::Kind::journal_gap;
        case TopicItem::Kind::journal_failed:
            return Event::Kind::journal_failed;
        case TopicItem::Kind::subscription_denied:
            return Event::Kind::subscription_denied;
        case TopicItem::Kind::publisher_denied:
            return Event::Kind::publisher_denied;
        case TopicItem::Kind::subscriber_denied:
            return Event::Kind::subscriber_denied;
        case TopicItem::Kind::publication_denied:
            return Event::Kind::publication_denied;
        case TopicItem::Kind::ended:
            return Event::Kind::topic_ended;
        case TopicItem::Kind::closed:
            return Event::Kind::topic_closed;
        case TopicItem::Kind::keys_added:
            return Event::Kind::topic_keys_added;
        case TopicItem::Kind::leading:
            return Event::Kind::leadership_gained;
        case TopicItem::Kind::deposed:
            return Event::Kind::leadership_lost;
        case TopicItem::Kind::submitter_ready:
            return Event::Kind::submitter_ready;
        case TopicItem::Kind::unsubmitted:
            return Event::Kind::submissions_uncertain;
        case TopicItem::Kind::leader_down:
            return Event::Kind::leader_down;
        case TopicItem::Kind::leader_up:
            return Event::Kind::leader_up;
        case TopicItem::Kind::values_complete:
            return Event::Kind::initial_values_complete;
        case TopicItem::Kind::ingest_gap:
            return Event::Kind::ingest_gap;
        case TopicItem::Kind::ingest_restarted:
            return Event::Kind::ingest_restarted;
        case TopicItem::Kind::dropped:
            return Event::Kind::submissions_dropped;
        case TopicItem::Kind::results_missing:
            return Event::Kind::results_missing;
        case TopicItem::Kind::results_differ:
            return Event::Kind::results_differ;
        case TopicItem::Kind::ingest_failed:
            return Event::Kind::ingest_failed;
        case TopicItem::Kind::message:
        case TopicItem::Kind::keyed_message:
        case TopicItem::Kind::initial_value:
            break;
    }
    return std::nullopt;
}

Event event_of(Event::Kind kind, const TopicItem& item, detail::PeerState& peer, topics::NameId topic) {
    const bool is_ready = item.kind == TopicItem::Kind::submitter_ready;
    const bool is_uncertain = item.kind == TopicItem::Kind::unsubmitted || (is_ready && item.second != 0) ||
                              (item.kind == TopicItem::Kind::values_complete && item.size != 0);
    return {.kind = kind,
            .peer = detail::Access::handle(peer),
            .first = item.number,
            .last = is_ready ? 0 : item.second,
            .certainty = is_uncertain ? Certainty::uncertain : Certainty::undelivered,
            .topic_id = topic};
}

}  // namespace

[[gnu::noinline]] void TopicsPoller::add_other(detail::Batch& batch, TopicItem item, std::size_t index) {
    const std::optional<Event::Kind> kind = event_kind_of(item.kind);
    kind ? batch.add_event(
               event_of(*kind, item, parts_.peers[item.peer], topics::SubscriberCalls(parts_.manager).name_id_of(item)))
         : add_message(batch, item.first_message(), index);
}

[[gnu::noinline]] void TopicsPoller::on_room() {
    ++rooms_;
    parts_.alarm.note_room();
    parts_.logs.wake_readers();  // for what has left a stage
}

std::function<void()> TopicsPoller::publication_hook() {
    if (is_inline()) {
        return [this] { note_published(); };
    }
    return [this] { on_published(); };
}

std::size_t TopicsPoller::run_of(const detail::Opaque* buffer) const {
    return (std::bit_cast<std::uintptr_t>(buffer) - std::bit_cast<std::uintptr_t>(marks_.data())) / sizeof(RunMarks);
}

const TopicItem* TopicsPoller::item_of(const detail::Opaque* buffer) const {
    return run_of(buffer) < marks_.size() ? &parts_.manager.collected(run_of(buffer)) : nullptr;
}

bool TopicsPoller::is_keyed(const detail::Opaque* buffer) const {
    return run_of(buffer) < marks_.size() && static_cast<const void*>(buffer) == &marks_[run_of(buffer)].keyed;
}

bool TopicsPoller::drain(bool is_unread) {
    if (!std::exchange(is_stopping_, true)) {
        parts_.manager.begin_stop();
        if (journal != nullptr) {
            journal->journal().begin_stop();
            journal->hurry();
        }
    }
    if (is_unread) {
        discard_items(parts_.clock.now(), [](const TopicItem& /*item*/) {});
    }
    return parts_.manager.is_drained();
}

}  // namespace bowline::engine
