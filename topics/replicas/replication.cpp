#include "topics/replicas/replication.hpp"

#include <algorithm>
#include <bit>
#include <iterator>
#include <span>
#include <type_traits>

#include <fmt/format.h>

namespace bowline::topics::replicas {

static_assert(kReplicatedTopicsMax <= 256, "a route has one byte");

Replication::Unit& Replication::add_unit() {
    if (free_units_.empty()) {
        Unit& made = *all_units_.emplace_back(std::make_unique<Unit>(node_));
        made.node.unit = all_units_.size() - 1;
        made.node.due = Time::never();
        node_.common->ready.reserve(all_units_.capacity());
        serving_.reserve(all_units_.capacity());
        free_units_.reserve(all_units_.capacity());
        free_units_.push_back(&made);
    }
    Unit& unit = *units_.emplace_back(free_units_.back());
    free_units_.pop_back();
    unit.node.serve_by(Time());
    return unit;
}

void Replication::add_replica(Time now, ReplicaSettings settings, journaling::Journal& journal, OpenedCopy opened) {
    add_to(add_unit(), now, std::move(settings), journal, std::move(opened));
}

void Replication::add_to(Unit& unit, Time now, ReplicaSettings settings, journaling::Journal& journal,
                         OpenedCopy opened) {
    if (!opened.loss.empty()) {
        node_.host.log(protocol::LogLevel::warning,
                       fmt::format("topic '{}': this replica may have lost messages, because {}; it counts "
                                   "as in sync again once it has caught up with a leader",
                                   settings.topic, opened.loss));
    }
    const auto own = [this, key = hash_of(settings.topic)] { return submitter_with(key); };
    if (unit.replicas.empty()) {
        const std::size_t bit = units_by_record_.size() % units_by_bit_.size();
        unit.node.mask = ReplicaMask{1} << bit;
        unit.same_bit = std::exchange(units_by_bit_[bit], &unit);
    }
    node_.publishing.table.reserve_for_replica(kLogsPerReplica);
    replicas_.push_back(
        std::make_unique<Replica>(unit.node, std::move(settings), journal, std::move(opened), own, now));
    node_.common->replicas.push_back(&replicas_.back()->local());
    units_by_record_.emplace(replicas_.back()->record_name(), &unit);
    unit.replicas.push_back(replicas_.back().get());
    replicas_by_key_.emplace(replicas_.back()->key(), replicas_.back().get());
}

/// The last topic decides, because it is served after the others.
void Replication::add_group(Time now, const std::string& name,
                            std::vector<std::pair<ReplicaSettings, OpenedCopy>> topics, journaling::Journal& journal) {
    std::ranges::sort(topics, {}, [](const auto& it) { return it.first.topic; });
    std::string names;
    std::string copies;
    for (const auto& [settings, opened] : topics) {
        names += settings.topic + ' ';
        copies = fmt::format("{}{:x} ", protocol::mutated("r45_copy_of_one_topic") ? "" : copies, opened.state.copy);
    }
    Group group{name, fmt::format("group {} {:016x}", name, hash_of(names)), node_.host.entropy(),
                hash_of(copies) | 1U};
    const std::size_t first = replicas_.size();
    Unit& unit = add_unit();
    for (auto& [settings, opened] : topics) {
        group.decides = replicas_.size() + 1 == first + topics.size();
        settings.group = group;
        add_to(unit, now, std::move(settings), journal, std::move(opened));
        for (std::size_t earlier = first; earlier + 1 != replicas_.size(); ++earlier) {
            replicas_[earlier]->join(*replicas_.back());
            replicas_.back()->join(*replicas_[earlier]);
        }
    }
}

Submitter& Replication::add_submitter(topics::Topic& log, Terms terms) {
    Unit& unit = add_unit();
    unit.submitter = submitters_.emplace_back(&all_submitters_.emplace_back(unit.node, log, std::move(terms)));
    submitters_by_key_[unit.submitter->key()] = unit.submitter;
    return *unit.submitter;
}

std::vector<const Submitter*> Replication::services() const {
    std::vector<const Submitter*> found;
    std::ranges::copy_if(submitters_, std::back_inserter(found),
                         [](const Submitter* it) { return it->terms().is_service(); });
    return found;
}

Replica* Replication::addressee_of(const Command& command) const {
    Replica* const named = replica_of(command.topic);
    if (command.kind == Command::Kind::repair || (named != nullptr && named->group().decides)) {
        return named;
    }
    const std::string& group = named != nullptr ? named->group().name : command.topic;
    const auto found = std::ranges::find_if(
        replicas_, [&](const auto& it) { return it->group().name == group && it->group().decides; });
    return found != replicas_.end() ? found->get() : nullptr;
}

Replica* Replication::replica_of(std::string_view topic) const {
    const auto found = std::ranges::find_if(replicas_, [topic](const auto& it) { return it->topic() == topic; });
    return found != replicas_.end() ? found->get() : nullptr;
}

Submitter* Replication::submitter_with(std::uint64_t key) const {
    const auto found = submitters_by_key_.find(key);
    return found != submitters_by_key_.end() ? found->second : nullptr;
}

Figures Replication::figures() const {
    Figures figures;
    for (const std::unique_ptr<Replica>& replica : replicas_) {
        figures.replicas.push_back(replica->figures());
    }
    for (const Submitter* const submitter : submitters_) {
        const std::optional<PeerIndex> leader = submitter->leader();
        const std::uint64_t committed = submitter->committed();
        figures.submitters.push_back({submitter->log().name, std::string(leader ? node_.name_of(*leader) : ""),
                                      submitter->log().writer.view().next_number() - 1, committed,
                                      submitter->commit_times(), submitter->reports().dropped()});
        if (const Service* const service = submitter->service()) {
            figures.submitters.back().results_missing = service->times_missing();
            figures.submitters.back().results_differ = service->times_differing();
        }
    }
    const std::lock_guard lock(risks_mutex_);
    figures.risks = risks_;
    return figures;
}

// — other threads —

void Replication::answer(StoreAnswer answer) {
    const std::lock_guard lock(mail_mutex_);
    answers_.erase(answers_.begin(), answers_.begin() + std::exchange(answers_taken_, 0));
    answers_.push_back(std::move(answer));
    has_mail_ = true;
    node_.agenda.raise(News::replication);
}

void Replication::command(std::shared_ptr<Command> command) {
    const std::lock_guard lock(mail_mutex_);
    commands_.push_back(std::move(command));
    has_mail_ = true;
    node_.agenda.raise(News::replication);
}

void Replication::set_risks(std::vector<std::string> risks) {
    const std::lock_guard lock(risks_mutex_);
    risks_ = std::move(risks);
}

void Replication::finish_deferred_work() const { std::ranges::for_each(replicas_, &Replica::finish_deferred_work); }

void Replication::take_mail(Time now) {
    const std::unique_lock lock(mail_mutex_, std::try_to_lock);
    if (!lock) {
        return node_.agenda.advance(Task::replication, Time());
    }
    has_mail_ = false;
    for (const StoreAnswer& answer : std::span(answers_.begin() + answers_taken_, answers_.end())) {
        if (const auto found = units_by_record_.find(answer.topic); found != units_by_record_.end()) {
            std::ranges::for_each(found->second->replicas, [&](Replica* it) { it->on_answer(now, answer); });
            found->second->node.serve_by(Time());
        }
    }
    for (const std::shared_ptr<Command>& command : commands_) {
        if (Replica* const replica = addressee_of(*command)) {
            replica->on_command(now, command);
            replica->local().node().serve_by(Time());
        } else {
            command->finish("this node is not one of its replicas; `bowline ctl replicas` lists those that it is");
        }
    }
    answers_taken_ = std::ssize(answers_);
    commands_.clear();
}

// — polls —

void Replication::drop_closed_submitters() {
    std::erase_if(units_, [this](Unit* unit) {
        if (unit->submitter == nullptr || unit->submitter->log().phase != topics::Topic::Phase::closed) {
            return false;
        }
        Submitter* const closed = std::exchange(unit->submitter, nullptr);
        closed->on_closed();
        free_units_.push_back(unit);
        std::erase(submitters_, closed);
        submitters_by_key_.erase(closed->key());
        for (const LocalReplica* const replica : node_.common->replicas) {
            std::erase(all_units_[replica->node().unit]->services, closed);
            replica->node().serve_by(Time());  // a snapshot may have been waiting for its results
        }
        return true;
    });
}

void Replication::serve(Time polled) {
    const Time now = node_.clock.now(polled);
    if (has_mail_) [[unlikely]] {
        take_mail(now);
    }
    for (ReplicaMask called = node_.agenda.take_called_replicas(); called != 0; called &= called - 1) {
        Unit* unit = units_by_bit_[static_cast<std::size_t>(std::countr_zero(called))];
        do {
            unit->node.serve_by(Time());
            unit = unit->same_bit;
        } while (unit != nullptr);
    }
    if (node_.common->next_timer <= now) [[unlikely]] {
        take_timers(now);
    }
    node_.agenda.set(Task::replication, has_mail_ ? Time() : node_.common->next_timer);
    serving_.clear();
    serving_.swap(node_.common->ready);
    for (const std::size_t unit : serving_) {
        serve(*all_units_[unit], now);
    }
}

[[gnu::flatten]] void Replication::advance(Time polled) {
    for (ReplicaMask& left = node_.agenda.advancing; left != 0;) {
        Unit* unit = units_by_bit_[static_cast<std::size_t>(std::countr_zero(std::exchange(left, left & (left - 1))))];
        do {
            for (Replica* const replica : unit->replicas) {
                if (unit->node.due <= polled || !replica->advance(polled)) [[unlikely]] {
                    unit->node.serve_by(Time());
                }
            }
            for (Submitter* const service : unit->services) {
                service->serve(polled);
            }
            unit = unit->same_bit;
        } while (unit != nullptr);
    }
}

void Replication::serve(Unit& unit, Time now) {
    unit.node.due = Time::never();
    for (Replica* const replica : unit.replicas) {
        replica->serve(now);
    }
    for (Submitter* const service : unit.services) {
        service->serve(now);
    }
    if (unit.submitter == nullptr) {
        return;
    }
    unit.submitter->serve(now);
    if (const Service* const service = unit.submitter->service();
        service != nullptr && service->input().replica() != nullptr) {
        std::pmr::vector<Submitter*>& services = all_units_[service->input().replica()->node().unit]->services;
        if (std::ranges::find(services, unit.submitter) == services.end()) {
            services.push_back(unit.submitter);
        }
    }
}

/// A service also looks at feeds, and at replicas that are not its input. Those do not call it.
[[gnu::noinline]] void Replication::take_timers(Time now) {
    node_.common->next_timer = Time::never();
    for (Unit* const unit : units_) {
        if (unit->node.due <= now || (unit->submitter != nullptr && unit->submitter->service() != nullptr)) {
            unit->node.serve_by(Time());
        } else {
            node_.common->next_timer = earlier(node_.common->next_timer, unit->node.due);
        }
    }
}

[[gnu::noinline]] void Replication::serve_all_soon() {
    std::ranges::for_each(units_, [](Unit* unit) { unit->node.serve_by(Time()); });
}

void Replication::on_hello(PeerIndex peer) {
    std::ranges::for_each(replicas_, [peer](const auto& replica) { replica->on_hello(peer); });
    std::ranges::for_each(submitters_, [peer](const Submitter* submitter) { submitter->on_hello(peer); });
    serve_all_soon();
}

void Replication::on_new_stream(PeerIndex peer) {
    std::ranges::for_each(replicas_, [peer](const auto& replica) { replica->on_new_stream(peer); });
    std::ranges::for_each(submitters_, [peer](Submitter* submitter) { submitter->on_new_stream(peer); });
    serve_all_soon();
}

void Replication::on_rules() {
    std::ranges::for_each(replicas_, [](const auto& replica) { replica->on_rules(); });
    std::ranges::for_each(submitters_, [](Submitter* submitter) { submitter->on_rules(); });
    serve_all_soon();
}

void Replication::on_liveness(PeerIndex peer, bool is_up) {
    node_.common->is_up[peer] = is_up;
    std::ranges::for_each(replicas_, [peer](const auto& replica) { replica->on_liveness(peer); });
    std::ranges::for_each(submitters_, [&](Submitter* submitter) { submitter->on_liveness(peer, is_up); });
    serve_all_soon();
}

bool Replication::uses_peer(PeerIndex peer) const {
    const std::string_view name = node_.name_of(peer);
    return std::ranges::any_of(replicas_,
                               [name](const auto& it) { return std::ranges::count(it->names(), name) != 0; });
}

/// How far a submitter has got is kept under its name. All that is kept by index belongs to one stream.
void Replication::forget_peer(PeerIndex peer) {
    node_.common->is_up[peer] = false;
    on_new_stream(peer);
}

Replica* Replication::replica_with(std::uint64_t key) const {
    const auto found = replicas_by_key_.find(key);
    return found != replicas_by_key_.end() ? found->second : nullptr;
}

[[gnu::flatten]] bool Replication::on_status(Time polled, PeerIndex peer, const Frame& frame) {
    const auto found = replicas_by_key_.find(BriefStatus::key_in(frame));
    return (found != replicas_by_key_.end() && found->second->take_numbers(polled, peer, frame)) ||
           to_replica(polled, peer, frame, &Replica::on_status);
}

bool Replication::on_recalled(Time polled, PeerIndex peer, const RecalledFrame& frame) {
    return !node_.outbox.knows_replicas(peer) ||
           std::ranges::all_of(replicas_, [&](const auto& it) { return it->on_submitter_frame(polled, peer, frame); });
}

template <typename Typed>
bool Replication::to_submitter(PeerIndex peer, const Frame& encoded) {
    const Typed frame = Typed::decode(encoded);
    Submitter* const submitter = node_.outbox.knows_replicas(peer) ? submitter_with(frame.key) : nullptr;
    if (submitter == nullptr) {
        return true;
    }
    if (std::is_same_v<Typed, ResumeFrame> && submitter->service() != nullptr) {
        serve_all_soon();  // which snapshot may be loaded depends on the results that its leader has
    }
    return submitter->on_frame(peer, frame);
}
template bool Replication::to_submitter<ResumeFrame>(PeerIndex, const Frame&);
template bool Replication::to_submitter<CommittedFrame>(PeerIndex, const Frame&);
template bool Replication::to_submitter<SubmitterDeniedFrame>(PeerIndex, const Frame&);
template bool Replication::to_submitter<ResignedFrame>(PeerIndex, const Frame&);
template bool Replication::to_submitter<ResultsDifferFrame>(PeerIndex, const Frame&);

// — the stop —

void Replication::begin_stop() {
    std::ranges::for_each(replicas_, [](const auto& replica) { replica->begin_stop(); });
    serve_all_soon();
}

bool Replication::is_drained() const {
    return std::ranges::all_of(replicas_, [](const auto& replica) { return replica->is_drained(); }) &&
           std::ranges::all_of(submitters_, &Submitter::is_drained);
}

void Replication::give_up() {
    for (Submitter* const submitter : submitters_) {
        submitter->is_drained() ? submitter->leave() : submitter->give_up();
    }
    std::ranges::for_each(replicas_, [](const auto& replica) { replica->snapshots().give_up(); });
}

void Replication::end() {
    std::ranges::for_each(replicas_, [](const auto& replica) { replica->end(); });
}

void Replication::check_invariants() const {
    std::ranges::for_each(replicas_, &Replica::check_invariants);
    std::ranges::for_each(submitters_, &Submitter::check_invariants);
}

}  // namespace bowline::topics::replicas
