#include "topics/list/list_answering.hpp"

#include <algorithm>

#include "protocol/check.hpp"
#include "protocol/mutant.hpp"
#include "protocol/topics/names.hpp"

namespace bowline::topics {

namespace {

/// While a peer takes no frames, the pause between two tries doubles from the first of these to the second.
constexpr protocol::Duration kListPauseMin = protocol::Duration::us(50);
constexpr protocol::Duration kListPauseMax = protocol::Duration::s(1);

protocol::topics::JournalState listed_state_of(JournalLink::State state) {
    using protocol::topics::JournalState;
    return state == JournalLink::State::writing ? JournalState::writing
           : state == JournalLink::State::full  ? JournalState::full
                                                : JournalState::failed;
}

}  // namespace

bool ListAnswering::is_shown(PeerIndex peer, const Answer& answer, const Topic& topic) const {
    return !topic.is_served() && protocol::topics::matches(answer.pattern, topic.name) &&
           (offers_.may_subscribe(peer, topic) || protocol::mutated("r29_names_listed"));
}

bool ListAnswering::on_request(protocol::Time now, PeerIndex peer, const protocol::topics::ListFrame& frame) {
    const bool is_valid = frame.is_valid();
    if (is_valid && !is_stopping_) {
        drop(peer);
        answers_.emplace(peer, Answer{.serial = frame.serial,
                                      .pattern = std::pmr::string(frame.pattern, node_.memory),
                                      .wants_missed = frame.wants_missed,
                                      .topic = 0,
                                      .label = 0,
                                      .next_subscriber = std::nullopt,
                                      .moved_at = now,
                                      .place = queue_.emplace(now, peer)});
        node_.agenda.advance(Task::lists, now);
    }
    return is_valid;
}

void ListAnswering::drop(PeerIndex peer) {
    if (const auto found = answers_.find(peer); found != answers_.end()) {
        queue_.erase(found->second.place);
        answers_.erase(found);
    }
}

void ListAnswering::begin_stop() {
    is_stopping_ = true;
    answers_.clear();
    queue_.clear();
}

void ListAnswering::serve(protocol::Time now) {
    if (!queue_.empty() && queue_.begin()->first <= now) {
        continue_answer(now, queue_.begin()->second);
    }
    if (!queue_.empty()) {
        node_.agenda.advance(Task::lists, queue_.begin()->first);
    }
}

void ListAnswering::continue_answer(protocol::Time now, PeerIndex peer) {
    Answer& answer = answers_.at(peer);
    protocol::Time due = now;
    if (node_.outbox.backlog(peer) != 0) {
        due = now + std::clamp(now - answer.moved_at, kListPauseMin, kListPauseMax);
    } else {
        answer.moved_at = now;
        for (std::size_t steps = 0; steps < kStepsPerPoll; ++steps) {
            if (answer.topic == table_.ids_used()) {
                node_.outbox.send(peer, protocol::topics::ListEndFrame{.serial = answer.serial});
                return drop(peer);
            }
            step(now, peer, answer);
        }
    }
    Queue::node_type place = queue_.extract(answer.place);
    place.key() = due;
    answer.place = queue_.insert(std::move(place));
}

/// Subscribers may come and go between two steps.
void ListAnswering::step(protocol::Time now, PeerIndex peer, Answer& answer) {
    const Topic* const found = table_.at(answer.topic);
    if (found == nullptr || (answer.next_subscriber && found->label != answer.label)) {  // it has been closed
        answer.next_subscriber.reset();
        ++answer.topic;
        return;
    }
    const Topic& topic = *found;
    answer.label = topic.label;
    auto next = topic.subscribers.end();
    if (is_shown(peer, answer, topic)) {
        next = topic.subscribers.lower_bound(answer.next_subscriber.value_or(0));
        if (!answer.next_subscriber) {
            send_topic(now, peer, answer, topic);
        } else if (next != topic.subscribers.end()) {
            send_subscriber(peer, answer, topic, next->first);
            ++next;
        }
    }
    if (next != topic.subscribers.end()) {
        answer.next_subscriber = next->first;
    } else {
        answer.next_subscriber.reset();
        ++answer.topic;
    }
}

void ListAnswering::send_topic(protocol::Time now, PeerIndex peer, const Answer& answer, const Topic& topic) {
    protocol::topics::TopicFigures figures{
        .sent = topic.front().writer.next_number() - 1,
        .age_ns = static_cast<std::uint64_t>(std::max<std::int64_t>((now - topic.born()).ns(), 0)),
        .oldest = topic.writer.view().oldest_number(),
        .is_replicated = topic.settings.role == Role::replicated,
        .leads = topic.replica.leader_epoch != 0};
    if (const JournalLink* const journal = topic.journal) {
        figures.oldest = std::min(figures.oldest, journal->oldest.load());
        figures.synced = std::min(figures.sent, journal->synced.load());
        figures.journal_bytes = journal->write_figures.file_bytes;
        figures.journal = listed_state_of(journal->state);
    }
    node_.outbox.send(peer, protocol::topics::ListTopicFrame{
                                .topic = topic.id, .serial = answer.serial, .epoch = topic.epoch, .name = topic.name});
    node_.outbox.send(
        peer, protocol::topics::ListFiguresFrame{.topic = topic.id, .serial = answer.serial, .figures = figures});
}

void ListAnswering::send_subscriber(PeerIndex peer, const Answer& answer, const Topic& topic, PeerIndex reader) {
    const Subscriber& subscriber = topic.subscribers.at(reader);
    if (!subscriber.is_listed) {
        return;
    }
    const std::uint64_t sent = topic.front().writer.next_number() - 1;
    const std::uint64_t handled = subscriber.handled;
    node_.outbox.send(peer, protocol::topics::ListSubscriberFrame{
                                .topic = topic.id,
                                .serial = answer.serial,
                                .name = node_.name_of(reader),
                                .handled = handled,
                                .lag = sent - std::min(sent, handled),
                                .is_up = subscriber.is_up,
                                .holds = subscriber.holds,
                                .blocks = subscriber.blocks,
                                .replays = topic.journal != nullptr && topic.journal->is_replaying(reader),
                                .missed = answer.wants_missed ? subscriber.missed.load() : 0});
}

void ListAnswering::check_invariants() const {
    BOWLINE_CHECK(queue_.size() == answers_.size() && (!is_stopping_ || answers_.empty()));
    for (const auto& [peer, answer] : answers_) {
        BOWLINE_CHECK(answer.place->second == peer);
    }
}

}  // namespace bowline::topics
