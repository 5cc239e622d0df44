#pragma once

#include <vector>

#include "control/controller.hpp"
#include "sim/application.hpp"
#include "sim/host_end.hpp"
#include "sim/oracle.hpp"
#include "sim/sim_poller.hpp"

namespace bowline::sim {

class TopicEnd;

/// Frees the slots of all peers that a process has removed, and gives each of those peers the slot of another (R47). A
/// single one gets its own again. So every node has a slot at all times, in which the oracle can look at its streams.
struct SlotRotation {
    /// Requires that no command or notice is under way. False if a slot cannot be freed yet.
    [[nodiscard]] bool attempt() const;

    NodeId node;
    Oracle& oracle;
    control::Controller& controller;
    SimPoller& poller;
    Application& application;
    std::vector<control::PeerSpec>& peers;  ///< by slot
    HostEnd* host;                          ///< may be nullptr
    TopicEnd* topics;                       ///< may be nullptr
};

}  // namespace bowline::sim
