#include "topics/replicas/record/candidate.hpp"

#include <algorithm>
#include <tuple>
#include <utility>
#include <vector>

namespace bowline::topics::replicas {

void Candidate::serve(Time leader_heard_at) {
    if (!keeper_.may_ask() || !set_.is_listed() || self_.is_stopping() || self_.log().has_failed() ||
        !self_.is_permitted()) {
        return;
    }
    if (keeper_.lacks_record()) {
        try_create();
    } else if (keeper_.record() && !self_.leads()) {
        try_claim(*keeper_.record(), leader_heard_at + self_.failover_after());
    }
}

bool Candidate::is_eligible(const Record& record) const {
    // A copy with changed attributes has to hear all in-sync members.
    const auto is_missing = [this](const Member& it) {
        return set_.named(it.name) != nullptr && set_.present(it) == nullptr;
    };
    const auto is_later = [&](const Other& it) { return set_.is_heard(it) && it.status->epoch > record.epoch; };
    return record.epoch >= self_.epoch() && !keeper_.is_outdated(record) && set_.find(is_later) == nullptr &&
           (protocol::mutated(protocol::Mutant::r35_anybody_claims) ||
            (record.is_in_sync(self_.member()) && set_.ahead_in_commits() == nullptr &&
             !(self_.log().is_touched() && std::ranges::any_of(record.in_sync, is_missing))));
}

void Candidate::try_claim(const Record& record, Time due) {
    const Time now = self_.now();
    if (!is_asked_ && now < due) {
        outranked_since_ = Time::never();
        return self_.node().serve_by(due);
    }
    if (!is_eligible(record)) {
        return;
    }
    const auto rank = std::pair(self_.log().epoch(), self_.log().next());
    std::size_t heard = 1;
    std::int64_t turn = 0;  // so that the replicas seldom try at once
    bool has_leader = false;
    bool is_outranked = false;
    for (const Other& other : set_.others()) {
        heard += set_.is_heard(other) && other.is_permitted ? 1U : 0U;
        has_leader = has_leader || (other.is_permitted && set_.says(other, Status::kLeads | Status::kHearsLeader));
        if (set_.is_available(other) && other.is_in_sync(record)) {
            turn += other.name < self_.name() && other.status->rank() == rank ? 1 : 0;
            is_outranked = is_outranked || other.status->rank() > rank;
        }
    }
    if (!is_asked_) {
        // What that one has more may be committed, if this one's disk has gone back in time unnoticed (R41).
        outranked_since_ = is_outranked ? earlier(outranked_since_, now) : Time::never();
        const bool defers =
            is_outranked && !self_.has_caught_up() && !protocol::mutated(protocol::Mutant::r41_shorter_claims);
        if (const Time own = (defers ? outranked_since_ + self_.patience() : due) + self_.interval() * turn;
            now < own) {
            return self_.node().serve_by(own);
        }
        // Otherwise it is more likely that this replica is cut off, than that the leader is dead (R40).
        if ((has_leader || heard < set_.in_sync_min()) && !protocol::mutated(protocol::Mutant::r40_deaf_claims)) {
            return;
        }
    }
    Record wanted = keeper_.make_own(record.epoch + 1);
    std::vector<Member> absent;
    for (const Member& member : record.in_sync) {
        if (const Other* const other = set_.named(member.name)) {
            (set_.is_available(*other) && other->member() == member ? wanted.in_sync : absent).push_back(member);
        }
    }
    for (; wanted.in_sync.size() < set_.in_sync_min() && !absent.empty(); absent.pop_back()) {
        wanted.in_sync.push_back(absent.back());
    }
    keeper_.ask(std::move(wanted));
}

/// Without a record, only all replicas together know which of them has every committed message. That is a leader, or
/// else the one whose log is furthest, provided that none has lost anything.
void Candidate::try_create() {
    const ReplicaLog& log = self_.log();
    const std::tuple own(log.epoch(), self_.leads(), log.next());
    bool are_new = log.epoch() == 0;
    bool are_whole = set_.was_in_sync();
    std::uint64_t epoch = self_.epoch();
    for (const Other& other : set_.others()) {
        if (!set_.says(other, Status::kLacksRecord) || other.status->settings != set_.settings_hash()) {
            return;
        }
        const Status& status = *other.status;
        const std::tuple rank(status.log_epoch, status.has(Status::kLeads), status.log_end);
        if (rank > own || (rank == own && other.name < self_.name()) ||
            (status.has(Status::kLeads) && status.epoch >= self_.epoch())) {
            return;
        }
        are_new = are_new && status.log_epoch == 0;
        are_whole = are_whole && status.has(Status::kWasInSync);
        epoch = std::max(epoch, status.epoch);
    }
    if (!log.is_ready() || (!are_new && !are_whole)) {
        return;
    }
    Record wanted = keeper_.make_own(are_new ? begin_history(epoch, self_.node().host.wall_ns()) : epoch + 1);
    if (are_new) {
        std::ranges::for_each(set_.others(), [&](const Other& other) { wanted.in_sync.push_back(other.member()); });
    } else {
        self_.warn("its record was lost; all replicas are here and intact, so this one creates it again");
    }
    keeper_.ask(std::move(wanted));
}

}  // namespace bowline::topics::replicas
