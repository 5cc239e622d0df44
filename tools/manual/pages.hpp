#pragma once

#include "tools/cli/command.hpp"

namespace bowline::tools {

/// Adds `completion` and `manual`, which generate their output at run time from the full command tree.
void add_pages(Command& root, Run& chosen);

}  // namespace bowline::tools
