#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "sim/ranges.hpp"
#include "sim/replicas/replica_oracle.hpp"
#include "sim/replicas/snapshot_oracle.hpp"
#include "sim/topics/topic_end.hpp"
#include "topics/replicas/replica.hpp"

namespace bowline::sim {

/// How long a simulated replica waits for another one that may have its damaged messages.
inline constexpr Duration kSimulatedRepairWait = Duration::ms(500);

/// Checks what the replicas of one topic keep, what they are given, and what they leave out (R29, R37, R41, R44). A
/// function that returns a string returns a violation, or an empty one.
class CopyOracle {
public:
    /// `world` and `committed` outlive this.
    CopyOracle(TopicWorld& world, ReplicaOracle& committed, std::string topic)
        : world_(world), committed_(committed), topic_(std::move(topic)) {}

    /// Call when a process has opened its replica.
    void on_open(NodeId node) { copies_[node] = {}; }
    /// Call after each poll of a replica. `record`: the store's, or nullptr.
    [[nodiscard]] std::string on_poll(NodeId node, const topics::replicas::Replica& replica,
                                      const topics::replicas::Record* record);
    /// A subscriber is told that these messages are missing.
    [[nodiscard]] std::string on_gap(std::uint64_t history, NumberRange gap) const;

private:
    struct Copy {
        Time polled_at;
        std::uint64_t history = 0;
        std::uint64_t known = 0;  ///< the highest commit mark that this process has had in that
        std::uint64_t next = 0;
        std::optional<std::uint64_t> ceiling;  ///< for `next`, while the rules of all others exclude it
        Time full_since = Time::never();       ///< its disk
        bool is_blocked = false;               ///< as a leader, by such a disk
        SnapshotOracle snapshots;
    };

    [[nodiscard]] std::string check_permission(NodeId node, Copy& copy, bool leads) const;
    /// Whether its disk has gone back in time in a way that the files may not show, and it has not caught up since.
    [[nodiscard]] bool may_lack_unnoticed(NodeId node) const;
    /// Tells the other oracle of messages that a leader takes although it must know of a full disk (R42).
    void watch_disks(NodeId node, const topics::replicas::Replica& replica, const topics::replicas::Record* record);
    /// The first of those messages that the node's disk has whole; 0: none.
    [[nodiscard]] std::uint64_t first_on_disk(NodeId node, std::uint64_t history, NumberRange range) const;

    TopicWorld& world_;
    ReplicaOracle& committed_;
    const std::string topic_;
    std::map<NodeId, Copy> copies_;
    std::map<NodeId, std::uint64_t> restores_made_good_;
    std::set<NodeId> ever_unlisted_;
    std::uint64_t highest_next_ = 0;
};

}  // namespace bowline::sim
