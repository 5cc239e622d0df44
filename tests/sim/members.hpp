#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "sim/simulation.hpp"

namespace bowline::sim {

/// Nodes n0, n1, ... that start without peers.
std::vector<NodeConfig> discovering_nodes(std::size_t count, Duration suspect_after);
/// What a running node would register.
control::MemberEntry entry_of(const Simulation& sim, NodeId node, std::int64_t revision);
/// True if each running node's view has exactly the other running nodes.
bool views_agree(const Simulation& sim);

/// Runs nodes that send, crash, stop and pause while their source of members lies, repeats and lags. Besides the
/// oracle's contract, it checks that two healthy nodes never lose each other, and that all agree once the source tells
/// the truth. Returns the failure, or an empty string.
std::string explore_lying_source(std::uint64_t seed, Arena& arena);

}  // namespace bowline::sim
