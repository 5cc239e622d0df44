#pragma once

#include <cstddef>

#include "control/controller.hpp"
#include "poll/stop.hpp"
#include "sim/application.hpp"

namespace bowline::sim {

class TopicEnd;

/// What a simulated program's thread does with the code in poll/: it polls, hands the items to its handlers, and stops.
struct PollLoop {
    /// Handles the batch that the last poll has only collected. A stalled application puts it back.
    void confirm() const;
    /// Polls once, and sends in that poll. Without `reads_topics`, only the worker serves those, as if it had a thread
    /// of its own. Returns whether there may be more to read. It ends early if the process dies.
    [[nodiscard]] bool poll(bool reads_topics, bool may_collect, bool sends) const;
    /// Sends, and makes a poll that reads nothing.
    void send() const;
    void advance(polling::Stop& stop, control::Controller& controller, bool has_commands) const;
    /// As a stop without a handler does at its end: reads all that is left, and takes only the reports.
    void discard_leftovers() const;

    SimPoller& poller;
    SimPort& port;
    Application& application;
    TopicEnd* topics;
};

}  // namespace bowline::sim
