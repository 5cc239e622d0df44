#pragma once

#include <array>
#include <cstdint>
#include <vector>

#include "topics/replicas/replica_set.hpp"

namespace bowline::topics::replicas {

/// Finds out whether this replica's own link loses or delays packets (R53). At each *look*, a stream to another replica
/// is *bad* if it is late or has lost many packets. The other's disk plays no part in that. If most streams are often
/// bad, the fault is taken to be at their common end.
class LinkWatch {
public:
    LinkWatch(const LocalReplica& self, const ReplicaSet& set) : self_(self), set_(set) {}

    [[nodiscard]] bool is_bad() const { return is_bad_; }
    /// Call after the statuses have been sent. Returns whether it has looked.
    bool serve(bool is_heartbeat);

private:
    struct Look {
        std::uint64_t commands = 0;  ///< that the peer's mailbox had taken
        dataplane::topics::Mailbox::Losses losses = {};
    };
    struct Stream {
        /// Whether it has been fast, and the frames from two looks ago are still not acknowledged. A busy stream takes
        /// up to two round trips for that.
        /// `is_soon`: the last look was recent enough to tell whether it is fast.
        bool is_late(const dataplane::topics::Mailbox& mailbox, bool is_soon);

        PeerIndex peer = 0;
        std::uint32_t generation = 0;
        std::array<Look, 2> looks = {};  ///< the last two, the later first
        std::uint16_t bad = 0;           ///< a bit for each of the last looks
        std::uint16_t fast_looks = 0;    ///< in a row, until that proves that the other is not simply far away
        std::uint16_t slow_looks = 0;    ///< in a row
    };

    /// Looks at the stream, and returns whether it is often bad.
    bool look_at(const Other& other);

    const LocalReplica& self_;
    const ReplicaSet& set_;
    std::vector<Stream> streams_;
    Time looked_at_;
    std::uint64_t last_message_ = 0;  ///< of the log, at that look
    bool is_bad_ = false;
};

}  // namespace bowline::topics::replicas
