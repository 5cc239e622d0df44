#include "dataplane/ingest/joining_rules.hpp"

#include <algorithm>
#include <array>
#include <string_view>

#include "dataplane/ingest/restart_rules.hpp"
#include "protocol/mutant.hpp"

namespace bowline::dataplane::ingest {

namespace {

struct JoiningCase : RunCase {
    [[nodiscard]] std::uint64_t distance() const { return numbers_between(later_high, mark.number); }
    /// Whether the send times of the two runs can be compared.
    [[nodiscard]] bool has_times() const {
        return own != nullptr && own->first.sent_ns != 0 && later.first.sent_ns != 0 && mark.sent_ns != 0;
    }
    /// Whether the line was heard in its own run well after the later one had begun.
    [[nodiscard]] bool is_known_late() const { return line.heard_at > later.began_at + facts.wait; }

    const RunHistory::Record* own;    ///< null if it has been forgotten
    const RunHistory::Record& later;  ///< that it may join
    std::uint64_t later_high;
};

bool has_its_session(const JoiningCase& it) { return it.header.session != it.line.session(); }

bool is_sent_before_it(const JoiningCase& it) {
    return it.later.first.is_after(it.mark) &&
           (it.mark.is_after(it.line.top()) ? it.mark.number >= it.line.high() : it.has_times());
}

/// The lines' senders may have different clocks, so the times must differ by much from one of the two runs'.
bool is_sent_since_it(const JoiningCase& it) {
    if (!it.has_times() || protocol::mutated("ingest_return_ignored")) {
        return false;
    }
    const bool follows_pause =
        it.mark.is_long_after(it.line.top()) && it.mark.is_long_after(it.own->top) && it.mark.number != it.line.high();
    return it.mark.is_long_after(it.later.first) || (follows_pause && !it.later.first.is_long_after(it.mark));
}

bool repeats_own_bytes(const JoiningCase& it) { return !it.later.is_replay && it.line.is_copy(it.datagram); }

bool returns_from_outage(const JoiningCase& it) {
    const protocol::Time heard_at = it.own != nullptr ? std::max(it.line.heard_at, it.own->ended_at) : it.line.heard_at;
    return it.line.heard_at < it.later.began_at && it.datagram.at - heard_at > kLagTimeMax &&
           it.mark.number != it.line.high() && !protocol::mutated("ingest_return_ignored");
}

bool is_beyond_it(const JoiningCase& it) { return it.mark.number > it.later_high + kSkipMax; }

bool is_nearer_to_it(const JoiningCase& it) {
    const bool has_skipped =
        it.line.heard_at < it.later.began_at && it.mark.number > it.line.high() + std::max(it.distance(), kReorderMax);
    return !it.is_known_late() && (has_skipped || it.mark.number + it.distance() < it.line.latest());
}

bool restarts_too(const JoiningCase& it) {
    const bool is_replayed = it.later.is_replay && it.mark.number <= it.later_high && it.line.has_had(it.header);
    return is_replayed ||
           (!it.is_known_late() && restart_rule_for(it).verdict == Verdict::restart && it.mark.number < it.line.high());
}

/// It was first heard in the later run, before any other line had shown that there is one.
bool has_come_early(const JoiningCase& it) {
    const std::optional<protocol::Time>& early_at = it.line.early_at;
    return (early_at && *early_at <= it.later.began_at + it.facts.wait &&
            it.later.began_at <= *early_at + kCopyWithin) ||
           (it.own != nullptr && it.line.first().begins_anew_after(it.own->top) && it.mark.is_after(it.later.first) &&
            it.distance() <= kReorderMax);
}

bool has_passed_own_end(const JoiningCase& it) {
    return it.own != nullptr && it.mark.number > it.own->high + kReorderMax && it.mark.number <= it.later_high &&
           it.datagram.at - it.later.began_at > kCopyWithin;
}

struct JoiningRule {
    std::string_view name;
    bool joins = false;
    bool (*applies)(const JoiningCase&) = nullptr;
};

// clang-format off
constexpr std::array kJoiningRules = {
    JoiningRule{"its session", true, has_its_session},
    JoiningRule{"sent since", true, is_sent_since_it},
    JoiningRule{"sent before", false, is_sent_before_it},
    JoiningRule{"own bytes", false, repeats_own_bytes},
    JoiningRule{"outage", true, returns_from_outage},
    JoiningRule{"beyond it", false, is_beyond_it},
    JoiningRule{"nearer", true, is_nearer_to_it},
    JoiningRule{"restarts too", true, restarts_too},
    JoiningRule{"came early", true, has_come_early},
    JoiningRule{"past its end", true, has_passed_own_end},
};
// clang-format on

}  // namespace

Run run_to_join(const RunCase& it) {
    const RunHistory& history = it.facts.history;
    const RunHistory::Record* later =
        history.find(history.for_restarted_line(it.line, it.datagram, it.mark, it.facts.wait));
    if (later == nullptr) {
        return 0;
    }
    if (const RunHistory::Record* const timed = history.find(history.begun_before(it.datagram, it.mark));
        timed != nullptr && timed->run > later->run && it.mark.is_long_after(later->top)) {
        later = timed;
    }
    const JoiningCase joining{it, history.find(it.line.run()), *later, it.facts.high_of(later->run)};
    const auto* const rule =
        std::ranges::find_if(kJoiningRules, [&joining](const JoiningRule& each) { return each.applies(joining); });
    return rule != kJoiningRules.end() && rule->joins ? later->run : 0;
}

}  // namespace bowline::dataplane::ingest
