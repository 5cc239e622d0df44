#include "topics/replicas/follower/follower.hpp"

#include <algorithm>
#include <utility>
#include <vector>

namespace bowline::topics::replicas {

using protocol::topics::RecordWord;

void Follower::on_leader(Time now, PeerIndex peer) {
    if (leader() != peer) {
        following_.emplace(Following{.leader = peer});
    }
    heard_at_ = now;
}

void Follower::stop() {
    if (following_ && following_->has_cursor) {
        ask_leader(kFollowNothing);
    }
    following_.reset();
}

void Follower::ask_leader(std::uint64_t first) {
    following_->serial = self_.next_serial();
    following_->state = {};
    following_->patience = std::max(following_->patience, std::min(self_.failover_after() * 2, Duration::s(1)));
    following_->answer_by = self_.now() + following_->patience;
    following_->has_cursor = first != kFollowNothing && first != kFollowState;
    self_.send(following_->leader, FollowFrame{.serial = following_->serial, .first = first});
}

void Follower::serve() {
    Following& following = *following_;
    const Status& leader = *set_.at(following.leader)->status;
    if (leader.has(Status::kExcludes)) [[unlikely]] {
        following = {.leader = following.leader};
        return;
    }
    // A leader ignores a node that is not on its list, and may put it there later.
    if ((following.phase == Phase::asking || following.phase == Phase::opening) && following.answer_by <= self_.now() &&
        !protocol::mutated("r36_asks_once")) {
        following.phase = Phase::new_leader;
        following.patience = std::min(following.patience * 2, Duration::s(8));
    }
    if (following.phase == Phase::new_leader && leader.has(Status::kIsInEpoch)) {
        following.phase = Phase::asking;
        ask_leader(kFollowState);
    }
    if (following.phase == Phase::idle && following.has_cursor) {
        ask_leader(kFollowNothing);
    }
    if (!log_.is_ready() || following.phase < Phase::matching ||
        (following.phase == Phase::matching && !match_leader())) {
        return;
    }
    const std::uint64_t goal = following.goal != 0 ? std::exchange(following.goal, 0) : log_.next();
    if (goal != log_.next() || log_.epoch() != epoch_at(following.epochs, goal).epoch || log_.needs_change()) {
        following.phase = Phase::idle;
        return log_.change(steps_to(following.epochs, std::min(goal, log_.next()), goal));
    }
    if (following.phase == Phase::idle && log_.has_room()) {
        const auto later = std::ranges::upper_bound(following.epochs, goal, {}, &Epoch::first);
        following.epoch_end = later != following.epochs.end() ? later->first : UINT64_MAX;
        following.phase = Phase::opening;
        ask_leader(goal);
    }
    log_.show(self_.now(), take_mark(leader));
    if (!self_.has_caught_up() && log_.epoch() == self_.epoch() && log_.next() > leader.number) [[unlikely]] {
        self_.on_caught_up();
    }
}

inline std::uint64_t Follower::take_mark(const Status& leader) {
    const std::uint64_t mark = protocol::mutated("r39_shows_uncommitted") ? log_.last() : leader.number;
    self_.raise_commit(std::min(mark, log_.last()));
    return std::max(mark, self_.commit());
}

bool Follower::is_steady() const {
    return is_following_log() && following_->phase == Phase::reading && self_.has_caught_up() && hears_leader() &&
           set_.is_partner(*set_.at(following_->leader)) &&
           !set_.says(*set_.at(following_->leader), Status::kTakeOver | Status::kIsStopping);
}

void Follower::advance(const Status& leader) {
    if (leader.number > self_.commit() || protocol::mutated("r39_shows_uncommitted")) {
        log_.show(self_.now(), take_mark(leader));
    }
}

bool Follower::match_leader() {
    Following& following = *following_;
    const std::uint64_t agreed = first_difference(log_.epochs(), log_.next(), following.epochs);
    // Only a leader whose folder has gone back in time unnoticed can lack committed messages (R41).
    following.is_refused = following.summary->history() == log_.summary().history() && agreed <= log_.committed() &&
                           !protocol::mutated("r41_truncates_committed");
    if (following.is_refused) {
        return false;
    }
    // A leader that has just sent a gap would send it again.
    const bool has_gap = following.gap_end != 0 && !protocol::mutated("r44_refetches_at_gap");
    const std::optional<bool> begins_anew =
        needs_whole_log_ && !has_gap ? needs_whole_log_(*set_.at(following.leader), agreed) : false;
    if (!begins_anew) {
        return false;
    }
    if (protocol::mutated("r38_table_not_sent")) {
        following.summary.emplace().begin_history(history_of(self_.epoch()), 1, 1, 1);
    }
    // The summary of another history may be behind this replica's, for which retention has removed messages (R43).
    const std::uint64_t uncovered = following.summary->number() + 1;
    const bool lacks_uncovered = following.summary->history() != log_.summary().history() &&
                                 uncovered < std::min(log_.whole_from(), agreed) &&
                                 !protocol::mutated("r43_forced_forgets");
    log_.adopt(*std::move(following.summary));
    following.summary.reset();
    const std::uint64_t gap_end = std::exchange(following.gap_end, 0);
    following.goal = lacks_uncovered ? uncovered : agreed == log_.next() ? std::max(agreed, gap_end) : agreed;
    if (protocol::mutated("r36_no_truncation")) {
        following.goal = log_.next();
    }
    if (*begins_anew) {
        self_.warn("no snapshot leads up to this replica's log, so it fetches the leader's from its beginning");
        self_.give_up_log();
        following.goal = 1;
    }
    following.phase = Phase::idle;
    return true;
}

bool Follower::on_frame(const ReplicaStartFrame& frame) {
    Following& following = *following_;
    if (!frame.is_valid() || frame.serial != following.serial) {
        return frame.is_valid();
    }
    if (frame.first == kFollowNothing) {
        following_.reset();
    } else if (following.phase == Phase::opening) {
        following.phase = Phase::reading;
        following.log = frame.log;
        from_leader_.expect(log_.next());
    }
    return true;
}

bool Follower::on_frame(const ReplicaStateFrame& frame) {
    Following& following = *following_;
    if (!frame.is_valid() || frame.serial != following.serial || following.phase != Phase::asking) {
        return frame.is_valid();
    }
    following.answer_by = self_.now() + following.patience;
    if (const std::optional<std::vector<std::byte>> state = following.state.take(frame)) {
        WordReader in(*state);
        following.epochs = in.epochs();
        following.summary = Summary::read(in);
        following.summary->read_results(in);
        if (!in.is_sound() || following.epochs.empty() || following.epochs.back().epoch != self_.epoch() ||
            !std::ranges::is_sorted(following.epochs, {}, &Epoch::first) ||
            following.summary->history() != history_of(self_.epoch())) {
            return false;
        }
        following.phase = Phase::matching;
    }
    return true;
}

[[gnu::flatten]] bool Follower::on_records(const Frame& frame) {
    bool is_sound = from_leader_.take(frame);
    const protocol::topics::RunSize run = from_leader_.rest();
    if (is_sound && run.bytes - 1 < size_max_ && log_.is_ready() && log_.stage().writer.has_room(run) &&
        from_leader_.number() + run.count <= following_->epoch_end) [[likely]] {
        const std::byte* const first = from_leader_.record();
        from_leader_.pop(run);
        node_.publishing.writer.append(log_.stage(), first, run);
    } else {
        is_sound = append_in_pieces(is_sound);
    }
    node_.advance_soon();
    node_.host.wake();
    return is_sound;
}

/// It stops at the end of an epoch, at a gap, and if the journal is too far behind. serve() then asks again.
[[gnu::flatten, gnu::noinline]] bool Follower::append_in_pieces(bool is_sound) {
    Following& following = *following_;
    topics::Topic* const stage = log_.is_ready() ? &log_.stage() : nullptr;
    while (from_leader_.has_next()) {
        const std::byte* const record = from_leader_.record();
        const RecordWord word = record != nullptr ? protocol::topics::word_of(record) : RecordWord();
        is_sound = is_sound && word.size() <= size_max_;
        const bool fits =
            stage != nullptr && record != nullptr && is_sound && from_leader_.number() < following.epoch_end;
        if (!fits || node_.publishing.writer.reserve(*stage, word) == nullptr) [[unlikely]] {
            node_.serve_by(Time());
            following.phase = Phase::idle;
            if (record == nullptr && protocol::mutated("r38_gap_forgets")) {
                following.goal = from_leader_.gap_end();
            } else if (record == nullptr) {  // only the leader's summary tells who has submitted those messages
                following.gap_end = from_leader_.gap_end();
                following.phase = Phase::new_leader;
            }
            break;
        }
        const protocol::topics::RunSize run = from_leader_.pop_while(
            {.bytes = stage->writer.room(), .count = following.epoch_end - from_leader_.number()},
            [this](const std::byte* /*record*/, RecordWord next) { return next.size() <= size_max_; });
        node_.publishing.writer.append(*stage, record, run);
    }
    return is_sound;
}

void Follower::check_invariants() const {
    if (following_) {
        BOWLINE_CHECK(!self_.leads() && set_.at(following_->leader) != nullptr && set_.at(following_->leader)->status);
        BOWLINE_CHECK(following_->phase < Phase::matching || following_->epochs.back().epoch == self_.epoch());
    }
}

}  // namespace bowline::topics::replicas
