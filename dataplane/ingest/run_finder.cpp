#include "dataplane/ingest/run_finder.hpp"

#include <algorithm>

#include "dataplane/ingest/format_traits.hpp"
#include "protocol/check.hpp"
#include "protocol/mutant.hpp"

namespace bowline::dataplane::ingest {

namespace {

/// A feed that has nothing new for this long, although a line brings datagrams, may have been led astray.
constexpr protocol::Duration kUselessMax = protocol::Duration::s(2);

std::uint64_t numbers_between(std::uint64_t a, std::uint64_t b) { return std::max(a, b) - std::min(a, b); }

/// Whether the line goes on below numbers that it has had itself, which a line that is merely late does not.
bool is_repeating(const LineTracker& line, const Header& header) {
    return (line.is_below_high() && header.number < line.high()) || protocol::mutated("ingest_late_line_restarts");
}

}  // namespace

RunFinder::RunFinder(const Settings& settings, std::span<std::byte> slots, const Progress& progress,
                     ReorderBuffer& waiting, IngestCounters& counters)
    : settings_(settings), progress_(progress), waiting_(waiting), counters_(counters) {
    for (LineCounters& line : counters.lines) {
        lines_.emplace_back(slots.subspan(lines_.size() * kDatagramMax, kDatagramMax), line);
    }
}

void RunFinder::resume(const Datagram& last) {
    resumed_run_ = open_run(lines_.front(), last);
    resumed_ = {mark_of(last), last.stamp_ns};
}

Mark RunFinder::mark_of(const Datagram& datagram) const {
    return {datagram.header.number, datagram.header.end(), sent_ns_of(settings_.format, datagram.bytes)};
}

std::uint64_t RunFinder::high_of(Run run) const {
    const RunHistory::Record* const record = history_.find(run);
    std::uint64_t high =
        std::max(record != nullptr ? record->high : 0, run == progress_.run ? progress_.place.next : 0);
    for (const LineTracker& line : lines_) {
        high = line.run() == run ? std::max(high, line.high()) : high;
    }
    return high;
}

std::uint64_t RunFinder::first_number(Run run, const Header& lowest) const {
    if (lowest.is_reset) {
        return lowest.number;
    }
    const Progress::Place& left = progress_.left;
    const bool is_same_session = lowest.session == progress_.place.session;
    const RunHistory::Record* const record = history_.find(run);
    if (lowest.session == left.session && lowest.number >= left.next && lowest.number - left.next <= kSkipMax &&
        (lowest.number >= kLowNumbers || !is_same_session) && left.next != 0 && !is_looping()) {
        return left.next;
    }
    if (const std::uint64_t next = wrapped(settings_.format, progress_.place.next);
        is_same_session && next != progress_.place.next && next <= lowest.number) {
        return next;
    }
    return lowest.number <= kSkipMax || (record != nullptr && record->began_unseen)
               ? std::min<std::uint64_t>(lowest.number, 1)
               : lowest.number;
}

// — the run of a datagram —

Run RunFinder::find(const Datagram& datagram) {
    LineTracker& line = lines_[datagram.line];
    if (has_loops(settings_.format) && !have_same_send_times_) {
        const Mark mark = mark_of(datagram);
        have_same_send_times_ = mark.sent_ns > line.top().sent_ns && !resumed_ && history_.has(mark);
    }
    if (line.run() < progress_.run || (line.run() == progress_.run && line.high() < progress_.place.next)) {
        line.forget_skip(datagram.header);
    }
    if (const Run old = run_of_old_sender(line, datagram); old != 0) {
        return old;
    }
    if (line.doubt() != Doubt::none) {
        judge_held(line, datagram);
    }
    const Run run = newest() == 0 ? open_run(line, datagram) : known_run(line, datagram);
    if (run == RunHistory::kBygone) {
        counters_.duplicates.add();
        return 0;
    }
    // After a start, nothing says how far the numbers should have got.
    const bool is_first =
        line.run() == 0 && run != 0 && (run == resumed_run_ ? progress_.at == protocol::Time() : high_of(run) == 0);
    if (run > line.run()) {
        enter(line, run, datagram);
    }
    const Doubt doubt = is_first ? Doubt::none : doubt_about(line, datagram);
    if (doubt == Doubt::none) {
        advance(line, datagram);
        return line.run();
    }
    if (line.doubt() != Doubt::none) {
        drop_held(line, false);
    }
    line.hold(datagram, doubt);
    ++held_;
    if (doubt == Doubt::restart && is_looping() && datagram.header.number != 0 && is_new_by_send_time(line, datagram)) {
        believe(line, datagram.at);
    } else if (doubt == Doubt::restart) {
        lone_due_ = earlier(lone_due_, datagram.at + settings_.wait);
    }
    return 0;
}

bool RunFinder::are_others_silent(const LineTracker& line, protocol::Time now) const {
    return std::ranges::all_of(lines_, [&](const LineTracker& other) {
        return &other == &line || other.run() != newest() || now - std::max(other.heard_at, progress_.at) > kUselessMax;
    });
}

bool RunFinder::is_looping() const {
    const RunHistory::Record* const before = history_.before(newest());
    return has_loops(settings_.format) && before != nullptr && before->high < kSkipMax && high_of(newest()) < kSkipMax;
}

bool RunFinder::ends_resumed_run(const Datagram& datagram) const {
    return resumed_ && datagram.header.session == progress_.place.session &&
           resumed_->is_ended_by(datagram, mark_of(datagram), settings_.format);
}

bool RunFinder::goes_by_send_time(const LineTracker& line, const Mark& mark) const {
    if (!have_same_send_times_ || !mark.is_after(line.top())) {
        return have_same_send_times_ && line.run() == 0 && mark.sent_ns != 0;
    }
    const RunHistory::Record* const own = history_.find(line.run());
    return own == nullptr || own->first.sent_ns != 0;
}

/// The run before the line's, if the datagram has a higher number than the line's first but was sent earlier. Else 0.
Run RunFinder::run_of_old_sender(const LineTracker& line, const Datagram& datagram) const {
    const Mark mark = mark_of(datagram);
    if (!line.first().is_after(mark) || mark.number <= line.first().number || mark.number == line.high() ||
        protocol::mutated("ingest_old_sender_counts")) {
        return 0;
    }
    const RunHistory::Record* const old = history_.before(line.run());
    return old != nullptr && old->session == datagram.header.session && mark.is_after(old->first) &&
                   mark.number >= old->first.number && numbers_between(mark.number, high_of(old->run)) <= kSkipMax &&
                   !line.starts_over(datagram)
               ? old->run
               : 0;
}

/// A later run than the line's, if the datagram plainly belongs to one. Otherwise no more than the line's.
Run RunFinder::known_run(const LineTracker& line, const Datagram& datagram) {
    if (line.run() == newest() || ends_resumed_run(datagram)) {
        return 0;
    }
    const Mark mark = mark_of(datagram);
    if (goes_by_send_time(line, mark)) {
        return history_.by_send_time(datagram, mark);
    }
    return line.run() == 0 ? history_.for_new_line(datagram, mark, high_of(newest())) : follow_others(line, datagram);
}

/// For a line whose run other lines have left.
Run RunFinder::follow_others(const LineTracker& line, const Datagram& datagram) const {
    const Mark mark = mark_of(datagram);
    const Run run = history_.for_restarted_line(line, datagram, mark, settings_.wait);
    const RunHistory::Record* const record = history_.find(run);
    if (record == nullptr || datagram.header.session != line.session()) {
        return record != nullptr ? run : 0;
    }
    // Only the numbers and the times tell the two runs apart.
    const std::uint64_t high = high_of(run);
    if (mark.number > high + kSkipMax ||
        (record->first.is_after(mark) && mark.is_after(line.top()) && mark.number >= line.high())) {
        return 0;
    }
    if (line.heard_at <= record->began_at + settings_.wait) {  // it is not known to be late
        const std::uint64_t distance = numbers_between(high, mark.number);
        const bool was_out =
            line.heard_at < record->began_at && mark.number > line.high() + std::max(distance, kReorderMax);
        if (was_out || mark.number + distance < line.latest() || goes_back(line, datagram)) {
            return run;
        }
    }
    // It was first heard in that run, before any other line had shown that there is one.
    const RunHistory::Record* const own = history_.find(line.run());
    if ((line.early_at && *line.early_at <= record->began_at + settings_.wait &&
         record->began_at <= *line.early_at + kCopyWithin) ||
        (own != nullptr && line.first().begins_anew_after(own->top) && mark.is_after(record->first) &&
         numbers_between(high, mark.number) <= kReorderMax)) {
        return run;
    }
    // It has gone on far beyond the end of its run, with numbers that the other run has.
    return own != nullptr && mark.number > own->high + kReorderMax && mark.number <= high &&
                   datagram.at - record->began_at > kCopyWithin
               ? run
               : 0;
}

void RunFinder::enter(LineTracker& line, Run run, const Datagram& datagram) {
    history_.raise_high(line.run(), line.high());
    const RunHistory::Record* const record = history_.find(run);
    const bool is_early = line.run() == 0 && datagram.header.number < kLowNumbers && high_of(run) > 2 * kLowNumbers &&
                          record != nullptr && record->fingerprint != fingerprint_of(datagram.bytes);
    line.early_at = is_early ? std::optional(datagram.at) : std::nullopt;
    line.enter(run, datagram);
}

void RunFinder::advance(LineTracker& line, const Datagram& datagram) {
    const Header& header = datagram.header;
    if (line.useless_since <= progress_.at || !is_repeating(line, header)) {
        line.useless_since = datagram.at;
    }
    line.advance(datagram, mark_of(datagram));
    history_.note(line.run(), line.top());
    if (resumed_ && header.end() >= resumed_->last.end) {
        resumed_.reset();
    }
    // The arbiter's shortcuts do not read the times.
    line.plain_from = resumed_ ? UINT64_MAX : has_loops(settings_.format) ? kSkipMax : kLowNumbers;
}

Run RunFinder::open_run(const LineTracker& line, const Datagram& first) {
    const Mark mark = mark_of(first);
    history_.raise_high(newest(), high_of(newest()));
    history_.open(
        {.session = first.header.session,
         .first = mark,
         .top = mark,
         .fingerprint = fingerprint_of(first.bytes),
         .began_at = first.at,
         .began_unseen = resumed_ || (line.run() == 0 && newest() == resumed_run_)},
        resumed_ ? first.at - resumed_->age_at(first) : earlier(first.at, std::max(line.heard_at, progress_.at)));
    resumed_.reset();
    return newest();
}

// — doubts —

LineTracker::Doubt RunFinder::doubt_about(const LineTracker& line, const Datagram& datagram) const {
    const Header& header = datagram.header;
    if (line.run() == 0 || header.session != line.session() || ends_resumed_run(datagram) ||
        goes_back(line, datagram)) {
        return Doubt::restart;
    }
    if (header.number > line.high() + kSkipMax && header.number > high_of(line.run()) + kSkipMax) {
        return Doubt::jump;
    }
    const bool has_left = line.run() == newest()
                              ? disproves_progress(line, datagram)
                              : header.number + kReorderMax < line.latest() || outlives_newest(line, datagram);
    return has_left ? Doubt::restart : Doubt::none;
}

bool RunFinder::is_new_by_send_time(const LineTracker& line, const Datagram& datagram) const {
    const Mark mark = mark_of(datagram);
    return datagram.header.session == line.session() &&
           (mark.begins_anew_after(line.top()) ||
            (goes_by_send_time(line, mark) && mark.begins_anew_after(history_.back().top)));
}

/// Whether the line's own numbers begin anew.
bool RunFinder::goes_back(const LineTracker& line, const Datagram& datagram) const {
    const Header& header = datagram.header;
    if (header.is_reset && header.number == line.first().number &&
        (header.end() == line.high() || header.number >= kLowNumbers)) {
        return false;  // a sender may announce its reset several times
    }
    const bool is_reset =
        header.is_reset && line.high() != 0 && header.number != line.latest() && header.number != line.high() &&
        (header.number >= kLowNumbers || header.number > line.high() || line.high() > 2 * kLowNumbers);
    return is_reset || line.starts_over(datagram) || is_new_by_send_time(line, datagram);
}

/// Whether the arbiter has believed a wild number, or has missed the first numbers of a run.
bool RunFinder::disproves_progress(const LineTracker& line, const Datagram& datagram) const {
    const Header& header = datagram.header;
    if (line.run() != progress_.run || !progress_.has_passed(header, line.run())) {
        return false;
    }
    if (header.number + kLagMax < line.high()) {
        return true;
    }
    if (header.is_heartbeat()) {
        return false;
    }
    // The lines that would have shown a new day are dead, and this one has missed the end of the old day.
    if (!names_its_runs(settings_.format) && progress_.at != protocol::Time() &&
        datagram.at - progress_.at > kOvernight && header.number + kReorderMax < progress_.place.next &&
        !history_.back().top.is_after(mark_of(datagram))) {
        return true;
    }
    const bool is_in_gap = header.number >= progress_.left.next && header.number + kReorderMax < progress_.gap_end;
    if (is_in_gap && line.latest() == progress_.gap_end && line.high() == progress_.place.next) {
        return true;  // right after the one datagram that has made that gap
    }
    const bool is_stuck = line.useless_since > progress_.at && datagram.at - line.useless_since > kUselessMax;
    // Another line has leapt ahead, and fallen silent at once.
    const bool was_misled = is_in_gap && header.number + kLagMax < progress_.gap_end &&
                            progress_.place.next <= progress_.gap_end + kReorderMax &&
                            are_others_silent(line, datagram.at);
    return was_misled || (is_stuck && header.number != line.latest() && is_repeating(line, header));
}

/// Whether the line's run goes on, while the one that has replaced it fell silent at once.
bool RunFinder::outlives_newest(const LineTracker& line, const Datagram& datagram) const {
    const RunHistory::Record* const own = history_.find(line.run());
    return own != nullptr && line.run() != newest() && datagram.header.session == own->session &&
           datagram.header.number > own->high + kReorderMax &&
           high_of(newest()) <= history_.back().first.number + kReorderMax && are_others_silent(line, datagram.at);
}

// — held datagrams —

void RunFinder::judge_held(LineTracker& line, const Datagram& next) {
    const Datagram& held = line.held();
    const Header& header = next.header;
    const Doubt doubt = doubt_about(line, next);
    const bool is_same = std::ranges::equal(held.bytes, next.bytes);
    bool is_confirmed = line.confirms(next, doubt);
    if (line.doubt() == Doubt::restart && header.session == held.header.session && !is_same) {
        if (is_new_by_send_time(line, held)) {
            if (doubt == Doubt::none && mark_of(held).is_after(mark_of(next))) {
                return;  // the old sender's datagrams say nothing about the new one's
            }
            is_confirmed =
                is_confirmed || (has_loops(settings_.format) &&
                                 (header.number < line.high() || header.number <= held.header.end() + kReorderMax));
        }
        // The first datagrams have changed places, or the run has ended already.
        is_confirmed =
            is_confirmed || (doubt == Doubt::restart && header.number != 0 && header.number < held.header.end() &&
                             held.header.number < kLowNumbers && !line.is_copy(held) && !line.is_copy(next));
    }
    is_confirmed ? believe(line, next.at) : drop_held(line, is_same);
}

/// The second datagram of a day may be long in coming, and at the end none comes. So some are believed by themselves,
/// if the old numbers have not gone on meanwhile.
bool RunFinder::needs_no_second(const LineTracker& line, bool is_last) const {
    const Datagram& held = line.held();
    const bool is_anew = line.doubt() == Doubt::restart && is_new_by_send_time(line, held);
    if (line.is_copy(held) && held.header.session == line.session()) {
        return false;
    }
    if (is_last && std::ranges::any_of(lines_, [&](const LineTracker& other) {
            return &other != &line && other.doubt() != Doubt::none &&
                   other.held().header.session == held.header.session &&
                   numbers_between(other.held().header.number, held.header.number) <= kReorderMax;
        })) {
        return true;
    }
    if (progress_.at > (is_last ? held.at + settings_.wait : held.at) && line.run() == newest() && !is_anew) {
        return false;
    }
    if (line.doubt() == Doubt::jump) {
        return is_last && held.header.number <= high_of(line.run()) + kLagMax;
    }
    return held.header.number == 1 || held.header.is_reset || (is_last && (is_anew || resumed_));
}

void RunFinder::settle(protocol::Time now) {
    lone_due_ = protocol::Time::never();
    const bool is_last = now.is_never() && !protocol::mutated("ingest_ends_holding");
    for (LineTracker& line : lines_) {
        if (line.doubt() == Doubt::none || !needs_no_second(line, is_last)) {
            continue;
        }
        if (const protocol::Time due = line.held().at + settings_.wait; due <= now) {
            believe(line, line.held().at);
        } else {
            lone_due_ = earlier(lone_due_, due);
        }
    }
    for (LineTracker& line : lines_) {
        if (now.is_never() && line.doubt() != Doubt::none) {
            drop_held(line, !is_last);
        }
    }
}

/// `at`: when the held datagram begins to wait for the other lines.
void RunFinder::believe(LineTracker& line, protocol::Time at) {
    const Datagram& held = line.held();
    if (line.doubt() == Doubt::restart) {
        const Mark mark = mark_of(held);
        Run run = known_run(line, held);
        const RunHistory::Record& last = history_.back();
        if (run <= line.run() && line.run() != 0 && !goes_by_send_time(line, mark) && !outlives_newest(line, held)) {
            run = history_.for_restarted_line(line, held, mark, settings_.wait);
        }
        if (run == 0 && held.header.session == last.session && mark.is_after(line.top()) &&
            last.first.is_after(line.top()) && !mark.is_after(last.top)) {
            run = newest();  // it was first heard so late that its run was taken for this one
        }
        // A session that the other lines never had may as well be an older one.
        const bool may_be_late = run == 0 && line.run() != newest() && held.header.session != last.session &&
                                 !mark.is_after(last.top) &&
                                 (line.run() == 0 || line.heard_at > last.began_at + settings_.wait);
        if (run == RunHistory::kBygone || (may_be_late && !are_others_silent(line, at))) {
            return drop_held(line, false);
        }
        enter(line, run != 0 ? run : open_run(line, held), held);
    }
    accept_held(line, at);
    // What the other lines hold may fit now, and may be all that they bring in time.
    for (LineTracker& other : lines_) {
        if (other.doubt() == Doubt::restart) {
            if (const Run run = known_run(other, other.held()); run > std::max(other.run(), RunHistory::kBygone)) {
                enter(other, run, other.held());
                accept_held(other, at);
            }
        } else if (other.doubt() == Doubt::jump && doubt_about(other, other.held()) == Doubt::none) {
            accept_held(other, at);
        }
    }
}

void RunFinder::accept_held(LineTracker& line, protocol::Time at) {
    Datagram held = line.held();
    line.release();
    --held_;
    advance(line, held);
    held.at = std::max(held.at, at);
    if (!waiting_.add(held, line.run())) {
        counters_.dropped.add();
    }
}

void RunFinder::drop_held(LineTracker& line, bool is_copy) {
    (is_copy || line.is_copy(line.held()) ? counters_.duplicates : counters_.wild).add();
    line.release();
    --held_;
}

void RunFinder::check_invariants() const {
    BOWLINE_CHECK(progress_.run <= newest());
    std::size_t held = 0;
    for (const LineTracker& line : lines_) {
        BOWLINE_CHECK(line.run() <= newest() && line.run() != RunHistory::kBygone);
        held += line.doubt() != Doubt::none ? 1U : 0U;
    }
    BOWLINE_CHECK(held == held_);
}

}  // namespace bowline::dataplane::ingest
