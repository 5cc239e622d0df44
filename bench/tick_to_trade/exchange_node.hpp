#pragma once

#include <cstdint>

#include "bench/tick_to_trade/plan.hpp"
#include "bowline/engine.hpp"

namespace bowline::bench {

enum class AfterPlan : std::uint8_t { leave, take_turns };

/// Runs an Exchange on a node whose only peer has sent `plan`, and sends that peer the report. It may then answer
/// each TradingTurn likewise. Returns early if the peer stops or restarts, or if `is_stopped()`. Not for use in a
/// handler.
void play_exchange(Engine& engine, const TradingPlan& plan, bool (*is_stopped)(), AfterPlan after = AfterPlan::leave);

}  // namespace bowline::bench
