#pragma once

#include "tools/cli/command.hpp"

namespace bowline::tools {

/// Adds `trial-trader`, an internal subcommand that runs a step of tick to trade for trial.hpp. An engine gets its
/// ingests when it starts, so the initiator is the node that is measured, and the responder plays the exchange.
///
/// It prints one line of JSON: the result, or in `not_measured` why these machines cannot have one.
void add_trial_trader(Command& root, Run& chosen);

}  // namespace bowline::tools
