#pragma once

#include "bowline/config.hpp"
#include "bowline/result.hpp"
#include "testing/links.hpp"

namespace bowline::simulated {

/// Replaces the settings of a valid configuration that name something outside the process, or need a thread. The table
/// in docs/reference/details/WORLD.md lists them.
Result<Config> with_stand_ins(const Config& real, Links& links);

}  // namespace bowline::simulated
