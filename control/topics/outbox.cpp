#include "control/topics/outbox.hpp"

#include <algorithm>

namespace bowline::control::topics {

void Outbox::begin_generation(PeerIndex peer, std::uint32_t generation) {
    generations_[peer] = generation;
    waiting_.erase(peer);
}

void Outbox::send(PeerIndex peer, const protocol::topics::Frame& frame, std::string_view name) {
    TopicCommand command;
    command.frame = frame;
    command.name_bytes = static_cast<std::uint8_t>(name.size());
    std::ranges::copy(name, command.name.begin());
    give(peer, command);
}

void Outbox::run(PeerIndex peer, protocol::topics::TopicId topic, const dataplane::topics::LogView& log,
                 const dataplane::topics::Reading& reading) {
    give(peer, {.kind = TopicCommand::Kind::run, .frame = {.topic = topic}, .log = log, .reading = reading});
}

void Outbox::halt(PeerIndex peer, protocol::topics::TopicId topic) {
    give(peer, {.kind = TopicCommand::Kind::halt, .frame = {.topic = topic}, .log = {}, .reading = {}});
}

void Outbox::set_barred(PeerIndex peer, protocol::topics::TopicId topic, bool is_barred) {
    if (peer != self()) {
        shared_state_.mailbox(peer)->set_barred(topic, is_barred);
    }
}

void Outbox::cast(PeerIndex peer, protocol::topics::TopicId topic, bool holds) {
    give(peer,
         {.kind = TopicCommand::Kind::cast, .frame = {.topic = topic, .a = holds ? 1U : 0U}, .log = {}, .reading = {}});
}

void Outbox::set_source(PeerIndex peer, protocol::topics::TopicId topic, std::uint64_t source) {
    give(peer,
         {.kind = TopicCommand::Kind::set_source, .frame = {.topic = topic, .a = source}, .log = {}, .reading = {}});
}

void Outbox::give(PeerIndex peer, TopicCommand command) {
    command.generation = generations_[peer];
    if (peer == self()) {
        if (command.kind == TopicCommand::Kind::send) {
            waiting_[peer].push_back(command);
        }
    } else if (backlog(peer) == 0 && shared_state_.mailbox(peer)->commands.try_push(command)) {
        shared_state_.ring_worker(peer);
    } else {
        waiting_[peer].push_back(command);
        retry(peer);
    }
}

void Outbox::retry(PeerIndex peer) {
    const auto found = waiting_.find(peer);
    if (found == waiting_.end()) {
        return;
    }
    dataplane::topics::Mailbox& mailbox = *shared_state_.mailbox(peer);
    mailbox.wants_room.exchange(true, std::memory_order_acq_rel);
    std::pmr::deque<TopicCommand>& commands = found->second;
    while (!commands.empty() && mailbox.commands.try_push(commands.front())) {
        commands.pop_front();
    }
    shared_state_.ring_worker(peer);
    if (commands.empty()) {
        waiting_.erase(found);
    }
}

std::size_t Outbox::backlog(PeerIndex peer) const {
    const auto found = waiting_.find(peer);
    return found == waiting_.end() ? 0 : found->second.size();
}

Outbox::TopicCommand Outbox::take_own() {
    const auto found = waiting_.find(self());
    const TopicCommand command = found->second.front();
    found->second.pop_front();
    if (found->second.empty()) {
        waiting_.erase(found);
    }
    return command;
}

}  // namespace bowline::control::topics
