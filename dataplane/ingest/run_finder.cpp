#include "dataplane/ingest/run_finder.hpp"

#include <algorithm>
#include <optional>

#include "dataplane/ingest/format_traits.hpp"
#include "dataplane/ingest/joining_rules.hpp"
#include "protocol/check.hpp"
#include "protocol/mutant.hpp"

namespace bowline::dataplane::ingest {

namespace {

bool is_doubt(Verdict verdict) { return verdict == Verdict::restart || verdict == Verdict::jump; }

}  // namespace

RunFinder::RunFinder(const Settings& settings, std::span<std::byte> memory, const Progress& progress,
                     ReorderBuffer& waiting, IngestCounters& counters)
    : facts_{.format = settings.format,
             .wait = settings.wait,
             .source_lines = settings.source_lines,
             .progress = progress},
      regular_lines_(settings.regular_lines),
      waiting_(waiting),
      counters_(counters),
      replays_(counters.lines.size(), memory.first(ReplayDetector::kBytes)) {
    for (LineCounters& line : counters.lines) {
        facts_.lines.emplace_back(memory.subspan(bytes_for(facts_.lines.size()), kDatagramMax), line);
    }
}

void RunFinder::resume(const Datagram& last) {
    resumed_run_ = open_run(last);
    facts_.resumed = {facts_.mark_of(last), last.stamp_ns};
}

std::uint64_t RunFinder::first_number(Run run, const Header& lowest) const {
    if (lowest.is_reset) {
        return lowest.number;
    }
    const Progress& progress = facts_.progress;
    const Progress::Place& left = progress.left;
    const bool is_same_session = lowest.session == progress.place.session;
    // The numbers return to where they were left, if the gap or the restart that has left them has led nowhere.
    const RunHistory::Record* const ended = facts_.history.find(progress.run);
    const bool has_led_nowhere =
        progress.gap_end != 0
            ? lowest.number < progress.gap_end && progress.place.next <= progress.gap_end + kReorderMax
            : ended != nullptr && progress.place.next <= ended->first.number + kReorderMax;
    if (lowest.session == left.session && lowest.number >= left.next && lowest.number - left.next <= kSkipMax &&
        (!is_same_session || (lowest.number >= kLowNumbers && has_led_nowhere)) && left.next != 0 &&
        !facts_.is_looping()) {
        return left.next;
    }
    if (const RunHistory::Record* const before = facts_.history.before(run, lowest.session);
        !is_same_session && names_its_runs(facts_.format) && before != nullptr && before->high <= lowest.number) {
        return before->high;  // two sessions take turns
    }
    if (const std::uint64_t next = wrapped(facts_.format, progress.place.next);
        is_same_session && next != progress.place.next && next <= lowest.number) {
        return next;
    }
    const RunHistory::Record* const record = facts_.history.find(run);
    const bool is_from_one = (counts_from_one(facts_.format) && !protocol::mutated("ingest_open_loss_untold")) ||
                             lowest.number <= kSkipMax || (record != nullptr && record->began_unseen);
    return is_from_one ? std::min<std::uint64_t>(lowest.number, 1) : lowest.number;
}

// — the run of a datagram —

void RunFinder::update_tops() {
    for (LineTracker& line : facts_.lines) {
        if (line.update_top(facts_.format)) {
            facts_.history.note(line.run(), line.top());
        }
    }
}

Run RunFinder::find(const Datagram& datagram) {
    update_tops();
    const Progress& progress = facts_.progress;
    LineTracker& line = facts_.lines[datagram.line];
    const RunCase it(facts_, datagram);
    if (has_loops(facts_.format) && !facts_.have_same_send_times) {
        facts_.have_same_send_times =
            it.mark.sent_ns > line.top().sent_ns && !facts_.resumed && facts_.history.has(it.mark);
    }
    if (line.run() < progress.run || (line.run() == progress.run && line.high() < progress.place.next)) {
        line.forget_skip(datagram.header);
    }
    if (line.doubt() != Doubt::none) {
        judge_held(datagram);
    }
    const Run run = newest() == 0 ? open_run(datagram) : known_run(datagram);
    if (run == RunHistory::kBygone) {
        counters_.duplicates.add();
        return 0;
    }
    // After a start, nothing says how far the numbers should have got.
    const bool is_first = line.run() == 0 && run != 0 &&
                          (run == resumed_run_ ? progress.at == protocol::Time() : facts_.high_of(run) == 0);
    if (run > line.run()) {
        enter(run, datagram);
    }
    const Verdict verdict = is_first ? Verdict::fits : restart_rule_for(it).verdict;
    if (!is_doubt(verdict)) {
        return place(it, verdict);
    }
    hold(it, verdict == Verdict::jump ? Doubt::jump : Doubt::restart);
    return 0;
}

/// A later run than the line's, if the datagram plainly belongs to one. Otherwise no more than the line's.
Run RunFinder::known_run(const Datagram& datagram) {
    const RunCase it(facts_, datagram);
    if (it.line.run() == newest() || facts_.ends_resumed_run(datagram, it.mark)) {
        return 0;
    }
    if (facts_.goes_by_send_time(it.line, it.mark)) {
        return facts_.history.by_send_time(datagram, it.mark);
    }
    return it.line.run() == 0 ? facts_.history.for_new_line(datagram, it.mark, facts_.high_of(newest()))
                              : run_to_join(it);
}

Run RunFinder::place(const RunCase& it, Verdict verdict) {
    const Progress& progress = facts_.progress;
    const Datagram& datagram = it.datagram;
    LineTracker& line = facts_.lines[datagram.line];
    const bool is_earlier = verdict == Verdict::earlier_run;
    const Run run = is_earlier ? earlier_run_of(it) : line.run();
    const bool is_passed = run == RunHistory::kBygone || progress.has_passed(it.header, run);
    // A line that is merely late does not go on below numbers that it has had itself.
    const bool is_repeat =
        is_passed && (is_earlier || it.header.number < line.high() || protocol::mutated("ingest_late_line_restarts"));
    if (!is_repeat) {
        replays_.on_other(datagram.line);
    } else if (line.run() == newest() && !it.header.is_heartbeat()) {
        const RunHistory::Record* const record = facts_.history.find(run);
        const bool is_first = it.header.number <= 1 || (record != nullptr && it.header.number == record->first.number);
        if (replays_.add({datagram, verdict != Verdict::fits, is_first}, progress.quiet_since())) {
            return begin_replay(datagram);
        }
    }
    // A copy says nothing about where its line has got to.
    const bool is_copy =
        is_earlier || (line.has_had(it.header) && (is_passed || it.header.number >= line.first().number));
    const bool is_old_heartbeat = is_earlier && it.header.is_heartbeat() && it.header.number <= facts_.high_of(run) &&
                                  !ends_session(facts_.format, datagram.bytes);
    if ((is_copy && is_passed) || is_old_heartbeat) {
        counters_.duplicates.add();
        return 0;
    }
    if (!is_copy) {
        if (is_passed && facts_.pause_before(datagram, std::max(line.heard_at, progress.quiet_since())) > kLagTimeMax) {
            line.early_at = datagram.at;
        }
        advance(datagram);
    }
    return run;
}

Run RunFinder::begin_replay(const Datagram& datagram) {
    ReorderBuffer& kept = replays_.kept();
    Run run = 0;
    const auto admit = [&](const Datagram& repeat) {
        run = run != 0 ? run : open_run(repeat, true);
        if (LineTracker& line = facts_.lines[repeat.line]; line.run() != run) {
            if (line.doubt() != Doubt::none) {
                drop_held(line, false);
            }
            enter(run, repeat);
        }
    };
    for (; !kept.empty(); kept.remove_lowest()) {
        if (const Datagram repeat = kept.lowest().datagram();
            repeat.header.session == datagram.header.session && repeat.header.number <= datagram.header.number) {
            admit(repeat);
            accept(repeat, datagram.at);
        }
    }
    replays_.reset();
    admit(datagram);
    advance(datagram);
    return run;
}

void RunFinder::enter(Run run, const Datagram& datagram) {
    LineTracker& line = facts_.lines[datagram.line];
    facts_.history.raise_high(line.run(), line.high());
    const RunHistory::Record* const record = facts_.history.find(run);
    const bool is_early = line.run() == 0 && datagram.header.number < kLowNumbers &&
                          facts_.high_of(run) > 2 * kLowNumbers && record != nullptr &&
                          record->fingerprint != fingerprint_of(datagram);
    line.early_at = is_early ? std::optional(datagram.at) : std::nullopt;
    line.enter(run, datagram);
}

void RunFinder::advance(const Datagram& datagram) {
    LineTracker& line = facts_.lines[datagram.line];
    line.advance(datagram, facts_.mark_of(datagram));
    facts_.history.note(line.run(), line.top());
    if (facts_.resumed && datagram.header.end() >= facts_.resumed->last.end) {
        facts_.resumed.reset();
    }
    // The arbiter's shortcuts apply no rule.
    line.plain_from = facts_.resumed ? UINT64_MAX : has_loops(facts_.format) ? kSkipMax : kLowNumbers;
}

Run RunFinder::open_run(const Datagram& first, bool is_replay) {
    const LineTracker& line = facts_.lines[first.line];
    const Mark mark = facts_.mark_of(first);
    const std::optional<ResumePoint>& resumed = facts_.resumed;
    facts_.history.raise_high(newest(), facts_.high_of(newest()));
    facts_.history.open(
        {.session = first.header.session,
         .first = mark,
         .top = mark,
         .fingerprint = fingerprint_of(first),
         .began_at = first.at,
         .began_unseen = resumed || (line.run() == 0 && newest() == resumed_run_),
         .is_replay = is_replay},
        resumed ? first.at - resumed->age_at(first) : earlier(first.at, std::max(line.heard_at, facts_.progress.at)));
    facts_.resumed.reset();
    return newest();
}

// — held datagrams —

void RunFinder::hold(const RunCase& it, Doubt doubt) {
    LineTracker& line = facts_.lines[it.datagram.line];
    if (line.doubt() != Doubt::none) {
        drop_held(line, false);
    }
    line.hold(it.datagram, doubt);
    ++held_;
    if (doubt == Doubt::restart && facts_.is_looping() && it.header.number != 0 && is_sent_later(it)) {
        believe(line, it.datagram.at);
    } else if (doubt == Doubt::restart) {
        lone_due_ = earlier(lone_due_, it.datagram.at + facts_.wait);
    }
}

void RunFinder::judge_held(const Datagram& next) {
    LineTracker& line = facts_.lines[next.line];
    const RunCase held(facts_, line.held());
    const RunCase it(facts_, next);
    const Header& header = next.header;
    const Verdict verdict = restart_rule_for(it).verdict;
    const bool is_same = std::ranges::equal(held.datagram.bytes, next.bytes);
    const bool goes_on = header.session == held.header.session && header.number >= held.header.end() &&
                         header.number <= held.header.end() + kReorderMax && !held.mark.is_after(it.mark);
    if (!goes_on && (verdict == Verdict::earlier_run || (!is_doubt(verdict) && line.has_had(header)))) {
        return;  // an old datagram says nothing about it
    }
    bool is_confirmed = line.confirms(next, is_doubt(verdict));
    if (line.doubt() == Doubt::restart && header.session == held.header.session && !is_same) {
        if (is_sent_later(held)) {
            if (!is_doubt(verdict) && held.mark.is_after(it.mark)) {
                return;  // nor do the old sender's about the new one's
            }
            is_confirmed =
                is_confirmed || (has_loops(facts_.format) &&
                                 (header.number < line.high() || header.number <= held.header.end() + kReorderMax));
        }
        // The first datagrams have changed places, or the run has ended already.
        is_confirmed =
            is_confirmed || (verdict == Verdict::restart && header.number != 0 && header.number < held.header.end() &&
                             held.header.number < kLowNumbers && !line.is_copy(held.datagram) && !line.is_copy(next));
    }
    is_confirmed ? believe(line, next.at) : drop_held(line, is_same);
}

/// The second datagram of a day may be long in coming, and at the end none comes. So some are believed by themselves,
/// if the old numbers have not gone on meanwhile.
bool RunFinder::needs_no_second(const LineTracker& line, bool is_last) const {
    const RunCase held(facts_, line.held());
    const protocol::Time at = held.datagram.at;
    const bool is_anew = line.doubt() == Doubt::restart && is_sent_later(held);
    if (line.is_copy(held.datagram) && held.header.session == line.session()) {
        return false;
    }
    if (is_last && std::ranges::any_of(facts_.lines, [&](const LineTracker& other) {
            return &other != &line && other.doubt() != Doubt::none &&
                   other.held().header.session == held.header.session &&
                   numbers_between(other.held().header.number, held.header.number) <= kReorderMax;
        })) {
        return true;
    }
    if (facts_.progress.at > (is_last ? at + facts_.wait : at) && line.run() == newest() && !is_anew) {
        return false;
    }
    if (line.doubt() == Doubt::jump) {
        return is_last && held.header.number <= facts_.high_of(line.run()) + kLagMax;
    }
    const bool is_after_night = at - facts_.progress.quiet_since() > kNight;
    return held.header.number == 1 || held.header.is_reset ||
           (is_last && (is_anew || is_after_night || facts_.resumed));
}

void RunFinder::settle(protocol::Time now) {
    update_tops();
    lone_due_ = protocol::Time::never();
    const bool is_last = now.is_never() && !protocol::mutated("ingest_ends_holding");
    for (LineTracker& line : facts_.lines) {
        if (line.doubt() == Doubt::none || !needs_no_second(line, is_last)) {
            continue;
        }
        if (const protocol::Time due = line.held().at + facts_.wait; due <= now) {
            believe(line, line.held().at);
        } else {
            lone_due_ = earlier(lone_due_, due);
        }
    }
    for (LineTracker& line : facts_.lines) {
        if (now.is_never() && line.doubt() != Doubt::none) {
            drop_held(line, !is_last);
        }
    }
}

/// `at`: when the held datagram begins to wait for the other lines.
void RunFinder::believe(LineTracker& line, protocol::Time at) {
    const Datagram& held = line.held();
    if (line.doubt() == Doubt::restart) {
        const RunCase it(facts_, held);
        const Mark& mark = it.mark;
        Run run = known_run(held);
        const RunHistory::Record& last = facts_.history.back();
        if (run <= line.run() && line.run() != 0 && !facts_.goes_by_send_time(line, mark) && !outlives_newest(it)) {
            run = facts_.history.for_restarted_line(line, held, mark, facts_.wait);
        }
        if (run == 0 && held.header.session == last.session && mark.is_after(line.top()) &&
            last.first.is_after(line.top()) && !mark.is_after(last.top)) {
            run = newest();  // it was first heard so late that its run was taken for this one
        }
        // A session that the other lines never had may as well be an older one.
        const bool may_be_late = run == 0 && line.run() != newest() && held.header.session != last.session &&
                                 !mark.is_after(last.top) &&
                                 (line.run() == 0 || line.heard_at > last.began_at + facts_.wait);
        if (run == RunHistory::kBygone || (may_be_late && !facts_.are_others_silent(line, at))) {
            return drop_held(line, false);
        }
        enter(run != 0 ? run : open_run(held), held);
    }
    accept_held(line, at);
    // What the other lines hold may fit now, and may be all that they bring in time.
    for (LineTracker& other : facts_.lines) {
        if (other.doubt() == Doubt::restart) {
            if (const Run run = known_run(other.held()); run > std::max(other.run(), RunHistory::kBygone)) {
                enter(run, other.held());
                accept_held(other, at);
            }
        } else if (other.doubt() == Doubt::jump && !is_doubt(restart_rule_for({facts_, other.held()}).verdict)) {
            accept_held(other, at);
        }
    }
}

void RunFinder::accept_held(LineTracker& line, protocol::Time at) {
    line.release();
    --held_;
    accept(line.held(), at);
}

void RunFinder::accept(Datagram datagram, protocol::Time at) {
    advance(datagram);
    datagram.at = std::max(datagram.at, at);
    if (!waiting_.add(datagram, facts_.lines[datagram.line].run())) {
        counters_.dropped.add();
    }
}

void RunFinder::drop_held(LineTracker& line, bool is_copy) {
    (is_copy || line.is_copy(line.held()) ? counters_.duplicates : counters_.wild).add();
    line.release();
    --held_;
}

void RunFinder::check_invariants() const {
    BOWLINE_CHECK(facts_.progress.run <= newest());
    std::size_t held = 0;
    for (const LineTracker& line : facts_.lines) {
        BOWLINE_CHECK(line.run() <= newest() && line.run() != RunHistory::kBygone);
        held += line.doubt() != Doubt::none ? 1U : 0U;
    }
    BOWLINE_CHECK(held == held_);
}

}  // namespace bowline::dataplane::ingest
