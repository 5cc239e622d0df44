#pragma once

#include <cstdint>
#include <vector>

#include "topics/replicas/replica_set.hpp"

namespace bowline::topics::replicas {

/// Finds out whether this replica's own link loses or delays packets (R53). At each *look*, a stream to another replica
/// is *bad* if the frames up to the previous look are not yet acknowledged, or if it has lost many packets since. The
/// other's disk plays no part in that. If most streams are often bad, the fault is taken to be at their common end.
class LinkWatch {
public:
    LinkWatch(const LocalReplica& self, const ReplicaSet& set) : self_(self), set_(set) {}

    [[nodiscard]] bool is_bad() const { return is_bad_; }
    /// Call after the statuses of a heartbeat have been sent.
    void look();

private:
    struct Stream {
        PeerIndex peer = 0;
        std::uint32_t generation = 0;
        std::uint64_t commands = 0;                      ///< that the peer's mailbox had taken at the previous look
        dataplane::topics::Mailbox::Losses losses = {};  ///< likewise
        std::uint16_t bad = 0;                           ///< a bit for each of the last looks
        std::uint8_t on_time = 0;  ///< looks in a row, until that proves that the other is not simply far away
    };

    /// Looks at the stream, and returns whether it is often bad.
    bool look_at(PeerIndex peer, bool is_heard);

    const LocalReplica& self_;
    const ReplicaSet& set_;
    std::vector<Stream> streams_;
    Time next_look_at_;
    bool is_bad_ = false;
};

}  // namespace bowline::topics::replicas
