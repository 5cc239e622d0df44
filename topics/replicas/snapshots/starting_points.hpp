#pragma once

#include <cstdint>
#include <optional>

#include "topics/replicas/record/record_keeper.hpp"
#include "topics/replicas/snapshots/snapshot_exchange.hpp"
#include "topics/replicas/snapshots/snapshot_store.hpp"

namespace bowline::topics::replicas {

/// Tells where a program could start with this replica's log: at a snapshot that the log continues, or at the first
/// message. A replica that has no such *starting point* would not do by itself (R44). This class changes nothing.
class StartingPoints {
public:
    StartingPoints(const LocalReplica& self, const ReplicaSet& set, const SnapshotStore& store,
                   const SnapshotExchange& exchange)
        : self_(self), set_(set), store_(store), exchange_(exchange) {}

    /// Whether the messages of which it was made are the topic's, as far as this replica knows.
    [[nodiscard]] bool is_valid(SnapshotId id) const;
    /// Whether the log has got to its last message, or beyond.
    [[nodiscard]] bool is_reached(SnapshotId id) const;
    /// The same, or the replica follows a leader that has that message.
    [[nodiscard]] bool is_within_reach(SnapshotId id) const;
    /// For one of its own: it is valid, and its file can be read.
    [[nodiscard]] bool is_usable(SnapshotId id) const { return is_valid(id) && !store_.unreadable().contains(id); }
    /// Whether the log has all messages after it. The number 0 stands for the topic's beginning.
    [[nodiscard]] bool is_continued(SnapshotId id) const { return id.number + 1 >= log_.whole_from(); }
    /// Of the usable ones below `end`. Its number is 0 if there is none.
    [[nodiscard]] SnapshotId newest(std::uint64_t end = UINT64_MAX) const;

    [[nodiscard]] bool has_any() const { return is_continued(newest(log_.next())); }
    /// Whether it has none, although its settings ask for one.
    [[nodiscard]] bool is_lacking() const {
        return self_.settings().retains_since_snapshot && store_.is_listed() && !has_any();
    }
    /// Whether it has none, but may yet find or fetch one.
    [[nodiscard]] bool is_awaited() const;
    /// Whether a follower that agrees with its leader below `agreed` can get one only with all of that one's log.
    /// Nothing while that is not known.
    [[nodiscard]] std::optional<bool> needs_whole_log(const Other& leader, std::uint64_t agreed,
                                                      const RecordKeeper& keeper) const;

private:
    [[nodiscard]] bool has_message_of(SnapshotId id) const;

    const LocalReplica& self_;
    const ReplicaSet& set_;
    const SnapshotStore& store_;
    const SnapshotExchange& exchange_;
    const ReplicaLog& log_ = self_.log();
};

}  // namespace bowline::topics::replicas
