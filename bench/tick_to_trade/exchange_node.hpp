#pragma once

#include "bench/tick_to_trade/plan.hpp"
#include "bowline/engine.hpp"

namespace bowline::bench {

/// Runs an Exchange on a node whose only peer has sent `plan`, and sends that peer the report. Returns early if the
/// peer stops or restarts, or if `is_stopped()`. Not for use in a handler.
void play_exchange(Engine& engine, const TradingPlan& plan, bool (*is_stopped)());

}  // namespace bowline::bench
