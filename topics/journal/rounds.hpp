#pragma once

#include <cstdint>

#include "protocol/time.hpp"

namespace bowline::topics::journaling {

/// The longest that a message waits for its write and for its sync to begin, unless the disk is busy. 0: no wait.
struct Delays {
    protocol::Duration write = {};
    protocol::Duration sync = {};
};

/// Decides when one log is written and when it is synced (PROTOCOL.md §13.1). Rounds begin at the multiples of their
/// delay, so that all logs of a node share them. Between two rounds the disk works only for somebody who waits. Pure.
class Rounds {
public:
    /// A sync includes a write.
    enum class Step : std::uint8_t { none, write, sync };
    /// Each is the number after the last such message.
    struct Marks {
        std::uint64_t published = 1;
        std::uint64_t written = 1;
        std::uint64_t synced = 1;
    };
    /// Somebody waits for the messages below these numbers.
    struct Awaited {
        std::uint64_t written = 0;
        std::uint64_t synced = 0;
    };

    explicit Rounds(Delays delays) : delays_(delays) {}

    /// When the round after `now` begins.
    [[nodiscard]] static protocol::Time next_round(protocol::Time now, protocol::Duration delay);

    [[nodiscard]] Step due(protocol::Time now, const Marks& marks, const Awaited& awaited) const;
    /// Begins the step that is due. It stays due until it has covered all that is published now.
    void begin(protocol::Time now, const Marks& marks, const Awaited& awaited);
    /// Whether a sync has begun, and has not got as far as it has to.
    [[nodiscard]] bool owes_sync(const Marks& marks) const { return marks.synced < sync_to_; }
    /// When a step is due, unless somebody waits or more is published.
    [[nodiscard]] protocol::Time deadline(const Marks& marks) const;

private:
    const Delays delays_;
    protocol::Time write_at_;
    protocol::Time sync_at_;
    std::uint64_t write_to_ = 0;
    std::uint64_t sync_to_ = 0;
};

}  // namespace bowline::topics::journaling
