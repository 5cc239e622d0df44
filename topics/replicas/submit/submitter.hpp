#pragma once

#include <atomic>
#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "protocol/check.hpp"
#include "topics/replicas/context.hpp"
#include "topics/replicas/figures.hpp"
#include "topics/replicas/log/record_reader.hpp"
#include "topics/subscribe/leader_watch.hpp"

namespace bowline::topics::replicas {

/// This node's end of submitting to one topic (R38). Its messages wait in a private topic until they are committed, and
/// each leader reads that from where its own log ends.
class Submitter {
public:
    Submitter(Context& node, topics::Topic& log);

    [[nodiscard]] const topics::Topic& log() const { return log_; }
    [[nodiscard]] std::uint64_t key() const { return key_; }
    /// Each message up to this one is committed, or has been reported. Any thread.
    [[nodiscard]] std::uint64_t committed() const { return committed_; }
    /// The first number of this run; 0 until a leader has stated it. Any thread.
    [[nodiscard]] std::uint64_t first() const { return first_; }
    /// Whether the leader may have forgotten earlier runs. Valid once first() is not 0. Any thread.
    [[nodiscard]] bool is_first_uncertain() const { return is_first_uncertain_; }
    /// The first and last number of each range that has been reported as uncertain, oldest report first.
    [[nodiscard]] const std::vector<std::pair<std::uint64_t, std::uint64_t>>& reports() const { return reports_; }
    [[nodiscard]] const CommitTimes& commit_times() const { return commit_times_; }
    /// The one that it submits to, if that is up. Any thread.
    [[nodiscard]] std::optional<PeerIndex> leader() const;
    [[nodiscard]] bool is_drained() const { return committed_ + 1 == log_.writer.next_number(); }
    /// For a leader on this node.
    [[nodiscard]] RecordReader& local_reader() { return local_; }
    /// That has read all, and wants to be served at the next message.
    void await_next() { node_.publishing.activity.retire(log_); }

    void watch_leader(Time now);
    void on_hello(PeerIndex peer) const;
    void on_new_stream(PeerIndex peer);
    /// The node has new rules.
    void on_rules();
    void on_liveness(PeerIndex peer, bool is_up);
    /// False for a frame that no leader sends.
    bool on_frame(PeerIndex peer, const Frame& frame);
    /// Reports what is not committed, and takes no more messages.
    void give_up();
    /// Call once its topic is closed.
    void leave();

    void check_invariants() const {
        BOWLINE_CHECK(committed_ < log_.writer.next_number() && (!source_ || first_ != 0));
    }

private:
    bool on_resume(PeerIndex peer, const Frame& frame);
    /// Opens the private topic behind the last message of this node's earlier processes.
    void begin(std::uint64_t last, bool may_be_forgotten);
    /// Compares the leader's latest message under this node's name with what this process knows. Returns false if
    /// another process has taken its place.
    bool reconcile(std::uint64_t run, std::uint64_t last, bool may_be_forgotten, bool is_forced);
    /// Whether this node's rules let it submit to that leader.
    [[nodiscard]] bool may_use(PeerIndex peer) const;
    void report(std::uint64_t first, std::uint64_t last, const char* why);
    void advance(std::uint64_t number);
    void set_source(std::optional<PeerIndex> peer);

    Context& node_;
    topics::Topic& log_;
    const std::uint64_t key_;
    const std::uint64_t run_;
    std::atomic<std::uint64_t> committed_{0};
    std::atomic<std::uint64_t> first_{0};
    std::atomic<bool> is_first_uncertain_{false};
    std::uint64_t logged_ = 0;  ///< the last number under its name that is known to be in the log
    std::uint64_t before_ = 0;  ///< the same, among those of earlier runs
    std::uint64_t epoch_ = 0;
    std::optional<PeerIndex> source_;
    std::atomic<std::int32_t> shown_source_{-1};
    bool was_forgotten_ = false;  ///< by its first leader
    bool is_denied_ = false;
    bool has_given_up_ = false;
    RecordReader local_;
    std::vector<std::pair<std::uint64_t, std::uint64_t>> reports_;
    CommitTimes commit_times_;
    topics::LeaderWatch watch_;
};

}  // namespace bowline::topics::replicas
