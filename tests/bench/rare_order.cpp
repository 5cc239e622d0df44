// A trader over memif, for rare_order_test.py to count what it misses in callgrind's cache between the driver's return
// with a tick and its call with the order. Each order follows a sweep of that cache and 1 ms of polls, and is one dump.
// Usage: rare-order FOLDER
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include <rte_ethdev.h>
#include <unistd.h>

#include "dataplane/touch.hpp"
#include "tests/bench/cost_case.hpp"
#include "tests/bench/echo_process.hpp"
#include "tests/bench/mold_feeds.hpp"
#include "tests/bench/packet_path.hpp"

namespace bowline::tests {
namespace {

enum Task : std::uint8_t { only_poll, send_datagram, send_to_topic };

Config quiet_config(const std::string& device, bool is_exchange) {
    Config config = config_of_end(device, is_exchange);
    config.set_heartbeat(std::chrono::minutes(1));  // one would warm the driver, which no dry run does
    config.set_suspect_after(std::chrono::minutes(2));
    config.set_give_up(std::chrono::minutes(2));
    return config;
}

int be_exchange(const std::string& device) {
    Engine engine = take(Engine::start(quiet_config(device + ",role=client", true)));
    Publisher topic = take(engine.publish("b.ticks"));
    MoldFeeds feeds;
    const std::vector<std::byte> tick(64);
    EchoProcess::obey([&](std::uint64_t task) {
        require(task != send_datagram || feeds.send(0), "cannot send a datagram");
        require(task != send_to_topic || topic.send(tick), "cannot publish");
        return engine.poll([](const Message& /*order*/) {});
    });
    _exit(1);
}

class Trader {
public:
    Trader(Engine& engine, const EchoProcess& exchange) : engine_(engine), exchange_(exchange) {
        take(engine_.subscribe("b.*"));
        await("the topics", 100'000, [this] { return poll_both(only_poll), starts_ == 2; });
    }

    /// `meanwhile`: what the exchange does after the sweep.
    void count(const char* name, Task tick, Task meanwhile) {
        constexpr int kUncounted = 2;  // they open the connection, and begin the feed
        for (int sample = -kUncounted; sample < 5; ++sample) {
            await("the acknowledgements", 100'000,
                  [this] { return poll_both(only_poll), venue_.status().handled == venue_.status().sent; });
            pass_time(only_poll);
            dataplane::touch(swept_.data(), swept_.size());
            pass_time(meanwhile);
            wants_order_ = true;
            stage = sample >= 0 ? Stage::awaiting : Stage::uncounted;
            poll_both(tick);
            require(!wants_order_ && stage == Stage::uncounted, "a tick has got no order");
            if (sample >= 0) {
                CALLGRIND_DUMP_STATS_AT(name);
            }
        }
    }

private:
    void pass_time(Task task) {
        for (int step = 0; step < 200; ++step, now_ns += 5000) {
            poll_both(step % 2 == 0 ? task : only_poll);
        }
    }
    [[gnu::noinline]] void poll_both(Task task) {
        static_cast<void>(exchange_.order(task));
        engine_.poll(
            [this](const Message& tick) { wants_order_ = wants_order_ && !venue_.send(tick.bytes()).accepted(); },
            [this](const Event& event) { starts_ += event.kind == Event::Kind::topic_started ? 1 : 0; });
    }

    Engine& engine_;
    const EchoProcess& exchange_;
    Peer venue_ = take(engine_.peer("b"));
    std::vector<char> swept_ = std::vector<char>(4U << 20U, 1);
    int starts_ = 0;
    bool wants_order_ = false;
};

int trade(const char* program, const std::string& device) {
    Config config = quiet_config(device + ",role=server", false);
    config.ingests = {{.topic = "b.feed", .format = "moldudp64", .lines = {MoldFeeds::line_of(0)}}};
    Engine engine = take(Engine::start(config));
    const EchoProcess exchange(program, device);
    require(rte_eth_add_rx_callback(0, 0, on_received, nullptr) != nullptr &&
                rte_eth_add_tx_callback(0, 0, on_transmit<true>, nullptr) != nullptr,
            "cannot add DPDK's callbacks");
    Trader trader(engine, exchange);
    CALLGRIND_START_INSTRUMENTATION;
    trader.count("ingest-flowing", send_datagram, send_datagram);
    trader.count("ingest-silent", send_datagram, only_poll);
    trader.count("topic-flowing", send_to_topic, send_to_topic);
    trader.count("topic-silent", send_to_topic, only_poll);
    _exit(0);  // a stop would spin for many seconds, because the clock stands still
}

}  // namespace
}  // namespace bowline::tests

int main(int argc, char** argv) {
    if (argc != 2) {
        return argc == 3 ? bowline::tests::be_exchange(argv[1]) : 2;
    }
    return bowline::tests::trade(argv[0], std::string("memif:") + argv[1] + "/socket");
}
