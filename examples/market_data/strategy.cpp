// Gets every message of a few symbols, and none of the others. Its signal is a price that falls 1% below the day's
// volume-weighted average price (VWAP).
#include <cinttypes>
#include <cstdint>
#include <cstdio>
#include <map>
#include <string>
#include <vector>

#include "bowline/bowline.hpp"
#include "market.hpp"

namespace {

struct Watched {
    Summary summary;
    std::uint64_t messages = 0;
    std::uint64_t signals = 0;

    [[nodiscard]] std::uint64_t vwap() const { return summary.volume == 0 ? 0 : summary.turnover / summary.volume; }
    [[nodiscard]] bool is_cheap() const { return summary.last_price * 100 < vwap() * 99; }
};

}  // namespace

void strategy(const std::string& device, const std::vector<std::string>& symbols) {
    std::map<std::uint64_t, Watched> watched;
    std::vector<std::uint64_t> keys;
    for (const std::string& symbol : symbols) {
        keys.push_back(bowline::symbol_key(symbol));
    }
    bowline::Engine engine = value_of(bowline::Engine::start({.name = "strategy", .device = device}));
    // With initial values, a strategy that starts during the day knows at once where its symbols stand.
    const bowline::Subscription subscription =
        value_of(engine.subscribe(kTopic, {.keys = keys, .initial_values = true}));

    std::uint64_t market_wide = 0;
    const auto on_message = [&](const bowline::Message& message) {
        const auto key = message.key();
        if (!key) {
            market_wide += message.topic() == kTopic ? 1U : 0U;  // any node can send to this one
            return;
        }
        Watched& stock = watched[*key];
        const bool was_cheap = stock.is_cheap();
        stock.summary = summary_of(message);
        if (!message.is_initial_value()) {
            ++stock.messages;
            stock.signals += stock.is_cheap() && !was_cheap ? 1U : 0U;
        }
    };
    for (Day day; day.wait(engine);) {
        engine.poll(on_message, day);
    }

    for (const std::string& symbol : symbols) {
        const Watched& stock = watched[bowline::symbol_key(symbol)];
        std::printf("%s: %" PRIu64 " messages, volume %" PRIu64 ", VWAP %.4f, %" PRIu64 " signals\n", symbol.c_str(),
                    stock.messages, stock.summary.volume, dollars(stock.vwap()), stock.signals);
    }
    std::printf("%" PRIu64 " messages about the whole market, %" PRIu64 " filtered out\n", market_wide,
                subscription.status().filtered);
}
