#include "bench/tick_to_trade/exchange_node.hpp"

#include <optional>
#include <span>

#include "bench/tick_to_trade/engine_port.hpp"
#include "bench/tick_to_trade/exchange.hpp"
#include "bench/tick_to_trade/feed_sender.hpp"

namespace bowline::bench {

void play_exchange(Engine& engine, const TradingPlan& plan, bool (*is_stopped)(), AfterPlan after) {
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
    const auto answer = [&](const ExchangeReport& report) {
        if (has_trader) {
            engine.peers().at(0).send(std::as_bytes(std::span(&report, 1)));  // if it is refused, the trader times out
        }
    };
    const std::optional<EnginePort> own = port_of(engine);
    if (!own) {
        return answer({.end = ExchangeReport::End::no_raw_frames});
    }
    FeedSender sender(*own->port, own->source);
    Exchange exchange(plan, sender, poll);
    answer(exchange.run());
    std::optional<TradingTurn> turn;
    while (after == AfterPlan::take_turns &&
           poll([&](std::span<const std::byte> bytes) { turn = read_tagged<TradingTurn>(bytes); })) {
        if (turn) {
            exchange.run(*turn);
            answer(turn->reports != 0 ? exchange.take_report() : exchange.counts());
            turn.reset();
        }
    }
}

}  // namespace bowline::bench
