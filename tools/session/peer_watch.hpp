#pragma once

#include <chrono>
#include <optional>
#include <string>

#include "bowline/engine.hpp"
#include "tools/support/text.hpp"

namespace bowline::tools {

/// Watches a command's single peer and collects the events that are fatal to the command.
///
/// Thread: the engine's owner.
class PeerWatch {
public:
    using Clock = std::chrono::steady_clock;

    explicit PeerWatch(Peer peer) : peer_(peer) {}

    void on_event(const Event& event);

    [[nodiscard]] Peer peer() const { return peer_; }
    /// Human-readable reason why the command cannot finish, or nullopt while it still can.
    [[nodiscard]] const std::optional<std::string>& failure() const { return failure_; }
    /// How long the peer has been down and silent; zero while it is up. A silent peer may resume, so the command
    /// decides how long to wait.
    [[nodiscard]] std::chrono::nanoseconds silent_for() const;
    /// True if the peer has ended, or has been silent for longer than `patience`.
    [[nodiscard]] bool gone(Duration patience) const { return failure_ || silent_for().count() > patience.ns(); }
    /// Clears all state, to ignore events from before the work began.
    void reset();

private:
    Peer peer_;
    std::optional<std::string> failure_;
    std::optional<Clock::time_point> silent_since_;
};

/// Describes an event in one line: `peer 'b' is up`, `messages 3..9 to 'b' were not delivered (uncertain)`.
std::string describe(const Event& event);

}  // namespace bowline::tools
