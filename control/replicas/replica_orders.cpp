// Part of Replica: what operators ask for, and what they are told.
#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "control/replicas/replica.hpp"

namespace bowline::control::replicas {

void Replica::on_order(Time now, std::shared_ptr<Order> order) {
    if (order_ != nullptr) {
        return order->finish("another request for this topic is under way; try again");
    }
    order_ = std::move(order);
    order_until_ = now + Duration::s(4);
    ordered_epoch_ = 0;
}

void Replica::tend_order() {
    if (order_ == nullptr) {
        return;
    }
    std::optional<std::string> outcome;
    if (order_->is_withdrawn) {
        outcome = "nobody waits for it";
    } else if (order_until_ <= now_) {
        outcome = "it has not taken effect in time, but still may; see `bowline ctl replicas`" +
                  (store_error_.empty() ? "" : " (" + store_error_ + ")");
    } else if (order_->kind == Order::Kind::force) {
        outcome = force();
    } else if (!leading_ && ordered_epoch_ == 0) {
        const std::string leader = figures().leader;
        outcome = leader.empty() ? "this node does not lead it, and hears no leader"
                                 : fmt::format("'{}' leads it, so ask that node", leader);
    } else {
        outcome = order_->kind == Order::Kind::hand_over ? hand_over_on_order(*order_) : change_replicas(*order_);
    }
    if (outcome) {
        if (outcome->empty()) {
            reported_trouble_.clear();  // the answer must not repeat what the order has cured
            trouble_since_ = now_;
        }
        std::exchange(order_, nullptr)->finish(*std::move(outcome));
    } else {
        node_.serve_by(order_until_);
    }
}

std::optional<std::string> Replica::hand_over_on_order(const Order& order) {
    if (ordered_epoch_ != 0) {
        return following_ ? std::optional(std::string()) : std::nullopt;
    }
    if (order.new_name == name_) {
        return std::string();
    }
    const Other* const successor = order.new_name.empty() ? best_successor() : other_named(order.new_name);
    if (successor == nullptr) {
        return order.new_name.empty() ? "no other replica is up and in sync"
                                      : fmt::format("'{}' is not one of its replicas", order.new_name);
    }
    if (!is_heard(*successor) || !record_->is_in_sync({successor->name, successor->status->copy})) {
        return fmt::format("'{}' is down or not in sync; try again when it has caught up", successor->name);
    }
    hand_over(*successor, "an operator wants that");
    ordered_epoch_ = epoch_;
    return std::nullopt;
}

std::optional<std::string> Replica::change_replicas(const Order& order) {
    const auto is_replica = [this](const std::string& name) { return std::ranges::count(replicas(), name) != 0; };
    if (ordered_epoch_ != 0 && !is_replica(order.old_name) && (order.new_name.empty() || is_replica(order.new_name))) {
        return std::string();
    }
    if (!leading_) {
        return "this node has lost the lead meanwhile; ask the new leader";
    }
    if (!order.old_name.empty() && (!is_replica(order.old_name) || order.old_name == name_)) {
        return order.old_name == name_ ? fmt::format("'{}' leads it; hand over first", name_)
                                       : fmt::format("'{}' is not one of its replicas", order.old_name);
    }
    if (is_replica(order.new_name)) {
        return fmt::format("'{}' is one of its replicas already", order.new_name);
    }
    Record wanted = *record_;
    ++wanted.version;
    std::erase(wanted.replicas, order.old_name);
    std::erase_if(wanted.in_sync, [&](const Member& member) { return member.name == order.old_name; });
    if (!order.new_name.empty()) {
        wanted.replicas.push_back(order.new_name);
    }
    if (wanted.replicas.size() < kReplicasMin || wanted.replicas.size() > kReplicasMax) {
        return fmt::format("a topic has {} to {} replicas, and this would leave {}; replace one instead", kReplicasMin,
                           kReplicasMax, wanted.replicas.size());
    }
    // A set that has too few replicas at work commits nothing anyway, and the change may be the cure.
    const auto is_working = [this](const Member& member) { return !is_failing(member); };
    const auto working = static_cast<std::size_t>(std::ranges::count_if(record_->in_sync, is_working));
    if (const std::size_t least = in_sync_min(wanted.replicas.size());
        wanted.in_sync.size() < least && working >= in_sync_min()) {
        return fmt::format(
            "that would leave {} in-sync replicas where {} are needed, and stop the topic; replace a replica "
            "that is not in sync, or wait until it has caught up",
            wanted.in_sync.size(), least);
    }
    if (lacks_record_) {
        return trouble();
    }
    if (may_ask_store()) {
        ordered_epoch_ = epoch_;
        ask_store(std::move(wanted));
    }
    return std::nullopt;
}

std::optional<std::string> Replica::force() {
    if (ordered_epoch_ != 0 && leading_ && epoch_ >= ordered_epoch_) {
        return std::string();
    }
    if (!is_listed() || log_.has_failed()) {
        return trouble();
    }
    std::uint64_t known = std::max(epoch_, ordered_epoch_);
    bool has_leader = leads() && !lacks_record_;
    for (const Other& other : others_) {
        known = std::max(known, other.status ? other.status->epoch : 0);
        if (is_heard(other) && other.status->has(Status::kLeads)) {
            return fmt::format("'{}' leads it; use hand-over, or force that node", other.name);
        }
        has_leader = has_leader || (is_heard(other) && other.status->has(Status::kHearsLeader) && !leads());
    }
    if (has_leader) {
        return "it has a leader, so nothing needs to be forced";
    }
    if (may_ask_store()) {
        const Record wanted = successor_record(begin_history(known, node_.host.wall_ns()));
        if (ordered_epoch_ == 0) {
            ordered_epoch_ = wanted.epoch;
            log(LogLevel::warning,
                "an operator asks this replica to lead, which loses the committed messages it lacks");
        }
        ask_store(wanted);
    }
    return std::nullopt;
}

// — trouble —

std::string Replica::trouble_without_record() const {
    const bool is_new = log_.epoch() == 0 && std::ranges::all_of(others_, [](const Other& it) {
                            return !it.status || it.status->log_epoch == 0;
                        });
    const std::string lost = revision_ == 0 ? "its record is lost" : "its record is older than this replica's log";
    const std::string advice =
        leading_ ? "this leader goes on, but no other can take over" : "nothing is committed until there is one again";
    const std::string force =
        "run `bowline ctl force-leader " + settings_.topic + "` on the replica that has the most messages";
    for (const Other& other : others_) {
        if (!is_heard(other)) {
            return is_new
                       ? fmt::format(
                             "it begins once all its replicas are up, and '{}' is not; start that node with the same "
                             "setting 'replicas', or correct the list",
                             other.name)
                       : fmt::format("{}, and {}; start replica '{}', or else {}", lost, advice, other.name, force);
        }
        if (!other.status->has(Status::kLacksRecord)) {
            return fmt::format(
                "{}, but '{}' has one; give all replicas the same etcd and cluster, or if this journal is from "
                "another deployment, stop this node and move the journal away",
                is_new ? "this replica finds no record" : lost, other.name);
        }
    }
    return is_new ? "" : fmt::format("{}, and a replica may have lost messages; {}; {}", lost, advice, force);
}

std::string Replica::trouble() const {
    if (std::string own = log_.trouble(); !own.empty()) {
        return "this replica stores no messages: " + own;
    }
    if (!is_listed()) {
        return fmt::format(
            "its record does not list this node as a replica; run `bowline ctl add-replica {0} {1}` or `bowline ctl "
            "replace-replica {0} OLD {1}` on the leader, or take the topic out of this node's setting 'replicas'",
            settings_.topic, name_);
    }
    if (!store_error_.empty()) {
        return "its record cannot be read, so no replica can take over, join or be evicted: " + store_error_;
    }
    for (const Other& other : others_) {
        if (is_heard(other) && other.status->settings != status().settings) {
            return fmt::format(
                "'{}' and this node disagree about 'replicas', 'in_sync_min' or 'replicas_in_memory'; give all "
                "replicas the same values",
                other.name);
        }
    }
    if (lacks_record_ || !record_) {
        return lacks_record_ ? trouble_without_record() : "";
    }
    if (following_ && following_->is_refused) {
        return "the leader lacks messages that are committed here, so this replica does not follow it; if the leader's "
               "disk was reverted, stop it, move its journal away, and force this replica to lead";
    }
    std::string absent;
    std::size_t present = 0;
    for (const Member& member : record_->in_sync) {
        const Other* const other = other_named(member.name);
        const bool is_there =
            other == nullptr ? member == self() : is_heard(*other) && other->status->copy == member.copy;
        present += is_there ? 1 : 0;
        absent += is_there ? "" : (absent.empty() ? "'" : ", '") + member.name + "'";
    }
    if (leading_ || hears_leader() || present != 0) {
        const bool is_stuck = leading_ ? present < in_sync_min() : !hears_leader();
        return !is_stuck                  ? ""
               : present >= in_sync_min() ? "this replica hears no leader; check the network between the replicas"
                                          : fmt::format(
                                                "nothing is committed, because {} replicas must be up and in sync, but "
                                                "only {} can be counted; start the others, or replace one",
                                                in_sync_min(), present);
    }
    return fmt::format(
        "it has stopped, because no in-sync copy is left: those of {} are down, or may have lost messages, as "
        "their diagnostic logs then say; bring one back, or accept a loss with `bowline ctl force-leader {}` on the "
        "replica that has the most messages",
        absent, settings_.topic);
}

/// Most trouble passes by itself, as at a start or a failover. So it is reported only once it has lasted.
void Replica::report_trouble() {
    std::string present = is_stopping_ ? "" : trouble();
    if (present.empty() != trouble_.empty()) {
        trouble_since_ = now_;
    }
    trouble_ = std::move(present);
    const bool has_lasted = now_ >= trouble_since_ + std::max(Duration::s(1), settings_.failover_after * 2);
    if (trouble_ != reported_trouble_ && (trouble_.empty() || has_lasted)) {
        reported_trouble_ = trouble_;
        trouble_since_ = now_;
        trouble_.empty() ? log(LogLevel::info, "replication works again") : log(LogLevel::warning, trouble_);
    }
}

}  // namespace bowline::control::replicas
