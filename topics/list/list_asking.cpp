#include "topics/list/list_asking.hpp"

#include <type_traits>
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
        outbox_.send(peer, protocol::topics::ListFrame{.serial = serial_, .pattern = pattern_, .wants_missed = true});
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

void ListAsking::on_hello(PeerIndex peer, const HelloFrame& frame) {
    Source& source = sources_[peer];
    source.lists = frame.has(protocol::topics::kHelloLists);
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

template <typename Typed>
bool ListAsking::on_answer(PeerIndex peer, const Typed& frame) {
    const auto found = sources_.find(peer);
    if (found == sources_.end() || found->second.asked == 0 || found->second.asked != frame.serial) {
        return false;
    }
    Source& source = found->second;
    const bool is_wanted = frame.serial == serial_ && source.answer.state == State::pending;
    const bool is_sound = !is_wanted || take(peer, source.answer, frame);
    if (!is_sound) {
        source.answer = {.state = State::invalid};
    }
    if constexpr (std::is_same_v<Typed, protocol::topics::ListEndFrame>) {
        source.asked = 0;
        ask_if_due(peer, source);
    }
    return is_sound;
}
template bool ListAsking::on_answer(PeerIndex, const protocol::topics::ListTopicFrame&);
template bool ListAsking::on_answer(PeerIndex, const protocol::topics::ListFiguresFrame&);
template bool ListAsking::on_answer(PeerIndex, const protocol::topics::ListSubscriberFrame&);
template bool ListAsking::on_answer(PeerIndex, const protocol::topics::ListEndFrame&);

/// The numbers of the topics must rise, which limits how many there can be.
bool ListAsking::take(PeerIndex peer, Answer& answer, const protocol::topics::ListTopicFrame& frame) const {
    if (answer.unfinished || !frame.is_valid() || (answer.last_topic && frame.topic <= *answer.last_topic)) {
        return false;
    }
    answer.last_topic = frame.topic;
    answer.unfinished = Entry{.name = std::string(frame.name), .epoch = frame.epoch};
    answer.keeps_last = is_believed(peer, frame.name);
    return true;
}

bool ListAsking::take(PeerIndex /*peer*/, Answer& answer, const protocol::topics::ListFiguresFrame& frame) {
    if (!answer.unfinished || answer.last_topic != frame.topic || !frame.is_valid()) {
        return false;
    }
    if (answer.keeps_last) {
        answer.topics.emplace_back(*std::move(answer.unfinished)).figures = frame.figures;
    }
    answer.unfinished.reset();
    return true;
}

bool ListAsking::take(PeerIndex /*peer*/, Answer& answer, const protocol::topics::ListSubscriberFrame& frame) {
    if (answer.unfinished || answer.last_topic != frame.topic || !frame.is_valid() ||
        ++answer.subscribers > kSubscribersMax) {
        return false;
    }
    if (answer.keeps_last) {
        answer.topics.back().subscribers.push_back(frame.figures());
    }
    return true;
}

bool ListAsking::take(PeerIndex /*peer*/, Answer& answer, const protocol::topics::ListEndFrame& /*frame*/) {
    if (answer.unfinished) {
        return false;
    }
    answer.state = State::answered;
    return true;
}

}  // namespace bowline::topics
