#pragma once

#include <cstdint>
#include <vector>

#include "topics/replicas/figures.hpp"
#include "topics/replicas/other.hpp"

namespace bowline::topics::replicas {

/// The nodes that copy the log without being on the list of replicas, and that have said so to this replica (R55).
class Observers {
public:
    explicit Observers(const LocalReplica& self) : self_(self) {}

    [[nodiscard]] const std::vector<Other>& all() const { return all_; }
    [[nodiscard]] std::vector<Other>& all() { return all_; }
    /// nullptr if there is none.
    [[nodiscard]] const Other* at(PeerIndex peer) const;

    /// For a peer that is no replica.
    void on_status(Time now, PeerIndex peer, const Status& status);
    /// An observer describes itself. `furthest`: the end of the leader's log.
    void describe(std::vector<ReplicaFigures::Member>& rows, bool is_observer, std::uint64_t furthest) const;

private:
    const LocalReplica& self_;
    std::vector<Other> all_;
};

}  // namespace bowline::topics::replicas
