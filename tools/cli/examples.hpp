#pragma once

#include <string_view>

#include "tools/cli/command_line.hpp"

namespace bowline::tools {

/// The line of a footer behind which its examples stand.
inline constexpr std::string_view kExamplesHeading = "Examples:\n";

/// Ends the help of `root` and of each subcommand with examples. One without its own shows those of its parent.
void add_examples(Command& root);

}  // namespace bowline::tools
