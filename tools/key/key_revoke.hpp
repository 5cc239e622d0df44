#pragma once

#include "tools/cli/command.hpp"

namespace bowline::tools {

/// Adds `revoke` to `bowline key`.
void add_key_revoke(Command& key, Run& chosen);

}  // namespace bowline::tools
