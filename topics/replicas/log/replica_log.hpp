#pragma once

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>

#include "topics/replicas/log/shown_topic.hpp"

namespace bowline::topics::replicas {

/// How ReplicaLog::trouble() begins after a check has failed.
inline constexpr const char* kFailedCheck = "it has stopped itself, because";

/// A replica's messages. All of them go to a private topic, the *stage*, which the journal writes and followers read.
/// The committed ones are copied from there to the *shown* topic, which subscribers read.
///
/// A topic log only grows. So at each change of the epoch the stage is closed, the journal's thread begins that epoch
/// in the files, and a new stage starts where they then end. Cursors read what is older from the files.
class ReplicaLog {
public:
    ReplicaLog(Context& node, const ReplicaSettings& settings, journaling::Journal& journal, OpenedCopy opened);

    /// Goes on with a change, and stores the state from time to time.
    void serve(Time now);
    /// Call at each heartbeat.
    void store_commit_point() { keeper_.store(durable_commit_point(), false); }
    /// With ReplicaSettings::retains_since_snapshot, retention keeps this message and the later ones.
    void retain_from(std::uint64_t number) { keeper_.retain_from(number); }
    /// Any thread.
    void finish_deferred_work() { keeper_.finish_deferred_work(); }
    /// Stores the state. Call just before the journal is closed.
    void end();

    [[nodiscard]] const CopyState& state() const { return keeper_.state(); }
    [[nodiscard]] const Epochs& epochs() const { return epochs_; }
    /// The last; 0 if it has never had a leader.
    [[nodiscard]] std::uint64_t epoch() const { return epochs_.empty() ? 0 : epochs_.back().epoch; }
    /// The latest that its files have ever had.
    [[nodiscard]] std::uint64_t stored_epoch() const { return stored_epoch_; }
    [[nodiscard]] std::uint64_t next() const { return stage_ != nullptr ? stage_->writer.next_number() : next_; }
    [[nodiscard]] std::uint64_t last() const { return next() - 1; }
    /// The last message that it may acknowledge. Needs is_ready().
    [[nodiscard]] std::uint64_t stored() const;
    /// It is not in the middle of a change, and its files work.
    [[nodiscard]] bool is_ready() const { return stage_ != nullptr && change_ == nullptr && !has_failed(); }
    [[nodiscard]] bool has_failed() const { return !failure_.empty(); }
    /// Whether its disk keeps it from acknowledging another message.
    [[nodiscard]] bool cannot_store() const {
        return is_ready() && stage_->journal->state != topics::JournalLink::State::writing && settings_.is_synced;
    }
    /// From this message on, retention has removed none, neither here nor on a leader before it was sent.
    [[nodiscard]] std::uint64_t whole_from() const {
        return std::max(whole_from_, is_ready() ? stage_->journal->oldest.load() : 0);
    }
    /// A check before a step that cannot be undone, in every build. If it fails, so does the log, and its files stay as
    /// they are. `otherwise`: what would then be wrong. Returns `holds`.
    bool require(bool holds, const char* otherwise);
    /// Why it takes no messages, or an empty string.
    [[nodiscard]] std::string trouble() const;
    [[nodiscard]] const Summary& summary() const { return summary_; }
    [[nodiscard]] LiveSubmitters& live_submitters() { return summary_.live(); }
    [[nodiscard]] ShownTopic& shown() { return shown_; }
    [[nodiscard]] const ShownTopic& shown() const { return shown_; }
    void set_in_sync_among(std::uint64_t replicas) { keeper_.set_in_sync_among(replicas); }
    /// See StateKeeper for these two.
    [[nodiscard]] bool is_touched() const { return keeper_.is_touched(); }
    void clear_touched() { keeper_.clear_touched(); }
    /// The last of its messages that it knows to be committed, in the summary's history. That outlasts a restart.
    [[nodiscard]] std::uint64_t committed() const { return committed_number_; }
    [[nodiscard]] CommitPoint commit_point() const;
    [[nodiscard]] const ReplicaFiles& files() const { return files_; }
    /// How often a change has removed messages.
    [[nodiscard]] std::uint64_t truncations() const { return changes_.truncations; }
    /// How often a change has left a gap.
    [[nodiscard]] std::uint64_t gaps() const { return changes_.gaps; }
    /// Names the topic in events.
    [[nodiscard]] topics::Label label() const { return label_; }

