#include "topics/replicas/replica.hpp"

#include <algorithm>
#include <string_view>
#include <vector>

#include <fmt/format.h>

namespace bowline::topics::replicas {

void Replica::join(Replica& other) {
    set_.join(other.set_);
    keeper_.join(other.keeper_);
    fitness_.join(other.fitness_);
    candidate_.join(other.candidate_);
    leader_.join(other.leader_);
    commands_.join(other.commands_);
}

// — what it hears —

void Replica::on_new_stream(PeerIndex peer) {
    shared_figures_.mark_stale();
    leader_.on_new_stream(peer);
    repair_.on_new_stream(peer);
    repair_server_.forget(peer);
    snapshots_.forget(peer);
    set_.on_new_stream(peer);
    follower_.forget(peer);
}

void Replica::on_rules() {
    shared_figures_.mark_stale();
    leader_.review_soon();
    self_.on_rules();
    set_.on_rules();
    leader_.submissions().on_rules();
    const auto shut_out = [this](const Other& other) {
        if (other.peer && (!self_.is_permitted() || !other.is_permitted)) {
            leader_.drop(other, true);
            repair_server_.forget(*other.peer);
            snapshots_.forget(*other.peer);
            if (follower_.leader() == other.peer) {
                follower_.stop();
            }
        }
    };
    std::ranges::for_each(set_.others(), shut_out);
    std::ranges::for_each(set_.observers().all(), shut_out);
    if (!self_.is_permitted()) {
        leader_.step_down();
    } else if (self_.is_leading_log()) {
        leader_.submissions().serve();
    }
    self_.node().serve_by(Time());
}

bool Replica::admit(PeerIndex peer) {
    shared_figures_.mark_stale();
    const Other* const replica = set_.at(peer);
    const Other* const other = replica != nullptr ? replica : set_.observers().at(peer);
    return other != nullptr && keeps_copy(set_) && self_.is_permitted() && other->is_permitted;
}

[[gnu::flatten]] bool Replica::on_data(PeerIndex peer, const Frame& frame) {
    return follower_.reads(peer, frame.topic) ? follower_.on_records(frame)
                                              : leader_.submissions().on_records(peer, frame);
}

bool Replica::on_status(Time now, PeerIndex peer, const ReplicaStatusFrame& frame) {
    const Other* const sender = set_.at(peer);
    const bool is_of_observer = sender == nullptr && set_.is_listed() && frame.status.has(Status::kIsObserver);
    if ((sender == nullptr && !is_of_observer) || !keeps_copy(set_)) {
        return true;
    }
    if (!frame.is_valid()) {
        return false;
    }
    if (is_of_observer) [[unlikely]] {
        set_.observers().on_status(now, peer, frame.status);
        return true;
    }
    const Other& other = *sender;
    const Status& status = frame.status;
    if (!set_.is_heard(other) || !status.has_state_of(*other.status) ||
        (leads() && !other.is_in_sync(*keeper_.record()))) [[unlikely]] {
        leader_.review_soon();
        if (status.has(Status::kUsesSnapshots) && !snapshots_.is_used()) {
            snapshots_.use();
        }
        shared_figures_.mark_stale();
    }
    if (set_.on_status(now, *other.peer, status, frame.commit_point)) [[unlikely]] {
        repair_.try_again();
        snapshots_.on_new_partner(*other.peer);
    }
    keeper_.on_status(status);
    const bool is_current = status.epoch >= epoch() || (!leads() && protocol::mutated("r36_follows_older_epoch"));
    if (!self_.is_permitted() || !other.is_permitted) [[unlikely]] {
        if (self_.is_permitted() && status.has(Status::kTakeOver) && status.epoch == epoch()) {
            candidate_.set_asked(true);
        }
    } else if (status.has(Status::kLeads) && is_current && !(leads() && status.epoch == epoch())) {  // R36
        if (status.epoch != epoch()) {
            enter_epoch(now, status.epoch);
        }
        if (follower_.leader() != other.peer) [[unlikely]] {
            if (self_.knows_other_leader(other.name) && !protocol::mutated("r36_follows_two_leaders")) {
                return true;
            }
            self_.set_epoch_leader(other.name);
        }
        follower_.on_leader(now, *other.peer);
        candidate_.set_asked(status.has(Status::kTakeOver));
    } else {
        follower_.forget(other.peer);
    }
    return true;
}

void Replica::on_answer(Time now, const StoreAnswer& answer) {
    leader_.review_soon();
    shared_figures_.mark_stale();
    const RecordKeeper::News news = keeper_.on_answer(now, answer);
    if (news == RecordKeeper::News::no_record) {
        return;
    }
    if (news == RecordKeeper::News::later_record) {
        leader_.in_sync().on_later_record();
    }
    const Record& record = *keeper_.record();
    for (const Other& removed : record.replicas != set_.names() ? set_.list(record.replicas) : std::vector<Other>()) {
        leader_.drop(removed);
        leader_.in_sync().forget(removed.name);
        follower_.forget(removed.peer);
    }
    leader_.submissions().review();
    if (record.epoch > epoch()) {
        enter_epoch(now, record.epoch);
        if (keeper_.has_won() && self_.is_permitted()) {
            leader_.begin(now);
        }
    }
    if (record.is_in_sync(self_.member())) {
        log_.set_in_sync_among(set_.hash());
    }
    if (!keeps_copy(set_)) {
        follower_.forget(follower_.leader());
        log_.shown().close();
    }
}

void Replica::enter_epoch(Time now, std::uint64_t epoch) {
    leader_.step_down();
    follower_.stop();
    self_.enter_epoch(epoch);
    follower_.on_heard(now);
    candidate_.on_new_epoch();
    ++leader_changes_;
}

// — each poll that concerns it —

void Replica::serve(Time now) {
    // While this process stood still, it could hear nobody. That says nothing about the others.
    if (const Duration pause = self_.advance_time(now); pause > self_.interval()) {
        set_.excuse(pause);
        follower_.excuse(pause);
        fitness_.excuse(pause);
        leader_.excuse(pause);
    }
    const bool is_heartbeat = heartbeat_at_ <= now;
    if (is_heartbeat) {
        heartbeat_at_ = now + self_.interval();
        on_heartbeat();
    }
    log_.serve(now);
    if (repair_.has_work()) [[unlikely]] {
        serve_repair();
    }
    repair_server_.serve();
    fitness_.serve(follower_.leader_heard_at(), is_heartbeat);
    if (leads()) {
        leader_.serve(is_heartbeat);
    } else if (follower_.leader()) {
        follower_.serve();
    }
    if (snapshots_.is_used()) [[unlikely]] {
        serve_snapshots(is_heartbeat);
    }
    commands_.serve(follower_.leader().has_value());
    candidate_.serve(follower_.leader_heard_at());
    keeper_.read_if_due();
    send_statuses();
    fitness_.watch_link(is_heartbeat);
    if (is_heartbeat) {
        for (const Other& other : set_.others()) {
            if (other.is_permitted && log_.is_ready()) {
                log_.learn(other.committed);
            }
        }
        log_.store_commit_point();
        trouble_.report();
    }
    course_ = self_.is_stopping() ? Course::has_told_of_stop : may_be_steady() ? Course::steady : Course::changing;
    if (self_.is_stopping()) {
        log_.shown().set_has_heir(has_heir());
        self_.node().agenda.call_at_room(self_.node().mask);
    }
    shared_figures_.set_numbers(log_.last(), commit());
    if (is_heartbeat || shared_figures_.is_stale() || commands_.has_outcome()) [[unlikely]] {
        share_figures();
    }
    self_.node().serve_by(heartbeat_at_);
}

[[gnu::noinline]] void Replica::serve_snapshots(bool is_heartbeat) {
    snapshots_.serve(is_heartbeat);
    self_.node().agenda.call_at_room(snapshots_.is_drained() ? 0 : self_.node().mask);  // for committed results
}

bool Replica::may_be_steady() const {
    return log_.is_ready() && log_.shown().is_open() && set_.is_listed() && self_.is_permitted() &&
           set_.own().has(Status::kIsInEpoch) && !set_.own().has(Status::kCannotStore) && !repair_.has_work() &&
           repair_server_.is_idle() && commands_.is_idle() && (leads() ? leader_.is_steady() : follower_.is_steady());
}

[[gnu::flatten]] bool Replica::take_numbers(Time polled, PeerIndex peer, const Frame& frame) {
    if (course_ != Course::steady || self_.node().due <= polled || !BriefStatus::is_in(frame)) [[unlikely]] {
        return false;
    }
    const Status status = BriefStatus::status_in(frame);
    const Other* const other = leads()                      ? leader_.awaited(peer)
                               : follower_.leader() == peer ? &set_.followed()
                                                            : nullptr;
    if (other == nullptr || !set_.is_heard(*other) || status.number >= protocol::topics::kNumberLimit ||
        !(status.has_state_of(*other->status) || protocol::mutated("r33_state_taken_for_numbers"))) [[unlikely]] {
        return false;
    }
    const Time now = std::max(polled, self_.now());
    set_.on_numbers(now, *other, status);
    if (!leads()) {
        follower_.on_heard(now);
    }
    self_.node().advance_soon();
    return true;
}

bool Replica::advance(Time polled) {
    if (course_ != Course::steady) [[unlikely]] {
        return false;
    }
    if (polled > self_.now()) {
        self_.advance_time(polled);  // without a long pause, since no heartbeat is due
    }
    if (leads()) {
        if (!leader_.may_advance(self_.now())) [[unlikely]] {
            return false;
        }
        if (leader_.advance()) {
            set_.send_mark();
        }
    } else {
        if (set_.own().has(Status::kHasNoSubscribers) == log_.shown().has_subscribers()) [[unlikely]] {
            return false;
        }
        set_.send_ack();
        follower_.advance(*set_.followed().status);
    }
    shared_figures_.set_numbers(log_.last(), commit());
    if (snapshots_.is_used()) {
        serve_snapshots(false);
    }
    return true;
}

[[gnu::noinline]] void Replica::on_heartbeat() {
    set_.on_heartbeat();
    set_.hear_busy();
    if (const Other* const followed = follower_.leader() ? set_.at(*follower_.leader()) : nullptr) {
        const Time busy_at = earlier(self_.node().outbox.busy_at(*followed->peer), followed->heard_at);
        follower_.on_heard(std::max(follower_.leader_heard_at(), busy_at));
    }
    leader_.submissions().on_heartbeat();
    slow_flags_ = Status::kRepairs | snapshots_.flags() | (leader_.has_gateways() ? Status::kHasGateways : 0);
    LocalReplica::Standing standing{.takes_part = keeps_copy(set_) && self_.is_permitted() && !log_.has_failed() &&
                                                  !log_.cannot_store()};
    if (const Other* const leader = set_.heard_leader(); leader != nullptr || leader_.is_at_work()) {
        standing.leaders_last = std::max(log_.next(), leader != nullptr ? leader->status->log_end : 0) - 1;
    }
    self_.set_standing(standing);
}

/// Commits wait for a member, so one that loses its snapshots goes on acknowledging while it fetches another.
[[gnu::noinline]] bool Replica::awaits_snapshot() const {
    const Other& leader = *set_.at(*follower_.leader());
    const bool is_member =
        keeper_.record() && keeper_.version() >= leader.status->version && keeper_.record()->is_in_sync(self_.member());
    const StartingPoints& points = snapshots_.starting_points();
    // While it cannot ask the leader, it cannot know that there is no snapshot to fetch.
    const bool may_ask = set_.is_partner(leader) || protocol::mutated("r44_joins_unheard");
    return !is_member && (may_ask ? points.is_awaited() : !points.has_any()) && !protocol::mutated("r44_joins_without");
}

void Replica::serve_repair() {
    std::vector<Repair::Source> sources;
    for (const Other& other : set_.others()) {
        const bool answers = keeps_copy(set_) && set_.is_partner(other) && other.status->has(Status::kRepairs);
        sources.push_back(
            {other.name, answers ? other.peer : std::nullopt, std::max(other.heard_at, self_.started_at())});
    }
    repair_.serve(self_.now(), sources);
    leader_.review_soon();
}

void Replica::send_statuses() {
    if (!keeps_copy(set_)) {
        return;
    }
    const auto flag = [](std::uint64_t value, bool is_set) { return is_set ? value : 0; };
    const bool is_observer = set_.is_observer();
    const bool acknowledges =
        !is_observer && follower_.is_following_log() && !(snapshots_.is_used() && awaits_snapshot());
    const Status status{
        .epoch = epoch(),
        .flags = slow_flags_ | flag(Status::kCannotStore, log_.cannot_store()) | flag(Status::kLeads, leads()) |
                 flag(Status::kIsInEpoch, acknowledges || self_.is_leading_log()) |
                 flag(Status::kHearsLeader, follower_.hears_leader()) |
                 flag(Status::kLacksRecord, keeper_.lacks_record()) | flag(Status::kWasInSync, set_.was_in_sync()) |
                 flag(Status::kIsStopping, self_.is_stopping() || log_.has_failed() || !self_.is_permitted()) |
                 flag(Status::kHasNoSubscribers, (acknowledges || is_observer) && !log_.shown().has_subscribers()) |
                 flag(Status::kIsUnfit, fitness_.defect() != Defect::none) | flag(Status::kIsObserver, is_observer) |
                 flag(Status::kIsLowPriority, set_.is_low_priority()) |
                 flag(Status::kHasSubmitters, leader_.submissions().has_submitters()),
        .copy = self_.member().copy,
        .version = keeper_.version(),
        .number = leads() ? commit() : (log_.is_ready() && !is_observer ? log_.stored() : 0),
        .round = leads() ? leader_.round() : (acknowledges ? set_.at(*follower_.leader())->status->round : 0),
        .settings = set_.settings_hash(),
        .log_epoch = log_.epoch(),
        .log_end = log_.next()};
    set_.send(status, leader_.hand_over().successor(), follower_.leader());
}

// — the stop —

/// The status goes first. So of two replicas that stop at once, one at least knows that it is the last.
void Replica::begin_stop() {
    self_.begin_stop();
    send_statuses();
}

bool Replica::has_heir() const {
    return std::ranges::any_of(set_.others(), [this](const Other& other) {
        return set_.says(other, Status::kIsInEpoch) && !other.status->has(Status::kIsStopping) &&
               other.status->log_end > log_.shown().last() && !log_.shown().is_unaware(*other.peer);
    });
}

bool Replica::is_drained() const {
    const bool is_copying = log_.shown().is_open() && log_.shown().last() < commit() && !has_heir() &&
                            (self_.is_leading_log() || follower_.is_following_log());
    return course_ == Course::has_told_of_stop && !is_copying && snapshots_.is_drained() &&
           (!leads() || !leader_.has_successor());
}

void Replica::end() {
    for (const PeerIndex peer : log_.shown().left_behind()) {
        self_.warn(
            fmt::format("the last replica stops although '{}' has not read all messages; that node "
                        "gets the rest once a replica is back",
                        self_.node().name_of(peer)));
    }
    log_.end();
}

void Replica::share_figures() {
    if (shared_figures_.try_update(self_.node().lock, [this](ReplicaFigures& figures) { describe(figures); })) {
        commands_.answer();
    } else {
        self_.node().serve_by(self_.now() + self_.slack());
    }
}

/// The strings keep their memory, so a steady state does not use the heap.
void Replica::describe(ReplicaFigures& figures) const {
    const auto last_of = [](const Other& it) {
        return it.status ? std::max(it.status->log_end, std::uint64_t{1}) - 1 : 0;
    };
    const Other* const leader = set_.heard_leader();
    figures.topic = topic();
    figures.group = group().name;
    figures.snapshot = snapshots_.newest();
    figures.leader = leads() ? self_.name() : (leader != nullptr ? leader->name : std::string_view());
    figures.leads = leads();
    figures.epoch = epoch();
    figures.in_sync_min = set_.in_sync_min();
    figures.submitters = leader_.submissions().submitters_up();
    figures.leader_changes = leader_changes_;
    figures.has_store = keeper_.error().empty();
    figures.trouble = trouble_.reported();
    figures.unfit_because = reason_of(fitness_.defect());
    const std::uint64_t furthest = leader != nullptr ? last_of(*leader) : log_.last();
    figures.members.resize(set_.names().size());
    for (std::size_t index = 0; index < figures.members.size(); ++index) {
        ReplicaFigures::Member& member = figures.members[index];
        member.name = set_.names()[index];
        const Other* const other = set_.named(member.name);
        const auto is_its_copy = [&](const Member& it) {
            return other == nullptr ? it == self_.member()
                                    : it.name == member.name && (!other->status || it.copy == other->status->copy);
        };
        member.is_up = other == nullptr || set_.is_heard(*other);
        member.is_in_sync = keeper_.record() && std::ranges::any_of(keeper_.record()->in_sync, is_its_copy);
        member.is_best = figures.leader.empty() && other == set_.better_copy() &&
                         (!set_.is_empty(other) || set_.count_heard() > set_.others().size());
        member.last = other == nullptr ? log_.last() : last_of(*other);
        member.lag = furthest - std::min(furthest, member.last);
        member.is_slow = leads() && leader_.in_sync().is_slow(member.name);
    }
    set_.observers().describe(figures.observers, set_.is_observer(), furthest);
}

void Replica::check_invariants() const {
    BOWLINE_CHECK(!leads() || keeper_.record()->epoch == epoch());
    if (course_ == Course::steady && self_.node().due != Time()) {
        BOWLINE_CHECK(log_.is_ready() && log_.shown().is_open());
        BOWLINE_CHECK(set_.own().epoch == epoch() && set_.own().has(Status::kLeads) == leads());
        BOWLINE_CHECK(leads() ? leader_.awaits_in_sync_set() : follower_.is_following_log());
    }
    self_.check_invariants();
    repair_.check_invariants();
    set_.check_invariants();
    keeper_.check_invariants();
    candidate_.check_invariants();
    follower_.check_invariants();
    leader_.check_invariants();
    trouble_.check_invariants();
    commands_.check_invariants();
    snapshots_.check_invariants();
}

}  // namespace bowline::topics::replicas
