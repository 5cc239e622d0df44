#include "tests/mixed/oracle/submitter_ledger.hpp"

#include <utility>

namespace bowline::mixed {

SubmitterLedger::SubmitterLedger(ReplicatedLog& its_log, const std::string& node, bool is_only_gateway)
    : log(its_log),
      route{.set = &log.set, .topics = {log.topic}, .submitter = node, .is_only_gateway = is_only_gateway},
      flows_{&log.feature.add_flow(route.path([this] { return knows_leader_down_; }))},
      dropped_(log.feature.run.counter("replicas: orders that were dropped")),
      inherited_(log.feature.run.counter("replicas: orders whose outcome the next process learned")) {}

Flow& SubmitterLedger::add_flow_to(ReplicatedReading& reading, const std::vector<std::string>& instances) {
    ReplicatedRoute longer = route;
    longer.reader = reading.reader;
    longer.instances = instances;
    if (&reading.log != &log) {
        longer.topics.push_back(reading.log.topic);
    }
    Flow& flow = reading.log.feature.add_flow(longer.path([&reading] { return reading.knows_leader_down(); }));
    flows_.push_back(&flow);
    reading.flows.push_back(&flow);
    return flow;
}

bool SubmitterLedger::on_send(std::uint64_t id, SendResult result) {
    if (!result) {
        if (result.status != SendStatus::back_pressured) {
            fail(text("an order is rejected as ", to_string(result.status)), id);
        }
        flows_.front()->on_refused();
        return false;
    }
    orders_[id] = {
        .number = result.number, .sent = log.feature.run.now(), .own_time = system_now(), .process = process_};
    open_.insert(id);
    for (Flow* const flow : flows_) {
        flow->on_sent(id);
    }
    return true;
}

void SubmitterLedger::on_event(const Event& event) {
    using Kind = Event::Kind;
    if (event.kind == Kind::submitter_ready) {
        on_ready(event);
    } else if (event.kind == Kind::submissions_dropped || event.kind == Kind::submissions_uncertain) {
        on_report(event);
    } else if (event.kind == Kind::leader_down || event.kind == Kind::leader_up) {
        knows_leader_down_ = event.kind == Kind::leader_down;
    }
}

void SubmitterLedger::on_ready(const Event& event) {
    is_ready_ = true;
    if (event.certainty == Certainty::uncertain) {
        log.fail("a submitter is forgotten", route.submitter);
    }
    for (auto& [id, order] : orders_) {
        if (order.process == process_) {
            break;
        }
        if (order.number >= event.first) {
            if (order.fate == Order::Fate::committed && !log.set.may_have_lost(log.topic, order.sent)) {
                fail("the number of a committed order is used again", id);
            }
            inherited_ += order.fate == Order::Fate::inherited ? 1U : 0U;
            give_up(id, Order::Fate::dropped);
        } else if (order.fate == Order::Fate::inherited) {
            const bool may_be_dropped = order.is_withdrawn || expire_after != Duration();
            order.fate = may_be_dropped ? Order::Fate::uncertain : Order::Fate::committed;
            ++inherited_;
        }
    }
}

void SubmitterLedger::on_report(const Event& event) {
    const Run& run = log.feature.run;
    const auto is_on_route = [this](const Fault& fault) {
        return fault.node == route.submitter || log.set.has(fault.node) || fault.kind == Fault::Kind::operation;
    };
    for (const auto& [id, order] : orders_) {
        if (order.process != process_ || order.number < event.first || order.number > event.last) {
            continue;
        }
        if (event.kind == Event::Kind::submissions_dropped) {
            const bool may_have_expired =
                expire_after != Duration() && order.sent < recovered_at(run.faults().last_end(is_on_route));
            if (order.fate != Order::Fate::open || !(order.is_withdrawn || may_have_expired)) {
                fail("an order is dropped without a reason", id);
            }
            give_up(id, Order::Fate::dropped);
            check_delay(order);
            ++dropped_;
        } else if (log.set.may_have_lost(log.topic, order.sent)) {
            give_up(id, Order::Fate::uncertain);
        } else if (run.faults().lasts(Fault::Kind::stop, route.submitter) && order.fate == Order::Fate::open) {
            give_up(id, Order::Fate::inherited);
        } else {
            fail("an order is uncertain without a reason", id);
        }
    }
}

void SubmitterLedger::on_polled(const Publisher& topic) {
    // Nobody is told that a forced leader lacks the orders of a process that has ended.
    if (log.set.was_forced(log.topic) && std::exchange(forgotten_before_, process_) != process_) {
        for (const auto& [id, order] : orders_) {
            if (order.process != process_ && log.set.may_have_lost(log.topic, order.sent)) {
                give_up(id, order.fate);
            }
        }
    }
    while (!open_.empty() && topic.is_committed(orders_.at(*open_.begin()).number)) {
        const std::uint64_t id = open_.extract(open_.begin()).value();
        orders_.at(id).fate = Order::Fate::committed;
        flows_.front()->on_delivered(id);
        check_delay(orders_.at(id));
    }
}

/// The healthy replicas have gone on only if their commits no longer wait for a follower that they can do without.
void SubmitterLedger::check_delay(const Order& order) const {
    const Run& run = log.feature.run;
    if (run.now() - order.sent <= kCommitBesideFault || order.sent < run.faults().last_change() + kGoOnWithin) {
        return;
    }
    const std::vector<Fault> lasting = run.faults().lasting();
    if (lasting.size() == 1 && route.can_do_without(lasting.front())) {
        log.feature.fail(Rule::progress, "stalled",
                         text("a commit of ", log.topic, " has taken ", run.now() - order.sent));
    }
}

void SubmitterLedger::on_stopped() const {
    if (!open_.empty()) {
        fail("an order is neither committed nor reported at a stop", *open_.begin());
    }
}

void SubmitterLedger::on_process_ended() {
    while (!open_.empty()) {
        give_up(*open_.begin(), Order::Fate::inherited);
    }
    on_closed();
    is_ready_ = knows_leader_down_ = false;
    ++process_;
}

void SubmitterLedger::check_end() const {
    std::set<std::uint64_t> in_topic;
    for (const auto& [number, message] : log.history()) {
        const auto order = orders_.find(message.order);
        if (order == orders_.end()) {
            continue;
        }
        if (!in_topic.empty() && message.order <= *in_topic.rbegin()) {
            fail("an order is repeated or out of order", message.order);
        }
        if (message.submitter != route.submitter || message.submission != order->second.number) {
            fail("an order has the wrong submitter or submission number", message.order);
        }
        if (expire_after != Duration() && message.send_time > order->second.own_time + expire_after) {
            fail("a leader takes an order that has expired", message.order);
        }
        in_topic.insert(message.order);
    }
    for (const auto& [id, order] : orders_) {
        check_fate(id, order, in_topic.contains(id));
    }
}

void SubmitterLedger::check_fate(std::uint64_t id, const Order& order, bool is_in_topic) const {
    // A forced leader may have a dropped order, and only a process that still runs is told what it lacks.
    const bool is_before_force = log.set.may_have_lost(log.topic, order.sent);
    if (order.fate == Order::Fate::open) {
        fail("an order is neither committed nor reported", id);
    } else if (order.fate == Order::Fate::dropped && is_in_topic && !is_before_force) {
        fail("an order is in the topic, although it was said not to be", id);
    } else if (order.fate == Order::Fate::committed && !is_in_topic &&
               !(is_before_force && order.process != process_)) {
        fail("a committed order is missing", id);
    }
}

void SubmitterLedger::give_up(std::uint64_t id, Order::Fate fate) {
    orders_.at(id).fate = fate;
    open_.erase(id);
    for (Flow* const flow : flows_) {
        flow->forget(id, id);
    }
}

void SubmitterLedger::fail(const std::string& cause, std::uint64_t id) const {
    log.fail(cause, text("order ", id, " of ", route.submitter));
}

}  // namespace bowline::mixed
