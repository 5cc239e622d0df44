// Part of Node: when it runs, and what worker, control and application do then.
#include <algorithm>

#include <fmt/format.h>

#include "protocol/check.hpp"
#include "sim/node.hpp"
#include "sim/slot_rotation.hpp"
#include "sim/topics/topic_end.hpp"

namespace bowline::sim {

namespace {

/// How many times unproductive turns double the delay to the next turn. A loop that cannot do due work, such as sending
/// an ack with no free packet, would otherwise retry as often as a real one, which is too slow to simulate.
constexpr std::uint32_t kIdleDoublings = 6;

}  // namespace

void Node::on_frame(std::span<const std::byte> frame) {
    if (alive() && !has_no_device()) {
        port_.receive(frame, clock_.now());
        wake();
    }
}

void Node::wake_at(Time at) {
    at = std::max(at, next_turn_);
    if (const std::int64_t past = at.ns() % config_.grain.ns(); past != 0 && !at.is_never()) {
        at = at + (config_.grain - Duration::ns(past));
    }
    if (!alive() || at >= wake_planned_) {
        return;
    }
    wake_planned_ = at;
    clock_.plan(at, Event::Kind::wake, id_);
}

void Node::on_wake(Time at) {
    if (at != wake_planned_) {
        return;
    }
    wake_planned_ = Time::never();
    if (alive() && !paused_) {
        step();
    }
}

void Node::step() {
    const Time now = local(clock_.now());
    const std::uint64_t sent_before = transmitted();
    const bool received = port_.has_received();
    next_turn_ = clock_.now() + config_.turn;
    port_.advance(clock_.now());

    process_->poller.advance_to(now);
    const std::uint64_t authentic_before = process_->worker.counters().rx_authentic;
    bool more = run_application(now);
    // The audit does not see what comes through shared memory.
    if (EnvelopeAudit* const audit = network_.audit(); audit != nullptr && host() == nullptr) {
        audit->on_accepted(id_, process_->worker.counters().rx_authentic - authentic_before, !port_.has_received());
    }
    if (application_.has_died() || (topics_ != nullptr && topics_->has_died())) {
        return crash();
    }
    run_control(now);
    polling::Stop& stop = process_->stop;
    if (const polling::Stop::Stage before = stop.stage(); stop.has_begun() && !stop.is_done()) {
        loop().advance(stop, process_->controller, !process_->commands.empty());
        more = more || stop.stage() != before;
        if (stop.is_done() && stop.is_unread && config_.logs) {  // only a cursor could tell anybody of it
            loop().discard_leftovers();
        }
    }
    process_->worker.check_invariants();
    if (observer_) {
        observer_(id_);
    }
    if (process_->reuses_slots && !stop.has_begun() && process_->commands.empty() && process_->notices.empty()) {
        process_->reuses_slots = !SlotRotation{id_,          oracle_, process_->controller, process_->poller,
                                               application_, peers_,  host_.get(),          topics_.get()}
                                      .attempt();
    }
    if (stop.is_done() && end_when_stopped_) {
        return crash();  // nothing is left to lose
    }
    more = (host_ != nullptr && !host_->end_turn()) || more || port_.has_received() || !process_->commands.empty() ||
           !process_->notices.empty() || !orders_.empty() || orders_under_way_ || multicast_.has_news() ||
           (process_->worker.readable() && !application_.stalled());  // events raised by a deadline
    plan_next(more, received || transmitted() != sent_before);
}

bool Node::run_application(Time local_now) {
    SimPoller& poller = process_->poller;
    const std::uint64_t sent_before = transmitted();
    if (!application_.has_died()) {
        loop().confirm();
    }
    const bool reads_topics =
        !application_.has_died() && topics_ != nullptr && topics_->before_poll(local_now) && polls_topics();
    // With nothing to read or send, a spinning process would use up its time for glances at once.
    if (glances_left_ == 0 || (!host_->has_records() && application_.has_nothing_to_send() && !reads_topics)) {
        poller.end_glances();
    }
    const bool sends_first = poller.is_glancing() && (!host_->has_records() || random_.below(2) == 0);
    if (sends_first) {
        application_.offer(poller);
    }
    if (application_.has_died() || (topics_ != nullptr && topics_->has_died())) {
        return false;
    }
    const bool may_glance = poller.is_glancing();
    glances_left_ = may_glance ? glances_left_ - 1 : has_no_device() ? config_.glances : 0;
    const bool may_collect =
        !may_glance && !process_->stop.has_begun() && (has_received() || process_->worker.readable());
    const bool more = loop().poll(reads_topics, may_collect, !sends_first);
    if (!may_glance) {
        send_one_by_one(sent_before);
    }
    if (!application_.has_died() && (!orders_.empty() || orders_under_way_)) {
        give_orders(local_now);
    }
    if (!application_.has_died() && topics_ != nullptr) {
        // A poll may have filled slots of keys, and told a neighbour to read them.
        poller.batch.phase == polling::Phase::idle ? topics_->send() : topics_->show_what_is_exposed();
    }
    return more || (may_glance && transmitted() != sent_before && !application_.has_nothing_to_send());
}

/// Like a loop that polls after each message, for as long as that sends a packet.
void Node::send_one_by_one(std::uint64_t sent_before) {
    for (int rounds = 1; rounds < 64 && !application_.packs() && !application_.has_died() &&
                         std::exchange(sent_before, transmitted()) != transmitted();
         ++rounds) {
        loop().send();
    }
}

/// Issues due orders and messages. Each order waits until the earlier ones have taken effect.
void Node::give_orders(Time local_now) {
    const bool heard = process_->commands.empty() && process_->controller.next_deadline() > local_now;
    orders_under_way_ = orders_under_way_ && !heard;
    if (orders_under_way_) {
        return;
    }
    const bool has_sends = !orders_.empty() && orders_.front().is_for_application();
    while (!orders_.empty() && orders_.front().is_for_application()) {
        const Order& order = orders_.front();
        order.kind == Order::Kind::send ? application_.send(order.job)
                                        : application_.withdraw(order.peer, order.number);
        orders_.pop_front();
    }
    if (const std::uint64_t sent_before = transmitted(); has_sends) {
        loop().send();
        send_one_by_one(sent_before);
    }
    if (orders_.empty()) {
        return;
    }
    while (!orders_.empty() && !orders_.front().is_for_application()) {
        give(local_now, orders_.front());
        orders_.pop_front();
    }
    orders_under_way_ = true;
}

void Node::give(Time local_now, const Order& order) {
    control::Controller& controller = process_->controller;
    control::PeerChange change;
    switch (order.kind) {
        case Order::Kind::view:
            return controller.install_view(local_now, order.members);
        case Order::Kind::add_peer:
            change.spec = peers_[peer_of(order.peer)];
            process_->reuses_slots = false;
            [[fallthrough]];
        case Order::Kind::remove_peer:
            change.peer = peer_of(order.peer);
            controller.change_peers(local_now, {&change, 1});
            if (host_ != nullptr && change.spec && !controller.is_on_host(change.peer)) {
                host_->hang_up(change.peer);  // a link that came up meanwhile has no address
            }
            return;
        case Order::Kind::reuse:
            process_->reuses_slots = replaced_ == nullptr;  // that process has the present slots
            return;
        case Order::Kind::close:
            return controller.close(local_now, peer_of(order.peer));
        case Order::Kind::forget:
            oracle_.on_forget(id_, order.peer);
            return controller.forget(local_now, peer_of(order.peer));
        case Order::Kind::rotate:
            return controller.rotate(local_now, peer_of(order.peer));
        case Order::Kind::rekey:
            return controller.rekey(local_now, peer_of(order.peer));
        case Order::Kind::send:
        case Order::Kind::withdraw:
            break;
    }
    BOWLINE_CHECK(!order.is_for_application());
}

void Node::run_control(Time local_now) {
    control::Controller& controller = process_->controller;
    while (controller.takes_notice()) {
        dataplane::Notice* notice = process_->notices.front();
        if (notice == nullptr) {
            break;
        }
        controller.on_notice(local_now, *notice);
        process_->notices.pop();
    }
    if (host_ != nullptr) {
        host_->tend(local_now, controller, process_->notices.empty());
    }
    if (process_->membership != nullptr && !process_->stop.has_begun() &&
        process_->membership->next_deadline() <= local_now) {
        controller.change_peers(local_now, process_->membership->decide(local_now));
    }
    multicast_.tend(local_now, controller);
    if (controller.next_deadline() <= local_now) {
        controller.on_deadline(local_now);
    }
    while (dataplane::Command* command = process_->commands.try_claim()) {
        if (!controller.poll_command(*command)) {
            break;
        }
        if (command->association.peer_takes_topics && topic_world_ != nullptr) {
            command->association.peer_takes_topics = topic_world_->knows_topics[application_.node_of(command->peer)];
        }
        if (log_) {
            log_decision(*command);
        }
        process_->commands.publish();
    }
    controller.check_invariants();
}

/// Logs control decisions that appear in neither a packet nor the controller's own log.
void Node::log_decision(const dataplane::Command& command) const {
    const char* what = nullptr;
    switch (command.kind) {
        case dataplane::Command::Kind::adopt:
            what = "is configured";
            break;
        case dataplane::Command::Kind::part:
            what = "is configured no longer";
            break;
        case dataplane::Command::Kind::dissociate:
            what = "is dissociated";
            break;
        case dataplane::Command::Kind::admit:
            what = "is admitted";
            break;
        case dataplane::Command::Kind::exclude:
            what = "is excluded";
            break;
        case dataplane::Command::Kind::close_connections:
            what = "has its connections closed";
            break;
        case dataplane::Command::Kind::rotate:
            what = "gets a new conn-id";
            break;
        default:
            return;
    }
    log_(control::LogLevel::debug, fmt::format("its worker hears: {} {}", peers_[command.peer].name.view(), what));
}

void Node::plan_next(bool more, bool moved) {
    Time next = protocol::earlier(process_->worker.next_deadline(), process_->controller.next_deadline());
    next = protocol::earlier(next, application_.next_deadline(local(clock_.now())));
    if (process_->membership != nullptr && !process_->stop.has_begun()) {
        next = protocol::earlier(next, process_->membership->next_deadline());
    }
    if (process_->stop.has_begun() && !stopped()) {
        next = protocol::earlier(next, process_->stop.deadline());
    }
    if (topics_ != nullptr) {
        next = protocol::earlier(next, topics_->deadline(local(clock_.now()), polls_topics()));
    }
    if (host_ != nullptr) {
        // As in the engine: nobody signals room in a ring, and a neighbour may have wiped the request for a wake-up.
        next = protocol::earlier(next, local(clock_.now()) + Duration::ms(port_.has_backlog() ? 1 : 100));
    }
    next = more ? clock_.now() : global(next);
    if (next > next_turn_) {
        idle_turns_ = 0;
        return wake_at(next);
    }
    idle_turns_ = moved ? 0 : std::min(idle_turns_ + 1, kIdleDoublings);
    wake_at(clock_.now() + config_.turn * (std::int64_t{1} << idle_turns_));
}

}  // namespace bowline::sim
