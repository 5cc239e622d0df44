#include "control/journal/appender.hpp"

#include <algorithm>

#include "protocol/mutant.hpp"

namespace bowline::control::journaling {

using protocol::Time;

namespace {

/// What one flipped bit costs, and what a reader takes at a time.
constexpr std::size_t kBatchBytes = 65'536;
/// Between two syncs. Other topics, and the first of these messages, wait for so many.
constexpr std::size_t kBatchesMax = 256;
constexpr protocol::Duration kTryFullDiskAfter = protocol::Duration::ms(100);

}  // namespace

Appender::Appender(std::unique_ptr<journal::Writer> writer, topics::JournalLink& link,
                   const dataplane::topics::LogView& log, const LogSink& report)
    : writer_(std::move(writer)), link_(link), log_(log), report_(report), cursor_(log) {
    show();
}

bool Appender::has_work(Time now) const {
    switch (link_.state) {
        case State::writing:
            return writer_->synced() != log_.next_number();
        case State::full:
            return retry_at_.is_never() || retry_at_ <= now || writer_->synced() != writer_->written() ||
                   (link_.may_skip && cursor_.number() < log_.middle_number());
        case State::failed:
            break;
    }
    return false;
}

void Appender::write(Time now, std::uint64_t wall_ns) {
    if (link_.state == State::full && retry_at_ <= now && !protocol::mutated(protocol::Mutant::r21_full_is_final)) {
        tend(wall_ns);
        retry_at_ = Time::never();
    }
    if (link_.state != State::failed && retry_at_.is_never() && write_some(wall_ns) && link_.state == State::full) {
        link_.set_state(State::writing, {});
        report_(LogLevel::warning, "the journal " + writer_->path() + " has room again");
    }
    if (link_.state == State::full) {
        retry_at_ = earlier(retry_at_, now + kTryFullDiskAfter);
        // The newer half of the log is kept, in case there is room soon.
        if (link_.may_skip) {
            skip_to(log_.middle_number());
        }
    }
    if (writer_->figures().segments != link_.segments) {
        tend(wall_ns);  // in a flood, a second is too long for that
    }
    show();
}

bool Appender::write_some(std::uint64_t wall_ns) {
    const std::uint64_t end = log_.next_number();
    queued_.reserve(kBatchesMax);
    while (cursor_.number() != end && queued_.size() < kBatchesMax) {
        dataplane::topics::HeldCursor ahead = cursor_;  // which stays if there is no memory for the batch
        const dataplane::topics::HeldCursor::Run run = ahead.take(end, kBatchBytes);
        writer_->append(run.first, run.count, run.records, wall_ns);
        queued_.emplace_back(std::exchange(cursor_, ahead), run.records.size());
    }
    const bool is_written = queued_.empty() || check(writer_->write());
    for (const auto& [begin, bytes] : queued_) {
        if (begin.number() >= writer_->written()) {
            cursor_ = begin;
            break;
        }
        link_.appended_bytes += bytes;
    }
    queued_.clear();
    return is_written;
}

void Appender::skip_to(std::uint64_t number) {
    const std::uint64_t first = cursor_.number();
    if (number <= first) {
        return;
    }
    while (cursor_.number() != number) {
        cursor_.take(number, SIZE_MAX);
    }
    link_.skipped += number - first;
    if (!protocol::mutated(protocol::Mutant::r21_gap_unrecorded)) {
        link_.tell(topics::Item::Kind::journal_gap, first, number - 1);  // R21
    }
    writer_->skip_to(number);
    check(writer_->write());
}

bool Appender::sync() {
    if (link_.state == State::failed || writer_->synced() == writer_->written()) {
        return false;
    }
    check(writer_->sync());
    show();
    return true;
}

void Appender::tend(std::uint64_t wall_ns) {
    if (link_.state != State::failed) {
        check(writer_->retain(wall_ns));
        show();
    }
}

void Appender::close(std::uint64_t wall_ns) {
    if (protocol::mutated(protocol::Mutant::r20_stop_leaves_unsynced)) {
        return;
    }
    while (link_.state != State::failed && cursor_.number() != log_.next_number() && write_some(wall_ns)) {
    }
    if (link_.state == State::full && link_.may_skip && cursor_.number() != log_.next_number()) {
        // No poll is left to tell of this gap, so the watermarks stay before it.
        sync();
        show();
        skip_to(log_.next_number());
        static_cast<void>(writer_->close());
        return;
    }
    if (link_.state != State::failed) {
        // Subscribers may have had what is left, so its numbers must not come again in this epoch.
        const bool is_whole = cursor_.number() == log_.next_number();
        if (check(is_whole ? writer_->close() : writer_->sync()) && is_whole && link_.skipped == 0) {
            link_.set_state(State::writing, {});
        }
    }
    show();
}

bool Appender::check(const journal::Outcome<void>& outcome) {
    if (outcome) {
        return true;
    }
    const State next = writer_->fault() ? State::failed : State::full;
    if (link_.state != next) {
        show();
        link_.set_state(next, outcome.fault().message);
        next == State::full ? link_.tell(topics::Item::Kind::journal_full, writer_->written())
                            : link_.tell(topics::Item::Kind::journal_failed, writer_->synced());
        report_(LogLevel::error, outcome.fault().message);
    }
    retry_at_ = next == State::failed ? Time::never() : retry_at_;
    return false;
}

void Appender::show() {
    const journal::WriterFigures figures = writer_->figures();
    link_.oldest = figures.first;
    link_.file_bytes = figures.bytes;
    link_.segments = figures.segments;
    link_.batches = figures.batches;
    link_.written_bytes = figures.bytes_written;
    link_.writes = figures.writes;
    link_.syncs = figures.syncs;
    const std::uint64_t written = writer_->written() - 1;
    const std::uint64_t synced =
        protocol::mutated(protocol::Mutant::r20_written_is_synced) ? written : writer_->synced() - 1;  // R20
    const std::uint64_t taken = link_.state == State::failed && link_.may_skip ? UINT64_MAX : written;
    if (link_.written != written || link_.synced != synced || link_.taken != taken) {
        link_.written = written;
        link_.synced = synced;
        link_.taken = taken;
        link_.bells.has_news = true;
    }
}

}  // namespace bowline::control::journaling
