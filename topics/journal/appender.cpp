#include "topics/journal/appender.hpp"

#include <algorithm>

#include <fmt/format.h>

#include "protocol/mutant.hpp"

namespace bowline::topics::journaling {

using protocol::Time;

namespace {

/// What one flipped bit costs, and what a reader takes at a time.
constexpr std::size_t kBatchBytes = 65'536;
/// Between two syncs. Other topics, and the first of these messages, wait for so many.
constexpr std::size_t kBatchesMax = 256;
constexpr protocol::Duration kTryFullDiskAfter = protocol::Duration::ms(100);
constexpr protocol::Duration kTryBusyDiskAfter = protocol::Duration::ms(10);
/// A temporary error that lasts this long is reported, and treated like a full disk.
constexpr protocol::Duration kBusyCountsAsFullAfter = protocol::Duration::s(1);

}  // namespace

Appender::Appender(std::shared_ptr<journal::Writer> writer, topics::JournalLink& link,
                   const dataplane::topics::LogView& log, const Pacing& pacing, const protocol::LogSink& report)
    : writer_(std::move(writer)), link_(link), log_(log), pacing_(pacing), report_(report), cursor_(log) {
    show();
}

bool Appender::has_work(Time now) const {
    if (link_.state == State::failed) {
        return false;
    }
    if (!obstacle_) {
        return rounds_.due(now, marks(), awaited()) != Rounds::Step::none;
    }
    return retry_at_.is_never() || retry_at_ <= now || (writer_->synced() != writer_->written() && !is_sync_blocked_) ||
           (link_.state == State::full && link_.may_skip && cursor_.number() < log_.middle_number());
}

Time Appender::deadline() const { return awaits_round() ? earlier(retry_at_, rounds_.deadline(marks())) : retry_at_; }

Rounds::Awaited Appender::awaited() const {
    const topics::JournalLink::Requests& requests = link_.requests;
    const bool awaits_all = requests.awaits_each_sync || requests.is_ending || pacing_.is_stopping ||
                            link_.is_filling(log_) || obstacle_.has_value();
    const std::uint64_t synced = awaits_all ? UINT64_MAX : requests.sync_to + 1;
    return {.written = link_.user.is_replica && pacing_.has_jobs ? UINT64_MAX : 0,
            .synced = protocol::mutated("r20_waiter_gets_round") ? 0 : synced};  // R20
}

void Appender::write(Time now, std::uint64_t wall_ns) {
    rounds_.begin(now, marks(), awaited());
    if (retry_at_ <= now && !protocol::mutated("r21_full_is_final")) {
        tend(wall_ns);
        retry_at_ = Time::never();
        if (std::exchange(is_sync_blocked_, false)) {
            sync();
        }
    }
    if (link_.state != State::failed && retry_at_.is_never() && !is_sync_blocked_ && write_some(wall_ns) && obstacle_) {
        const bool was_full = obstacle_->kind == journal::Fault::Kind::full;
        obstacle_.reset();
        blocked_since_ = Time::never();
        if (link_.state == State::full) {
            link_.set_state(State::writing, {});
            report_(protocol::LogLevel::warning,
                    "the journal " + writer_->path() + (was_full ? " has room again" : " can be written again"));
        }
    }
    if (obstacle_) {
        wait_for_disk(now);
    }
    if (writer_->figures().segments != link_.write_figures.segments) {
        has_failed_to_roll_ = false;
        tend(wall_ns);  // in a flood, a second is too long for that
    }
    show();
}

void Appender::wait_for_disk(Time now) {
    if (retry_at_.is_never()) {
        blocked_since_ = earlier(blocked_since_, now);
        if (now - blocked_since_ >= kBusyCountsAsFullAfter) {
            enter(State::full, *obstacle_);
        }
        retry_at_ = now + (link_.state == State::full ? kTryFullDiskAfter : kTryBusyDiskAfter);
    }
    // The newer half of the log is kept, in case there is room soon.
    if (link_.state == State::full && link_.may_skip) {
        skip_to(log_.middle_number());
    }
}

bool Appender::write_some(std::uint64_t wall_ns) {
    if (writer_->end() == writer_->written()) {
        settle_queued();  // in case a lack of memory has interrupted the last call
    }
    writer_->skip_to(skipped_to_);
    const std::uint64_t end = log_.next_number();
    queued_.reserve(kBatchesMax);
    while (cursor_.number() != end && queued_.size() < kBatchesMax) {
        dataplane::topics::HeldCursor ahead = cursor_;  // which stays if there is no memory for the batch
        const dataplane::topics::HeldCursor::Run run = ahead.take(end, kBatchBytes);
        writer_->append(run.first, run.count, run.records, wall_ns);
        queued_.emplace_back(std::exchange(cursor_, ahead), run.records.size());
    }
    const journal::Outcome<void> written = writer_->write();
    settle_queued();
    return check(written);
}

bool Appender::write_rest(std::uint64_t wall_ns) {
    while (link_.state != State::failed && writer_->written() != log_.next_number() && write_some(wall_ns)) {
    }
    return link_.state != State::failed && writer_->written() == log_.next_number();
}

void Appender::settle_queued() {
    for (const auto& [begin, bytes] : queued_) {
        if (begin.number() >= writer_->written()) {
            cursor_ = begin;
            break;
        }
        link_.write_figures.appended_bytes += bytes;
    }
    queued_.clear();
}

void Appender::skip_to(std::uint64_t number) {
    const std::uint64_t first = cursor_.number();
    if (number <= first) {
        return;
    }
    while (cursor_.number() != number) {
        cursor_.take(number, SIZE_MAX);
    }
    skipped_to_ = number;
    link_.write_figures.skipped += number - first;
    if (!protocol::mutated("r21_gap_unrecorded")) {
        link_.tell(topics::Item::Kind::journal_gap, first, number - 1);  // R21
    }
    writer_->skip_to(number);
    check(writer_->write());
}

bool Appender::sync() {
    if (link_.state == State::failed || is_sync_blocked_ || writer_->synced() == writer_->written()) {
        return false;
    }
    is_sync_blocked_ = !check(writer_->sync());
    show();
    return true;
}

bool Appender::should_roll_early(bool also_if_sealed) const {
    const bool awaits_leader = link_.user.is_replica && writer_->epoch() == kNoLeaderYet;
    return link_.requests.awaits_each_sync && writer_->should_roll_early(also_if_sealed) && !awaits_leader &&
           !has_failed_to_roll_ && !obstacle_ && !link_.requests.is_closed && !link_.requests.is_ending &&
           !pacing_.is_stopping;
}

void Appender::roll_early(std::uint64_t wall_ns) {
    const journal::Outcome<void> rolled = writer_->roll_early(wall_ns, log_.is_stamped());
    has_failed_to_roll_ = !rolled;
    if (rolled) {
        tend(wall_ns);
    } else if (writer_->fault()) {
        check(rolled);
    }
}

void Appender::tend(std::uint64_t wall_ns) {
    has_more_to_tend_ = false;
    if (link_.state != State::failed) {
        // Retention that has to wait does not hold up the messages. The next call tries again.
        const journal::Outcome<void> retained =
            writer_->retain(wall_ns, link_.keep_from, journal::TimeSlice(*pacing_.disk));
        if (writer_->fault()) {
            check(retained);
        }
        has_more_to_tend_ = writer_->figures().has_more_to_retire;
        show();
    }
}

journal::Outcome<void> Appender::close_files() {
    return writer_->close(link_.requests.is_closed && !link_.user.is_replica, link_.requests.has_failed);
}

journal::Outcome<void> Appender::try_close(std::uint64_t wall_ns) {
    if (write_rest(wall_ns) && check(close_files())) {
        obstacle_.reset();
    }
    return obstacle_ ? journal::Outcome<void>(*obstacle_) : journal::Outcome<void>();
}

void Appender::close(std::uint64_t wall_ns) {
    if (protocol::mutated("r20_stop_leaves_unsynced")) {
        return;
    }
    is_sync_blocked_ = false;
    const bool is_whole = write_rest(wall_ns);
    if (!is_whole && obstacle_) {
        enter(State::full, *obstacle_);
    }
    if (link_.state == State::full && link_.may_skip && cursor_.number() != log_.next_number()) {
        // No poll is left to tell of this gap, so the watermarks stay before it.
        sync();
        show();
        skip_to(log_.next_number());
        writer_->skip_to(skipped_to_);  // again, because the end is clean only if the gap is recorded
        static_cast<void>(close_files());
        return;
    }
    if (link_.state != State::failed) {
        // Subscribers may have had what is left, so its numbers must not come again in this epoch.
        const bool is_done = check(is_whole ? close_files() : writer_->sync());
        if (is_done && is_whole && link_.write_figures.skipped == 0) {
            link_.set_state(State::writing, {});
        } else if (!is_done && obstacle_) {
            enter(State::full, *obstacle_);
        }
    }
    show();
    if (link_.state == State::full && link_.synced + 1 < log_.next_number()) {
        report_(
            protocol::LogLevel::error,
            fmt::format("the journal {} is closed while its disk is full, so messages {} to {} may be missing from it",
                        writer_->path(), link_.synced + 1, log_.next_number() - 1));
    }
}

bool Appender::check(const journal::Outcome<void>& outcome) {
    if (outcome) {
        return true;
    }
    if (writer_->fault()) {
        obstacle_.reset();
        retry_at_ = Time::never();
        enter(State::failed, outcome.fault());
        return false;
    }
    obstacle_ = outcome.fault();
    if (!outcome.is(journal::Fault::Kind::busy)) {
        enter(State::full, outcome.fault());
    }
    return false;
}

void Appender::enter(State state, const journal::Fault& fault) {
    if (link_.state != state) {
        show();
        link_.set_state(state, fault.message);
        state == State::full ? link_.tell(topics::Item::Kind::journal_full, writer_->written())
                             : link_.tell(topics::Item::Kind::journal_failed, writer_->synced());
        report_(protocol::LogLevel::error, fault.message);
    }
}

void Appender::show() {
    const journal::WriterFigures figures = writer_->figures();
    link_.oldest = figures.first;
    link_.write_figures.file_bytes = figures.bytes;
    link_.write_figures.segments = figures.segments;
    link_.write_figures.written_bytes = figures.bytes_written;
    link_.write_figures.writes = figures.writes;
    link_.write_figures.syncs = figures.syncs;
    const std::uint64_t written = writer_->written() - 1;
    const std::uint64_t synced = protocol::mutated("r20_written_is_synced") ? written : writer_->synced() - 1;  // R20
    const std::uint64_t taken =
        link_.state == State::failed && link_.may_skip ? UINT64_MAX : std::max(written, skipped_to_ - 1);
    if (link_.written != written || link_.synced != synced || link_.taken != taken) {
        link_.written = written;
        link_.synced = synced;
        link_.taken = taken;
        link_.ring();
    }
}

}  // namespace bowline::topics::journaling
