#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "topics/replicas/leader/commit_timer.hpp"

namespace bowline::topics::replicas {

/// A leader's changes to the in-sync set: who joins it, and who is evicted (R34, R54). The topics of a group have one
/// set, so a follower joins when it has caught up in all, and is evicted when it fails in any (R45).
class InSyncSet {
public:
    InSyncSet(const LocalReplica& self, ReplicaSet& set, RecordKeeper& keeper, const Fitness& fitness,
              const CommitTimer& timer)
        : self_(self), set_(set), keeper_(keeper), fitness_(fitness), timer_(timer) {}
    void join(InSyncSet& other) { group_.add(other); }

    /// To be added, by swaps whose outcome is not known.
    [[nodiscard]] const std::vector<Member>& asked() const { return asked_; }
    /// Commits wait for these, so that they can reach the commit mark.
    [[nodiscard]] const std::vector<Member>& joining() const { return joining_; }
    /// Whether nobody is joining.
    [[nodiscard]] bool is_settled() const { return asked_.empty() && joining_.empty(); }
    /// The follower that acknowledges this leader with that copy, or nullptr.
    [[nodiscard]] const Other* acknowledging(const Member& member) const {
        const Other* const other = set_.find(
            [&](const Other& it) { return it.status && it.status->copy == member.copy && it.name == member.name; });
        return other != nullptr && ack_of(*other) != nullptr ? other : nullptr;
    }
    [[nodiscard]] bool is_failing(const Member& member) const;
    /// Whether commits have lately waited for that follower alone, or it stays out of the set for that.
    [[nodiscard]] bool is_slow(const std::string& name) const;
    /// Whether it has caught up, and only waits because it has failed before.
    [[nodiscard]] bool is_kept_out(const Other& other) const;
    /// Whether a follower lags in any topic of the group.
    [[nodiscard]] bool has_lag() const {
        return group_.any([](const InSyncSet& it) { return it.timer_.is_overdue(); });
    }

    void begin_leading(Time now);
    void end_leading() {
        asked_ = joining_ = {};
        followers_.clear();
    }
    /// `round`: the leader's latest.
    void serve(std::uint64_t round, bool is_heartbeat);
    /// Each swap that it has asked for has taken effect, or never will.
    void on_later_record() { asked_.clear(); }
    void stop_joining(const std::string& name) {
        std::erase_if(joining_, [&](const Member& it) { return it.name == name; });
    }
    /// Its earlier failures no longer count: it has restarted or was removed, or an operator wants it to lead.
    void forget(const std::string& name) {
        group_.each([&](InSyncSet& it) { it.followers_.erase(name); });
    }
    void excuse(Duration pause) { self_.excuse(leading_since_, pause); }

    void check_invariants() const {
        BOWLINE_CHECK(self_.leads() || (asked_.empty() && joining_.empty()));
        BOWLINE_CHECK(joining_.size() <= set_.others().size());
    }

private:
    struct History {
        std::uint64_t join_mark = 0;  ///< a recent commit mark, which it has to reach before commits wait for it
        Time marked_at = {};
        std::uint64_t join_round = 0;  ///< which it has to repeat too
        Backoff absence = {};          ///< after an eviction
        Time slow_until = {};
    };

    [[nodiscard]] const Status* ack_of(const Other& other) const {
        const auto is_for_this_leader = [this](const Status& status) {
            return status.epoch == self_.epoch() && status.has(Status::kIsInEpoch) &&
                   (keeper_.is_own_round(status.round) || protocol::mutated("r33_foreign_acks"));
        };
        return other.status && (is_for_this_leader(*other.status) || protocol::mutated("r33_any_epoch_acks"))
                   ? &*other.status
                   : nullptr;
    }
    [[nodiscard]] bool is_failing_here(const Member& member) const;
    [[nodiscard]] bool is_lagging(const Member& member) const;
    [[nodiscard]] bool is_lagging_here(const Member& member) const;
    /// The followers among those that neither fail nor lag.
    [[nodiscard]] std::size_t count_keeping_up(const std::vector<Member>& members) const;
    /// Whether the set has to take a follower that has failed before.
    [[nodiscard]] bool needs(const Other& other) const;
    [[nodiscard]] bool has_caught_up(const Member& member) const;
    [[nodiscard]] Backoff absence_of(const std::string& name) const;
    /// `is_spare`: enough other followers keep up.
    [[nodiscard]] bool may_join(const Other& other, bool is_spare, bool is_heartbeat);
    void note_failure(const std::string& name);
    void evict(Record& wanted);
    void ask_for_swap(const std::vector<Member>& added);

    const LocalReplica& self_;
    ReplicaSet& set_;
    RecordKeeper& keeper_;
    const Fitness& fitness_;
    const CommitTimer& timer_;
    GroupParts<InSyncSet> group_{*this};
    Time leading_since_;
    std::vector<Member> asked_;
    std::vector<Member> joining_;
    std::map<std::string, History> followers_;
};

}  // namespace bowline::topics::replicas
