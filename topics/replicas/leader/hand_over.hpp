#pragma once

#include <cstdint>
#include <string>

#include "topics/replicas/fitness/fitness.hpp"
#include "topics/replicas/repair/repair.hpp"

namespace bowline::topics::replicas {

/// Decides when a leader asks another replica to take over (R40, R53).
class HandOver {
public:
    HandOver(const LocalReplica& self, const ReplicaSet& set, const RecordKeeper& keeper, const Repair& repair,
             const Fitness& fitness)
        : self_(self), set_(set), keeper_(keeper), repair_(repair), fitness_(fitness) {}

    /// The one that is being asked, or an empty string.
    [[nodiscard]] const std::string& successor() const { return successor_; }
    /// `flags`: not 0 if its status must have one of those.
    [[nodiscard]] const Other* best_successor(std::uint64_t flags = 0) const;

    void begin_leading(Time now);
    void end_leading() { successor_.clear(); }
    /// `reached_by`: Status::kHasSubmitters and kHasGateways, as far as they hold for this node.
    /// `needs_swap`: commits wait for a member that has failed or lags.
    void serve(std::uint64_t reached_by, bool needs_swap);
    void ask(const Other& successor, const char* why);
    void excuse(Duration pause) {
        self_.excuse(reached_at_, pause);
        self_.excuse(fittest_at_, pause);
    }

    void check_invariants() const {
        BOWLINE_CHECK(successor_.empty() || (self_.leads() && successor_ != self_.name()));
    }

private:
    /// For how long a fit follower must have been there, while this replica has its defect.
    [[nodiscard]] Duration patience_with_defect(bool needs_swap) const;

    const LocalReplica& self_;
    const ReplicaSet& set_;
    const RecordKeeper& keeper_;
    const Repair& repair_;
    const Fitness& fitness_;
    std::string successor_;
    Time asked_until_;
    Time reached_at_;            ///< when it last had a submitter, or no follower had
    Time fittest_at_;            ///< when it was last fit, or no follower was
    std::uint64_t damages_ = 0;  ///< that had been found when it took over
};

}  // namespace bowline::topics::replicas
