#pragma once

#include <string>

#include "topics/replicas/fitness/fitness.hpp"

namespace bowline::topics::replicas {

/// Decides when a replica asks for a record in which it leads: to create the topic, or to take over (R35). In a
/// group, every topic has to allow that (R45).
class Candidate {
public:
    Candidate(const LocalReplica& self, const ReplicaSet& set, RecordKeeper& keeper, const Fitness& fitness)
        : self_(self), set_(set), keeper_(keeper), fitness_(fitness) {}
    void join(Candidate& other) { group_.add(other); }

    void serve(Time leader_heard_at);
    /// Whether the leader wants it to take over now.
    void set_asked(bool is_asked) { is_asked_ = is_asked; }
    void on_new_epoch() {
        is_asked_ = false;
        outranked_since_ = Time::never();
    }

    void check_invariants() const { BOWLINE_CHECK(outranked_since_ == Time::never() || keeper_.record()); }

private:
    /// Whether it has all committed messages, as far as the record and the others tell.
    [[nodiscard]] bool is_eligible(const Record& record) const;
    /// When it is this replica's turn to claim, if the leader's time has run out at `due`.
    [[nodiscard]] Time find_turn(const Record& record, Time due);
    /// Whether it is more likely that this replica is cut off, than that the leader is dead (R40).
    [[nodiscard]] bool seems_cut_off() const;
    void try_claim(const Record& record);
    /// Adds those of `record`'s in-sync set that are available to `wanted`'s, and others until it is large enough.
    void keep_members(const Record& record, Record& wanted) const;
    /// Whether all replicas are here, lack the record, and have no log that is further than this one's.
    [[nodiscard]] bool may_create() const;
    [[nodiscard]] bool has_log_of(const std::string& other) const;
    [[nodiscard]] bool are_logs_new() const;
    [[nodiscard]] bool are_logs_whole() const;
    void try_create();

    const LocalReplica& self_;
    const ReplicaSet& set_;
    RecordKeeper& keeper_;
    const Fitness& fitness_;
    GroupParts<Candidate> group_{*this};
    Time leader_heard_at_;
    Time outranked_since_ = Time::never();  ///< by an in-sync replica, while it would otherwise take over
    bool is_asked_ = false;
};

}  // namespace bowline::topics::replicas
