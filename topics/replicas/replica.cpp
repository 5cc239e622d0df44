#include "topics/replicas/replica.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include <fmt/format.h>

#include "protocol/mutant.hpp"

namespace bowline::topics::replicas {

Replica::Replica(Context& node, ReplicaSettings settings, journaling::Journal& journal, OpenedCopy opened,
                 FindSubmitter own, Time now)
    : node_(node),
      settings_(std::move(settings)),
      own_submitter_(std::move(own)),
      name_(node.name_of(node.self())),
      key_(hash_of(settings_.topic)),
      process_(node.host.entropy()),
      log_(node, settings_, journal, std::move(opened)),
      repair_(node, settings_, log_),
      repair_server_(log_.files(), key_, std::min(settings_.history_bytes / 64U, 32'768U)),
      started_at_(now),
      now_(now),
      epoch_(log_.stored_epoch()),
      commit_(history_of(epoch_) == log_.summary().history() ? log_.committed() : 0),
      leader_heard_at_(now),
      is_permitted_(is_permitted(name_)) {
    list_others();
}

void Replica::log(protocol::LogLevel level, const std::string& text) const {
    node_.host.log(level, fmt::format("topic '{}': {}", settings_.topic, text));
}

// — the other replicas —

bool Replica::is_listed() const { return std::ranges::count(replicas(), name_) != 0; }

std::size_t Replica::in_sync_min(std::size_t replicas) const {
    const std::size_t usual = replicas == 2 ? 1 : replicas / 2 + 1;
    return settings_.in_sync_min != 0 ? std::min<std::size_t>(settings_.in_sync_min, replicas) : usual;
}

const Replica::Other* Replica::other_named(const std::string& name) const {
    const auto found = std::ranges::find(others_, name, &Other::name);
    return found != others_.end() ? &*found : nullptr;
}

Replica::Other* Replica::other_at(PeerIndex peer) {
    const auto found = std::ranges::find_if(others_, [peer](const Other& other) { return other.peer == peer; });
    return found != others_.end() ? &*found : nullptr;
}

void Replica::list_others() {
    std::vector<std::string> sorted = replicas();
    std::ranges::sort(sorted);
    replicas_hash_ = hash_of(fmt::format("{}", sorted.size()));
    for (const std::string& name : sorted) {
        replicas_hash_ = hash_of(name, hash_of(" ", replicas_hash_));
        if (name != name_ && other_named(name) == nullptr) {
            others_.push_back({.name = name, .is_permitted = is_permitted(name), .advanced_at = now_});
        }
    }
    std::erase_if(others_, [&](Other& other) {
        const bool is_removed = !std::ranges::binary_search(sorted, other.name);
        if (is_removed) {
            stop_serving(other);
        }
        return is_removed;
    });
    if (following_ && other_at(following_->leader) == nullptr) {
        following_.reset();
    }
    for (PeerIndex peer = 0; peer < node_.self(); ++peer) {
        on_hello(peer);
    }
}

void Replica::on_hello(PeerIndex peer) {
    for (Other& other : others_) {
        if (!other.peer && node_.outbox.knows_replicas(peer) && node_.name_of(peer) == other.name) {
            other.peer = peer;
            other.owes_status = true;
        }
    }
}

void Replica::on_new_stream(PeerIndex peer) {
    clients_.erase(peer);
    repair_.on_new_stream(peer);
    repair_server_.forget(peer);
    if (Other* const other = other_at(peer)) {
        other->peer.reset();
        other->status.reset();
        other->committed = {};
        other->is_served = other->is_joining = false;
    }
    if (following_ && following_->leader == peer) {
        following_.reset();
    }
}

bool Replica::is_permitted(const std::string& name) const {
    return node_.guard.rules().may_publish(name, settings_.topic) ||
           protocol::mutated(name == name_ ? protocol::Mutant::r29_forbidden_leads
                                           : protocol::Mutant::r29_replica_unchecked);
}

void Replica::on_rules() {
    is_permitted_ = is_permitted(name_);
    for (Other& other : others_) {
        other.is_permitted = is_permitted(other.name);
        if (other.peer && (!is_permitted_ || !other.is_permitted)) {
            if (other.is_served) {
                node_.outbox.set_barred(*other.peer, other.log, true);
            }
            stop_serving(other);
            repair_server_.forget(*other.peer);
            other.is_joining = false;
            if (following_ && following_->leader == other.peer) {
                stop_following();
            }
        }
    }
    if (!is_permitted_) {
        step_down();
    } else if (is_leading_log()) {
        serve_clients();
    }
    node_.serve_by(Time());
}

void Replica::stop_following() {
    if (following_ && following_->has_cursor) {
        ask_leader(kFollowNothing);
    }
    following_.reset();
}

std::uint64_t Replica::submitters_up() const {
    return static_cast<std::uint64_t>(
        std::ranges::count_if(clients_, [this](const auto& entry) { return node_.is_up[entry.first]; }));
}

// — frames —

bool Replica::on_frame(Time now, PeerIndex peer, const Frame& frame) {
    if (frame.kind == FrameKind::submitter_join || frame.kind == FrameKind::submitter_leave ||
        frame.kind == FrameKind::submitter_start) {
        return on_client_frame(peer, frame);
    }
    Other* const other = other_at(peer);
    if (other == nullptr || !is_listed()) {
        return true;
    }
    if (frame.kind == FrameKind::replica_status) {
        const Status status = Status::of(frame);
        if (frame.bytes.size() < 8 * Status::kWords || status.number >= protocol::topics::kNumberLimit ||
            status.epoch >= protocol::topics::kNumberLimit) {
            return false;
        }
        other->committed = Status::commit_point_in(frame).value_or(other->committed);
        on_status(now, *other, status);
        return true;
    }
    if (!is_permitted_ || !other->is_permitted) {
        return true;
    }
    if (frame.kind == FrameKind::repair_request || frame.kind == FrameKind::repair) {
        return frame.kind == FrameKind::repair ? repair_.on_answer(now, peer, frame)
                                               : repair_server_.on_request(peer, frame);
    }
    if (frame.b != epoch_) {
        return true;
    }
    if (frame.kind == FrameKind::follow) {
        return on_follow(*other, frame);
    }
    return !following_ || following_->leader != peer || on_leader_frame(frame);
}

std::optional<bool> Replica::on_data(PeerIndex peer, const Frame& frame) {
    if (following_ && following_->phase == Following::Phase::reading && following_->leader == peer &&
        following_->log == frame.topic) {
        return take_leaders_records(frame);
    }
    const auto found = leading_ ? clients_.find(peer) : clients_.end();
    if (found == clients_.end() || found->second.phase != Client::Phase::reading || found->second.log != frame.topic) {
        return std::nullopt;
    }
    Client& client = found->second;
    const bool is_sound = client.reader.take(frame);
    return take_submissions(peer, client, client.reader, SIZE_MAX) && is_sound;
}

void Replica::on_status(Time now, Other& other, const Status& status) {
    if (!other.status || other.status->number != status.number || other.status->epoch != status.epoch) {
        other.advanced_at = now;
    }
    if (other.status && other.status->copy != status.copy) {
        other.is_joining = false;
    }
    const bool was_partner = is_partner(other);
    other.status = status;
    other.heard_at = now;
    if (!was_partner && is_partner(other)) [[unlikely]] {
        repair_.try_again();
    }
    if (!status.has(Status::kLacksRecord) && (!record_ || status.epoch > record_->epoch ||
                                              (status.epoch == record_->epoch && status.version > record_->version))) {
        read_at_ = earlier(read_at_, retry_at_ + std::min(interval(), Duration::ms(5)));
    }
    if (!is_permitted_ || !other.is_permitted) [[unlikely]] {
        is_asked_to_lead_ =
            is_asked_to_lead_ || (is_permitted_ && status.has(Status::kTakeOver) && status.epoch == epoch_);
        return;
    }
    const bool is_current =
        status.epoch >= epoch_ || (!leading_ && protocol::mutated(protocol::Mutant::r36_follows_older_epoch));
    if (status.has(Status::kLeads) && is_current && !(leading_ && status.epoch == epoch_)) {  // R36
        if (status.epoch != epoch_) {
            enter_epoch(now, status.epoch);
        }
        if (!following_ || following_->leader != other.peer) {
            following_.emplace(Following{.leader = *other.peer});
        }
        leader_heard_at_ = now;
        is_asked_to_lead_ = status.has(Status::kTakeOver);
    } else if (following_ && following_->leader == other.peer) {
        following_.reset();
    }
}

void Replica::enter_epoch(Time now, std::uint64_t epoch) {
    step_down();
    stop_following();
    commit_ = history_of(epoch) == history_of(epoch_) ? commit_ : 0;
    epoch_ = epoch;
    leader_heard_at_ = now;
    is_asked_to_lead_ = false;
    outranked_since_ = Time::never();
    ++leader_changes_;
}

// — each poll that concerns it —

/// While this process stood still, it could hear nobody. That says nothing about the others.
void Replica::excuse_pause(Time now) {
    const Duration pause = now - std::exchange(now_, now) - interval();
    if (pause <= interval()) {
        return;
    }
    const auto excuse = [&](Time& time) { time = earlier(time + pause, now); };
    excuse(leader_heard_at_);
    for (Other& other : others_) {
        excuse(other.heard_at);
        excuse(other.advanced_at);
    }
    if (leading_) {
        excuse(leading_->since);
        excuse(leading_->reached_at);
        excuse(leading_->advanced_at);
    }
}

void Replica::serve(Time now) {
    excuse_pause(now);
    const bool is_heartbeat = heartbeat_at_ <= now;
    if (is_heartbeat) {
        heartbeat_at_ = now + interval();
        std::ranges::for_each(others_, [](Other& other) { other.owes_status = true; });
    }
    log_.serve(now);
    if (repair_.has_work()) [[unlikely]] {
        tend_repair();
    }
    repair_server_.serve();
    if (leading_) {
        lead();
        tend_in_sync(is_heartbeat);
        tend_office();
    } else if (following_) {
        follow();
    }
    tend_order();
    tend_record();
    send_statuses();
    if (is_heartbeat) {
        for (const Other& other : others_) {
            if (other.is_permitted && log_.is_ready()) {
                log_.learn(other.committed);
            }
        }
        log_.store_commit_point();
        report_trouble();
    }
    has_told_of_stop_ = is_stopping_;
    if (is_stopping_) {
        log_.set_has_heir(has_heir());
    }
    node_.serve_by(heartbeat_at_);
}

void Replica::tend_repair() {
    std::vector<Repair::Source> sources;
    for (const Other& other : others_) {
        const bool answers = is_listed() && is_partner(other) && other.status->has(Status::kRepairs);
        sources.push_back({other.name, answers ? other.peer : std::nullopt, std::max(other.heard_at, started_at_)});
    }
    repair_.serve(now_, sources);
}

Status Replica::status() const {
    Status status{.epoch = epoch_,
                  .flags = Status::kRepairs,
                  .copy = log_.copy(),
                  .version = record_ ? record_->version : 0,
                  .settings = replicas_hash_ + 2 * in_sync_min() + (settings_.is_synced ? 1 : 0),
                  .log_epoch = log_.epoch(),
                  .log_end = log_.next()};
    const bool is_in_epoch = is_leading_log() || is_following_log();
    for (const auto& [flag, is_set] : std::array<std::pair<std::uint64_t, bool>, 7>{{
             {Status::kLeads, leads()},
             {Status::kIsInEpoch, is_in_epoch},
             {Status::kHearsLeader, hears_leader()},
             {Status::kLacksRecord, lacks_record_},
             {Status::kWasInSync, log_.in_sync_among() == replicas_hash_ && !log_.has_failed()},
             {Status::kIsStopping, is_stopping_ || log_.has_failed() || !is_permitted_},
             {Status::kHasSubmitters, submitters_up() != 0},
         }}) {
        status.flags |= is_set ? flag : 0;
    }
    if (leading_) {
        status.number = commit_;
        status.round = round_;
    } else if (log_.is_ready()) {
        status.number = log_.stored();
        const auto leader = std::ranges::find_if(
            others_, [&](const Other& it) { return is_in_epoch && it.peer == following_->leader; });
        status.round = leader != others_.end() ? leader->status->round : 0;
    }
    return status;
}

/// The pauses grow, since the peer may be gone for days. Each heartbeat brings another attempt in any case.
bool Replica::is_blocked(PeerIndex peer, Time& since) const {
    if (peer == node_.self() || node_.outbox.backlog(peer) == 0) {
        since = Time::never();
        return false;
    }
    since = earlier(since, now_);
    node_.serve_by(now_ + std::max(std::min(interval() / 16, Duration::us(200)), (now_ - since) / 4));
    return true;
}

void Replica::send_statuses() {
    if (!is_listed()) {
        return;
    }
    const Status common = status();
    for (Other& other : others_) {
        Status status = common;
        status.flags |= leading_ && leading_->successor == other.name ? Status::kTakeOver : 0;
        status.flags |= other.is_permitted ? 0 : Status::kExcludes;
        const bool is_concerned =
            leading_ || (following_ && following_->leader == other.peer) || status.flags != other.sent.flags;
        if (!other.peer || !(other.owes_status || (is_concerned && status.is_news_after(other.sent)))) {
            continue;
        }
        if (is_blocked(*other.peer, other.blocked_since)) {  // only the last one would count
            continue;
        }
        if (other.owes_status) {
            node_.send(*other.peer, FrameKind::replica_status, key_, epoch_, status.words_with(log_.commit_point()));
        } else {
            node_.send(*other.peer, FrameKind::replica_status, key_, epoch_, status.words());
        }
        other.sent = status;
        other.owes_status = false;
    }
}

// — the stop —

/// The status goes first. So of two replicas that stop at once, one at least knows that it is the last.
void Replica::begin_stop() {
    is_stopping_ = true;
    send_statuses();
}

bool Replica::has_heir() const {
    return std::ranges::any_of(others_, [this](const Other& other) {
        return is_heard(other) && !other.status->has(Status::kIsStopping) && other.status->has(Status::kIsInEpoch) &&
               other.status->log_end > log_.shown() && !log_.is_unaware(*other.peer);
    });
}

bool Replica::is_drained() const {
    const bool is_copying = log_.is_ready() && log_.is_showing() && log_.shown() < commit_ && !has_heir() &&
                            (is_leading_log() || is_following_log());
    return has_told_of_stop_ && !is_copying && (!leading_ || best_successor() == nullptr);
}

void Replica::end() {
    for (const PeerIndex peer : log_.left_behind()) {
        log(protocol::LogLevel::warning,
            fmt::format("the last replica stops although '{}' has not read all messages; that node "
                        "gets the rest once a replica is back",
                        node_.name_of(peer)));
    }
    log_.end();
}

ReplicaFigures Replica::figures() const {
    ReplicaFigures figures{.topic = settings_.topic,
                           .leader = leading_ ? name_ : "",
                           .leads = leads(),
                           .epoch = epoch_,
                           .last = log_.last_seen(),
                           .committed = commit_,
                           .in_sync_min = in_sync_min(),
                           .submitters = submitters_up(),
                           .leader_changes = leader_changes_,
                           .has_store = store_error_.empty(),
                           .trouble = reported_trouble_,
                           .members = {}};
    std::uint64_t furthest = figures.last;
    for (const Other& other : others_) {
        if (other.status && other.status->has(Status::kLeads) && other.status->epoch == epoch_ && is_heard(other)) {
            figures.leader = other.name;
            furthest = std::max(other.status->log_end, std::uint64_t{1}) - 1;
        }
    }
    const Other* const best = better_copy();
    for (const std::string& name : replicas()) {
        const Other* const other = other_named(name);
        const bool is_known = other != nullptr && other->status;
        ReplicaFigures::Member member{.name = name, .is_up = other == nullptr || is_heard(*other)};
        member.last = other == nullptr ? figures.last
                      : is_known       ? std::max(other->status->log_end, std::uint64_t{1}) - 1
                                       : 0;
        member.lag = furthest - std::min(furthest, member.last);
        member.is_in_sync = record_ && std::ranges::any_of(record_->in_sync, [&](const Member& it) {
                                return it.name == name && it.copy == (other == nullptr ? log_.copy()
                                                                      : is_known       ? other->status->copy
                                                                                       : it.copy);
                            });
        member.is_best = figures.leader.empty() && other == best;
        figures.members.push_back(std::move(member));
    }
    return figures;
}

}  // namespace bowline::topics::replicas
