// The bytes on the wire for a subscriber of 100 of 10,000 symbols, and for one of the whole feed. One thread polls both
// nodes, on `udp`.
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <optional>
#include <random>
#include <vector>

#include "bench/market/market.hpp"

namespace bowline::bench {

namespace {

/// Both directions, with the headers of Ethernet, IPv4 and UDP.
std::uint64_t wire_bytes(const Engine& feed, const Engine& reader) {
    std::uint64_t bytes = 0;
    for (const Engine* engine : {&feed, &reader}) {
        bytes += counter_of(*engine, "topic_tx_bytes") + 42 * counter_of(*engine, "topic_tx_packets");
    }
    return bytes;
}

/// An `interval` of zero is a flood. The count includes the subscription and its keys.
std::uint64_t carry(bool filters, std::size_t messages, std::chrono::nanoseconds interval) {
    constexpr std::size_t kWanted = 100;
    const std::vector<std::uint64_t> keys = symbol_keys(0, 10'000);
    Engine feed = take(Engine::start(config_of("feed", "udp")));
    Engine reader = take(Engine::start(config_of("reader", "udp")));
    Publisher topic =
        take(feed.publish(kMarketTopic, {.hold_for_all = true, .keys_max = 10'000, .keyed_message_max = 64}));
    const Subscription subscription =
        take(reader.subscribe(kMarketTopic, {.keys = filters ? std::optional(symbol_keys(0, kWanted)) : std::nullopt}));
    await_start(feed, reader);

    std::mt19937_64 random;
    std::size_t sent = 0;
    std::size_t wanted = 0;
    std::size_t received = 0;
    const Clock::time_point start = Clock::now();
    repeat_until("the feed", [&] {
        const std::size_t due =
            interval.count() == 0 ? sent + 256 : static_cast<std::size_t>((Clock::now() - start) / interval);
        for (; sent < due && sent < messages; ++sent) {
            const std::size_t index = random() % keys.size();
            if (!topic.send_keyed(keys[index], kQuote)) {
                break;
            }
            wanted += !filters || index < kWanted ? 1U : 0U;
        }
        feed.poll(kIgnoreMessage);
        reader.poll([&](const Message& /*message*/) { ++received; }, 1024);
        return sent == messages && received + subscription.status().filtered == messages;
    });
    require(received == wanted, "the subscriber has not had exactly its messages");
    const std::uint64_t bytes = wire_bytes(feed, reader);
    reader.stop(kIgnoreMessage, {});
    feed.stop(kIgnoreMessage, {});
    return bytes;
}

void compare(const char* name, std::size_t messages, std::chrono::nanoseconds interval) {
    const auto whole = static_cast<double>(carry(false, messages, interval));
    std::printf("%s %f\n", name, 100 * static_cast<double>(carry(true, messages, interval)) / whole);
}

}  // namespace

void measure_bytes() {
    compare("flood", 1'000'000, {});
    compare("100,000/s", 100'000, std::chrono::microseconds(10));
    compare("10,000/s", 10'000, std::chrono::microseconds(100));
}

}  // namespace bowline::bench
