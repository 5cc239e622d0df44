#include "dataplane/ingest/restart_rules.hpp"

#include <algorithm>
#include <array>

#include "protocol/mutant.hpp"

namespace bowline::dataplane::ingest {

namespace {

/// Whether the datagram is of the run that is being published, and has nothing new.
bool is_passed(const RunCase& it) {
    return it.line.run() == it.facts.progress.run && it.facts.progress.has_passed(it.header, it.line.run());
}

/// Whether its number lies well within the last gap, and the feed has hardly gone on from there.
bool is_in_doubtful_gap(const RunCase& it) {
    const Progress& progress = it.facts.progress;
    return is_passed(it) && it.line.run() == it.facts.history.newest() && !it.header.is_heartbeat() &&
           it.header.number >= progress.left.next && it.header.number + kReorderMax < progress.gap_end &&
           progress.place.next <= progress.gap_end + kReorderMax;
}

bool may_be_proved_old(const RunCase& it) {
    return it.header.number <= it.line.high() && !is_in_doubtful_gap(it) && !protocol::mutated("ingest_copies_restart");
}

/// For how long nothing has been published, and no run has begun.
protocol::Duration quiet_time(const RunCase& it) {
    return it.facts.pause_before(it.datagram,
                                 std::max(it.facts.progress.quiet_since(), it.facts.history.back().began_at));
}

// — by the session —

bool has_no_run(const RunCase& it) { return it.line.run() == 0 || it.facts.ends_resumed_run(it.datagram, it.mark); }

bool is_of_ended_session(const RunCase& it) {
    if (it.header.session == it.line.session()) {
        return false;
    }
    const RunHistory::Record* const old = it.facts.history.before(it.line.run(), it.header.session);
    if (old == nullptr) {
        return it.line.first().is_after(it.mark) && it.line.top().is_after(it.mark);
    }
    return (it.header.end() <= it.facts.high_of(old->run) || old->run == it.facts.progress.run) &&
           !it.mark.is_after(it.line.first()) &&
           (names_its_runs(it.facts.format) || it.datagram.at - old->ended_at <= kLagTimeMax);
}

bool is_of_other_session(const RunCase& it) { return it.header.session != it.line.session(); }

bool is_in_named_session(const RunCase& it) { return names_its_runs(it.facts.format) && may_be_proved_old(it); }

// — by the send time —

/// A number that continues the line only shows that the exchange's clock was set back.
bool is_sent_before_run(const RunCase& it) {
    if (!it.line.first().is_after(it.mark) || !it.line.top().is_after(it.mark) || it.mark.number == it.line.high() ||
        protocol::mutated("ingest_old_sender_counts")) {
        return false;
    }
    const RunHistory::Record* const old = it.facts.history.before(it.line.run());
    return it.mark.number > it.line.first().number ||
           (old != nullptr && old->top.sent_ns != 0 && !it.mark.is_after(old->top));
}

bool is_repeated_reset(const RunCase& it) {
    return it.header.is_reset && it.header.number == it.line.first().number &&
           (it.header.end() == it.line.high() || it.header.number >= kLowNumbers);
}

bool is_sent_earlier(const RunCase& it) { return it.line.top().is_after(it.mark) && may_be_proved_old(it); }

// — by the bytes —

bool has_same_bytes(const RunCase& it) {
    return it.header.number < kLowNumbers && may_be_proved_old(it) &&
           std::ranges::any_of(it.facts.lines, [&](const LineTracker& line) {
               return line.run() == it.line.run() && (&line == &it.line || !line.early_at) && line.is_copy(it.datagram);
           });
}

bool has_other_bytes(const RunCase& it) { return it.line.contradicts(it.datagram, names_its_runs(it.facts.format)); }

bool is_reset(const RunCase& it) {
    const std::uint64_t number = it.header.number;
    const LineTracker& line = it.line;
    return it.header.is_reset && line.high() != 0 && number != line.latest() && number != line.high() &&
           (number >= kLowNumbers || number > line.high() || line.high() > 2 * kLowNumbers);
}

// — by pauses and distances —

/// The lines may have missed both the end of the old day and the beginning of the new one.
bool is_after_night(const RunCase& it) {
    const RunFacts& facts = it.facts;
    if (names_its_runs(facts.format) || it.line.run() != facts.history.newest() ||
        it.line.run() != facts.progress.run || facts.progress.quiet_since() == protocol::Time()) {
        return false;
    }
    const Mark& top = facts.history.back().top;
    const auto has_paused = [&](protocol::Duration time) {
        return top.sent_ns != 0 && it.mark.sent_ns != 0
                   ? it.mark.is_long_after(top, time) && quiet_time(it) > facts.wait
                   : quiet_time(it) > time;
    };
    const std::uint64_t next = facts.progress.place.next;
    return (it.header.number + kReorderMax < next && has_paused(kOvernight)) ||
           (it.header.number != next && has_paused(kNight) && !protocol::mutated("ingest_night_ignored"));
}

/// A heartbeat has no bytes by which its copy could be recognized.
bool has_low_number(const RunCase& it) {
    return it.line.returns_to_low_numbers(it.datagram) && (!it.header.is_heartbeat() || quiet_time(it) > kUselessMax);
}

bool skips_far(const RunCase& it) {
    return it.header.number > it.line.high() + kSkipMax &&
           it.header.number > it.facts.high_of(it.line.run()) + kSkipMax;
}

bool follows_restart(const RunCase& it) {
    return it.line.run() != it.facts.history.newest() && it.header.number + kReorderMax < it.line.latest();
}

bool falls_far(const RunCase& it) {
    return it.line.run() == it.facts.history.newest() && is_passed(it) && it.header.number + kLagMax < it.line.high() &&
           quiet_time(it) > kUselessMax;
}

/// The arbiter has believed a wild number, of this line or of another that fell silent at once.
bool returns_to_gap(const RunCase& it) {
    if (!is_in_doubtful_gap(it)) {
        return false;
    }
    const Progress& progress = it.facts.progress;
    const bool has_made_gap = it.line.latest() == progress.gap_end && it.line.high() == progress.place.next;
    return has_made_gap ||
           (it.header.number + kLagMax < progress.gap_end &&
            (it.line.high() >= progress.gap_end || it.facts.are_others_silent(it.line, it.datagram.at)));
}

constexpr std::array kRestartRules = {
    RestartRule{"no run", Verdict::restart, has_no_run},
    RestartRule{"ended session", Verdict::earlier_run, is_of_ended_session},
    RestartRule{"other session", Verdict::restart, is_of_other_session},
    RestartRule{"sent before the run", Verdict::earlier_run, is_sent_before_run},
    RestartRule{"repeated reset", Verdict::old, is_repeated_reset},
    RestartRule{"sent later", Verdict::restart, is_sent_later},
    RestartRule{"sent earlier", Verdict::old, is_sent_earlier},
    RestartRule{"same bytes", Verdict::old, has_same_bytes},
    RestartRule{"other bytes", Verdict::restart, has_other_bytes},
    RestartRule{"reset", Verdict::restart, is_reset},
    RestartRule{"named session", Verdict::old, is_in_named_session},
    RestartRule{"night", Verdict::restart, is_after_night},
    RestartRule{"low number", Verdict::restart, has_low_number},
    RestartRule{"far ahead", Verdict::jump, skips_far},
    RestartRule{"after the others", Verdict::restart, follows_restart},
    RestartRule{"abandoned run", Verdict::restart, outlives_newest},
    RestartRule{"far behind", Verdict::restart, falls_far},
    RestartRule{"wild gap", Verdict::restart, returns_to_gap},
    RestartRule{"no sign", Verdict::fits, [](const RunCase& /*it*/) { return true; }},
};

}  // namespace

bool is_sent_later(const RunCase& it) {
    if (it.mark.sent_ns == 0 || it.header.session != it.line.session()) {
        return false;
    }
    const RunHistory::Record* const own = it.facts.history.find(it.line.run());
    return it.mark.begins_anew_after(it.line.top()) ||
           (own != nullptr && it.mark.is_long_after(own->top) && it.mark.number < own->top.number) ||
           (it.facts.goes_by_send_time(it.line, it.mark) && it.mark.begins_anew_after(it.facts.history.back().top));
}

bool outlives_newest(const RunCase& it) {
    const RunHistory& history = it.facts.history;
    const RunHistory::Record* const own = history.find(it.line.run());
    return own != nullptr && it.line.run() != history.newest() && it.header.session == own->session &&
           it.header.number > own->high + kReorderMax &&
           it.facts.high_of(history.newest()) <= history.back().first.number + kReorderMax &&
           it.facts.are_others_silent(it.line, it.datagram.at);
}

const RestartRule& restart_rule_for(const RunCase& it) {
    return *std::ranges::find_if(kRestartRules, [&it](const RestartRule& rule) { return rule.applies(it); });
}

Run earlier_run_of(const RunCase& it) {
    const RunHistory::Record* const old = it.facts.history.before(it.line.run(), it.header.session);
    const bool is_of_it =
        old != nullptr && !old->first.is_after(it.mark) && it.mark.number <= it.facts.high_of(old->run) + kSkipMax;
    return is_of_it ? old->run : RunHistory::kBygone;
}

}  // namespace bowline::dataplane::ingest
