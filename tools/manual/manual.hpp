#pragma once

#include <string>

#include "tools/cli/command_line.hpp"

namespace bowline::tools {

// The manual pages in man(7) format, generated from the command definitions and the key table so that they stay
// accurate.

/// bowline(1): all commands and options.
std::string command_manual(const Command& root);

/// bowline.toml(5): all configuration keys.
std::string configuration_manual();

}  // namespace bowline::tools
