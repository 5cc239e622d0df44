#include "topics/common/outbox.hpp"

#include <algorithm>
#include <utility>

#include "protocol/check.hpp"
#include "protocol/mutant.hpp"

namespace bowline::topics {

void Outbox::begin_generation(PeerIndex peer, std::uint32_t generation) {
    generations_[peer] = generation;
    hellos_[peer] = 0;
    waiting_.erase(peer);
    // The worker has halted the cursors of earlier generations before it showed this one.
    lent_.erase(lent_.lower_bound({peer, 0}), lent_.upper_bound({peer, protocol::topics::kTopicsMax}));
    returning_.erase(peer);
    bulk_.erase(peer);
}

void Outbox::send_bulk(PeerIndex peer, std::shared_ptr<dataplane::topics::Bulk> bulk) {
    dataplane::topics::Bulk* const kept = bulk_.emplace(peer, std::move(bulk))->second.get();
    give(peer, {.kind = TopicCommand::Kind::send_bulk, .argument = {.bulk = kept}});
}

void Outbox::free_sent_bulk() {
    std::erase_if(bulk_, [](const auto& it) { return it.second->is_sent.load(std::memory_order_acquire); });
}

void Outbox::run(PeerIndex peer, protocol::topics::TopicId topic, std::uint64_t serial,
                 const dataplane::topics::LogView& log, const dataplane::topics::Reading& reading,
                 std::shared_ptr<const void> memory) {
    take_back(peer, topic);
    if (memory != nullptr) {
        lent_[{peer, topic}] = std::move(memory);
    }
    give(peer, {.kind = TopicCommand::Kind::run,
                .topic = topic,
                .argument = {.serial = serial},
                .log = log,
                .reading = reading});
}

void Outbox::mark(PeerIndex peer, const KeysAppliedFrame& frame) {
    give(peer, {.kind = TopicCommand::Kind::mark, .header = frame.header()});
}

void Outbox::take_back(PeerIndex peer, protocol::topics::TopicId topic) {
    if (auto lent = lent_.extract({peer, topic})) {
        keep_for_worker(peer, std::move(lent.mapped()));
    }
}

void Outbox::keep_for_worker(PeerIndex peer, std::shared_ptr<const void> memory) {
    if (memory != nullptr && peer != self()) {
        free_returned(peer);
        returning_.emplace(
            peer, Returning(shared_state_.mailbox(peer)->commands.pushed() + backlog(peer) + 1, std::move(memory)));
    }
}

[[gnu::noinline]] void Outbox::free_returned(PeerIndex peer) {
    const std::uint64_t taken = shared_state_.mailbox(peer)->commands.popped();
    for (auto next = returning_.lower_bound(peer);
         next != returning_.end() && next->first == peer && next->second.first <= taken;) {
        next = returning_.erase(next);
    }
}

void Outbox::halt(PeerIndex peer, protocol::topics::TopicId topic) {
    take_back(peer, topic);
    give(peer, {.kind = TopicCommand::Kind::halt, .topic = topic});
}

void Outbox::set_barred(PeerIndex peer, protocol::topics::TopicId topic, bool is_barred) {
    if (peer != self()) {
        shared_state_.mailbox(peer)->set_barred(topic, is_barred);
    }
}

void Outbox::recall(PeerIndex peer, protocol::topics::TopicId topic) {
    if (peer != self()) {
        shared_state_.mailbox(peer)->recall(topic);
        shared_state_.ring_worker(peer);
    }
}

void Outbox::cast(PeerIndex peer, protocol::topics::TopicId topic, bool holds) {
    give(peer, {.kind = TopicCommand::Kind::cast, .topic = topic, .argument = {.holds = holds}});
}

void Outbox::set_source(PeerIndex peer, protocol::topics::TopicId topic, std::uint64_t source) {
    give(peer, {.kind = TopicCommand::Kind::set_source, .topic = topic, .argument = {.source = source}});
}

void Outbox::give(PeerIndex peer, TopicCommand command) {
    command.generation = generations_[peer];
    if (!returning_.empty() && peer != self()) [[unlikely]] {
        free_returned(peer);
    }
    if (peer == self()) {
        if (command.kind == TopicCommand::Kind::send) {
            waiting_[peer].push_back(command);
        }
    } else if (backlog(peer) == 0 && shared_state_.mailbox(peer)->commands.try_push(command)) {
        shared_state_.call_worker(peer);
    } else {
        waiting_[peer].push_back(command);
        retry(peer);
    }
}

[[gnu::noinline]] void Outbox::retry(PeerIndex peer) {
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
    shared_state_.call_worker(peer);
    if (commands.empty()) {
        return void(waiting_.erase(found));
    }
    const bool is_up = mailbox.state().is_up;
    if (commands.size() > (is_up ? limits.while_up : limits.while_down) && !protocol::mutated("r50_stream_kept")) {
        abandon(peer);
    }
    if (!is_up) {
        shared_state_.ring_worker(peer);  // which empties the mailbox if the stream has ended
    }
}

void Outbox::abandon(PeerIndex peer) {
    dataplane::topics::Mailbox* const mailbox = shared_state_.mailbox(peer);
    if (generations_[peer] != 0 && !mailbox->is_abandoned(generations_[peer])) {
        mailbox->abandon(generations_[peer]);
        shared_state_.ring_worker(peer);
        on_abandoned(peer);
    }
}

[[gnu::noinline]] std::size_t Outbox::count_waiting(PeerIndex peer) const {
    const auto found = waiting_.find(peer);
    return found == waiting_.end() ? 0 : found->second.size();
}

void Outbox::pop_own() {
    const auto found = waiting_.find(self());
    found->second.pop_front();
    if (found->second.empty()) {
        waiting_.erase(found);
    }
}

void Outbox::check_invariants() const {
    BOWLINE_CHECK(std::ranges::none_of(waiting_, [](const auto& queue) { return queue.second.empty(); }));
    BOWLINE_CHECK(
        std::ranges::is_sorted(returning_, {}, [](const auto& it) { return std::pair(it.first, it.second.first); }));
}

}  // namespace bowline::topics
