#pragma once

#include <cstdint>
#include <map>

#include "topics/replicas/follower/follower_frames.hpp"
#include "topics/replicas/leader/hand_over.hpp"
#include "topics/replicas/leader/submissions.hpp"

namespace bowline::topics::replicas {

/// A replica's time as the leader: it begins the epoch, sends its log to the followers, and sequences the parts beside
/// it.
class Leader {
public:
    Leader(LocalReplica& self, ReplicaSet& set, RecordKeeper& keeper, const Repair& repair, Fitness& fitness,
           Submissions::FindSubmitter own)
        : self_(self),
          set_(set),
          keeper_(keeper),
          timer_(self, set, keeper, fitness),
          in_sync_(self, set, keeper, fitness, timer_),
          commit_(self, set, keeper, in_sync_),
          submissions_(self, set, commit_, std::move(own)),
          hand_over_(self, set, keeper, repair, fitness) {}
    void join(Leader& other) {
        group_.add(other);
        in_sync_.join(other.in_sync_);
    }

    [[nodiscard]] std::uint64_t round() const { return commit_.round(); }
    /// Whether it leads, and can commit.
    [[nodiscard]] bool is_at_work() const {
        return self_.is_leading_log() && !commit_.is_stalled(self_.failover_after());
    }
    /// In any topic of its group.
    [[nodiscard]] bool has_gateways() const {
        return group_.any([](const Leader& it) { return it.submissions_.has_gateways(); });
    }
    [[nodiscard]] InSyncSet& in_sync() { return in_sync_; }
    [[nodiscard]] const InSyncSet& in_sync() const { return in_sync_; }
    [[nodiscard]] Submissions& submissions() { return submissions_; }
    [[nodiscard]] const Submissions& submissions() const { return submissions_; }
    [[nodiscard]] HandOver& hand_over() { return hand_over_; }
    [[nodiscard]] const HandOver& hand_over() const { return hand_over_; }

    /// This process has won the present epoch.
    void begin(Time now);
    /// Only while it leads. While messages are being committed without delay, it reviews the in-sync set and whether to
    /// hand over only at a heartbeat, or after review_soon().
    void serve(bool is_heartbeat);
    /// Whether it only has to order, to commit and to tell the submitters. The next three need that.
    [[nodiscard]] bool is_steady() const {
        return self_.is_leading_log() && commit_.is_steady() && is_announced_ && hand_over_.successor().empty();
    }
    [[nodiscard]] const Other* awaited(PeerIndex peer) const { return commit_.awaited(peer); }
    /// Another topic of its group may have asked for a follower to join since the last serve().
    [[nodiscard]] bool may_advance(Time now) const { return now < review_at_ && commit_.is_steady(); }
    /// The part of serve() that new messages and acknowledgements need. Returns whether it has committed more.
    bool advance();
    /// For checks.
    [[nodiscard]] bool awaits_in_sync_set() const { return commit_.is_up_to_date(); }
    /// Something has happened besides submissions and their acknowledgements.
    void review_soon() { review_at_ = Time(); }
    /// Whether a follower can take over, or is joining so that it can.
    [[nodiscard]] bool has_successor() const {
        return hand_over_.best_successor() != nullptr || (!in_sync_.is_settled() && keeper_.error().empty());
    }
    /// This process has stood still for so long.
    void excuse(Duration pause) {
        timer_.excuse(pause);
        in_sync_.excuse(pause);
        hand_over_.excuse(pause);
    }
    /// Does nothing unless it leads.
    void step_down();
    /// A follower's request. False if it is malformed.
    bool on_follow(PeerIndex peer, const FollowFrame& frame);
    /// That replica gets no more messages, and commits do not wait for it to join. With `bars`, that holds at once.
    void drop(const Other& other, bool bars = false);
    /// Call before the replica set hears of it.
    void on_new_stream(PeerIndex peer);

    void check_invariants() const;

private:
    /// A follower's, in the stage.
    struct Cursor {
        protocol::topics::TopicId log = 0;
        std::uint64_t serial = 0;  ///< of its request
    };

    void begin_epoch();
    /// Commits that stand still get a review soon.
    void plan_review(bool from_now);
    void stop_serving(PeerIndex peer);

    LocalReplica& self_;
    const ReplicaSet& set_;
    const RecordKeeper& keeper_;
    Context& node_ = self_.node();
    ReplicaLog& log_ = self_.log();
    CommitTimer timer_;
    InSyncSet in_sync_;
    Commit commit_;
    Submissions submissions_;
    HandOver hand_over_;
    GroupParts<Leader> group_{*this};
    std::map<PeerIndex, Cursor> cursors_;
    Time review_at_;             ///< never while all is committed
    bool is_announced_ = false;  ///< to the application
};

}  // namespace bowline::topics::replicas
