#include "tests/mixed/oracle/unicast_ledger.hpp"

#include <utility>

namespace bowline::mixed {

UnicastLedger::UnicastLedger(Feature& feature, const std::string& stream, const std::string& sender,
                             const std::string& receiver)
    : from(sender),
      to(receiver),
      feature_(feature),
      stream_(stream),
      flow_(feature.add_flow({.name = stream, .from = sender, .to = receiver})),
      delivered_(feature.counter("unicast messages")),
      reported_(feature.run.counter("rule 1: unicast messages that were reported")) {}

std::string UnicastLedger::next_payload(std::size_t size) {
    fates_.push_back({.sent = feature_.run.now()});
    return make_payload(stream_, fates_.size() - 1, size);
}

bool UnicastLedger::on_send(SendResult result) {
    const std::uint64_t id = fates_.size() - 1;
    if (result) {
        ids_[result.number] = id;
        flow_.on_sent(id);
    } else if (!feature_.run.has_crashed()) {
        forbid(id);
        flow_.on_refused();
    }
    return result.accepted();
}

void UnicastLedger::on_withdrawn(std::uint64_t number) {
    const std::uint64_t id = ids_.at(number);
    forbid(id);
    flow_.forget(id, id);
}

void UnicastLedger::on_report(std::uint64_t first, std::uint64_t last, Certainty certainty) {
    for (auto it = ids_.lower_bound(first); it != ids_.end() && it->first <= last; ++it) {
        const auto [number, id] = *it;
        if (std::exchange(fates_[id].is_reported, true) || number <= handled_) {
            fail("a message is reported after it was reported or handled", id);
        }
        if (certainty == Certainty::undelivered) {
            forbid(id);
        }
        ++reported_;
        flow_.on_lost(id);
    }
}

void UnicastLedger::on_handled(std::uint64_t last) {
    for (auto it = ids_.upper_bound(handled_); it != ids_.end() && it->first <= last; ++it) {
        if (!fates_[it->second].is_delivered && !fates_[it->second].is_reported) {
            fail("a message is neither delivered nor reported", it->second);
        }
        handled_ = it->first;
    }
    const Time overdue = feature_.run.now() - kGoOnWithin;
    if (const auto next = ids_.upper_bound(handled_);
        next != ids_.end() && fates_[next->second].sent < overdue &&
        feature_.run.faults().last_end([this](const Fault& fault) { return flow_.is_excused_by(fault); }) < overdue) {
        fail("a message never counts as handled", next->second);
    }
}

void UnicastLedger::on_sender_ended() {
    ids_.clear();
    handled_ = 0;
    flow_.forget_all();
}

void UnicastLedger::on_message(const Message& message) {
    const std::optional<std::uint64_t> id = payload_id(stream_, message.text());
    if (!id) {
        return;
    }
    if (message.peer().name() != from) {
        fail("a message has the wrong sender", *id);
    }
    if (std::exchange(last_delivered_, id) >= id) {
        fail("a message is repeated or out of order", *id);
    }
    if (fates_.at(*id).must_not_arrive) {
        fail("a message arrives that was refused or called undelivered", *id);
    }
    fates_[*id].is_delivered = true;
    ++delivered_;
    flow_.on_delivered(*id);
}

void UnicastLedger::forbid(std::uint64_t id) {
    fates_[id].must_not_arrive = true;
    if (fates_[id].is_delivered) {
        fail("a delivered message is called undelivered", id);
    }
}

void UnicastLedger::fail(const std::string& cause, std::uint64_t id) {
    feature_.fail(Rule::delivery, cause, text(stream_, " ", id, " from ", from, " to ", to));
}

}  // namespace bowline::mixed
