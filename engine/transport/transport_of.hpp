#pragma once

#include "bowline/engine.hpp"
#include "dataplane/transport.hpp"

namespace bowline::engine {

/// For Bowline's own commands. Valid until the engine stops.
const dataplane::Transport& transport_of(const Engine& engine);

}  // namespace bowline::engine
