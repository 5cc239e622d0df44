// Part of Replica: what operators ask for, and what they are told.
#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "protocol/mutant.hpp"
#include "topics/replicas/replica.hpp"

namespace bowline::topics::replicas {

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
    } else if (order_->kind == Order::Kind::force || order_->kind == Order::Kind::force_worse) {
        outcome = force(order_->kind == Order::Kind::force_worse);
    } else if (order_->kind == Order::Kind::repair) {
        if (log_.is_ready()) {
            repair_.check();
            outcome = "";
        }
    } else if (!leading_ && ordered_epoch_ == 0) {
        const std::string leader = figures().leader;
        outcome = leader.empty() ? "this node does not lead it, and hears no leader"
                                 : fmt::format("'{}' leads it, so ask that node", leader);
    } else {
        outcome = order_->kind == Order::Kind::hand_over ? hand_over_on_order(*order_) : change_replicas(*order_);
    }
    if (outcome) {
        if (outcome->empty() && order_->kind != Order::Kind::repair) {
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
    if (!is_heard(*successor) || !successor->is_permitted || successor->status->log_end <= commit_ ||
        !record_->is_in_sync({successor->name, successor->status->copy})) {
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
    if (!order.new_name.empty() && !is_permitted(order.new_name)) {
        return fmt::format(
            "'{0}' may not publish it; add '{0}' to `publish` in its [[permission]] on every node, and reload",
            order.new_name);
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

std::optional<std::string> Replica::force(bool discards_better_copy) {
    if (ordered_epoch_ != 0 && leading_ && epoch_ >= ordered_epoch_) {
        return std::string();
    }
    if (!is_listed() || log_.has_failed() || !is_permitted_) {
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
    // A process that has just started has not heard yet who else is there.
    if (const Time heard_by = started_at_ + std::min(settings_.failover_after * 2, Duration::s(2));
        now_ < heard_by && !std::ranges::all_of(others_, [this](const Other& it) { return is_heard(it); })) {
        node_.serve_by(heard_by);
        return std::nullopt;
    }
    if (const Other* const best = better_copy(); best != nullptr && !leads() && !discards_better_copy &&
                                                 !protocol::mutated(protocol::Mutant::r41_forces_worse)) {
        return fmt::format(
            "'{}' has a better copy, so force that replica; to discard what only that one has, add "
            "--discard-better-copy",
            best->name);
    }
    if (may_ask_store()) {
        const Record wanted = successor_record(begin_history(known, node_.host.wall_ns()));
        if (ordered_epoch_ == 0) {
            ordered_epoch_ = wanted.epoch;
            log(protocol::LogLevel::warning,
                "an operator asks this replica to lead, which loses the committed messages it lacks");
        }
        ask_store(wanted);
    }
    return std::nullopt;
}

// — trouble —

std::string Replica::advice_to_force() const {
    const Other* const best = leads() ? nullptr : better_copy();
    return fmt::format("run `bowline ctl force-leader {}` on '{}', which has the best copy of those that are up",
                       settings_.topic, best != nullptr ? best->name : name_);
}

std::string Replica::trouble_without_record() const {
    const bool is_new = log_.epoch() == 0 && std::ranges::all_of(others_, [](const Other& it) {
                            return !it.status || it.status->log_epoch == 0;
                        });
    const std::string lost = revision_ == 0 ? "its record is lost" : "its record is older than this replica's log";
    const std::string advice =
        leading_ ? "this leader goes on, but no other can take over" : "nothing is committed until there is one again";
    const std::string force = advice_to_force();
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
    if (!is_permitted_) {
        return fmt::format(
            "this node may not publish it, so it neither leads nor follows; add '{}' to `publish` in its "
            "[[permission]] "
            "and reload, or remove this replica",
            name_);
    }
    if (!store_error_.empty()) {
        return "its record cannot be read or changed, so no replica can take over, join or be evicted: " + store_error_;
    }
    if (std::string others = trouble_with_others(); !others.empty()) {
        return others;
    }
    if (lacks_record_ || !record_) {
        return lacks_record_ ? trouble_without_record() : "";
    }
    const std::string leading = trouble_with_leading();
    return leading.empty() ? repair_.trouble() : leading;
}

std::string Replica::trouble_with_others() const {
    for (const Other& other : others_) {
        if (!other.is_permitted) {
            return fmt::format(
                "the replica '{0}' may not publish it, so it gets no messages; add '{0}' to `publish` in its "
                "[[permission]] and reload, or remove that replica",
                other.name);
        }
        if (is_heard(other) && other.status->has(Status::kExcludes)) {
            return fmt::format(
                "the rules of '{}' do not let this node publish it; add '{}' to `publish` in its [[permission]] there "
                "and "
                "reload, or remove this replica",
                other.name, name_);
        }
        if (is_heard(other) && other.status->settings != status().settings) {
            return fmt::format(
                "'{}' and this node disagree about 'replicas', 'in_sync_min' or 'replicas_in_memory'; give all "
                "replicas the same values",
                other.name);
        }
    }
    const Other* const ahead = leading_ ? ahead_in_commits() : nullptr;
    if (ahead != nullptr || (following_ && following_->is_refused)) {
        return fmt::format(
            "the leader lacks committed messages that '{0}' has, as after a disk was reverted to a snapshot, so '{0}' "
            "does not follow it; to keep those, stop all other replicas, move their journals away, and run `bowline "
            "ctl "
            "force-leader {1}` on '{0}'; to keep the leader's, stop '{0}' and move its journal away",
            ahead != nullptr ? ahead->name : name_, settings_.topic);
    }
    return {};
}

std::string Replica::trouble_with_leading() const {
    std::string absent;
    std::size_t present = 0;
    for (const Member& member : record_->in_sync) {
        const Other* const other = other_named(member.name);
        const bool is_there =
            other == nullptr ? member == self() : is_heard(*other) && other->status->copy == member.copy;
        present += is_there ? 1 : 0;
        absent += is_there ? "" : (absent.empty() ? "'" : ", '") + member.name + "'";
    }
    if (leading_ ? present >= in_sync_min() : hears_leader()) {
        return {};
    }
    if (present == 0) {
        return fmt::format(
            "it has stopped, because no in-sync copy is left: those of {} are down, or may have lost messages, as "
            "their diagnostic logs then say; bring one back, or if none can return, accept a loss and {}",
            absent, advice_to_force());
    }
    const auto heard =
        1 + static_cast<std::size_t>(std::ranges::count_if(others_, [this](const Other& it) { return is_heard(it); }));
    if (leading_ || heard < in_sync_min()) {
        return fmt::format(
            "nothing is committed, because {} replicas must be up and in sync, but only {} can be counted; start the "
            "others, or replace one",
            in_sync_min(), present);
    }
    if (const Other* const ahead = ahead_in_commits(); ahead != nullptr && record_->is_in_sync(self())) {
        return fmt::format(
            "this replica does not take over, because it lacks committed messages that '{}' has; if no other does, {}",
            ahead->name, advice_to_force());
    }
    if (!absent.empty()) {
        return fmt::format(
            "no replica takes over, as when the owner or mode of its files has changed, and the in-sync copies of {} "
            "are "
            "down or may have lost messages; bring those back, or {}",
            absent, advice_to_force());
    }
    return "this replica hears no leader; check the network between the replicas";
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
        trouble_.empty() ? log(protocol::LogLevel::info, "replication works again")
                         : log(protocol::LogLevel::warning, trouble_);
    }
}

}  // namespace bowline::topics::replicas
