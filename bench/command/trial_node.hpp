#pragma once

#include <cstddef>

#include "tools/cli/command.hpp"

namespace bowline::tools {

/// The largest message of a NIC trial, in bytes.
inline constexpr std::size_t kTrialMessageMax = 64 * 1024;

/// Adds `trial-node ROLE`, an internal subcommand that runs the engines of trial.hpp:
///
///   respond    answers the other roles, `trial-trader`, `bowline ping` and `bowline flood`
///   check      fetches the responder's description of itself, and checks delivery
///   sharing    checks that the responder's kernel still answers, and that its node hears all queues
///   multicast  has a topic echoed, and checks that it travels by multicast in both directions
///   bond       has messages echoed until the bond has switched over, and measures the pause
///   finish     fetches the description again, for its counters, and tells the responder to exit
///
/// Each role prints the fields that it adds to the report as one line of JSON, also when it fails.
void add_trial_node(Command& root, Run& chosen);

}  // namespace bowline::tools
