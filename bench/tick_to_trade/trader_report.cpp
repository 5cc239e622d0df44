#include "bench/tick_to_trade/trader_report.hpp"

#include <fmt/format.h>

#include "bench/tick_to_trade/feed.hpp"

namespace bowline::bench {

std::string TraderReport::idle_feature(TradingSetup setup) const {
    if (setup == TradingSetup::rare_orders && delivered != exchange.datagrams) {
        return fmt::format("only {} of {} ticks have reached the trader", delivered, exchange.datagrams);
    }
    if (setup != TradingSetup::desk) {
        return "";
    }
    if (feeds != kDeskFeeds) {
        return fmt::format("only {} of {} feeds have arrived: the switch or the NIC may limit multicast groups", feeds,
                           kDeskFeeds);
    }
    // A real network may lose a few.
    if (received * 100 < exchange.datagrams * 99) {
        return fmt::format("only {} of {} datagrams have arrived on lines A and B", received, exchange.datagrams);
    }
    if (journaled != orders) {
        return fmt::format("the journal has {} of {} ticks: check the free space on its disk", journaled, orders);
    }
    if (timestamps != delivered) {
        return fmt::format("only {} of {} ticks had a time of arrival", timestamps, delivered);
    }
    return has_permissions ? "" : "the permissions were not enforced";
}

std::string TraderReport::json(TradingSetup setup) const {
    return fmt::format(R"({{{},"setting":"{}","node":{{"feeds":{},"received":{},"delivered":{},"timestamps":{},)"
                       R"("journaled":{},"vlan":{},"permissions":{}}}}})",
                       exchange.json_fields(), setup == TradingSetup::desk ? "desk" : "plain", feeds, received,
                       delivered, timestamps, journaled, vlan, has_permissions);
}

}  // namespace bowline::bench
