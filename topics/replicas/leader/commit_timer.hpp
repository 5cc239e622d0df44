#pragma once

#include <algorithm>
#include <cstdint>
#include <span>
#include <string>
#include <utility>

#include "topics/replicas/fitness/fitness.hpp"

namespace bowline::topics::replicas {

/// Follows one message at a time from a leader's log to its commit, and so finds out who makes commits wait (R54).
///
/// The message is *ready* once the leader has stored it, and so have enough followers that the others could be done
/// without. If none could, it is ready when only one follower lacks it. A follower *lags* if it still lacks the message
/// LocalReplica::lag_max() later.
class CommitTimer {
public:
    CommitTimer(const LocalReplica& self, const ReplicaSet& set, const RecordKeeper& keeper, Fitness& fitness)
        : self_(self), set_(set), keeper_(keeper), fitness_(fitness) {}

    /// How many followers must keep up before one may be left out for its lag. Never 0, so that lag alone does not
    /// leave the leader as the only copy.
    [[nodiscard]] std::size_t followers_min() const { return followers_min_; }
    /// Whether any follower lags.
    [[nodiscard]] bool is_overdue() const { return is_overdue_ && number_ > self_.commit(); }
    /// Since it was ready. Needs is_overdue().
    [[nodiscard]] Duration lag() const { return self_.now() - ready_at_; }
    [[nodiscard]] bool has_message(const Other& other) const {
        return other.status && other.status->epoch == self_.epoch() && other.status->has(Status::kIsInEpoch) &&
               other.status->number >= number_;
    }

    /// Call whenever the log, its sync or an acknowledgement may have advanced. `awaited`: see Commit.
    void advance(std::span<const Other* const> awaited) {
        if (number_ <= self_.commit() && self_.commit() < self_.log().last()) {
            late_messages_ = std::exchange(is_disk_late_, false) ? late_messages_ : 0;
            number_ = self_.log().last();
            logged_at_ = self_.now();
            ready_at_ = disk_behind_at_ = Time::never();
            is_overdue_ = has_waited_again_ = false;
        }
        if (number_ > self_.commit() && ready_at_.is_never() && self_.log().stored() >= number_) {
            std::size_t ahead = 0;
            for (const Other* const other : awaited) {
                ahead += other->status->number >= number_ ? 1U : 0U;
            }
            if (ahead >= followers_min_ || ahead + 1 == awaited.size()) {
                ready_at_ = self_.now();
                self_.node().serve_by(ready_at_ + lag_max_);
            }
        }
    }
    /// After advance(), in each Leader::serve().
    void serve();
    void end_leading() { number_ = late_messages_ = 0; }
    void excuse(Duration pause) { self_.excuse(logged_at_, pause); }

private:
    void judge_followers();
    void judge_leader();
    /// Who has not stored the message, in words.
    [[nodiscard]] std::string awaited() const;

    const LocalReplica& self_;
    const ReplicaSet& set_;
    const RecordKeeper& keeper_;
    Fitness& fitness_;
    const Duration lag_max_ = self_.lag_max();
    std::size_t followers_min_ = 1;
    std::uint64_t number_ = 0;
    Time logged_at_;
    Time ready_at_ = Time::never();
    Time disk_behind_at_ = Time::never();  ///< when a follower was seen to have it before the leader
    std::uint64_t late_messages_ = 0;      ///< in a row, for which the leader's disk has lagged
    Time disk_late_since_;                 ///< the first of those
    bool is_disk_late_ = false;
    bool is_overdue_ = false;
    bool has_waited_again_ = false;
    Time next_warning_at_;
};

}  // namespace bowline::topics::replicas
