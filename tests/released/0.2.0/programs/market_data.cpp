// Market data to 8 subscribers: `market_data publisher DEVICE` on one node, `market_data 1 DEVICE` to `market_data 8
// DEVICE` on the others, all on one network (as root: `af_packet:eth1`).
//
// Each subscriber has its own stream, so a slow one delays no others. It also skips stale prices: under back-pressure
// the publisher only records which instruments changed, and sends their latest prices once there is room (conflation).
// Memory use is bounded however slow the subscriber is.
#include <algorithm>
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
#include <vector>

#include "bowline/bowline.hpp"

namespace {

constexpr std::size_t kInstruments = 200;
constexpr int kSubscribers = 8;
constexpr int kTicks = 200'000;

struct Tick {
    std::uint32_t instrument;  // kInstruments: end of day
    std::uint32_t price;
};

class Publisher {
public:
    explicit Publisher(const std::vector<bowline::Peer>& peers) {
        for (const bowline::Peer peer : peers) {
            subscribers_.push_back({peer, {}, {}});
        }
    }

    void change(std::uint32_t instrument, std::uint32_t price) {
        prices_.at(instrument) = price;
        for (Subscriber& subscriber : subscribers_) {
            subscriber.mark(instrument);
        }
    }

    // Sends each subscriber as many pending updates as fit. Returns true if none remain.
    bool publish() {
        bool all = true;
        for (Subscriber& subscriber : subscribers_) {
            while (!subscriber.changed.empty()) {
                const std::uint32_t instrument = subscriber.changed.front();
                const Tick tick{.instrument = instrument, .price = prices_.at(instrument)};
                if (!subscriber.peer.send(std::as_bytes(std::span(&tick, 1)))) {
                    all = false;
                    break;
                }
                subscriber.changed.pop_front();
                subscriber.is_marked.reset(instrument);
                ++sent_;
            }
        }
        return all;
    }

    void on_message(const bowline::Message&) {}
    void on_event(const bowline::Event& event) {
        for (Subscriber& subscriber : subscribers_) {
            if (subscriber.peer == event.peer && event.kind == bowline::Event::Kind::peer_up) {
                std::printf("%s is there\n", std::string(event.peer.name()).c_str());
                subscriber.mark_all();
                ++present_;
            }
        }
    }
    [[nodiscard]] int present() const { return present_; }
    [[nodiscard]] std::uint64_t sent() const { return sent_; }

private:
    struct Subscriber {
        bowline::Peer peer;
        std::deque<std::uint32_t> changed;  // instruments in order of first change, no duplicates
        std::bitset<kInstruments + 1> is_marked;

        void mark(std::uint32_t instrument) {
            if (!is_marked.test(instrument)) {
                is_marked.set(instrument);
                changed.push_back(instrument);
            }
        }
        // A subscriber that returns or restarts may have missed any price, so it gets them all. They go to the front of
        // the queue, so that the end-of-day marker stays last.
        void mark_all() {
            for (std::uint32_t instrument = kInstruments + 1; instrument-- > 0;) {
                if (!is_marked.test(instrument)) {
                    is_marked.set(instrument);
                    changed.push_front(instrument);
                }
            }
        }
    };
    std::vector<Subscriber> subscribers_;
    std::array<std::uint32_t, kInstruments + 1> prices_{};
    int present_ = 0;
    std::uint64_t sent_ = 0;
};

void publish(bowline::Engine& engine) {
    Publisher publisher(engine.peers());
    while (publisher.present() < kSubscribers && engine.wait()) {
        engine.poll(publisher);
    }
    std::uint64_t sum = 0;
    std::array<std::uint32_t, kInstruments> last{};
    for (std::uint32_t tick = 1; tick <= kTicks; ++tick) {
        const std::uint32_t instrument = tick * 7919 % kInstruments;
        sum += tick - last.at(instrument);
        last.at(instrument) = tick;
        publisher.change(instrument, tick);
        publisher.publish();
        engine.poll(publisher);
    }
    publisher.change(kInstruments, 1);
    while (!publisher.publish() && engine.wait()) {  // wakes when there is room again
        engine.poll(publisher);
    }
    engine.stop(publisher, std::chrono::seconds(10));
    std::printf("%d changes of price, %llu messages to %d subscribers, sum of the last prices %llu\n", kTicks,
                static_cast<unsigned long long>(publisher.sent()), kSubscribers, static_cast<unsigned long long>(sum));
}

void subscribe(bowline::Engine& engine) {
    std::array<std::uint32_t, kInstruments + 1> prices{};
    unsigned long long ticks = 0;
    while (prices.back() == 0 && engine.wait()) {
        engine.poll([&](const bowline::Message& message) {
            Tick tick{};
            std::memcpy(&tick, message.bytes().data(), std::min(sizeof tick, message.bytes().size()));
            if (message.bytes().size() == sizeof tick && tick.instrument < prices.size()) {
                prices[tick.instrument] = tick.price;  // delivery is in order, so this is the latest
                ++ticks;
            }
        });
    }
    std::printf("%llu messages, sum of the last prices %llu\n", ticks,
                std::accumulate(prices.begin(), prices.end() - 1, 0ULL));
}

}  // namespace

int main(int argc, char** argv) {
    const std::string role = argc == 3 ? argv[1] : "";
    const int number = std::atoi(role.c_str());
    if (role != "publisher" && (number < 1 || number > kSubscribers)) {
        std::fprintf(stderr, "usage: market_data publisher|1..%d DEVICE\n", kSubscribers);
        return 2;
    }
    const auto address = [](int node) { return "10.0.0." + std::to_string(100 + node); };
    bowline::Config config;
    config.name = role == "publisher" ? role : "subscriber" + role;
    config.address = address(number) + "/24";
    config.device = argv[2];
    if (number != 0) {
        config.peers = {{"publisher", address(0)}};
    }
    for (int i = 1; number == 0 && i <= kSubscribers; ++i) {
        config.peers.push_back({"subscriber" + std::to_string(i), address(i)});
    }
    auto engine = bowline::Engine::start(config);
    if (!engine) {
        std::fprintf(stderr, "market_data: %s\n", engine.error().message.c_str());
        return 1;
    }
    number == 0 ? publish(*engine) : subscribe(*engine);
}
