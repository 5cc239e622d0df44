// Part of Replica: committing (R33), the in-sync set (R34), and giving up the lead (R40).
#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "protocol/mutant.hpp"
#include "topics/replicas/replica.hpp"

namespace bowline::topics::replicas {

void Replica::lead() {
    Leading& leading = *leading_;
    if (leading.first == 0 && log_.is_ready()) {
        if (log_.summary().history() != history_of(epoch_)) {
            log_.begin_history(epoch_);
        }
        leading.first = log_.next();
        has_caught_up_ = true;
        log_.clear_touched();
        log_.change({{epoch_, leading.first}});
        log(protocol::LogLevel::info,
            fmt::format("this node leads from message {} on, in epoch {:016x}", leading.first, epoch_));
    }
    if (!is_leading_log()) {
        return;
    }
    advance_commit();
    log_.show(now_, commit_);
    if (leading.has_committed && log_.is_showing() && log_.shown() + 1 >= leading.first) {
        log_.announce(now_, epoch_);
        if (!std::exchange(leading.is_announced, true)) {
            node_.tell(topics::Item::Kind::leading, log_.label(), leading.first, epoch_);
        }
    }
    serve_clients();
}

void Replica::step_down() {
    if (!leading_) {
        return;
    }
    for (Other& other : others_) {
        stop_serving(other);
        other.is_joining = false;
    }
    const bool tells = !protocol::mutated(protocol::Mutant::r39_deposed_untold);
    for (auto& [peer, client] : clients_) {
        if (std::exchange(client.phase, Client::Phase::joined) != Client::Phase::joined && tells) {
            node_.send(peer, FrameKind::resigned, key_, epoch_, {client.run});
        }
    }
    if (tells) {
        log_.resign(now_);
    }
    if (leading_->is_announced) {
        node_.tell(topics::Item::Kind::deposed, log_.label(), 0, epoch_);
    }
    log(protocol::LogLevel::info, "this node does not lead any more");
    leading_.reset();
}

// — committing —

const Status* Replica::ack_of(const Member& member) const {
    const Other* const other = other_named(member.name);
    if (other == nullptr || !other->status || other->status->copy != member.copy) {
        return nullptr;
    }
    const Status& status = *other->status;
    const bool counts = status.epoch == epoch_ && status.has(Status::kIsInEpoch);
    return counts || protocol::mutated(protocol::Mutant::r33_any_epoch_acks) ? &status : nullptr;
}

void Replica::advance_commit() {
    std::uint64_t mark = log_.stored();
    std::uint64_t round = round_;
    bool has_all = record_->in_sync.size() >= in_sync_min();
    const auto count = [&](const Member& member) {
        if (member.name != name_) {
            const Status* const ack = ack_of(member);
            has_all = has_all && ack != nullptr;
            mark = std::min(mark, ack != nullptr ? ack->number : 0);
            round = std::min(round, ack != nullptr ? ack->round : 0);
        }
    };
    std::ranges::for_each(record_->in_sync, count);
    if (!protocol::mutated(protocol::Mutant::r33_joiner_not_awaited)) {
        std::ranges::for_each(leading_->asked, count);
    }
    for (const Other& other : others_) {
        if (other.is_joining && leading_->asked.empty()) {
            mark = std::min(mark, std::max(commit_, other.status->number));
        }
    }
    if (has_all) {
        commit_ = std::max(commit_, mark);
        leading_->confirmed_round = round;
        leading_->has_committed = commit_ + 1 >= leading_->first;
    }
}

// — the in-sync set —

bool Replica::is_failing(const Member& member) const {
    const Other* const other = other_named(member.name);
    if (other == nullptr || protocol::mutated(protocol::Mutant::r34_never_evicts)) {
        return false;
    }
    if (!other->is_permitted) {
        return true;
    }
    if (!is_heard(*other)) {
        return now_ >= std::max(other->heard_at, leading_->since) + settings_.failover_after;
    }
    return other->status->copy != member.copy || other->status->has(Status::kIsStopping) ||
           now_ >= other->advanced_at + settings_.failover_after * kPatienceFactor;
}

/// A follower joins in two steps. Commits wait for it once it is less than a heartbeat behind, since it might otherwise
/// never reach a moving commit mark. When it has, the swap adds it.
void Replica::tend_in_sync(bool is_heartbeat) {
    std::vector<Member> added;
    for (Other& other : others_) {
        const Member member{other.name, other.status ? other.status->copy : 0};
        const Status* const ack = is_leading_log() ? ack_of(member) : nullptr;
        if (!is_leading_log() || (ack != nullptr && ack->number >= log_.stored() && ack->round == round_)) {
            other.advanced_at = now_;
        }
        const bool may_join = ack != nullptr && !record_->is_in_sync(member) && !is_failing(member) &&
                              store_error_.empty() && !lacks_record_;
        other.is_joining = may_join && (other.is_joining || ack->number >= other.join_mark);
        if (other.is_joining && ack->number >= commit_) {
            added.push_back(member);
        }
        other.join_mark = is_heartbeat ? commit_ : other.join_mark;
    }
    const auto is_failing_member = [this](const Member& member) { return is_failing(member); };
    if (!may_ask_store() || lacks_record_ ||
        (added.empty() && leading_->asked.empty() && std::ranges::none_of(record_->in_sync, is_failing_member))) {
        return;
    }
    Record wanted = *record_;
    ++wanted.version;
    for (const Member& member : added) {
        std::erase_if(wanted.in_sync, [&](const Member& it) { return it.name == member.name; });
        wanted.in_sync.push_back(member);
    }
    for (const Member& member : record_->in_sync) {
        if (wanted.in_sync.size() > in_sync_min() && is_failing(member) && std::erase(wanted.in_sync, member) != 0 &&
            store_error_.empty()) {
            log(protocol::LogLevel::warning,
                fmt::format(
                    "replica '{}' {}, so it leaves the in-sync set", member.name,
                    is_permitted(member.name) ? "has stopped, is silent or is too slow" : "may not publish it"));
        }
    }
    if (wanted.in_sync == record_->in_sync && leading_->asked.empty()) {
        return;
    }
    for (const Member& member : added) {
        if (std::ranges::count(leading_->asked, member) == 0) {
            leading_->asked.push_back(member);
            log(protocol::LogLevel::info,
                fmt::format("replica '{}' has caught up, and joins the in-sync set", member.name));
        }
    }
    if (protocol::mutated(protocol::Mutant::r34_evicts_before_swap)) {
        record_->in_sync = wanted.in_sync;
    }
    ask_store(std::move(wanted));
}

// — giving up the lead —

const Replica::Other* Replica::best_successor(bool needs_submitters) const {
    const Other* best = nullptr;
    for (const Member& member : record_->in_sync) {
        const Other* const other = other_named(member.name);
        if (other != nullptr && is_heard(*other) && other->status->copy == member.copy &&
            !other->status->has(Status::kIsStopping) && other->is_permitted && other->status->log_end > commit_ &&
            (!needs_submitters || other->status->has(Status::kHasSubmitters)) &&
            (best == nullptr || other->status->log_end > best->status->log_end)) {
            best = other;
        }
    }
    return best;
}

void Replica::hand_over(const Other& successor, const char* why) {
    leading_->successor = successor.name;
    leading_->hand_over_until = now_ + settings_.failover_after * kPatienceFactor;
    log(protocol::LogLevel::info, fmt::format("this node asks '{}' to take over, because {}", successor.name, why));
}

void Replica::tend_office() {
    Leading& leading = *leading_;
    if (is_leading_log() &&
        (std::exchange(leading.stored, log_.stored()) != leading.stored || leading.stored + 1 == log_.next())) {
        leading.advanced_at = now_;
    }
    const Other* const reachable = submitters_up() != 0 ? nullptr : best_successor(true);
    if (reachable == nullptr || protocol::mutated(protocol::Mutant::r40_unreachable_stays)) {
        leading.reached_at = now_;
    }
    const Other* const successor = best_successor();
    if (leading.hand_over_until <= now_) {
        leading.successor.clear();
    }
    if (successor == nullptr || !leading.successor.empty()) {
        return;
    }
    const Duration patience = settings_.failover_after * kPatienceFactor;
    const auto objects = [this](const Other& other) {
        return is_heard(other) && other.status->has(Status::kExcludes) && other.is_permitted &&
               !other.status->has(Status::kIsStopping) && record_->is_in_sync({other.name, other.status->copy});
    };
    if (is_stopping_) {
        hand_over(*successor, "it is stopping");
    } else if (const auto objector = std::ranges::find_if(others_, objects); objector != others_.end()) {
        hand_over(*objector, "the rules of that node do not let this one publish the topic");
    } else if (std::exchange(leading.damages, repair_.damages()) != repair_.damages() ||
               (!successor->status->has(Status::kRepairs) && repair_.is_waiting())) {  // 0.4.0 can only take over
        hand_over(*successor, "its journal is damaged");
    } else if (log_.has_failed() || now_ >= leading.advanced_at + std::max(patience, Duration::s(1))) {
        hand_over(*successor, "its disk takes no messages");
    } else if (now_ >= leading.reached_at + patience) {
        hand_over(*reachable, "no submitter reaches this node");
    }
}

// — followers —

bool Replica::on_follow(Other& other, const Frame& frame) {
    if (!is_leading_log()) {
        return true;
    }
    const std::uint64_t serial = topics::word_in(frame.bytes, 0);
    const std::uint64_t first = topics::word_in(frame.bytes, 1);
    stop_serving(other);
    if (first == kFollowState) {
        WordWriter state;
        state.add(log_.epochs());
        log_.summary().write(state);
        node_.send_in_pieces(*other.peer, FrameKind::replica_state, key_, epoch_, serial, std::move(state.bytes));
    } else if (first != kFollowNothing && first <= log_.next()) {
        node_.send(*other.peer, FrameKind::replica_start, key_, epoch_, {serial, first}, log_.stage().id);
        log_.run_cursor(*other.peer, first);
        other.is_served = true;
        other.serial = serial;
        other.log = log_.stage().id;
    }
    return first <= log_.next() || first == kFollowState;
}

/// The follower is told, because the topic's number may soon stand for another log.
void Replica::stop_serving(Other& other) {
    if (std::exchange(other.is_served, false)) {
        node_.outbox.halt(*other.peer, other.log);
        node_.send(*other.peer, FrameKind::replica_start, key_, epoch_, {other.serial, kFollowNothing});
    }
}

}  // namespace bowline::topics::replicas
