#include "bench/tick_to_trade/plan.hpp"

#include <fmt/format.h>

#include "bench/tick_to_trade/feed.hpp"

namespace bowline::bench {

std::string ExchangeReport::failure() const {
    switch (end) {
        case End::finished:
            return "";
        case End::no_raw_frames:
            return "the other end needs a DPDK device, an IPv4 address and inline mode to send a feed";
        case End::no_first_order:
            return "no tick was answered: check that the network passes multicast to " +
                   group_of(kTradedFeed, FeedLine::a).to_string();
        case End::orders_ceased:
            return fmt::format("no more orders came after the first {}: check the link", orders);
        case End::wrong_order:
            return fmt::format("order {} was damaged, repeated or out of order", orders + 1);
        case End::interrupted:
            break;
    }
    return "interrupted before the end of the measurement";
}

std::string ExchangeReport::failure_or_loss() const {
    return end == End::finished && orders != ticks ? fmt::format("only {} of {} ticks got their order", orders, ticks)
                                                   : failure();
}

std::string ExchangeReport::json_fields() const {
    return fmt::format(R"("count":{},"size":{},"datagrams":{},"ticks":{},"orders":{},"lost":{},)"
                       R"("rtt_ns":{{"p50":{},"p90":{},"p99":{},"p99.9":{},"max":{}}})",
                       timed, kOrderBytes, datagrams, ticks, orders, ticks - orders, p50_ns, p90_ns, p99_ns, p999_ns,
                       max_ns);
}

}  // namespace bowline::bench
