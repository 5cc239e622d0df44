#include "topics/replicas/leader/commit_timer.hpp"

#include <utility>

#include <fmt/format.h>

namespace bowline::topics::replicas {

void CommitTimer::serve(std::span<const Other* const> awaited, std::uint64_t round) {
    followers_min_ = std::max<std::size_t>(set_.in_sync_min(), 2) - 1;
    time_round(awaited, round);
    if (number_ <= self_.commit()) {
        return;
    }
    message_lag_.serve(self_);
    judge_leader();
    const Time slow_at = logged_at_ + std::max(kSlowCommit, lag_max_ * 2);
    if (self_.now() < slow_at) {
        self_.node().serve_by(slow_at);
    } else if (next_warning_at_ <= self_.now()) {
        next_warning_at_ = self_.now() + kSlowCommitWarningsEvery;
        self_.warn(fmt::format("message {} has waited {} ms for its commit, and still waits for {}", number_,
                               (self_.now() - logged_at_).ns() / 1'000'000, who_lacks_message()));
    }
}

void CommitTimer::time_round(std::span<const Other* const> awaited, std::uint64_t round) {
    if (count_with(awaited, &Status::round, round_) == awaited.size()) {
        round_ = round;
        round_lag_ = {};
    }
    const std::size_t ahead = count_with(awaited, &Status::round, round_);
    if (ahead != awaited.size() && !round_lag_.is_running() && is_ready(ahead, awaited.size()) &&
        !protocol::mutated("r54_rounds_untimed")) {
        round_lag_.start(self_.now());
    }
    round_lag_.serve(self_);
}

/// A single follower that is slow looks like a slow network of the leader's, so only two prove that.
void CommitTimer::judge_leader() {
    std::size_t heard = 0;
    std::size_t ahead = 0;
    for (const Other& other : set_.others()) {
        heard += set_.says(other, Status::kIsInEpoch) ? 1U : 0U;
        ahead += has_message(other) ? 1U : 0U;
    }
    const bool is_disk_behind = ahead != 0 && self_.log().stored() < number_;
    disk_behind_at_ = is_disk_behind ? earlier(disk_behind_at_, self_.now()) : Time::never();
    const bool is_disk_late = self_.now() >= disk_behind_at_ + lag_max_;
    if (is_disk_late && !std::exchange(is_disk_late_, true)) {
        disk_late_since_ = late_messages_++ == 0 ? self_.now() : disk_late_since_;
    } else if (!is_disk_late) {
        self_.node().serve_by(disk_behind_at_ + lag_max_);
    }
    constexpr std::uint64_t kLateMessagesMin = 4;
    if ((self_.now() >= disk_behind_at_ + self_.failover_after() ||
         (is_disk_late && late_messages_ >= kLateMessagesMin && self_.now() >= disk_late_since_ + self_.patience()) ||
         (self_.now() >= logged_at_ + self_.patience() && heard >= 2 && ahead == 0)) &&
        !protocol::mutated("r53_slow_is_fit")) {
        fitness_.on_slow_commit();
    }
}

std::string CommitTimer::who_lacks_message() const {
    std::string names = self_.log().stored() < number_ ? "this node's disk" : "";
    for (const Member& member : keeper_.record()->in_sync) {
        if (const Other* const other = set_.named(member.name); other != nullptr && !has_message(*other)) {
            names += fmt::format("{}'{}'", names.empty() ? "" : " and ", member.name);
        }
    }
    return names.empty() ? "a replica to join the in-sync set" : names;
}

}  // namespace bowline::topics::replicas
