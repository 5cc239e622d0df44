#pragma once

#include <algorithm>
#include <cstdint>
#include <span>
#include <string>
#include <utility>

#include "topics/replicas/fitness/fitness.hpp"
#include "topics/replicas/leader/lag_timer.hpp"

namespace bowline::topics::replicas {

/// Follows one message at a time from a leader's log to its commit, and so finds out who makes commits wait (R54).
///
/// The message is *ready* once the leader has stored it, and so have enough followers that the others could be done
/// without. If none could, it is ready when only one follower lacks it. A follower *lags* if it still lacks the message
/// LocalReplica::lag_max() later. Rounds are timed likewise, since a submitter sends nothing while it waits for one.
class CommitTimer {
public:
    CommitTimer(const LocalReplica& self, const ReplicaSet& set, const RecordKeeper& keeper, Fitness& fitness)
        : self_(self), set_(set), keeper_(keeper), fitness_(fitness) {}

    /// How many followers must keep up before one may be left out for its lag. Never 0, so that lag alone does not
    /// leave the leader as the only copy.
    [[nodiscard]] std::size_t followers_min() const { return followers_min_; }
    /// The one that is being timed, or was last.
    [[nodiscard]] std::uint64_t round() const { return round_; }
    /// Whether any follower lags.
    [[nodiscard]] bool is_overdue() const { return is_message_overdue() || round_lag_.is_overdue(); }
    [[nodiscard]] bool lags(const Other& other) const {
        return (is_message_overdue() && !has_message(other)) || (round_lag_.is_overdue() && !has_round(other));
    }
    /// Since the message or the round was ready. Needs is_overdue().
    [[nodiscard]] Duration lag() const { return (is_message_overdue() ? message_lag_ : round_lag_).lag(self_.now()); }

    /// Call whenever the log, its sync or an acknowledgement may have advanced. `awaited`: see Commit.
    void advance(std::span<const Other* const> awaited) {
        if (number_ <= self_.commit() && self_.commit() < self_.log().last()) {
            late_messages_ = std::exchange(is_disk_late_, false) ? late_messages_ : 0;
            number_ = self_.log().last();
            logged_at_ = self_.now();
            disk_behind_at_ = Time::never();
            message_lag_ = {};
        }
        if (number_ > self_.commit() && !message_lag_.is_running() && self_.log().stored() >= number_ &&
            is_ready(count_with(awaited, &Status::number, number_), awaited.size())) {
            message_lag_.start(self_.now());
            self_.node().serve_by(self_.now() + lag_max_);
        }
    }
    /// After advance(), in each Leader::serve(). `round`: the leader's latest.
    void serve(std::span<const Other* const> awaited, std::uint64_t round);
    void end_leading() {
        number_ = round_ = late_messages_ = 0;
        round_lag_ = {};
    }
    void excuse(Duration pause) { self_.excuse(logged_at_, pause); }

private:
    [[nodiscard]] static std::size_t count_with(std::span<const Other* const> followers, std::uint64_t Status::*field,
                                                std::uint64_t value) {
        std::size_t count = 0;
        for (const Other* const other : followers) {
            count += (*other->status).*field >= value ? 1U : 0U;
        }
        return count;
    }
    [[nodiscard]] bool is_ready(std::size_t ahead, std::size_t awaited) const {
        return ahead >= followers_min_ || ahead + 1 == awaited;
    }
    [[nodiscard]] bool is_message_overdue() const { return message_lag_.is_overdue() && number_ > self_.commit(); }
    [[nodiscard]] bool is_in_epoch(const Other& other) const {
        return other.status && other.status->epoch == self_.epoch() && other.status->has(Status::kIsInEpoch);
    }
    [[nodiscard]] bool has_message(const Other& other) const {
        return is_in_epoch(other) && other.status->number >= number_;
    }
    [[nodiscard]] bool has_round(const Other& other) const {
        return is_in_epoch(other) && other.status->round >= round_;
    }
    void time_round(std::span<const Other* const> awaited, std::uint64_t round);
    void judge_leader();
    [[nodiscard]] std::string who_lacks_message() const;

    const LocalReplica& self_;
    const ReplicaSet& set_;
    const RecordKeeper& keeper_;
    Fitness& fitness_;
    const Duration lag_max_ = self_.lag_max();
    std::size_t followers_min_ = 1;
    std::uint64_t number_ = 0;
    Time logged_at_;
    LagTimer message_lag_;
    std::uint64_t round_ = 0;
    LagTimer round_lag_;
    Time disk_behind_at_ = Time::never();  ///< when a follower was seen to have it before the leader
    std::uint64_t late_messages_ = 0;      ///< in a row, for which the leader's disk has lagged
    Time disk_late_since_;                 ///< the first of those
    bool is_disk_late_ = false;
    Time next_warning_at_;
};

}  // namespace bowline::topics::replicas
