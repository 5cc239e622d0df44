#include "dataplane/bond/survey.hpp"

#include <algorithm>
#include <tuple>

#include "protocol/mutant.hpp"

namespace bowline::dataplane::bond {

Survey::Survey(const std::vector<Target>& targets, Member active, std::uint32_t patience)
    : active_(active), patience_(patience) {
    for (const Target& target : targets) {
        entries_.push_back({target});
    }
}

std::vector<Survey::Question> Survey::begin_round() {
    std::vector<Question> questions;
    if (std::ranges::any_of(entries_, &Entry::is_awaited) && --rounds_left_ != 0) {
        return questions;
    }
    while (questions.empty() && step_ != Step::ended) {
        step_ = static_cast<Step>(static_cast<std::uint8_t>(step_) + 1);
        const Member through = member_of_step();
        for (Entry& entry : entries_) {
            entry.is_awaited = is_asked_in_step(entry);
            if (entry.is_awaited) {
                questions.push_back({through, entry.target});
                has_drawn_traffic_ = has_drawn_traffic_ || (through != active_ && entry.target.mac.is_multicast());
            }
        }
    }
    rounds_left_ = patience_;
    return questions;
}

Member Survey::member_of_step() const {
    return step_ == Step::silent_on_backup || step_ == Step::others_on_backup ? other(active_) : active_;
}

bool Survey::is_asked_in_step(const Entry& entry) const {
    const bool on_active = entry.has_answered[active_];
    const bool on_backup = entry.has_answered[other(active_)];
    switch (step_) {
        case Step::all_on_active:
            return true;
        case Step::silent_on_backup:  // a peer that has never been heard would need a broadcast, which moves everybody
            return !on_active && (!entry.target.mac.is_multicast() || entry.target.is_given);
        case Step::others_on_backup:
            return on_active && !on_backup && has_backup_found_any();
        case Step::again_on_active:  // it may only just have come back
            return !on_active && on_backup && !protocol::mutated("bond_asks_active_once");
        default:
            return false;
    }
}

bool Survey::has_backup_found_any() const {
    return std::ranges::any_of(entries_, [this](const Entry& entry) {
        return entry.has_answered[other(active_)] && !entry.has_answered[active_];
    });
}

void Survey::on_answer(Member at, protocol::wire::IpAddress from) {
    for (Entry& entry : entries_) {
        if (entry.target.ip == from) {
            entry.has_answered[at] = true;
            entry.is_awaited = entry.is_awaited && at != member_of_step();
            has_drawn_traffic_ = has_drawn_traffic_ || at != active_;
        }
    }
}

std::optional<Member> Survey::winner() const {
    // The given targets outrank the number of neighbours. But a member that reaches only those is of no use.
    const auto reach_of = [this](Member member) {
        int given = 0;
        int neighbours = 0;
        for (const Entry& entry : entries_) {
            given += entry.has_answered[member] && entry.target.is_given ? 1 : 0;
            neighbours += entry.has_answered[member] && entry.target.is_neighbour ? 1 : 0;
        }
        return std::tuple(neighbours != 0, given, neighbours);
    };
    if (step_ != Step::ended) {
        return std::nullopt;
    }
    return reach_of(other(active_)) > reach_of(active_) ? other(active_) : active_;
}

}  // namespace bowline::dataplane::bond
