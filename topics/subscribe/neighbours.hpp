#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>

#include "dataplane/topics/activity_ring.hpp"
#include "dataplane/topics/cursor.hpp"
#include "topics/common/context.hpp"
#include "topics/common/journal_link.hpp"

namespace bowline::topics {

/// A neighbour's log in this process's memory.
struct SharedLog {
    dataplane::topics::LogView log;
    const dataplane::topics::ActivityRing* activity_ring =
        nullptr;                       ///< the same for all logs of a process that are kept
    std::shared_ptr<const void> keep;  ///< both are valid while this lives
    JournalLink* journal = nullptr;    ///< if it is this node's own, and has one
    std::shared_ptr<const void> keep_journal = {};
};

/// Gets the logs of publishers on this machine.
class Neighbours {
public:
    /// A node waits for at most this many logs of one peer at a time, because each request takes descriptors.
    static constexpr std::size_t kRequestsMax = 8;

    struct Answer {
        std::optional<SharedLog> shared;  ///< nothing: the publisher has to send
        bool is_pending = false;          ///< ask again soon
    };

    Neighbours() = default;
    virtual ~Neighbours() = default;
    Neighbours(const Neighbours&) = delete;
    Neighbours& operator=(const Neighbours&) = delete;

    /// Never blocks.
    virtual Answer share(PeerIndex peer, TopicId topic, std::uint64_t epoch) = 0;
    /// The answer that may be pending for this topic is not wanted any more.
    virtual void give_up(PeerIndex /*peer*/, TopicId /*topic*/) {}
    /// The peer's index is going to another name, although its process may still have logs of this node.
    virtual void forget(PeerIndex /*peer*/) {}
};

}  // namespace bowline::topics
