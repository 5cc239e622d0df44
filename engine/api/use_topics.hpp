#pragma once

#include "bowline/result.hpp"
#include "engine/state.hpp"
#include "engine/topics/topics.hpp"

namespace bowline::detail {

/// The engine's topics, which the first call creates, for a call that leaves work for the next poll. Thread: the owner,
/// before the stop.
Result<engine::Topics*> use_topics(EngineState& engine);

}  // namespace bowline::detail
