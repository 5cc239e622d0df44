// How old the messages are that a conflating subscriber shows, when its handler can take a fifth of the feed. The feed
// has 10,000 symbols, whose popularity follows Zipf's law. Each node has a thread that spins.
#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <future>
#include <random>
#include <string>
#include <vector>

#include "bench/market/market.hpp"

namespace bowline::bench {

namespace {

using Milliseconds = std::chrono::duration<double, std::milli>;

constexpr std::size_t kSymbols = 10'000;
constexpr std::size_t kTicks = 300'000;
constexpr std::chrono::microseconds kTickInterval(10);
constexpr std::chrono::microseconds kHandlerTime = 5 * kTickInterval;
constexpr std::chrono::milliseconds kLag(50);

/// Message `number` is at the index `number - 1`.
struct Tick {
    std::size_t symbol = 0;
    Clock::time_point sent_at = {};
};
struct Showing {
    std::uint64_t number = 0;
    Clock::time_point at = {};
    Milliseconds age = {};
};

std::vector<Tick> make_ticks() {
    std::vector<double> weights(kSymbols);
    for (std::size_t i = 0; i < kSymbols; ++i) {
        weights[i] = 1 / static_cast<double>(i + 1);
    }
    std::discrete_distribution<std::size_t> popularity(weights.begin(), weights.end());
    std::mt19937_64 random;
    std::vector<Tick> ticks(kTicks);
    for (Tick& tick : ticks) {
        tick.symbol = popularity(random);
    }
    return ticks;
}

void publish_ticks(const std::string& device, std::vector<Tick>& ticks, const std::atomic<bool>& is_over) {
    const std::vector<std::uint64_t> keys = symbol_keys(0, kSymbols);
    Engine feed = take(Engine::start(config_of("feed", device)));
    Publisher topic =
        take(feed.publish(kMarketTopic, {.keys_max = kSymbols, .keyed_message_max = 128, .timestamps = true}));
    while (topic.subscribers().empty() && !is_over) {
        feed.poll(kIgnoreMessage);
    }
    const Clock::time_point start = Clock::now();
    for (std::size_t sent = 0; !is_over; feed.poll(kIgnoreMessage)) {
        const Clock::time_point now = Clock::now();
        for (const auto due = std::min(kTicks, static_cast<std::size_t>((now - start) / kTickInterval)); sent < due;
             ++sent) {
            ticks[sent].sent_at = now;
            require(topic.send_keyed(keys[ticks[sent].symbol], kQuote).accepted(), "a send has failed");
        }
    }
    feed.stop(kIgnoreMessage, {});
}

std::vector<Showing> show_ticks(const std::string& device) {
    Engine reader = take(Engine::start(config_of("reader", device)));
    const Subscription subscription =
        take(reader.subscribe(kMarketTopic, {.from = From::first, .conflate_after = kLag}));
    std::vector<Showing> shown;
    shown.reserve(kTicks);
    const auto on_message = [&](const Message& message) {
        const Clock::time_point now = Clock::now();
        const auto sent_at = message.send_time().value_or(std::chrono::system_clock::time_point());
        shown.push_back({message.number(), now, std::chrono::system_clock::now() - sent_at});
        while (Clock::now() < now + kHandlerTime) {
        }
    };
    const auto on_event = [](const Event& event) { require(event.kind != Event::Kind::topic_gap, "there was a gap"); };
    repeat_until("every message to be shown or conflated", [&] {
        reader.poll(on_message, on_event);
        return shown.size() + subscription.status().conflated >= kTicks;
    });
    reader.stop(kIgnoreMessage, {});
    return shown;
}

/// A symbol waits from its first message that has not been shown, until the handler gets any newer message of it.
void print_waits(const std::vector<Tick>& ticks, const std::vector<Showing>& shown) {
    std::vector<std::vector<std::size_t>> unshown(kSymbols);  // indexes of ticks
    std::size_t sent = 0;
    std::size_t waiting = 0;
    std::size_t waiting_max = 0;
    Milliseconds longest{};
    for (const Showing& showing : shown) {
        for (; sent < ticks.size() && ticks[sent].sent_at <= showing.at; ++sent) {
            waiting += unshown[ticks[sent].symbol].empty() ? 1U : 0U;
            unshown[ticks[sent].symbol].push_back(sent);
        }
        waiting_max = std::max(waiting_max, waiting);
        std::vector<std::size_t>& changes = unshown[ticks.at(showing.number - 1).symbol];
        require(!changes.empty() && changes.front() < showing.number, "a message came twice, or after a newer one");
        longest = std::max<Milliseconds>(longest, showing.at - ticks[changes.front()].sent_at);
        std::erase_if(changes, [&](std::size_t index) { return index < showing.number; });
        waiting -= changes.empty() ? 1U : 0U;
    }
    require(sent == ticks.size() && waiting == 0, "the last message of a symbol was never shown");
    const Milliseconds each = Milliseconds(shown.back().at - shown.front().at) / static_cast<double>(shown.size() - 1);
    std::printf("unshown %f\nchanged %zu\npass %f\n", longest.count(), waiting_max,
                each.count() * static_cast<double>(waiting_max));
}

}  // namespace

void measure_age(const std::string& device) {
    std::vector<Tick> ticks = make_ticks();
    std::atomic<bool> is_over = false;
    std::future<void> feed = std::async(std::launch::async, [&] { publish_ticks(device, ticks, is_over); });
    std::vector<Showing> shown;
    try {
        shown = show_ticks(device);
    } catch (...) {
        is_over = true;
        feed.get();
        throw;
    }
    is_over = true;
    feed.get();
    print_waits(ticks, shown);
    std::ranges::sort(shown, {}, &Showing::age);
    std::printf("lag %f\nshown %f\nmedian %f\np99 %f\nmax %f\n", Milliseconds(kLag).count(),
                100 * static_cast<double>(shown.size()) / kTicks, shown[shown.size() / 2].age.count(),
                shown[shown.size() * 99 / 100].age.count(), shown.back().age.count());
}

}  // namespace bowline::bench
