#pragma once

#include <cstdint>

#include "sim/scenario/scenario.hpp"

namespace bowline::sim {

/// Generates the scenario for an exploration seed: two to five nodes, any action of the language at any time, all link
/// faults, windows from 2 packets up, both exclusion policies, and numbers and clocks close to wrapping.
///
/// The scenario ends by clearing all faults (nothing cut, armed, stalled, paused, exhausted or crashed, and all nodes
/// in every view) and sending messages between all pairs, which must arrive. Random link faults stay active.
///
/// No planner draws random numbers in two arguments of one call, because compilers evaluate those in different orders.
[[nodiscard]] Scenario make_scenario(std::uint64_t seed);

}  // namespace bowline::sim
