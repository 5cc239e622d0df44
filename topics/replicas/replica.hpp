#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "topics/replicas/operate/commands.hpp"
#include "topics/replicas/operate/shared_figures.hpp"
#include "topics/replicas/record/candidate.hpp"

namespace bowline::topics::replicas {

/// This node's replica of one topic. It sequences its parts, each of which uses only earlier ones. Frames only change
/// their state, and serve() acts on that. Time decides when it tries something; the record and the epochs decide what
/// is safe.
///
/// While it is *steady*, a message needs none of that. The leader appends it (Submissions::on_records()), a follower
/// appends it (Follower::on_records()), and the leader counts the acknowledgement (take_numbers()). After each of
/// those, advance() moves the numbers on and sends them.
class Replica {
public:
    /// Under the figures' lock.
    Replica(Context& node, ReplicaSettings settings, journaling::Journal& journal, OpenedCopy opened,
            Submissions::FindSubmitter own, Time now)
        : self_(node, std::move(settings), journal, std::move(opened), now),
          leader_(self_, set_, keeper_, repair_, fitness_, std::move(own)) {
        shared_figures_.update([this](ReplicaFigures& figures) { describe(figures); });
        shared_figures_.set_numbers(log_.last(), commit());
    }

    /// Makes that replica's topic one of this one's group.
    void join(Replica& other);

    [[nodiscard]] const std::string& topic() const { return self_.settings().topic; }
    [[nodiscard]] std::uint64_t key() const { return self_.key(); }
    [[nodiscard]] const Group& group() const { return self_.settings().group; }
    [[nodiscard]] const std::string& record_name() const { return self_.record_name(); }
    [[nodiscard]] const Member& member() const { return self_.member(); }
    [[nodiscard]] Snapshots& snapshots() { return snapshots_; }
    [[nodiscard]] const Snapshots& snapshots() const { return snapshots_; }
    [[nodiscard]] const LocalReplica& local() const { return self_; }
    [[nodiscard]] const ReplicaLog& log() const { return log_; }
    [[nodiscard]] const std::vector<std::string>& names() const { return set_.names(); }
    [[nodiscard]] bool leads() const { return self_.leads(); }
    [[nodiscard]] std::uint64_t epoch() const { return self_.epoch(); }
    [[nodiscard]] std::uint64_t commit() const { return self_.commit(); }
    /// Any thread, under the figures' lock.
    [[nodiscard]] ReplicaFigures figures() const { return shared_figures_.copy(); }

    void serve(Time now);
    /// The part of serve() that follows from new numbers alone. It needs a unit that is not due. False
    /// unless the replica is steady.
    [[nodiscard]] bool advance(Time polled);
    /// on_status() for a status that has only new numbers, and that a steady replica waits for. Otherwise it does
    /// nothing, and returns false.
    [[nodiscard]] bool take_numbers(Time polled, PeerIndex peer, const Frame& frame);
    void on_hello(PeerIndex peer) {
        set_.on_hello(peer);
        leader_.submissions().review();
    }
    void on_new_stream(PeerIndex peer);
    void on_liveness(PeerIndex peer) { leader_.submissions().on_liveness(peer); }
    /// The node has new rules. By its return, a replica that they exclude gets no later message (R29).
    void on_rules();

