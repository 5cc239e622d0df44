#include "topics/replicas/log/state_keeper.hpp"

#include <algorithm>
#include <cstddef>
#include <utility>

#include "protocol/mutant.hpp"

namespace bowline::topics::replicas {

namespace {

/// Retention never has to wait for a summary that is stored within half of its limit.
Duration store_period(Duration every, const journaling::JournalSettings& settings) {
    const Duration half_age = Duration::ns(static_cast<std::int64_t>(settings.retain_age_ns / 2));
    return settings.retain_age_ns != 0 ? std::min(every, half_age) : every;
}

std::uint64_t bytes_per_store(const journaling::JournalSettings& settings) {
    constexpr std::uint64_t kMost = std::uint64_t{512} << 20U;  // which a restart reads again
    const bool is_limited = settings.retain_bytes != 0 && !protocol::mutated("r38_summary_late");
    return is_limited ? std::min(kMost, settings.retain_bytes / 2) : kMost;
}

}  // namespace

StateKeeper::StateKeeper(const ReplicaFiles& files, const OpenedCopy& opened, Duration every,
                         bool retains_since_snapshot)
    : files_(files),
      every_(store_period(every, files.journal.settings())),
      bytes_per_store_(bytes_per_store(files.journal.settings())),
      state_(opened.state),
      touched_at_(opened.touched_at),
      is_established_(!opened.must_be_stored),
      posted_number_(opened.summary.number()),
      durable_number_(posted_number_),
      retained_from_(retains_since_snapshot && !protocol::mutated("r44_retention_ignores") ? 1 : UINT64_MAX) {
    constexpr std::size_t kUsualSummaryBytes = 16'384;  // some hundred submitters
    copied_summary_.out.bytes.resize(kUsualSummaryBytes);
}

void StateKeeper::clear_touched() {
    if (touched_at_ != 0) {
        state_.anchor = std::exchange(touched_at_, 0);
        store_soon();
    }
}

void StateKeeper::set_in_sync_among(std::uint64_t replicas) {
    if (std::exchange(state_.in_sync_among, replicas) != replicas) {
        store_soon();
    }
}

void StateKeeper::collect(Time now) {
    constexpr Duration kRetryAfter = Duration::ms(100);
    if (state_posting_.is_pending() || !state_job_.is_running()) {
        return;
    }
    if (const std::optional<journal::Outcome<std::uint64_t>> anchor = state_job_.take(); anchor && *anchor) {
        state_.anchor = is_established_ ? state_.anchor : **anchor;
        is_established_ = true;
        fault_.reset();
        on_stored();
    } else if (anchor) {
        fault_ = anchor->fault();
        retry_at_ = now + kRetryAfter;
        store_soon();
    }
}

void StateKeeper::store_if_due(Time now, const Summary& summary) {
    const bool has_changed = summary.number() != posted_number_;
    if (!state_posting_.is_pending() && !state_job_.is_running() && retry_at_ <= now &&
        (store_at_ == Time() || (has_changed && (store_at_ <= now || has_much_unstored())))) {
        store_at_ = now + every_;
        copy_state(summary);
        state_posting_.start(files_.node.host.defers_work);
    }
}

FileJob<std::uint64_t>::Work StateKeeper::make_store(const Summary& summary) {
    state_posting_.finish();
    state_job_ = {};
    copy_state(summary);
    return store_copy();
}

void StateKeeper::copy_state(const Summary& summary) {
    posted_number_ = summary.number();
    durable_number_ = std::min(durable_number_, posted_number_);
    unstored_bytes_ = 0;
    copied_state_ = state_;
    copied_summary_.assign(summary);
}

FileJob<std::uint64_t>::Work StateKeeper::store_copy() const {
    return [state = copied_state_, bytes = copied_summary_](journal::Disk& disk, journal::Writer& writer) {
        return store_state(disk, writer, state, bytes);
    };
}

/// Without the point, the replica only knows less after a restart. So a failure merely causes another attempt.
void StateKeeper::store(const CommitPoint& point, bool is_last) {
    if (is_last) {
        finish_deferred_work();
    } else if (point_posting_.is_pending()) {
        return;
    }
    if (const std::optional<journal::Outcome<void>> stored = point_job_.take(); stored && !*stored) {
        posted_point_ = {};
    }
    if ((is_last || !point_job_.is_running()) && point.number != 0 &&
        (point.number != posted_point_.number || point.history != posted_point_.history) &&
        !protocol::mutated("r41_commit_forgotten")) {
        posted_point_ = point;
        point_posting_.start(files_.node.host.defers_work && !is_last);
    }
}

void StateKeeper::post_point() {
    point_job_.start(files_, [point = posted_point_](journal::Disk& disk, journal::Writer& writer) {
        return store_commit_point(disk, writer, point);
    });
}

}  // namespace bowline::topics::replicas
