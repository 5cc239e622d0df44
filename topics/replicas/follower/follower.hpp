#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <utility>

#include "topics/replicas/follower/follower_frames.hpp"
#include "topics/replicas/replica_set.hpp"

namespace bowline::topics::replicas {

/// Makes a replica's log agree with the leader's, and keeps it so (R36).
class Follower {
public:
    /// See StartingPoints::needs_whole_log().
    using NeedsWholeLog = std::function<std::optional<bool>(const Other& leader, std::uint64_t agreed)>;

    Follower(LocalReplica& self, const ReplicaSet& set, NeedsWholeLog needs_whole_log = {})
        : self_(self), set_(set), needs_whole_log_(std::move(needs_whole_log)) {}

    /// The one that it follows.
    [[nodiscard]] std::optional<PeerIndex> leader() const {
        return following_ ? std::optional(following_->leader) : std::nullopt;
    }
    [[nodiscard]] Time leader_heard_at() const { return heard_at_; }
    [[nodiscard]] bool hears_leader() const { return following_ && self_.now() < heard_at_ + self_.failover_after(); }
    /// Only then does it acknowledge: its files have the leader's epoch, and all that came before.
    [[nodiscard]] bool is_following_log() const {
        return following_ && following_->phase >= Phase::idle && following_->goal == 0 && self_.is_log_in_epoch();
    }
    /// Whether the leader lacks committed messages.
    [[nodiscard]] bool refuses_leader() const { return following_ && following_->is_refused; }
    /// Whether it takes the records of that topic of the peer.
    [[nodiscard]] bool reads(PeerIndex peer, protocol::topics::TopicId log) const {
        return following_ && following_->phase == Phase::reading && following_->leader == peer &&
               following_->log == log;
    }

    /// That peer has said that it leads the present epoch.
    void on_leader(Time now, PeerIndex peer);
    /// The leader has `failover_after` from now. That also goes for a new epoch's.
    void on_heard(Time now) { heard_at_ = now; }
    void excuse(Duration pause) { self_.excuse(heard_at_, pause); }
    /// Follows nobody, and tells the leader.
    void stop();
    /// Follows nobody if that is the leader, which is not told.
    void forget(std::optional<PeerIndex> peer) {
        if (leader() == peer) {
            following_.reset();
        }
    }

    /// These four need a leader. The last three take its frames, and return false for a malformed one.
    void serve();
    bool on_frame(const ReplicaStartFrame& frame);
    bool on_frame(const ReplicaStateFrame& frame);
    bool on_records(const Frame& frame);
    /// Whether it only has to append, to acknowledge and to show what is committed.
    [[nodiscard]] bool is_steady() const;
    /// That part of serve().
    void advance(const Status& leader);

    void check_invariants() const;

private:
    enum class Phase : std::uint8_t { new_leader, asking, matching, idle, opening, reading };
    struct Following {
        PeerIndex leader = 0;
        Phase phase = Phase::new_leader;
        std::uint64_t serial = 0;
        Time answer_by = {};     ///< or it asks again
        Duration patience = {};  ///< for that
        Pieces state = {};
        std::uint64_t gap_end = 0;  ///< not 0: the leader lacks the messages from the log's end up to there
        Epochs epochs = {};
        std::optional<Summary> summary = {};
        std::uint64_t goal = 0;  ///< not 0: the log has to go on there
        std::uint64_t epoch_end = 0;
        protocol::topics::TopicId log = 0;
        bool has_cursor = false;
        bool is_refused = false;
    };

    void ask_leader(std::uint64_t first);
    bool match_leader();
    bool append_in_pieces(bool is_sound);
    /// Takes the leader's commit mark, and returns how far to show messages.
    std::uint64_t take_mark(const Status& leader);

    LocalReplica& self_;
    const ReplicaSet& set_;
    const NeedsWholeLog needs_whole_log_;
    Context& node_ = self_.node();
    ReplicaLog& log_ = self_.log();
    std::optional<Following> following_;
    RecordReader from_leader_{node_.memory};
    /// Of a record.
    const std::size_t size_max_ =
        self_.settings().history_bytes / dataplane::topics::kSegments - protocol::topics::RecordWord::kBytes;
    Time heard_at_ = self_.now();
};

}  // namespace bowline::topics::replicas
