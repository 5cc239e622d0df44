#pragma once

#include <string>

#include "sim/simulation.hpp"

namespace bowline::sim {

/// Sends through a worker's inbox, as an application does in dedicated mode, on a lossy network and through logs. The
/// oracle sees whether a message stays there needlessly. Returns the failure, or an empty string.
std::string drill_inbox(Arena& arena);

}  // namespace bowline::sim
