#pragma once

#include <functional>

#include "engine/simulation/simulated_machine.hpp"
#include "engine/state.hpp"

namespace bowline::engine {

/// What a simulation can do to an engine that has started, until that engine stops.
SimulatedMachine::Controls controls_of(detail::EngineState& engine, std::function<void()> request_stop);

}  // namespace bowline::engine
