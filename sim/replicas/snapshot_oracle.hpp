#pragma once

#include <cstdint>
#include <string>

#include "sim/journal/sim_disk.hpp"
#include "sim/replicas/replica_oracle.hpp"
#include "topics/replicas/replica.hpp"

namespace bowline::sim {

/// Checks on one process's disk that its replica alone would let a program start while it is in sync, and that it
/// gives up no sound snapshot without a newer one (R44).
class SnapshotOracle {
public:
    /// Call after each poll. Returns a violation, or an empty string.
    [[nodiscard]] std::string on_poll(SimDisk& disk, const topics::replicas::Replica& replica, bool is_in_sync,
                                      ReplicaOracle& committed);

private:
    topics::replicas::SnapshotId newest_;
    std::uint64_t truncations_ = 0;
    std::uint64_t checked_epoch_ = 0;  ///< in which it has been found to do by itself
    std::uint64_t started_in_ = 0;     ///< the latest commit history in which it has had a starting point
};

}  // namespace bowline::sim
