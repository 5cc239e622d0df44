#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "topics/replicas/fitness/fitness.hpp"
#include "topics/replicas/follower/follower.hpp"
#include "topics/replicas/record/record_keeper.hpp"
#include "topics/replicas/repair/repair.hpp"
#include "topics/replicas/snapshots/snapshots.hpp"

namespace bowline::topics::replicas {

/// Tells an operator what is wrong with a replica, and what to do. It advises a step that can lose messages only if it
/// hears every replica that could make the step unnecessary, and the record store has confirmed the trouble.
class Trouble {
public:
    Trouble(const LocalReplica& self, const ReplicaSet& set, const RecordKeeper& keeper, const Follower& follower,
            const Repair& repair, const Snapshots& snapshots, const Fitness& fitness)
        : self_(self),
          set_(set),
          keeper_(keeper),
          follower_(follower),
          repair_(repair),
          snapshots_(snapshots),
          fitness_(fitness) {}

    /// Empty if there is none.
    [[nodiscard]] std::string present() const;
    /// Why forcing this replica would lose the program's state; empty if it would not, and nothing if it is about to
    /// get a snapshot.
    [[nodiscard]] std::optional<std::string> with_forcing() const;
    /// What has lasted, and has been logged.
    [[nodiscard]] const std::string& reported() const { return reported_; }

    /// Call at each heartbeat.
    void report();
    void on_cured() {
        reported_.clear();
        since_ = self_.now();
    }

    void check_invariants() const { BOWLINE_CHECK(reported_.empty() || !last_.text.empty()); }

private:
    [[nodiscard]] std::string without_record() const;
    [[nodiscard]] std::string with_others() const;
    [[nodiscard]] std::string as_observer() const;
    [[nodiscard]] std::string with_retention() const;
    [[nodiscard]] std::string with_leading() const;
    /// For a replica that neither leads nor hears a leader.
    [[nodiscard]] std::string without_leader() const;
    /// `lost`: what is wrong with the record, which that replica does not lack.
    [[nodiscard]] std::string with_record_of(const Other& other, const std::string& lost) const;
    [[nodiscard]] std::string advice_to_force() const;

    const LocalReplica& self_;
    const ReplicaSet& set_;
    const RecordKeeper& keeper_;
    const Follower& follower_;
    const Repair& repair_;
    const Snapshots& snapshots_;
    const Fitness& fitness_;
    /// The trouble at the last heartbeat, and when it began to be exactly that.
    struct {
        std::string text;
        Time since;
        std::uint64_t answers = 0;  ///< see RecordKeeper::answers()
    } last_;
    Time since_;
    std::string reported_;
};

}  // namespace bowline::topics::replicas
