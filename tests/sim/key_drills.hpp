#pragma once

#include <string>

#include "sim/simulation.hpp"

// Sealed nodes whose keys are taken back, shared or no longer safe to use. Each drill returns its failure, or an empty
// string, so that the tests of mutants can run it too.
namespace bowline::sim {

/// The source revokes a member's key, and then loses all its data.
std::string drill_revocation(Arena& arena);
/// A reload takes away a named key that the source lists too.
std::string drill_withdrawal(Arena& arena);
/// A second member turns up with the key of the first: as a newcomer, and by a reload.
std::string drill_shared_key(Arena& arena);
/// The clocks of one node jump, and of both, at every moment of a key exchange.
std::string drill_clock_jump(Arena& arena);

}  // namespace bowline::sim
