#include "topics/replicas/leader/hand_over.hpp"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

namespace bowline::topics::replicas {

const Other* HandOver::best_successor(std::uint64_t flags) const {
    const auto merit_of = [](const Other& it) {
        return std::pair(!it.status->has(Status::kIsLowPriority), it.status->log_end);
    };
    const Other* best = nullptr;
    for (const Member& member : keeper_.record()->in_sync) {
        const Other* const other = set_.present(member);
        if (other != nullptr && set_.is_available(*other) && other->status->log_end > self_.commit() &&
            (flags == 0 || other->status->has(flags)) && (best == nullptr || merit_of(*other) > merit_of(*best))) {
            best = other;
        }
    }
    return best;
}

void HandOver::begin_leading(Time now) {
    reached_at_ = advanced_at_ = now;
    stored_ = 0;
    damages_ = repair_.damages();
}

void HandOver::ask(const Other& successor, const char* why) {
    successor_ = successor.name;
    asked_until_ = self_.now() + self_.patience();
    self_.inform(fmt::format("this node asks '{}' to take over, because {}", successor.name, why));
}

void HandOver::serve(std::uint64_t reached_by) {
    const Time now = self_.now();
    const ReplicaLog& log = self_.log();
    if (self_.is_leading_log() && (std::exchange(stored_, log.stored()) != stored_ || stored_ + 1 == log.next())) {
        advanced_at_ = now;
    }
    const std::uint64_t lacking = (Status::kHasSubmitters | Status::kHasGateways) & ~reached_by;
    const Other* const reachable = lacking != 0 ? best_successor(lacking) : nullptr;
    if (reachable == nullptr || protocol::mutated("r40_unreachable_stays")) {
        reached_at_ = now;
    }
    const Other* const best = best_successor();
    if (asked_until_ <= now) {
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
    } else if (log.has_failed() || now >= advanced_at_ + std::max(self_.patience(), Duration::s(1))) {
        ask(*best, "its disk takes no messages");
    } else if (now >= reached_at_ + self_.patience()) {
        ask(*reachable, "no submitter reaches this node");
    } else if (set_.is_low_priority() && !best->status->has(Status::kIsLowPriority) &&
               best->status->epoch == self_.epoch() && best->status->has(Status::kIsInEpoch) && is_reached_too(*best) &&
               !protocol::mutated("r45_low_stays")) {
        ask(*best, "its own priority is low");
    }
}

}  // namespace bowline::topics::replicas
