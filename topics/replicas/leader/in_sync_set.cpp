#include "topics/replicas/leader/in_sync_set.hpp"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "protocol/settings_text.hpp"

namespace bowline::topics::replicas {

bool InSyncSet::is_failing(const Member& member) const {
    return group_.any(
        [&](const InSyncSet& it) { return (&it == this || it.self_.leads()) && it.is_failing_here(member); });
}

bool InSyncSet::has_caught_up(const Member& member) const {
    const Other* const other = std::ranges::count(joining_, member) != 0 ? acknowledging(member) : nullptr;
    return other != nullptr && other->status->number >= self_.commit();
}

bool InSyncSet::is_failing_here(const Member& member) const {
    const Other* const other = set_.named(member.name);
    if (other == nullptr || protocol::mutated("r34_never_evicts")) {
        return false;
    }
    if (other->is_permitted && !set_.is_heard(*other)) {
        return self_.now() >= std::max(other->heard_at, leading_since_) + self_.failover_after();
    }
    return !set_.is_available(*other) || other->status->copy != member.copy ||
           other->status->has(Status::kCannotStore) || self_.now() >= other->advanced_at + self_.patience();
}

bool InSyncSet::is_lagging(const Member& member) const {
    return group_.any([&](const InSyncSet& it) { return it.self_.is_leading_log() && it.is_lagging_here(member); });
}

/// The timer cannot judge while a member does not acknowledge at all, as when it is slow to begin the epoch.
bool InSyncSet::is_lagging_here(const Member& member) const {
    const Other* const other = set_.named(member.name);
    if (other == nullptr || protocol::mutated("r54_lag_ignored")) {
        return false;
    }
    return ack_of(*other) == nullptr ? self_.now() >= leading_since_ + std::max(self_.failover_after(), self_.lag_max())
                                     : timer_.lags(*other);
}

std::size_t InSyncSet::count_keeping_up(const std::vector<Member>& members) const {
    return static_cast<std::size_t>(std::ranges::count_if(
        members, [this](const Member& it) { return it.name != self_.name() && !is_failing(it) && !is_lagging(it); }));
}

Backoff InSyncSet::absence_of(const std::string& name) const {
    const auto found = followers_.find(name);
    return found != followers_.end() ? found->second.absence : Backoff();
}

bool InSyncSet::is_slow(const std::string& name) const {
    const auto found = followers_.find(name);
    return found != followers_.end() &&
           (self_.now() < found->second.slow_until || found->second.absence.is_waiting(self_.now()));
}

bool InSyncSet::is_kept_out(const Other& other) const {
    return !other.is_in_sync(*keeper_.record()) && set_.is_available(other) && ack_of(other) != nullptr &&
           absence_of(other.name).is_waiting(self_.now());
}

/// A member that lags is replaced at once, unless it too has failed before. On a busy machine all followers lag by
/// turns, and it then takes ever longer, so that the swaps die down.
bool InSyncSet::needs(const Other& other) const {
    const std::vector<Member>& members = keeper_.record()->in_sync;
    const auto working =
        static_cast<std::size_t>(std::ranges::count_if(members, [this](const Member& it) { return !is_failing(it); }));
    // A leader is alone for a moment whenever its only follower falls silent, which is no reason to take that back.
    const bool would_hand_over =
        self_.is_stopping() || (fitness_.defect() != Defect::none && fitness_.defect() != Defect::alone);
    const auto holds_up_commits = [&](const Member& member) {
        const std::int64_t failures = std::min<std::int64_t>(absence_of(member.name).failures(self_.now()), 5);
        const Duration patience =
            protocol::mutated("r54_swaps_at_each_lag") ? Duration() : self_.lag_max() * (std::int64_t{1} << failures);
        return group_.any([&](const InSyncSet& it) {
            return it.timer_.is_overdue() && it.is_lagging_here(member) &&
                   it.timer_.lag() >= std::min(patience, self_.failover_after());
        });
    };
    return !protocol::mutated("r54_needed_stays_out") &&
           (working < set_.in_sync_min() || (would_hand_over && working < 2) ||
            (count_keeping_up(members) < timer_.followers_min() && !is_lagging(other.member()) &&
             std::ranges::any_of(members, holds_up_commits)));
}

void InSyncSet::note_failure(const std::string& name) {
    group_.each([&](InSyncSet& it) {
        if (!protocol::mutated("r54_returns_at_once")) {
            it.followers_[name].absence.on_failure(self_.now(), self_.failover_after(), 0);
        }
        // Without these, its last status would let it join again.
        it.followers_[name].join_mark = it.self_.log().last();
        it.followers_[name].join_round = it.timer_.round();
        it.stop_joining(name);
    });
}

void InSyncSet::begin_leading(Time now) {
    leading_since_ = now;
    set_.mark_advanced(now, [](const Other& /*other*/) { return true; });
}

/// A follower joins in two steps. Commits wait for it once it has reached a recent commit mark, since it might
/// otherwise never reach a moving one. When it has, the swap adds it.
bool InSyncSet::may_join(const Other& other, bool is_spare, bool is_heartbeat) {
    History& history = followers_[other.name];
    const auto mark = [&] {
        history.join_mark = std::max(history.join_mark, self_.commit());
        history.marked_at = self_.now();
    };
    if (history.marked_at == Time() || (is_spare && self_.now() > history.marked_at + self_.lag_max())) {
        mark();
    }
    const std::uint64_t join_mark = history.join_mark;
    if (is_heartbeat) {
        mark();
    }
    const Status* const ack = self_.is_leading_log() && !other.is_in_sync(*keeper_.record()) ? ack_of(other) : nullptr;
    if (ack == nullptr || is_failing(other.member()) || !keeper_.error().empty() || keeper_.lacks_record()) {
        return false;
    }
    if (std::ranges::count(joining_, other.member()) == 0) {
        return ack->number >= join_mark && ack->round >= history.join_round &&
               (!history.absence.is_waiting(self_.now()) || needs(other));
    }
    if (is_spare && is_lagging(other.member()) && std::ranges::count(asked_, other.member()) == 0) {
        note_failure(other.name);
        return false;
    }
    return true;
}

void InSyncSet::serve(std::uint64_t round, bool is_heartbeat) {
    constexpr Duration kSlowFor = Duration::s(10);
    const Record& record = *keeper_.record();
    set_.mark_advanced(self_.now(), [&](const Other& other) {
        const Status* const ack = ack_of(other);
        return !self_.is_leading_log() ||
               (ack != nullptr && ack->number >= self_.log().stored() && ack->round == round);
    });
    const bool is_spare = count_keeping_up(record.in_sync) >= timer_.followers_min();
    std::vector<Member> added;
    for (const Other& other : set_.others()) {
        if (timer_.lags(other) && other.is_in_sync(record)) {
            followers_[other.name].slow_until = self_.now() + kSlowFor;
        }
        const bool joins = may_join(other, is_spare, is_heartbeat);
        stop_joining(other.name);
        if (!joins) {
            continue;
        }
        const Member& member = joining_.emplace_back(other.member());
        if (group_.all([&](const InSyncSet& it) {
                return it.has_caught_up(member) || (&it != this && protocol::mutated("r45_joins_by_one_topic"));
            })) {
            added.push_back(member);
        }
    }
    const auto may_go = [&](const Member& it) { return is_failing(it) || (is_spare && is_lagging(it)); };
    if (keeper_.may_ask() && !keeper_.lacks_record() &&
        (!added.empty() || !asked_.empty() || std::ranges::any_of(record.in_sync, may_go))) {
        ask_for_swap(added);
    }
}

void InSyncSet::evict(Record& wanted) {
    const std::vector<Member>& members = keeper_.record()->in_sync;
    const auto take_out = [&](const Member& member) {
        const bool is_out = wanted.in_sync.size() > set_.in_sync_min() && std::erase(wanted.in_sync, member) != 0;
        return is_out && keeper_.error().empty();  // otherwise this repeats an earlier attempt
    };
    for (const Member& member : members) {
        if (is_failing(member) && take_out(member)) {
            note_failure(member.name);
            const char* const why =
                self_.may_be_replica(member.name) ? "has stopped, is silent or is too slow" : "may not publish it";
            self_.warn(fmt::format("replica '{}' {}, so it leaves the in-sync set", member.name, why));
        }
    }
    if (count_keeping_up(wanted.in_sync) < timer_.followers_min()) {
        return;
    }
    for (const Member& member : members) {
        if (is_lagging(member) && take_out(member)) {
            note_failure(member.name);
            const std::string text =
                fmt::format("replica '{}' is over {} behind the others, so it leaves the in-sync set", member.name,
                            protocol::format_duration(self_.lag_max()));
            // Any machine is late now and then.
            absence_of(member.name).failures(self_.now()) < 4 ? self_.inform(text) : self_.warn(text);
        }
    }
}

void InSyncSet::ask_for_swap(const std::vector<Member>& added) {
    const Record& record = *keeper_.record();
    Record wanted = record;
    ++wanted.version;
    for (const Member& member : added) {
        std::erase_if(wanted.in_sync, [&](const Member& it) { return it.name == member.name; });
        wanted.in_sync.push_back(member);
    }
    if (fitness_.may_act()) {
        evict(wanted);
    }
    if (wanted.in_sync == record.in_sync && asked_.empty()) {
        return;
    }
    for (const Member& member : added) {
        if (std::ranges::count(asked_, member) == 0) {
            group_.each([&](InSyncSet& it) { it.asked_.push_back(member); });
            self_.inform(fmt::format("replica '{}' has caught up, and joins the in-sync set", member.name));
        }
    }
    keeper_.ask(std::move(wanted));
}

}  // namespace bowline::topics::replicas
