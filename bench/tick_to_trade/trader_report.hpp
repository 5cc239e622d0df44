#pragma once

#include <cstdint>
#include <string>

#include "bench/tick_to_trade/plan.hpp"

namespace bowline::bench {

/// The exchange's figures, and the trader's evidence of what was at work meanwhile.
struct TraderReport {
    ExchangeReport exchange = {};
    std::uint64_t received = 0;    ///< datagrams of all feeds and lines
    std::uint64_t delivered = 0;   ///< those that have reached the handler; the rest were copies
    std::uint64_t timestamps = 0;  ///< those of them that had a time of arrival
    std::uint64_t feeds = 0;       ///< that have delivered any
    std::uint64_t orders = 0;
    std::uint64_t journaled = 0;
    std::uint16_t vlan = 0;
    bool has_permissions = false;  ///< a forbidden topic was refused

    /// Names a feature of `setup` that was not at work; empty if all were.
    [[nodiscard]] std::string idle_feature(TradingSetup setup) const;
    /// One line.
    [[nodiscard]] std::string json(TradingSetup setup) const;
};

}  // namespace bowline::bench
