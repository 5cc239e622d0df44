#pragma once

#include <memory>
#include <span>
#include <vector>

#include "bowline/sender.hpp"

namespace bowline::detail {

/// The owner's end of all Senders.
class Senders {
public:
    void add(PeerState& peer, std::shared_ptr<SenderQueue> queue);
    /// Before a poll: moves queued messages into their peers' streams.
    void feed();
    /// Passes on what a poll has found, and whether the peers and the engine take messages.
    void follow(std::span<const Item> items);
    /// The engine takes nothing more.
    void end();

    /// Whether a message is queued that is not known to lack room.
    [[nodiscard]] bool can_feed() const;
    [[nodiscard]] bool drained() const;
    [[nodiscard]] bool send_to(const PeerState& peer) const;

private:
    struct Line {
        PeerState* peer;
        std::shared_ptr<SenderQueue> queue;
        std::uint64_t acknowledged = 0;  ///< as of before this poll
        bool blocked = false;
    };
    std::vector<Line> lines_;
};

}  // namespace bowline::detail
