#pragma once

#include <functional>

#include "bench/tick_to_trade/plan.hpp"
#include "bench/tick_to_trade/trader_report.hpp"
#include "bowline/engine.hpp"

namespace bowline::bench {

/// Trades for one turn, and returns the exchange's answer.
using TradeTurn = std::function<Result<ExchangeReport>(const TradingTurn&)>;

/// The node that is measured. Like a user's program, it uses only the public API.
///
/// It sends `plan` to its only peer, and answers each tick that wants an order until that peer reports.
/// `more` may then take turns. At last it stops the engine, which was started with `config`, a trader_config(). Fails
/// if a tick is damaged, out of order or missing without a gap event, if the peer falls silent, or if `is_stopped()`.
Result<TraderReport> run_trader(Engine& engine, const Config& config, const TradingPlan& plan, bool (*is_stopped)(),
                                const std::function<void(const TradeTurn&)>& more = {});

}  // namespace bowline::bench
