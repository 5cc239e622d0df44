#include "bench/tick_to_trade/exchange_node.hpp"

#include <optional>
#include <span>

#include "bench/tick_to_trade/engine_port.hpp"
#include "bench/tick_to_trade/exchange.hpp"
#include "bench/tick_to_trade/feed_sender.hpp"

namespace bowline::bench {

void play_exchange(Engine& engine, const TradingPlan& plan, bool (*is_stopped)()) {
    bool has_trader = true;
    const auto on_event = [&](const Event& event) {
        if (event.restarted() || (event.kind == Event::Kind::peer_down && event.down != Event::Down::silent)) {
            has_trader = false;
            engine.break_poll();  // the messages of its successor are the caller's
        }
    };
    const auto poll = [&](const auto& on_order) {
        engine.poll([&](const Message& order) { on_order(order.bytes()); }, on_event);
        return has_trader && !is_stopped();
    };
    ExchangeReport report{.end = ExchangeReport::End::no_raw_frames};
    if (const std::optional<EnginePort> own = port_of(engine)) {
        FeedSender sender(*own->port, own->source);
        report = Exchange(plan, sender, poll).run();
    }
    if (has_trader) {
        engine.peers().at(0).send(std::as_bytes(std::span(&report, 1)));  // if it is refused, the trader times out
    }
}

}  // namespace bowline::bench