    /// FrameRouter chooses among these handlers. They return false for a frame that no replica or submitter sends.
    bool on_status(Time now, PeerIndex peer, const ReplicaStatusFrame& frame);
    bool on_follow(Time /*now*/, PeerIndex peer, const FollowFrame& frame) {
        return !admit(peer) || frame.epoch != epoch() || leader_.on_follow(peer, frame);
    }
    template <typename Typed>
    bool on_leader_frame(Time /*now*/, PeerIndex peer, const Typed& frame) {
        return !admit(peer) || frame.epoch != epoch() || follower_.leader() != peer || follower_.on_frame(frame);
    }
    template <typename Typed>
    bool on_submitter_frame(Time /*now*/, PeerIndex peer, const Typed& frame) {
        shared_figures_.mark_stale();
        return leader_.submissions().on_frame(peer, frame);
    }
    bool on_repair_request(Time /*now*/, PeerIndex peer, const RepairRequestFrame& frame) {
        return !admit(peer) || repair_server_.on_request(peer, frame);
    }
    bool on_repair(Time now, PeerIndex peer, const RepairFrame& frame) {
        return !admit(peer) || repair_.on_answer(now, peer, frame);
    }
    template <typename Typed>
    bool on_snapshot_frame(Time /*now*/, PeerIndex peer, const Typed& frame) {
        return !admit(peer) || snapshots_.on_frame(peer, frame);
    }
    /// `records` and `part` of a leader's or a submitter's log. It drops those of one that it no longer reads().
    bool on_data(PeerIndex peer, const Frame& frame);
    [[nodiscard]] bool reads(PeerIndex peer, TopicId log) {
        return follower_.reads(peer, log) || leader_.submissions().reads(peer, log);
    }

    void on_answer(Time now, const StoreAnswer& answer);
    /// Any thread. See Host::defers_work.
    void finish_deferred_work() {
        log_.finish_deferred_work();
        keeper_.finish_deferred_work();
    }
    void on_command(Time now, std::shared_ptr<Command> command) {
        if (command->kind == Command::Kind::repair) {
            snapshots_.check();
        }
        commands_.take(now, std::move(command));
    }

    void begin_stop();
    /// Whether it has handed over or cannot, and offers all that it knows to be committed.
    [[nodiscard]] bool is_drained() const;
    void end();

    void check_invariants() const;

private:
    /// As of the last serve(). Whatever changes more than numbers makes the unit due.
    enum class Course : std::uint8_t { changing, steady, has_told_of_stop };

    /// For a frame between replicas, other than a status. Returns whether the rules permit both to keep a copy.
    bool admit(PeerIndex peer);
    void enter_epoch(Time now, std::uint64_t epoch);
    void serve_repair();
    void serve_snapshots(bool is_heartbeat);
    [[nodiscard]] bool may_be_steady() const;
    void on_heartbeat();
    /// Whether a follower keeps its acknowledgements back, so that it does not join the in-sync set yet (R44).
    [[nodiscard]] bool awaits_snapshot() const;
    void send_statuses();
    void share_figures();
    void describe(ReplicaFigures& figures) const;
    /// Whether another replica knows that this one is stopping, and goes on.
    [[nodiscard]] bool has_heir() const;

    LocalReplica self_;
    ReplicaLog& log_ = self_.log();
    Repair repair_{self_.node(), self_.settings(), log_};
    RepairServer repair_server_{log_.files(), key(), std::min(self_.settings().history_bytes / 64U, 32'768U)};
    ReplicaSet set_{self_};
    RecordKeeper keeper_{self_, set_};
    Fitness fitness_{self_, set_, keeper_};
    Candidate candidate_{self_, set_, keeper_, fitness_};
    Snapshots snapshots_{self_, set_};
    Follower follower_{self_, set_, [this](const Other& leader, std::uint64_t agreed) {
                           return snapshots_.starting_points().needs_whole_log(leader, agreed, keeper_);
                       }};
    Leader leader_;
    Trouble trouble_{self_, set_, keeper_, follower_, repair_, snapshots_, fitness_};
    Commands commands_{self_, set_, keeper_, repair_, leader_, trouble_};
    SharedFigures shared_figures_;
    Time heartbeat_at_;
    std::uint64_t slow_flags_ =
        Status::kRepairs | snapshots_.flags();  ///< of its status, which change only at a heartbeat
    std::uint64_t leader_changes_ = 0;
    Course course_ = Course::changing;
};

}  // namespace bowline::topics::replicas
