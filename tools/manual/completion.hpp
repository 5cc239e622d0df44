#pragma once

#include <string>

#include "tools/cli/command_line.hpp"

namespace bowline::tools {

/// Generates a bash completion script, to be sourced or installed for bash-completion. It completes commands, options,
/// and configuration keys and their values, and falls back to file names.
std::string bash_completion(const Command& root);

}  // namespace bowline::tools
