// Market data to any number of subscribers: run `market_data publish 2` in one terminal, which begins once two are
// there, and `market_data subscribe NAME` in others.
//
// Each subscriber has its own stream, so a slow one delays no others. It also skips stale prices: under back-pressure
// the publisher only records which instruments changed, and sends their latest prices once there is room (conflation).
// Memory use is bounded however slow the subscriber is.
#include <array>
#include <bitset>
#include <chrono>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <deque>
#include <numeric>
#include <span>
#include <string>
#include <unordered_map>

#include "bowline/bowline.hpp"

namespace {

constexpr std::uint32_t kInstruments = 200;
constexpr std::uint32_t kTicks = 50'000;

using Prices = std::array<std::uint32_t, kInstruments>;

// An empty message ends the day.
struct Tick {
    std::uint32_t instrument;
    std::uint32_t price;
};

unsigned long long sum_of(const Prices& prices) { return std::accumulate(prices.begin(), prices.end(), 0ULL); }

// What a subscriber has yet to be told.
class Backlog {
public:
    void mark(std::uint32_t instrument) {
        if (!is_marked_.test(instrument)) {
            is_marked_.set(instrument);
            changed_.push_back(instrument);
        }
    }
    // Sends as many updates as fit. Returns true if none remain.
    bool send(bowline::Peer to, const Prices& prices) {
        for (; !changed_.empty(); changed_.pop_front()) {
            const Tick tick{.instrument = changed_.front(), .price = prices.at(changed_.front())};
            if (!to.send(std::as_bytes(std::span(&tick, 1)))) {
                return false;
            }
            is_marked_.reset(tick.instrument);
        }
        return true;
    }

private:
    std::deque<std::uint32_t> changed_;  // in order of first change, no duplicates
    std::bitset<kInstruments> is_marked_;
};

struct Publisher {
    void change(std::uint32_t instrument, std::uint32_t price) {
        prices.at(instrument) = price;
        for (auto& [peer, backlog] : subscribers) {
            backlog.mark(instrument);
            backlog.send(peer, prices);
        }
    }
    // Returns true once every subscriber has been sent its last prices and the end.
    bool end_day() {
        for (auto next = subscribers.begin(); next != subscribers.end();) {
            bowline::Peer peer = next->first;
            next = next->second.send(peer, prices) && peer.send("") ? subscribers.erase(next) : ++next;
        }
        return subscribers.empty();
    }

    void on_message(const bowline::Message&) {}
    void on_event(const bowline::Event& event) {
        if (event.kind == bowline::Event::Kind::peer_up) {
            std::printf("%s is there\n", std::string(event.peer.name()).c_str());
            // Whether it is new, back or restarted, it may have missed any price.
            for (std::uint32_t instrument = 0; instrument < kInstruments; ++instrument) {
                subscribers[event.peer].mark(instrument);
            }
        } else if (event.kind == bowline::Event::Kind::peer_down && event.down != bowline::Event::Down::silent) {
            subscribers.erase(event.peer);  // a silent one may only be slow
        }
    }

    Prices prices{};
    std::unordered_map<bowline::Peer, Backlog> subscribers;
};

void publish(bowline::Engine& engine, std::size_t subscribers) {
    Publisher publisher;
    while (publisher.subscribers.size() < subscribers && engine.wait()) {
        engine.poll(publisher);
    }
    for (std::uint32_t tick = 1; tick <= kTicks; ++tick) {
        publisher.change(tick * 7919 % kInstruments, tick);
        engine.poll(publisher);
    }
    const auto closing_time = std::chrono::steady_clock::now() + std::chrono::minutes(1);
    while (!publisher.end_day() && std::chrono::steady_clock::now() < closing_time) {
        if (engine.wait_for(std::chrono::seconds(1))) {  // wakes when there is room again
            engine.poll(publisher);
        }
    }
    engine.stop(publisher, std::chrono::seconds(10));
    std::printf("%u changes of price, sum of the last prices %llu\n", kTicks, sum_of(publisher.prices));
}

void subscribe(bowline::Engine& engine) {
    Prices prices{};
    unsigned ticks = 0;
    bool has_ended = false;
    const auto on_tick = [&](const bowline::Message& message) {
        has_ended = message.bytes().empty();
        if (Tick tick{}; message.bytes().size() == sizeof tick) {
            std::memcpy(&tick, message.bytes().data(), sizeof tick);
            if (tick.instrument < kInstruments) {
                prices[tick.instrument] = tick.price;  // delivery is in order, so this is the latest
                ++ticks;
            }
        }
    };
    while (!has_ended && engine.wait()) {
        engine.poll(on_tick);
    }
    std::printf("%u messages, sum of the last prices %llu\n", ticks, sum_of(prices));
}

}  // namespace

int main(int argc, char** argv) {
    const std::string role = argc > 2 ? argv[1] : "";
    if (role != "publish" && role != "subscribe") {
        std::fprintf(stderr,
                     "usage: market_data publish SUBSCRIBERS [host:GROUP]\n"
                     "       market_data subscribe NAME [host:GROUP]\n");
        return 2;
    }
    // A group of its own, since whoever joins it is a subscriber. Short queues, since a price ages in them.
    auto engine = bowline::Engine::start({.name = role == "publish" ? "publisher" : argv[2],
                                          .device = argc > 3 ? argv[3] : "host:market",
                                          .window = 8,
                                          .send_queue = 8});
    if (!engine) {
        std::fprintf(stderr, "market_data: %s\n", engine.error().message.c_str());
        return 1;
    }
    role == "publish" ? publish(*engine, std::strtoul(argv[2], nullptr, 10)) : subscribe(*engine);
}
