#pragma once

#include "bench/tick_to_trade/plan.hpp"
#include "bench/tick_to_trade/trader_report.hpp"
#include "bowline/engine.hpp"

namespace bowline::bench {

/// The node that is measured. Like a user's program, it uses only the public API.
///
/// It sends `plan` to its only peer, and answers each tick of the traded feed with an order until that peer reports.
/// It then stops the engine, which was started with `config`, a trader_config(). Fails if a tick is damaged, out of
/// order or missing without a gap event, if the peer falls silent, or if `is_stopped()`.
Result<TraderReport> run_trader(Engine& engine, const Config& config, const TradingPlan& plan, bool (*is_stopped)());

}  // namespace bowline::bench
