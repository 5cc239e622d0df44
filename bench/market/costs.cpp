// What message keys cost the publisher: instructions, which callgrind counts, and memory.
#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <fstream>
#include <random>
#include <string>
#include <vector>

#include <unistd.h>

#include "bench/market/market.hpp"
#include "tests/bench/rounds.hpp"
#include "tests/bench/slow_clock.hpp"

namespace bowline::bench {

namespace {

constexpr std::size_t kSendsPerPoll = 256;
constexpr std::size_t kSendsPerRound = 64 * kSendsPerPoll;

/// Opens the topic with the highest limit, and sends each key once.
Publisher publish_keys(Engine& feed, const std::vector<std::uint64_t>& keys, std::size_t history_bytes) {
    Publisher topic = take(
        feed.publish(kMarketTopic, {.history_bytes = history_bytes, .keys_max = 2'097'152, .keyed_message_max = 64}));
    for (const std::uint64_t key : keys) {
        const SendResult sent = topic.send_keyed(key, kQuote);
        if (!sent) {
            require(false, to_string(sent.status));
        }
        if (sent.number % kSendsPerPoll == 0) {
            feed.poll(kIgnoreMessage);
        }
    }
    return topic;
}

/// Only the publisher's sends and polls count.
class KeyedFeed {
public:
    explicit KeyedFeed(std::size_t keys)
        : keys_(symbol_keys(0, keys)),
          feed_(take(tests::start_slowed(config_of("feed", "udp")))),
          topic_(publish_keys(feed_, keys_, PublishOptions().history_bytes)) {}
    KeyedFeed(const KeyedFeed&) = delete;
    KeyedFeed& operator=(const KeyedFeed&) = delete;
    ~KeyedFeed() { feed_.stop(kIgnoreMessage, {}); }

    void count_alone() {
        const auto round = [this] { return send_round([] {}); };
        require(tests::count_rounds("alone " + std::to_string(keys_.size()), kSendsPerRound, round),
                "a send has failed");
    }

    /// The subscriber has `wanted` keys, none of which is sent.
    void count_with_subscriber(std::size_t wanted) {
        Engine reader = take(tests::start_slowed(config_of("reader", "udp")));
        take(reader.subscribe(kMarketTopic, {.keys = symbol_keys(keys_.size(), wanted)}));
        await_start(feed_, reader);
        std::size_t received = 0;
        const auto read = [&] { reader.poll([&](const Message& /*message*/) { ++received; }); };
        // A message without a key ends the round. Its arrival shows that the publisher has looked at all the others.
        const auto round = [&] {
            received = 0;
            const bool has_sent = send_round(read) && topic_.send(kQuote);
            repeat_until("the end of the round", [&] {
                {
                    const tests::Counted counted;
                    feed_.poll(kIgnoreMessage);
                }
                usleep(100);
                read();
                return received != 0;
            });
            return has_sent && received == 1;
        };
        require(round(), "the subscriber has had unwanted messages");
        const std::uint64_t bytes = counter_of(feed_, "topic_tx_bytes");
        require(tests::count_rounds("unwanted " + std::to_string(wanted), kSendsPerRound, round),
                "the subscriber has had unwanted messages");
        require(counter_of(feed_, "topic_tx_bytes") - bytes < kSendsPerRound * kQuote.size(),
                "the publisher has not filtered");
        reader.stop(kIgnoreMessage, {});
    }

private:
    template <typename Between>
    bool send_round(Between between_polls) {
        bool has_sent = true;
        std::vector<std::uint64_t> chosen(kSendsPerPoll);
        for (std::size_t sent = 0; sent < kSendsPerRound; sent += kSendsPerPoll) {
            for (std::uint64_t& key : chosen) {
                key = keys_[random_() % keys_.size()];
            }
            {
                const tests::Counted counted;
                for (const std::uint64_t key : chosen) {
                    has_sent = topic_.send_keyed(key, message_) && has_sent;
                }
                feed_.poll(kIgnoreMessage);
            }
            between_polls();
        }
        return has_sent;
    }

    std::vector<std::uint64_t> keys_;
    Engine feed_;
    Publisher topic_;
    std::mt19937_64 random_;
    std::vector<std::byte> message_ = tests::make_message();
};

double resident_bytes() {
    double pages = 0;
    std::ifstream("/proc/self/statm") >> pages >> pages;
    return pages * static_cast<double>(sysconf(_SC_PAGESIZE));
}

}  // namespace

void count_instructions() {
    KeyedFeed(10'000).count_alone();
    KeyedFeed(2'000'000).count_alone();
    KeyedFeed feed(1'000'000);
    feed.count_alone();
    feed.count_with_subscriber(10'000);
    feed.count_with_subscriber(1'000'000);
}

void measure_memory(std::size_t keys) {
    constexpr std::size_t kHistoryBytes = 65'536;
    const std::vector<std::uint64_t> used = symbol_keys(0, keys);
    Engine feed = take(Engine::start(config_of("feed", "udp")));
    // The first topic also sets up what all topics share.
    take(feed.publish("first", {.history_bytes = kHistoryBytes}));
    const double before = resident_bytes();
    publish_keys(feed, used, kHistoryBytes);
    std::printf("bytes %f\n", resident_bytes() - before);
    feed.stop(kIgnoreMessage, {});
}

}  // namespace bowline::bench
