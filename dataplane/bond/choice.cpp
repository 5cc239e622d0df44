#include "dataplane/bond/choice.hpp"

#include <algorithm>
#include <utility>

#include "protocol/check.hpp"
#include "protocol/mutant.hpp"

namespace bowline::dataplane::bond {

using protocol::Time;

namespace {

/// How long the backup alone is tried. If the members took turns at once, a neighbour would see an address conflict.
constexpr std::uint64_t kTrialRounds = 6;
/// A question through a backup that only sends would misdirect the neighbours, so one that is down waits so much
/// longer.
constexpr std::uint64_t kRoundsBeforeDeadBackup = 8;
/// Once a fault is known, rounds take so many intervals: switches limit the rate of ARP.
constexpr std::int64_t kSlowRound = 5;
/// While nobody answers, the backup gets one in so many questions.
constexpr std::uint64_t kBackupShare = 4;
/// The intervals from the end of one survey to the next.
constexpr std::int64_t kSurveyPause = 100;
constexpr Member kSecondMember = 1;
constexpr std::uint64_t kRoundsBeforeSeparate = 12;

}  // namespace

Choice::Choice(const Settings& settings)
    : primary_(settings.primary),
      up_delay_(settings.up_delay),
      interval_(settings.interval),
      missed_max_(settings.missed_max),
      may_be_separate_(settings.may_be_separate),
      active_(settings.primary.value_or(0)) {}

void Choice::follow_links(Time now, std::array<bool, kMembers> links) {
    if (links[0] != sides_[0].has_link || links[1] != sides_[1].has_link) {
        start_over(links);
    }
    for (Member member = 0; member < kMembers; ++member) {
        Side& side = sides_[member];
        const bool is_good = side.has_link && (side.path == Path::up || interval_.ns() == 0 || is_forced(member));
        side.good_since = is_good ? earlier(side.good_since, now) : Time::never();
    }
    const Member backup = other(active_);
    const protocol::Duration delay = protocol::mutated("bond_returns_at_once") ? protocol::Duration() : up_delay_;
    if (!links[active_] && links[backup]) {
        switch_to(backup, Cause::link);
    } else if (is_forced(backup) && now >= sides_[backup].good_since + delay) {
        set_paths(Path::unknown, Path::unknown);
        switch_to(backup, Cause::order);
    } else if (preferred() == backup && !misses_beacons() && now >= sides_[backup].good_since + delay) {
        switch_to(backup, Cause::preference);
    }
    check_invariants();
}

void Choice::start_over(std::array<bool, kMembers> links) {
    sides_ = {Side{.has_link = links[0]}, Side{.has_link = links[1]}};
    is_in_round_ = false;
    round_at_ = survey_at_ = Time();
    is_surveying_ = false;
    forget_questions();
}

std::optional<Choice::Question> Choice::begin_round(Time now, std::array<bool, kMembers> is_overrun) {
    if (std::exchange(is_in_round_, true)) {
        end_round(protocol::mutated("bond_overrun_is_death") ? std::array{false, false} : is_overrun);
    }
    ++rounds_;
    if (is_spared(other(active_))) {
        round_at_ = now + interval_ * (are_apart() ? kSlowRound : 1);
        return std::nullopt;
    }
    is_surveying_ = is_survey_due(now);
    if (is_surveying_) {
        round_at_ = now + interval_;
        return std::nullopt;
    }
    // Without a backup, there is no hurry to find out that the active member has failed too.
    const bool rests = path(other(active_)) == Path::down && !awaits_answer_ && rounds_ % 2 == 0;
    const std::optional<Question> question = misses_beacons() && !rests ? std::optional(next_question()) : std::nullopt;
    const Path backup = path(other(active_));
    round_at_ = now + interval_ * (backup == Path::down || backup == Path::suspect ? kSlowRound : 1);
    return question;
}

void Choice::end_round(std::array<bool, kMembers> is_overrun) {
    if (sides_[0].has_heard && sides_[1].has_heard) {
        set_paths(Path::up, Path::up);
    }
    for (Member member = 0; member < kMembers; ++member) {
        Side& side = sides_[member];
        side.missed = std::exchange(side.has_heard, false) ? 0 : side.missed + (is_overrun[member] ? 0 : 1);
    }
    if (!misses_beacons()) {
        forget_questions();
        survey_at_ = Time();
    } else if (awaits_answer_ && !is_overrun[active_]) {
        ++unanswered_;
    }
}

Choice::Question Choice::next_question() {
    awaits_answer_ = true;
    const Member backup = other(active_);
    const bool is_backup_dead = path(backup) == Path::down;
    if (are_apart() && unanswered_ >= missed_max_ + (is_backup_dead ? kRoundsBeforeDeadBackup : kTrialRounds)) {
        if (protocol::mutated("bond_silence_switches")) {
            switch_to(backup, Cause::path);
        }
        set_paths(Path::suspect, Path::suspect);
    }
    const bool tries_backup = are_apart() && !is_backup_dead && !is_forced(active_) && unanswered_ >= missed_max_ &&
                              (path(backup) != Path::suspect || unanswered_ % kBackupShare == 0);
    const bool is_wide = tries_backup ? !has_tried_backup_ || path(backup) == Path::suspect : unanswered_ == 1;
    has_tried_backup_ = has_tried_backup_ || tries_backup;
    return {.through = tries_backup ? backup : active_, .is_repeated = unanswered_ != 0, .is_wide = is_wide};
}

/// If beacons pass in one direction, the members are on one network, and the backup has no neighbours of its own.
bool Choice::is_survey_due(Time now) const {
    return now >= survey_at_ && std::min(sides_[0].missed, sides_[1].missed) > missed_max_ &&
           path(other(active_)) == Path::down && !awaits_answer_ && !is_forced(active_) &&
           !protocol::mutated("bond_one_answer_decides");
}

void Choice::end_survey(Time now, Member winner) {
    switch_to(winner, Cause::reach);
    set_paths(Path::up, Path::down);
    is_surveying_ = false;
    survey_at_ = now + interval_ * kSurveyPause;
}

void Choice::on_beacon(Member at) {
    sides_[at].has_heard = true;
    note_one_network();
}

void Choice::on_request(Member at) {
    if (at == kSecondMember && !protocol::mutated("bond_ignores_request")) {
        note_one_network();
    }
}

void Choice::note_one_network() {
    if (std::exchange(may_be_separate_, false)) {
        start_over({sides_[0].has_link, sides_[1].has_link});
    }
}

bool Choice::is_spared(Member member) const {
    return may_be_separate_ && member == kSecondMember && member != active_ &&
           !protocol::mutated("bond_asks_other_network");
}

bool Choice::seems_separate() const { return may_be_separate_ && rounds_ > kRoundsBeforeSeparate; }

void Choice::on_answer(Member at) {
    if ((at != active_ && !has_tried_backup_) || is_spared(other(active_))) {
        return;
    }
    if (at != active_ && path(at) == Path::suspect && !protocol::mutated("bond_first_answer_wins")) {
        // The neighbour may just have come back, so the active member gets its chance first.
        set_paths(Path::unknown, Path::unknown);
    } else if (are_apart()) {
        switch_to(at, Cause::path);
        set_paths(Path::up, Path::down);
    }
    forget_questions();
}

bool Choice::order(Member member) {
    if (!sides_[member].has_link || path(member) == Path::down) {
        return false;
    }
    ordered_ = member;
    is_order_forced_ = false;
    switch_to(member, Cause::order);
    return true;
}

bool Choice::force(Member member) {
    if (!sides_[member].has_link) {
        return false;
    }
    if (path(member) == Path::down) {
        set_paths(Path::unknown, Path::unknown);
    }
    ordered_ = member;
    is_order_forced_ = !protocol::mutated("bond_overrules_operator");
    is_surveying_ = false;
    switch_to(member, Cause::order);
    forget_questions();
    return true;
}

void Choice::end_order() {
    ordered_.reset();
    is_order_forced_ = false;
}

std::uint64_t Choice::missed() const {
    return protocol::mutated("bond_only_listens") ? sides_[active_].missed
                                                  : std::max(sides_[0].missed, sides_[1].missed);
}

bool Choice::are_apart() const { return missed() > missed_max_; }

void Choice::set_paths(Path of_active, Path of_backup) {
    sides_[active_].path = of_active;
    sides_[other(active_)].path = of_backup;
}

void Choice::switch_to(Member member, Cause cause) {
    if (std::exchange(active_, member) != member) {
        cause_ = cause;
        is_surveying_ = false;
        survey_at_ = Time();
        forget_questions();
    }
}

void Choice::forget_questions() {
    unanswered_ = 0;
    awaits_answer_ = has_tried_backup_ = false;
}

void Choice::check_invariants() const {
    BOWLINE_DCHECK(sides_[active_].has_link || !sides_[other(active_)].has_link);
    BOWLINE_DCHECK(path(active_) != Path::down);
    BOWLINE_DCHECK((path(0) == Path::suspect) == (path(1) == Path::suspect));
    BOWLINE_DCHECK(probes() || (path(0) == Path::unknown && path(1) == Path::unknown));
}

}  // namespace bowline::dataplane::bond
