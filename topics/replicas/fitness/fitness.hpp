#pragma once

#include <cstdint>

#include "topics/replicas/fitness/backoff.hpp"
#include "topics/replicas/fitness/link_watch.hpp"
#include "topics/replicas/record/record_keeper.hpp"

namespace bowline::topics::replicas {

/// What keeps a replica from leading well, from the least to the worst.
enum class Defect : std::uint8_t {
    none,
    // With these, it may still claim and evict, since all replicas may have them at once.
    no_store,     ///< the record store does not answer it
    slow_reader,  ///< a submitter's frames wait behind its application's unread messages
    slow,         ///< commits have lately waited long for it as the leader
    bad_link,     ///< see LinkWatch
    // With these, it does neither.
    alone,     ///< it exchanges packets with no other machine
    unread,    ///< another replica's frames wait behind its application's unread messages
    no_room,   ///< its disk refuses what it writes
    dead_disk  ///< its journal has failed, or has long stored nothing
};

/// For "because ...", in the diagnostic log.
[[nodiscard]] const char* reason_of(Defect defect);

/// Decides whether this replica is fit to lead (R53). The topics of a group have the worst defect of any.
class Fitness {
public:
    Fitness(const LocalReplica& self, const ReplicaSet& set, const RecordKeeper& keeper)
        : self_(self), set_(set), keeper_(keeper) {}
    void join(Fitness& other) { group_.add(other); }

    /// As of the last serve().
    [[nodiscard]] Defect defect() const;
    /// Whether it may claim the lead, and evict followers.
    [[nodiscard]] bool may_act() const { return defect() < Defect::alone; }

    /// `leader_heard_at`: see Follower.
    void serve(Time leader_heard_at, bool is_heartbeat);
    /// Call after the statuses have been sent.
    void watch_link(bool is_heartbeat);
    /// For a leader: a commit has waited too long, and no follower is to blame.
    void on_slow_commit();
    void excuse(Duration pause) {
        self_.excuse(stored_at_, pause);
        self_.excuse(slow_at_, pause);
    }

private:
    [[nodiscard]] Defect find_defect() const;
    void watch_disk();
    /// A full disk goes unnoticed while the topic is quiet, so a follower tries it before it may have to claim.
    void try_disk(bool may_claim_soon);
    [[nodiscard]] bool is_alone(bool is_heartbeat) const;

    const LocalReplica& self_;
    const ReplicaSet& set_;
    const RecordKeeper& keeper_;
    GroupParts<Fitness> group_{*this};
    LinkWatch link_{self_, set_};
    Defect defect_ = Defect::none;
    bool is_alone_ = false;
    std::uint64_t stored_ = 0;
    Time stored_at_ = self_.now();  ///< when its disk last had everything, or stored more
    FileJob<void> trial_;
    Time next_trial_at_;
    bool has_trial_failed_ = false;
    Time slow_at_;      ///< of the last on_slow_commit()
    Backoff slowness_;  ///< keeps the lead from coming back
};

}  // namespace bowline::topics::replicas
