#pragma once

#include <cstdint>
#include <optional>

#include "protocol/check.hpp"
#include "topics/replicas/deferred_work.hpp"
#include "topics/replicas/log/file_job.hpp"
#include "topics/replicas/log/state_file.hpp"

namespace bowline::topics::replicas {

/// Decides when a replica stores its state, its summary and its commit point, and so what retention may remove (R38).
class StateKeeper {
public:
    /// `every`: the longest time for which a changed summary is not stored. `files` outlives this.
    StateKeeper(const ReplicaFiles& files, const OpenedCopy& opened, Duration every,
                bool retains_since_snapshot = false);

    [[nodiscard]] const CopyState& state() const { return state_; }
    /// Until then, the replica must not use its log.
    [[nodiscard]] bool is_established() const { return is_established_; }
    /// Why the last attempt has failed, or nullptr.
    [[nodiscard]] const journal::Fault* fault() const { return fault_ ? &*fault_ : nullptr; }
    /// The last message that a stored summary covers.
    [[nodiscard]] std::uint64_t durable_number() const { return durable_number_; }
    /// The first message that retention has to keep for the sake of snapshots.
    [[nodiscard]] std::uint64_t retained_from() const { return retained_from_; }
    void retain_from(std::uint64_t number) { retained_from_ = retained_from_ != UINT64_MAX ? number : UINT64_MAX; }
    /// See OpenedCopy::touched_at.
    [[nodiscard]] bool is_touched() const { return touched_at_ != 0; }

    /// The copy has proved to have all committed messages.
    void clear_touched();
    void set_in_sync_among(std::uint64_t replicas);
    void store_soon() { store_at_ = Time(); }
    /// The summary has taken messages, which fill at most so much of the files.
    void count(std::uint64_t bytes) { unstored_bytes_ += bytes; }

    [[nodiscard]] bool has_much_unstored() const { return unstored_bytes_ > bytes_per_store_; }
    /// Takes the outcome of the last attempt.
    void collect(Time now);
    void store_if_due(Time now, const Summary& summary);
    /// The same as work that the caller posts. It calls on_stored() once that has succeeded.
    [[nodiscard]] FileJob<std::uint64_t>::Work make_store(const Summary& summary);
    void on_stored() { durable_number_ = posted_number_; }
    /// Does nothing if the last one is still being stored, unless `is_last`.
    void store(const CommitPoint& point, bool is_last);
    /// Call just before the journal is closed.
    void store_at_end(const Summary& summary) { state_job_.start(files_, make_store(summary)); }

    /// Any thread. Gives the journal the jobs that have been put off. Call it before posting one that must follow them.
    void finish_deferred_work() {
        state_posting_.finish();
        point_posting_.finish();
    }

    void check_invariants() const { BOWLINE_CHECK(durable_number_ <= posted_number_); }

private:
    /// Takes a copy of the state and the summary, for store_copy().
    void copy_state(const Summary& summary);
    [[nodiscard]] FileJob<std::uint64_t>::Work store_copy() const;
    void post_point();

    const ReplicaFiles& files_;
    const Duration every_;
    const std::uint64_t bytes_per_store_;
    CopyState state_;
    std::uint64_t touched_at_;
    bool is_established_;
    std::optional<journal::Fault> fault_;
    std::uint64_t posted_number_;  ///< of the last summary that was given to the journal's thread
    std::uint64_t durable_number_;
    std::uint64_t retained_from_;  ///< the highest number if snapshots do not count
    std::uint64_t unstored_bytes_ = 0;
    Time store_at_;
    Time retry_at_;
    CommitPoint posted_point_;
    FileJob<std::uint64_t> state_job_;
    FileJob<void> point_job_;
    CopyState copied_state_;
    SummaryBytes copied_summary_;
    DeferredWork state_posting_{[this] { state_job_.start(files_, store_copy()); }};
    DeferredWork point_posting_{[this] { post_point(); }};
};

}  // namespace bowline::topics::replicas
