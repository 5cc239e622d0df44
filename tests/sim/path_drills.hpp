#pragma once

#include <string>

#include "sim/simulation.hpp"

// The default congestion control of `udp` on paths that nobody has tuned it for. Each drill returns its failure, or an
// empty string, so that the tests of mutants can run it too.
namespace bowline::sim {

/// On an idle path it must be about as fast as a fixed window. Both processes have pauses, and over veth they
/// send in bursts, as segmentation offload does.
std::string drill_veth(Arena& arena);
std::string drill_pauses_on_a_long_path(Arena& arena);
std::string drill_idle_millisecond(Arena& arena);
/// The receiver does not poll for many timeouts.
std::string drill_long_pause(Arena& arena);
/// The route changes to one that is many times as long.
std::string drill_longer_path(Arena& arena);
/// Flows that start together at a bottleneck with a deep buffer keep it full, and its queue short.
std::string drill_deep_buffer(Arena& arena);
/// A second flow joins one that has a queue standing there.
std::string drill_latecomer(Arena& arena);

}  // namespace bowline::sim