    // — these need is_ready() —

    /// Begins these epochs. One that starts below next() truncates the log, and one beyond it leaves a gap. What a new
    /// history truncates is kept aside (R41).
    void change(Epochs steps);
    /// Whether change() has to follow even if the epochs stay, because the summary must be stored.
    [[nodiscard]] bool needs_change() const { return must_store_summary_; }
    /// Another replica knows that to be committed.
    void learn(const CommitPoint& point);
    /// Takes a leader's, if that is further or of another history.
    void adopt(Summary summary);
    /// See LocalReplica::give_up_log(). `aside_for`: an epoch or a history, which names the journal that gets them.
    void give_up(std::uint64_t aside_for);
    /// For a leader whose epoch is of another history than the summary.
    void begin_history(std::uint64_t epoch);
    [[nodiscard]] topics::Topic& stage() const { return *stage_; }
    /// Whether the journal has written the older half of the stage.
    [[nodiscard]] bool has_room() const { return *stage_->taken + 1 >= stage_->writer.middle_number(); }
    /// Has the peer's worker send from `first` on.
    void run_cursor(PeerIndex peer, std::uint64_t first) const;

    /// Copies the next messages up to `commit` to the shown topic, which it makes if necessary. Needs is_ready(), and a
    /// log that agrees with the leader's.
    void show(Time now, std::uint64_t commit);

    void check_invariants() const;

private:
    /// What the journal's thread does between two stages.
    struct Change {
        Epochs steps;
        std::uint64_t aside_for = 0;  ///< not 0: what the first step truncates is kept aside under that name
        FileJob<std::uint64_t>::Work store = {};  ///< after the steps
        std::uint64_t whole_from = 0;             ///< not 0: that has to be stored
        bool is_posted = false;
    };
    /// Shared with the jobs.
    struct Jobs {
        std::atomic<bool> is_pending{false};
        std::atomic<bool> is_blocked{false};  ///< by a full or busy disk
        std::atomic<bool> has_failed{false};
        std::string failure;  ///< once that is set
    };
    struct ChangeCounts {
        std::uint64_t truncations = 0;
        std::uint64_t gaps = 0;
    };

    void post(Change change);
    void continue_change();
    void notice_failure();
    [[nodiscard]] CommitPoint durable_commit_point() const;
    /// nullptr if there is no memory, or while another thread is reading the table of topics.
    topics::Topic* add_topic(Time now, topics::TopicSettings settings, std::uint64_t epoch, topics::JournalLink& link);
    void open_stage(Time now);
    void open_shown(Time now, std::uint64_t commit);

    Context& node_;
    const ReplicaSettings& settings_;
    const ReplicaFiles files_;
    StateKeeper keeper_;
    Summary summary_;
    Epochs epochs_;
    std::uint64_t stored_epoch_ = 0;
    std::uint64_t next_;  ///< as of the last serve()
    topics::Topic* stage_ = nullptr;
    ShownTopic shown_{node_, settings_, summary_, keeper_};
    topics::Label label_ = 0;
    std::uint64_t committed_number_;
    std::uint64_t whole_from_;  ///< apart from retention in the present stage
    std::unique_ptr<Change> change_;
    const std::shared_ptr<Jobs> jobs_ = std::make_shared<Jobs>();
    ChangeCounts changes_;
    std::string failure_;
    bool lacks_memory_ = false;
    bool must_store_summary_ = false;  ///< with the next change, and not before
    std::uint64_t aside_for_ = 0;      ///< of the next change
};

}  // namespace bowline::topics::replicas
