#pragma once

#include <CLI/CLI.hpp>

#include "bench/tick_to_trade/plan.hpp"

namespace bowline::bench {

/// `--rare-orders` and `--after-silence` of tick to trade. Both exclude `other`, if there is one.
inline void add_order_flags(CLI::App& command, TradingSetup& setup, CLI::Option* other = nullptr) {
    CLI::Option* const rare = command.add_flag_callback(
        "--rare-orders", [&setup] { setup = TradingSetup::rare_orders; },
        "tick to trade: one tick in 1,000 gets an order, and the others update an order book");
    CLI::Option* const silence = command.add_flag_callback(
        "--after-silence", [&setup] { setup = TradingSetup::after_silence; },
        "tick to trade: the feed is silent for about 1 ms before each tick");
    rare->excludes(silence);
    if (other != nullptr) {
        other->excludes(rare, silence);
    }
}

}  // namespace bowline::bench
