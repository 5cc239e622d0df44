#include "engine/topics/topics_poller.hpp"

#include <bit>
#include <utility>

#include "engine/state.hpp"
#include "topics/calls/subscriber_calls.hpp"

namespace bowline::engine {
namespace {

using TopicItem = topics::Item;

Event event_of(const TopicItem& item, detail::PeerState& peer, topics::NameId topic) {
    const bool is_ready = item.kind == TopicItem::Kind::submitter_ready;
    const bool is_uncertain =
        item.kind == TopicItem::Kind::unsubmitted || item.kind == TopicItem::Kind::feed_incomplete ||
        (is_ready && item.second != 0) || (item.kind == TopicItem::Kind::incomplete && item.second == 0) ||
        ((item.kind == TopicItem::Kind::values_complete || item.kind == TopicItem::Kind::snapshot_discarded) &&
         item.size != 0);
    return {.kind = static_cast<Event::Kind>(item.event_kind()),
            .peer = detail::Access::handle(peer),
            .first = item.number,
            .last = is_ready ? 0 : item.second,
            .certainty = is_uncertain ? Certainty::uncertain : Certainty::undelivered,
            .topic_id = topic};
}

}  // namespace

[[gnu::noinline]] void TopicsPoller::add_other(detail::Batch& batch, TopicItem item, std::size_t index) {
    if (item.has_records()) {
        return add_message(batch, item.first_message(), index);
    }
    batch.add_event(event_of(item, parts_.peers[item.peer], topics::SubscriberCalls(parts_.manager).name_id_of(item)));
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
