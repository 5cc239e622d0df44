#pragma once

#include <cstdint>

#include "dataplane/control_messages.hpp"
#include "dataplane/doorbells.hpp"

namespace bowline::dataplane {

/// Chooses which peers a polling thread checks: those whose bells have rung, and the last one to ring, even before it
/// rings again. Polling a busy peer's data directly finds it one cache line sooner than its bell would.
///
/// Thread: the one that answers the bells.
class DoorbellListener {
public:
    /// Calls `look(peer)` for each peer that may have news. `has_news(peer)` checks a peer without its bell.
    template <typename HasNews, typename Look>
    void turn(Doorbells& bells, HasNews&& has_news, Look&& look) {
        if (latest_ != kNoPeer && unheard_ < kUnheardMost && has_news(latest_)) {
            ++unheard_;
            patience_ = kPatience;
            look(latest_);
            return;  // reading the bells would steal their cache line from the thread that is ringing
        }
        unheard_ = 0;
        if (patience_ > 0) {
            --patience_;
            if (bells.only(latest_)) {
                return;  // probably rung for work that is already handled
            }
        }
        bells.answer([&](PeerIndex peer) {
            latest_ = peer;
            look(peer);
        });
    }
    /// The peer that is polled without its bell; kNoPeer before the first.
    [[nodiscard]] PeerIndex latest() const { return latest_; }

private:
    /// Maximum turns for which one busy peer may delay the other peers' bells.
    static constexpr std::uint32_t kUnheardMost = 4;

    /// Turns for which a bell is left unanswered if it appears to signal nothing new.
    static constexpr std::uint32_t kPatience = 16;

    PeerIndex latest_ = kNoPeer;
    std::uint32_t unheard_ = 0;
    std::uint32_t patience_ = 0;
};

}  // namespace bowline::dataplane
