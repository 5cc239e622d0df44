#pragma once

#include "bowline/config.hpp"
#include "bowline/result.hpp"
#include "engine/lifecycle/sizing.hpp"

namespace bowline::engine {

/// size_engine() for a start at this moment, with the automatic `mtu` and `rx_descriptors` that the machine allows.
Result<Sizing> size_for_machine(Config config);

}  // namespace bowline::engine
