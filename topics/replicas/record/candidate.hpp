#pragma once

#include "topics/replicas/record/record_keeper.hpp"

namespace bowline::topics::replicas {

/// Decides when a replica asks for a record in which it leads: to create the topic, or to take over (R35).
class Candidate {
public:
    Candidate(const LocalReplica& self, const ReplicaSet& set, RecordKeeper& keeper)
        : self_(self), set_(set), keeper_(keeper) {}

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
    void try_claim(const Record& record, Time due);
    void try_create();

    const LocalReplica& self_;
    const ReplicaSet& set_;
    RecordKeeper& keeper_;
    Time outranked_since_ = Time::never();  ///< by an in-sync replica, while it would otherwise take over
    bool is_asked_ = false;
};

}  // namespace bowline::topics::replicas
