#include "topics/replicas/leader/leader.hpp"

#include <utility>

#include <fmt/format.h>

namespace bowline::topics::replicas {

void Leader::begin(Time now) {
    self_.set_leads(true);
    self_.set_epoch_leader(self_.name());
    in_sync_.begin_leading(now);
    hand_over_.begin_leading(now);
}

void Leader::begin_epoch() {
    if (!log_.require(self_.epoch() > log_.stored_epoch(), "it would lead an epoch that its log has had before") ||
        !log_.require(self_.commit() < log_.next(), "it would lead without a committed message")) {
        return;
    }
    if (log_.summary().history() != history_of(self_.epoch())) {
        log_.begin_history(self_.epoch());
    }
    commit_.begin_at(log_.next());
    self_.on_caught_up();
    log_.change({{self_.epoch(), commit_.first()}});
    self_.inform(fmt::format("this node leads from message {} on, in epoch {:016x}", commit_.first(), self_.epoch()));
}

void Leader::serve(bool is_heartbeat) {
    const std::uint64_t committed = self_.commit();
    if (commit_.first() == 0 && log_.is_ready()) {
        begin_epoch();
    }
    if (self_.is_leading_log()) {
        commit_.serve();
        timer_.advance(commit_.all_awaited());
        timer_.serve(commit_.all_awaited(), commit_.round());
        log_.show(self_.now(), self_.commit());
        ShownTopic& shown = log_.shown();
        if (commit_.has_committed_inherited() && shown.is_open() && shown.last() + 1 >= commit_.first()) {
            shown.announce(self_.now(), self_.epoch());
            if (!std::exchange(is_announced_, true)) {
                node_.tell(topics::Item::Kind::leading, log_.label(), commit_.first(), self_.epoch());
            }
        }
        submissions_.serve();
    }
    const bool reviews = is_heartbeat || review_at_ <= self_.now() || !self_.is_leading_log() || self_.is_stopping() ||
                         in_sync_.has_lag();
    if (reviews) {
        in_sync_.serve(commit_.round(), is_heartbeat);
        const bool has_submitters = group_.any([](const Leader& it) { return it.submissions_.has_submitters(); });
        hand_over_.serve((has_submitters ? Status::kHasSubmitters : 0) | (has_gateways() ? Status::kHasGateways : 0),
                         in_sync_.has_lag() || commit_.is_stalled(self_.failover_after()));
    }
    plan_review(reviews || self_.commit() != committed);
}

bool Leader::advance() {
    const std::uint64_t committed = self_.commit();
    commit_.advance();
    timer_.advance(commit_.all_awaited());
    const bool has_committed = self_.commit() != committed;
    plan_review(has_committed);
    if (has_committed) {
        log_.show(self_.now(), self_.commit());
    }
    if (has_committed || submissions_.follows_each_message()) {
        submissions_.serve();
    }
    return has_committed;
}

inline void Leader::plan_review(bool from_now) {
    if (self_.commit() + 1 == log_.next()) {
        review_at_ = Time::never();
    } else if (from_now || review_at_ == Time::never()) {
        review_at_ = self_.now() + self_.slack();
    }
}

void Leader::step_down() {
    if (!self_.leads()) {
        return;
    }
    std::ranges::for_each(set_.others(), [this](const Other& other) { drop(other); });
    std::ranges::for_each(set_.observers().all(), [this](const Other& other) { drop(other); });
    submissions_.end_leading();
    if (!protocol::mutated("r39_deposed_untold")) {
        log_.shown().resign(self_.now());
    }
    if (std::exchange(is_announced_, false)) {
        node_.tell(topics::Item::Kind::deposed, log_.label(), 0, self_.epoch());
    }
    self_.inform("this node does not lead any more");
    timer_.end_leading();
    in_sync_.end_leading();
    hand_over_.end_leading();
    commit_.begin_at(0);
    self_.set_leads(false);
}

bool Leader::on_follow(PeerIndex peer, const FollowFrame& frame) {
    if (!self_.is_leading_log()) {
        return true;
    }
    const std::uint64_t serial = frame.serial;
    const std::uint64_t first = frame.first;
    stop_serving(peer);
    if (first == kFollowState) {
        WordWriter state;
        state.add(log_.epochs());
        log_.summary().write(state);
        log_.summary().write_results(state);
        node_.send_in_pieces(peer, ReplicaStateFrame{.key = self_.key(), .epoch = self_.epoch(), .serial = serial},
                             std::move(state.bytes));
    } else if (first != kFollowNothing && first <= log_.next()) {
        self_.send(peer, ReplicaStartFrame{.serial = serial, .first = first, .log = log_.stage().id});
        log_.run_cursor(peer, first);
        cursors_[peer] = {log_.stage().id, serial};
    }
    return first <= log_.next() || first == kFollowState;
}

/// The follower is told, because the topic's number may soon stand for another log.
void Leader::stop_serving(PeerIndex peer) {
    if (const auto cursor = cursors_.extract(peer)) {
        node_.outbox.halt(peer, cursor.mapped().log);
        self_.send(peer, ReplicaStartFrame{.serial = cursor.mapped().serial, .first = kFollowNothing});
    }
}

void Leader::drop(const Other& other, bool bars) {
    in_sync_.stop_joining(other.name);
    if (other.peer && cursors_.contains(*other.peer)) {
        if (bars) {
            node_.outbox.set_barred(*other.peer, cursors_[*other.peer].log, true);
        }
        stop_serving(*other.peer);
    }
}

void Leader::on_new_stream(PeerIndex peer) {
    review_soon();
    submissions_.on_new_stream(peer);
    cursors_.erase(peer);
    if (const Other* const other = set_.at(peer)) {
        drop(*other);
        in_sync_.forget(other->name);
    }
}

void Leader::check_invariants() const {
    BOWLINE_CHECK(self_.leads() || (cursors_.empty() && !is_announced_ && commit_.first() == 0));
    in_sync_.check_invariants();
    commit_.check_invariants();
    submissions_.check_invariants();
    hand_over_.check_invariants();
}

}  // namespace bowline::topics::replicas
