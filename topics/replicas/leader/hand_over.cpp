#include "topics/replicas/leader/hand_over.hpp"

#include <algorithm>
#include <tuple>
#include <utility>

#include <fmt/format.h>

namespace bowline::topics::replicas {

const Other* HandOver::best_successor(std::uint64_t flags) const {
    const auto merit_of = [](const Other& it) {
        return std::tuple(!it.status->has(Status::kIsUnfit), !it.status->has(Status::kIsLowPriority),
                          it.status->log_end);
    };
    // A leader that cannot read a follower's frames goes by its last status.
    const auto is_there = [this](const Other& it) {
        return set_.is_available(it) ||
               (it.status && it.is_permitted && self_.node().common->contacts.is_blocked(self_.now(), *it.peer));
    };
    const Other* best = nullptr;
    for (const Member& member : keeper_.record()->in_sync) {
        const Other* const other = set_.named(member.name);
        if (other != nullptr && is_there(*other) && other->status->copy == member.copy &&
            other->status->log_end > self_.commit() && !other->status->has(Status::kCannotStore) &&
            (flags == 0 || other->status->has(flags)) && (best == nullptr || merit_of(*other) > merit_of(*best))) {
            best = other;
        }
    }
    return best;
}

void HandOver::begin_leading(Time now) {
    reached_at_ = fittest_at_ = now;
    damages_ = repair_.damages();
}

void HandOver::ask(const Other& successor, const char* why) {
    successor_ = successor.name;
    asked_until_ = self_.now() + self_.patience();
    self_.inform(fmt::format("this node asks '{}' to take over, because {}", successor.name, why));
}

/// Replicas learn of the store's failure and of its return at different times, so a difference must last for long.
Duration HandOver::patience_with_defect(bool needs_swap) const {
    switch (fitness_.defect()) {
        case Defect::no_store:
            return needs_swap ? self_.patience() : std::max(self_.patience(), Duration::s(5));
        case Defect::slow_reader:
            return self_.patience();
        case Defect::slow:
        case Defect::bad_link:
        case Defect::dead_disk:
            return {};  // these have lasted already
        default:
            return self_.failover_after();
    }
}

void HandOver::serve(std::uint64_t reached_by, bool needs_swap) {
    const Time now = self_.now();
    const std::uint64_t lacking = (Status::kHasSubmitters | Status::kHasGateways) & ~reached_by;
    const Other* const reachable = lacking != 0 ? best_successor(lacking) : nullptr;
    if (reachable == nullptr || protocol::mutated("r40_unreachable_stays")) {
        reached_at_ = now;
    }
    const Other* const best = best_successor();
    const bool is_best_fit = best != nullptr && !best->status->has(Status::kIsUnfit);
    const bool cannot_store = fitness_.defect() >= Defect::no_room;  // any successor is better
    const bool has_fitter =
        (best != nullptr && cannot_store) ||
        (fitness_.defect() != Defect::none && (is_best_fit || protocol::mutated("r53_unfit_succeeds")));
    fittest_at_ = has_fitter ? fittest_at_ : now;
    // On a bad link, followers lag in turn. One that has left the in-sync set since it was asked cannot claim the lead.
    const bool has_left = has_fitter && std::ranges::count(keeper_.record()->in_sync, successor_, &Member::name) == 0 &&
                          !protocol::mutated("r53_awaits_evicted");
    if (asked_until_ <= now || has_left) {
        successor_.clear();
    }
    if (best == nullptr || !successor_.empty()) {
        return;
    }
    const auto objects = [this](const Other& other) {
        return set_.says(other, Status::kExcludes) && set_.is_available(other) && other.is_in_sync(*keeper_.record());
    };
    const auto is_reached_too = [&](const Other& other) {
        const std::uint64_t untold = self_.node().knows_cause_epochs(*other.peer) ? 0 : Status::kHasGateways;
        return (reached_by & ~(other.status->flags | untold)) == 0;
    };
    if (self_.is_stopping()) {
        ask(*best, "it is stopping");
    } else if (const Other* const objector = set_.find(objects)) {
        ask(*objector, "the rules of that node do not let this one publish the topic");
    } else if (std::exchange(damages_, repair_.damages()) != repair_.damages() ||
               (!best->status->has(Status::kRepairs) && repair_.is_waiting())) {  // 0.4.0 can only take over
        ask(*best, "its journal is damaged");
    } else if (self_.log().has_failed() || (has_fitter && now >= fittest_at_ + patience_with_defect(needs_swap))) {
        ask(*best, reason_of(self_.log().has_failed() ? Defect::dead_disk : fitness_.defect()));
    } else if (now >= reached_at_ + self_.patience()) {
        ask(*reachable, "no submitter reaches this node");
    } else if (set_.is_low_priority() && is_best_fit && !best->status->has(Status::kIsLowPriority) &&
               best->status->epoch == self_.epoch() && best->status->has(Status::kIsInEpoch) && is_reached_too(*best) &&
               !protocol::mutated("r45_low_stays")) {
        ask(*best, "its own priority is low");
    }
}

}  // namespace bowline::topics::replicas
