#include "topics/replicas/operate/commands.hpp"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

namespace bowline::topics::replicas {

void Commands::take(Time now, std::shared_ptr<Command> command) {
    if (command_ != nullptr) {
        return command->finish("another request for this topic is under way; try again");
    }
    command_ = std::move(command);
    command_until_ = now + Duration::s(4);
    begun_in_epoch_ = 0;
    awaits_join_ = false;
}

void Commands::serve(bool follows) {
    if (command_ == nullptr || outcome_) {
        return;
    }
    std::optional<std::string> outcome;
    if (command_->is_withdrawn) {
        outcome = "nobody waits for it";
    } else if (command_until_ <= self_.now()) {
        outcome = "it has not taken effect in time, but still may; see `bowline ctl replicas`" +
                  (keeper_.error().empty() ? "" : " (" + keeper_.error() + ")");
    } else if (command_->kind == Command::Kind::force || command_->kind == Command::Kind::force_worse) {
        outcome = force(command_->kind == Command::Kind::force_worse);
    } else if (command_->kind == Command::Kind::repair) {
        if (self_.log().is_ready()) {
            repair_.check();
            outcome = "";
        }
    } else if (!self_.leads() && begun_in_epoch_ == 0) {
        const Other* const leader = set_.heard_leader();
        outcome = leader == nullptr ? "this node does not lead it, and hears no leader"
                                    : fmt::format("'{}' leads it, so ask that node", leader->name);
    } else {
        outcome =
            command_->kind == Command::Kind::hand_over ? hand_over(*command_, follows) : change_replicas(*command_);
    }
    if (outcome) {
        if (outcome->empty() && command_->kind != Command::Kind::repair) {
            group_.each([](Commands& it) { it.trouble_.on_cured(); });  // the answer must not repeat what it has cured
        }
        outcome_ = std::move(outcome);
    } else {
        self_.node().serve_by(command_until_);
    }
}

void Commands::answer() {
    if (outcome_) {
        std::exchange(command_, nullptr)->finish(*std::exchange(outcome_, std::nullopt));
    }
}

std::optional<std::string> Commands::hand_over(const Command& command, bool follows) {
    if (self_.leads() && keeper_.lacks_record()) {
        return "its record is lost, so no other replica can take over; `bowline ctl replicas` says what to do";
    }
    if (begun_in_epoch_ != 0) {
        return follows ? std::optional(std::string()) : std::nullopt;
    }
    if (command.new_name == self_.name()) {
        return std::string();
    }
    const Other* const successor =
        command.new_name.empty() ? leader_.hand_over().best_successor() : set_.named(command.new_name);
    if (successor == nullptr && std::ranges::count(set_.observers().all(), command.new_name, &Other::name) != 0) {
        return fmt::format("'{}' is an observer, which does not lead; use add-replica first", command.new_name);
    }
    if (successor == nullptr) {
        return command.new_name.empty() ? "no other replica is up and in sync"
                                        : fmt::format("'{}' is not one of its replicas", command.new_name);
    }
    if (leader_.in_sync().is_kept_out(*successor)) {
        leader_.in_sync().forget(successor->name);
        awaits_join_ = true;
    }
    if (awaits_join_ && !successor->is_in_sync(*keeper_.record())) {
        return std::nullopt;
    }
    if (!set_.is_heard(*successor) || !successor->is_permitted || successor->status->log_end <= self_.commit() ||
        !keeper_.record()->is_in_sync(successor->member())) {
        return fmt::format("'{}' is down or not in sync; try again when it has caught up", successor->name);
    }
    if (successor->status->has(Status::kIsUnfit)) {
        return fmt::format("'{}' is not fit to lead at present; `bowline ctl replicas` there says why",
                           successor->name);
    }
    if (const Other* const best = leader_.hand_over().best_successor();
        successor->status->has(Status::kIsLowPriority) &&
        (!set_.is_low_priority() || (best != nullptr && !best->status->has(Status::kIsLowPriority)))) {
        return fmt::format("'{}' has replica_priority = low, so it leads only while no other replica can",
                           successor->name);
    }
    leader_.hand_over().ask(*successor, "an operator wants that");
    begun_in_epoch_ = self_.epoch();
    return std::nullopt;
}

std::optional<std::string> Commands::change_replicas(const Command& command) {
    if (begun_in_epoch_ != 0 && !set_.has(command.old_name) &&
        (command.new_name.empty() || set_.has(command.new_name))) {
        return std::string();
    }
    if (!self_.leads()) {
        return "this node has lost the lead meanwhile; ask the new leader";
    }
    if (!command.old_name.empty() && (!set_.has(command.old_name) || command.old_name == self_.name())) {
        return command.old_name == self_.name() ? fmt::format("'{}' leads it; hand over first", self_.name())
                                                : fmt::format("'{}' is not one of its replicas", command.old_name);
    }
    if (set_.has(command.new_name)) {
        return fmt::format("'{}' is one of its replicas already", command.new_name);
    }
    if (!command.new_name.empty() &&
        group_.any([&](const Commands& it) { return !it.self_.may_be_replica(command.new_name); })) {
        return fmt::format(
            "'{0}' may not publish it; add '{0}' to `replicate` in its [[permission]] on every node, and reload",
            command.new_name);
    }
    Record wanted = *keeper_.record();
    ++wanted.version;
    std::erase(wanted.replicas, command.old_name);
    std::erase_if(wanted.in_sync, [&](const Member& member) { return member.name == command.old_name; });
    if (!command.new_name.empty()) {
        wanted.replicas.push_back(command.new_name);
    }
    if (wanted.replicas.size() < kReplicasMin || wanted.replicas.size() > kReplicasMax) {
        return fmt::format("a topic has {} to {} replicas, and this would leave {}; replace one instead", kReplicasMin,
                           kReplicasMax, wanted.replicas.size());
    }
    // A set that has too few replicas at work commits nothing anyway, and the change may be the cure.
    const auto is_working = [this](const Member& member) { return !leader_.in_sync().is_failing(member); };
    const auto working = static_cast<std::size_t>(std::ranges::count_if(keeper_.record()->in_sync, is_working));
    if (const std::size_t least = set_.in_sync_min(wanted.replicas.size());
        wanted.in_sync.size() < least && working >= set_.in_sync_min()) {
        return fmt::format(
            "that would leave {} in-sync replicas where {} are needed, and stop the topic; replace a replica "
            "that is not in sync, or wait until it has caught up",
            wanted.in_sync.size(), least);
    }
    if (keeper_.lacks_record()) {
        return "its record is lost, so its replicas cannot be changed; `bowline ctl replicas` says what to do";
    }
    if (keeper_.may_ask()) {
        begun_in_epoch_ = self_.epoch();
        keeper_.ask(std::move(wanted));
    }
    return std::nullopt;
}

std::optional<std::string> Commands::force(bool discards_better_copy) {
    if (begun_in_epoch_ != 0 && self_.leads() && self_.epoch() >= begun_in_epoch_) {
        return std::string();
    }
    if (set_.is_observer()) {
        return "this node is only an observer; to make it lead, restart it with its own name in the setting "
               "'replicas', "
               "as docs/operate/SECOND_SITE.md describes";
    }
    std::optional<std::string> unfit;
    std::uint64_t known = begun_in_epoch_;
    const Other* const best = set_.better_copy();
    group_.each([&](const Commands& it) {
        if (!it.set_.is_listed() || it.self_.log().has_failed() || !it.self_.is_permitted()) {
            unfit = it.trouble_.present();
        }
        known = std::max(known, it.self_.epoch());
        for (const Other& other : it.set_.others()) {
            known = std::max(known, other.status ? other.status->epoch : 0);
        }
    });
    if (unfit) {
        return unfit;
    }
    const Other* const rival = self_.leads() ? set_.heard_leader() : nullptr;
    if (rival != nullptr && set_.ahead_in_commits() != nullptr && !discards_better_copy) {
        return fmt::format("'{}' has committed messages that this replica lacks, so force that one", rival->name);
    }
    bool has_leader = self_.leads() && !keeper_.lacks_record() && rival == nullptr;
    for (const Other& other : set_.others()) {
        if (set_.says(other, Status::kLeads) && &other != rival) {
            return fmt::format("'{}' leads it; use hand-over, or force that node", other.name);
        }
        has_leader = has_leader || (set_.says(other, Status::kHearsLeader) && !self_.leads());
    }
    if (has_leader) {
        return "it has a leader, so nothing needs to be forced";
    }
    // A process that has just started has not heard yet who else is there.
    if (const Time heard_by = self_.started_at() + std::min(self_.failover_after() * 2, Duration::s(2));
        self_.now() < heard_by && set_.count_heard() <= set_.others().size()) {
        self_.node().serve_by(heard_by);
        return std::nullopt;
    }
    if (best != nullptr && !self_.leads() && !discards_better_copy && !protocol::mutated("r41_forces_worse")) {
        return fmt::format(
            "'{}' has a better copy, so force that replica; to discard what only that one has, add "
            "--discard-better-copy",
            best->name);
    }
    if (set_.is_empty(nullptr) && !self_.leads() && !discards_better_copy && !protocol::mutated("r41_forces_empty")) {
        return "this replica is empty, so forcing it would discard every message of the topic, also on replicas that "
               "it "
               "cannot reach; force one that has messages, or to begin again without any, add --discard-better-copy";
    }
    const bool refuses_loss = !self_.leads() && !discards_better_copy && !protocol::mutated("r44_forced_without");
    std::optional<std::string> loss;
    if (refuses_loss && group_.any([&](const Commands& it) { return (loss = it.trouble_.with_forcing()) != ""; })) {
        return loss;
    }
    if (keeper_.may_ask()) {
        const Record wanted = keeper_.make_own(begin_history(known, self_.node().host.wall_ns()));
        if (begun_in_epoch_ == 0) {
            begun_in_epoch_ = wanted.epoch;
            self_.warn("an operator asks this replica to lead, which loses the committed messages it lacks");
        }
        keeper_.ask(wanted);
    }
    return std::nullopt;
}

}  // namespace bowline::topics::replicas
