#include "topics/list/list_asking.hpp"

#include <utility>

#include "protocol/mutant.hpp"
#include "protocol/topics/names.hpp"

namespace bowline::topics {

bool ListAsking::is_believed(PeerIndex peer, std::string_view name) const {
    return protocol::topics::matches(pattern_, name) &&
           (guard_.judge(peer, outbox_.self(), name, true) == protocol::topics::Denial::none ||
            protocol::mutated("r29_any_list_believed"));
}

void ListAsking::request(std::string pattern) {
    pattern_ = std::move(pattern);
    ++serial_;
    for (auto& [peer, source] : sources_) {
        source.answer = Answer();
        ask_if_due(peer, source);
    }
}

void ListAsking::ask_if_due(PeerIndex peer, Source& source) {
    if (has_request() && source.lists.value_or(false) && source.asked == 0 && source.answer.state == State::pending) {
        outbox_.send(peer, {.kind = protocol::topics::FrameKind::list, .a = serial_}, pattern_);
        source.asked = serial_;
    }
}

ListAsking::State ListAsking::state_of(PeerIndex peer) const {
    const auto found = sources_.find(peer);
    if (found != sources_.end() && found->second.answer.state != State::pending) {
        return found->second.answer.state;
    }
    if (peer != outbox_.self() && shared_state_.uses_no_topics(peer)) {
        return State::answered;
    }
    return found == sources_.end() || found->second.lists.value_or(true) ? State::pending : State::too_old;
}

std::span<const ListAsking::Entry> ListAsking::topics_of(PeerIndex peer) const {
    const auto found = sources_.find(peer);
    return found != sources_.end() ? std::span<const Entry>(found->second.answer.topics) : std::span<const Entry>();
}

void ListAsking::on_hello(PeerIndex peer, const protocol::topics::Frame& frame) {
    Source& source = sources_[peer];
    source.lists = (frame.flags & protocol::topics::kHelloLists) != 0;
    ask_if_due(peer, source);
}

/// The request and the rest of the answer have ended with the old stream, so the peer is asked again (R16).
void ListAsking::on_new_stream(PeerIndex peer) {
    const auto found = sources_.find(peer);
    if (found == sources_.end()) {
        return;
    }
    Source& source = found->second;
    source.lists.reset();
    if (!protocol::mutated("r16_lists_once")) {
        source.asked = 0;
    }
    if (source.answer.state == State::pending) {
        source.answer = Answer();
    }
}

bool ListAsking::on_answer(PeerIndex peer, const protocol::topics::Frame& frame) {
    const auto found = sources_.find(peer);
    if (found == sources_.end() || found->second.asked == 0 || found->second.asked != frame.a) {
        return false;
    }
    Source& source = found->second;
    const bool is_wanted = frame.a == serial_ && source.answer.state == State::pending;
    const bool is_sound = !is_wanted || take(peer, source.answer, frame);
    if (!is_sound) {
        source.answer = {.state = State::invalid};
    }
    if (frame.kind == protocol::topics::FrameKind::list_end) {
        source.asked = 0;
        ask_if_due(peer, source);
    }
    return is_sound;
}

/// The numbers of the topics must rise, which limits how many there can be.
bool ListAsking::take(PeerIndex peer, Answer& answer, const protocol::topics::Frame& frame) const {
    using protocol::topics::FrameKind;
    if (answer.unfinished.has_value() != (frame.kind == FrameKind::list_figures)) {
        return false;
    }
    if (frame.kind == FrameKind::list_end) {
        answer.state = State::answered;
        return true;
    }
    if (frame.kind == FrameKind::list_topic) {
        const std::optional<std::string_view> name = protocol::wire::decode_listed_name(frame);
        if (!name || (answer.last_topic && frame.topic <= *answer.last_topic)) {
            return false;
        }
        answer.last_topic = frame.topic;
        answer.unfinished = Entry{.name = std::string(*name), .epoch = frame.b};
        answer.keeps_last = is_believed(peer, *name);
        return true;
    }
    if (answer.last_topic != frame.topic) {
        return false;
    }
    if (frame.kind == FrameKind::list_figures) {
        const std::optional<protocol::wire::TopicFigures> figures = protocol::wire::decode_topic_figures(frame);
        if (figures && answer.keeps_last) {
            answer.topics.emplace_back(*std::move(answer.unfinished)).figures = *figures;
        }
        answer.unfinished.reset();
        return figures.has_value();
    }
    std::optional<protocol::wire::SubscriberFigures> subscriber = protocol::wire::decode_subscriber_figures(frame);
    if (!subscriber || ++answer.subscribers > kSubscribersMax) {
        return false;
    }
    if (answer.keeps_last) {
        answer.topics.back().subscribers.push_back(*std::move(subscriber));
    }
    return true;
}

}  // namespace bowline::topics
