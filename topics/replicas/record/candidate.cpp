#include "topics/replicas/record/candidate.hpp"

#include <algorithm>
#include <tuple>
#include <utility>
#include <vector>

namespace bowline::topics::replicas {

void Candidate::serve(Time leader_heard_at) {
    leader_heard_at_ = leader_heard_at;
    if (self_.leads() && !self_.is_in_group() && !keeper_.lacks_record()) {
        return;
    }
    const auto is_barred = [](const Candidate& it) {
        return !it.set_.is_listed() || it.self_.is_stopping() || it.self_.log().has_failed() ||
               !it.self_.is_permitted();
    };
    if (!keeper_.may_ask() || group_.any(is_barred)) {
        return;
    }
    if (keeper_.lacks_record()) {
        try_create();
    } else if (keeper_.record() && group_.any([](const Candidate& it) { return !it.self_.leads(); })) {
        try_claim(*keeper_.record());
    }
}

bool Candidate::is_eligible(const Record& record) const {
    // A copy with changed attributes has to hear all in-sync members.
    const auto is_missing = [this](const Member& it) {
        return set_.named(it.name) != nullptr && set_.present(it) == nullptr;
    };
    const auto is_later = [&](const Other& it) { return set_.is_heard(it) && it.status->epoch > record.epoch; };
    return record.epoch >= self_.epoch() && !keeper_.is_outdated(record) && set_.find(is_later) == nullptr &&
           (protocol::mutated("r35_anybody_claims") ||
            (record.is_in_sync(self_.member()) && set_.ahead_in_commits() == nullptr &&
             !(self_.log().is_touched() && std::ranges::any_of(record.in_sync, is_missing))));
}

Time Candidate::find_turn(const Record& record, Time due) {
    const auto rank = std::pair(self_.log().epoch(), self_.log().next());
    std::int64_t turn = 0;  // so that the replicas seldom try at once
    bool is_outranked = false;
    bool yields = false;
    for (const Other& other : set_.others()) {
        if (set_.is_available(other) && other.is_in_sync(record)) {
            const bool is_normal = !other.status->has(Status::kIsLowPriority);
            turn += other.name < self_.name() && other.status->rank() == rank && (is_normal || set_.is_low_priority())
                        ? 1
                        : 0;
            is_outranked = is_outranked || other.status->rank() > rank;
            yields = yields || (is_normal && set_.is_low_priority() && !protocol::mutated("r45_low_claims"));
        }
    }
    // What that one has more may be committed, if this one's disk has gone back in time unnoticed (R41).
    outranked_since_ = is_outranked || yields ? earlier(outranked_since_, self_.now()) : Time::never();
    const bool defers = is_outranked && !self_.has_caught_up() && !protocol::mutated("r41_shorter_claims");
    return (yields || defers ? outranked_since_ + self_.patience() * (yields ? 2 : 1) : due) + self_.interval() * turn;
}

bool Candidate::seems_cut_off() const {
    std::size_t heard = 1;
    bool has_leader = false;
    for (const Other& other : set_.others()) {
        heard += set_.is_heard(other) && other.is_permitted ? 1U : 0U;
        has_leader = has_leader || (other.is_permitted && set_.says(other, Status::kLeads | Status::kHearsLeader));
    }
    return has_leader || heard < set_.in_sync_min();
}

void Candidate::try_claim(const Record& record) {
    const bool is_asked = group_.any(&Candidate::is_asked_);
    Time due = Time::never();
    group_.each([&](const Candidate& it) {
        due = it.self_.leads() ? due : earlier(due, it.leader_heard_at_ + self_.failover_after());
    });
    if (!is_asked && self_.now() < due) {
        group_.each([](Candidate& it) { it.outranked_since_ = Time::never(); });
        return self_.node().serve_by(due);
    }
    if (!group_.all([&](const Candidate& it) { return it.is_eligible(record); }) || !fitness_.may_act()) {
        return;
    }
    if (!is_asked) {
        Time own;
        group_.each([&](Candidate& it) { own = std::max(own, it.find_turn(record, due)); });
        if (self_.now() < own) {
            return self_.node().serve_by(own);
        }
        if (group_.all(&Candidate::seems_cut_off) && !protocol::mutated("r40_deaf_claims")) {
            return;
        }
    }
    Record wanted = keeper_.make_own(record.epoch + 1);
    keep_members(record, wanted);
    keeper_.ask(std::move(wanted));
}

void Candidate::keep_members(const Record& record, Record& wanted) const {
    std::vector<Member> absent;
    for (const Member& member : record.in_sync) {
        if (const Other* const other = set_.named(member.name)) {
            (set_.is_available(*other) && other->member() == member ? wanted.in_sync : absent).push_back(member);
        }
    }
    for (; wanted.in_sync.size() < set_.in_sync_min() && !absent.empty(); absent.pop_back()) {
        wanted.in_sync.push_back(absent.back());
    }
}

bool Candidate::may_create() const {
    const std::tuple own(self_.log().epoch(), self_.leads(), self_.log().next());
    // A follower may have committed messages only in memory, and would be the only one in sync after losing them.
    const bool is_stored = self_.log().is_ready() && (self_.leads() || self_.log().stored() == self_.log().last() ||
                                                      protocol::mutated("r35_creates_unstored"));
    return is_stored && std::ranges::all_of(set_.others(), [&](const Other& other) {
               if (!set_.says(other, Status::kLacksRecord) || other.status->settings != set_.settings_hash()) {
                   return false;
               }
               const Status& status = *other.status;
               return std::tuple(status.log_epoch, status.has(Status::kLeads), status.log_end) <= own &&
                      !(status.has(Status::kLeads) && status.epoch >= self_.epoch());
           });
}

bool Candidate::has_log_of(const std::string& other) const {
    const Status& status = *set_.named(other)->status;
    return status.rank() == std::pair(self_.log().epoch(), self_.log().next()) &&
           status.has(Status::kLeads) == self_.leads();
}

bool Candidate::are_logs_new() const {
    return self_.log().epoch() == 0 &&
           std::ranges::all_of(set_.others(), [](const Other& it) { return it.status->log_epoch == 0; });
}

bool Candidate::are_logs_whole() const {
    return set_.was_in_sync() &&
           std::ranges::all_of(set_.others(), [](const Other& it) { return it.status->has(Status::kWasInSync); });
}

/// Without a record, only all replicas together know which of them has every committed message. That is a leader, or
/// else the one whose log is furthest, provided that none has lost anything.
void Candidate::try_create() {
    const auto comes_first = [this](const Other& other) {
        return std::tuple(other.status->has(Status::kIsLowPriority), other.name) <
                   std::tuple(set_.is_low_priority(), self_.name()) &&
               group_.all([&](const Candidate& it) { return it.has_log_of(other.name); });
    };
    if (!group_.all(&Candidate::may_create) || std::ranges::any_of(set_.others(), comes_first) ||
        !group_.all([](const Candidate& it) { return it.are_logs_new() || it.are_logs_whole(); })) {
        return;
    }
    std::uint64_t epoch = 0;
    group_.each([&](const Candidate& it) {
        epoch = std::max(epoch, it.self_.epoch());
        std::ranges::for_each(it.set_.others(),
                              [&](const Other& other) { epoch = std::max(epoch, other.status->epoch); });
    });
    const bool are_new = group_.all(&Candidate::are_logs_new);
    Record wanted = keeper_.make_own(are_new ? begin_history(epoch, self_.node().host.wall_ns()) : epoch + 1);
    if (are_new) {
        std::ranges::for_each(set_.others(), [&](const Other& other) { wanted.in_sync.push_back(other.member()); });
    } else {
        self_.warn("its record was lost; all replicas are here and intact, so this one creates it again");
        // Each commit has waited for the in-sync set. Nobody could join it again while a full disk keeps the leader
        // from writing the messages of its old epoch, and so nobody could take over.
        if (group_.all([](const Candidate& it) { return it.self_.leads(); }) &&
            !protocol::mutated("r35_creates_alone")) {
            keep_members(*keeper_.record(), wanted);
        }
    }
    keeper_.ask(std::move(wanted));
}

}  // namespace bowline::topics::replicas
