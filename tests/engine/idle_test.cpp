// Tests dedicated workers that sleep when idle (`idle_sleep`).
#include <algorithm>
#include <chrono>
#include <ctime>
#include <string_view>
#include <thread>
#include <vector>

#include <gtest/gtest.h>

#include "bowline/bowline.hpp"
#include "tests/engine/reflector.hpp"

namespace bowline {
namespace {

using std::chrono::milliseconds;
using std::chrono::steady_clock;

Config config_with(std::int64_t idle_sleep_ns) {
    Config config = tests::config_of("a", tests::lonely_device(), "10.0.0.1/24");
    config.mode = Config::Mode::dedicated;
    config.idle_sleep_ns = idle_sleep_ns;
    return config;
}

std::uint64_t counter(const Engine& engine, std::string_view name) {
    const std::vector<Counter> counters = engine.counters();
    const auto found = std::ranges::find(counters, name, &Counter::name);
    return found != counters.end() ? found->value : ~std::uint64_t{0};
}

double cpu_seconds() {
    timespec time{};
    clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &time);
    return static_cast<double>(time.tv_sec) + static_cast<double>(time.tv_nsec) * 1e-9;
}

TEST(IdleSleep, GivesTheCoreAwayAndCountsNoStalls) {
    const Result<Engine> engine = Engine::start(config_with(2'000'000));  // longer than `stall_after`
    ASSERT_TRUE(engine) << engine.error().message;
    std::this_thread::sleep_for(milliseconds(100));  // the worker spins first
    const std::uint64_t turns = counter(*engine, "turns");
    const std::uint64_t stalls = counter(*engine, "turn_stalls");
    const double cpu = cpu_seconds();
    std::this_thread::sleep_for(milliseconds(1000));
    EXPECT_LT(cpu_seconds() - cpu, 0.25) << "of a second";
    EXPECT_LT(counter(*engine, "turns") - turns, 2000U) << "one in 2 ms, where a worker that spins takes millions";
    EXPECT_LT(counter(*engine, "turn_stalls") - stalls, 250U) << "of some 500 sleeps";
}

TEST(IdleSleep, AMessageArrivesPromptlyNevertheless) {
    struct Receiver {
        bool has_message = false;
        void on_message(const Message& /*message*/) { has_message = true; }
        void on_event(const Event& /*event*/) {}
    };
    Result<Engine> engine = Engine::start(config_with(1'000'000));
    ASSERT_TRUE(engine) << engine.error().message;
    Peer self = *engine->peer("a");
    steady_clock::duration shortest = steady_clock::duration::max();
    for (int i = 0; i < 21; ++i) {
        std::this_thread::sleep_for(milliseconds(20));  // the worker goes back to sleep
        Receiver receiver;
        const auto sent_at = steady_clock::now();
        ASSERT_TRUE(self.send("x"));
        while (!receiver.has_message && steady_clock::now() - sent_at < std::chrono::seconds(10)) {
            if (engine->poll(receiver) == 0) {
                std::this_thread::yield();
            }
        }
        ASSERT_TRUE(receiver.has_message);
        shortest = std::min(shortest, steady_clock::now() - sent_at);
    }
    // Allow for one sleep, some overhead, and CPU contention. Nothing else would wake the worker for a long time.
    EXPECT_LT(shortest, milliseconds(100));
}

}  // namespace
}  // namespace bowline
