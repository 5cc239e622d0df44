// Shows the most traded symbols of the whole market. It takes at most 20,000 messages a second, which is far less than
// the feed has. Conflation keeps it up to date all the same.
#include <algorithm>
#include <chrono>
#include <cinttypes>
#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <map>
#include <string>
#include <thread>
#include <vector>

#include <unistd.h>

#include "bowline/bowline.hpp"
#include "market.hpp"

namespace {

void draw(const std::map<std::uint64_t, Summary>& stocks, std::chrono::duration<double, std::milli> age,
          std::uint64_t conflated) {
    std::vector<Summary> rows;
    std::uint64_t volume = 0;
    for (const auto& [key, stock] : stocks) {
        rows.push_back(stock);
        volume += stock.volume;
    }
    std::stable_sort(rows.begin(), rows.end(), [](const Summary& a, const Summary& b) { return a.volume > b.volume; });
    rows.resize(std::min<std::size_t>(rows.size(), 10));
    std::printf("%s%-8s %12s %12s\n", isatty(STDOUT_FILENO) != 0 ? "\033[H\033[J" : "", "SYMBOL", "LAST", "VOLUME");
    for (const Summary& row : rows) {
        std::printf("%-8s %12.4f %12" PRIu64 "\n", row.symbol.data(), dollars(row.last_price), row.volume);
    }
    std::printf("%zu symbols, volume %" PRIu64 ", %" PRIu64 " messages conflated, %.0f ms behind\n", stocks.size(),
                volume, conflated, age.count());
    std::fflush(stdout);
}

}  // namespace

void screen(const std::string& device) {
    using namespace std::chrono_literals;
    bowline::Engine engine =
        value_of(bowline::Engine::start({.name = "screen-" + std::to_string(getpid()), .device = device}));
    const bowline::Subscription subscription = value_of(engine.subscribe(kTopic, {.conflate_after = 50ms}));

    std::map<std::uint64_t, Summary> stocks;
    std::chrono::nanoseconds age{};
    const auto on_message = [&](const bowline::Message& message) {
        if (const auto key = message.key()) {
            stocks[*key] = summary_of(message);
        }
        if (const auto sent = message.send_time()) {
            age = std::chrono::system_clock::now() - *sent;
        }
    };
    Clock::time_point draw_at = Clock::now();
    for (Day day; day.wait(engine);) {
        const std::size_t handled = engine.poll(on_message, day, 200);
        std::this_thread::sleep_for(handled * 50us);  // stands for the work of a real screen
        if (!stocks.empty() && Clock::now() >= draw_at) {
            draw(stocks, age, subscription.status().conflated);
            draw_at = Clock::now() + 500ms;
        }
    }
    draw(stocks, age, subscription.status().conflated);
}
