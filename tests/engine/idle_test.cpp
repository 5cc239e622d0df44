// Tests dedicated workers that sleep when idle (`idle_sleep`).
#include <algorithm>
#include <chrono>
#include <ctime>
#include <thread>

#include <gtest/gtest.h>

#include "bowline/bowline.hpp"
#include "tests/await.hpp"
#include "tests/engine/engine_counter.hpp"
#include "tests/engine/reflector.hpp"
#include "tests/timing.hpp"

namespace bowline {
namespace {

using std::chrono::milliseconds;
using std::chrono::steady_clock;
using tests::engine_counter;

Config config_with(std::int64_t idle_sleep_ns) {
    Config config = tests::config_of("a", tests::lonely_device(), "10.0.0.1/24");
    config.mode = Config::Mode::dedicated;
    config.idle_sleep_ns = idle_sleep_ns;
    return config;
}

/// Watches the worker for `turns` turns or more. Returns whether they took at least half as long as that many sleeps.
bool sleeps_between_turns(const Engine& engine, milliseconds idle_sleep, std::uint64_t turns) {
    const auto began = steady_clock::now();
    const std::uint64_t before = engine_counter(engine, "turns");
    std::uint64_t taken = 0;
    while (taken < turns) {
        std::this_thread::sleep_for(idle_sleep * turns);
        taken = engine_counter(engine, "turns") - before;
    }
    return steady_clock::now() - began >= idle_sleep * taken / 2;
}

double cpu_seconds() {
    timespec time{};
    clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &time);
    return static_cast<double>(time.tv_sec) + static_cast<double>(time.tv_nsec) * 1e-9;
}

TEST(IdleSleep, GivesTheCoreAwayAndCountsNoStalls) {
    const Result<Engine> engine = Engine::start(config_with(2'000'000));  // longer than `stall_after`
    ASSERT_TRUE(engine) << engine.error().message;
    std::uint64_t stalls = 0;
    std::uint64_t turns = 0;
    // The worker spins for a while after each piece of its start-up work.
    ASSERT_TRUE(tests::await_true([&] {
        turns = engine_counter(*engine, "turns");
        stalls = engine_counter(*engine, "turn_stalls");
        return sleeps_between_turns(*engine, milliseconds(2), 50);
    }));
    const auto new_stalls = [&] { return engine_counter(*engine, "turn_stalls") - stalls; };
    const auto new_turns = [&] { return engine_counter(*engine, "turns") - turns; };
    EXPECT_LT(new_stalls(), new_turns() / 2);
    if (tests::checks_timing()) {
        // The worker may still have been spinning when these were read first.
        turns = engine_counter(*engine, "turns");
        stalls = engine_counter(*engine, "turn_stalls");
        const double cpu = cpu_seconds();
        std::this_thread::sleep_for(milliseconds(1000));
        EXPECT_LT(cpu_seconds() - cpu, 0.25) << "of a second";
        EXPECT_LT(new_turns(), 2000U) << "one in 2 ms, where a worker that spins takes millions";
        EXPECT_LT(new_stalls(), 250U) << "of some 500 sleeps";
    }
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
        ASSERT_TRUE(tests::await_true([&] { return sleeps_between_turns(*engine, milliseconds(1), 4); }));
        Receiver receiver;
        const auto sent_at = steady_clock::now();
        ASSERT_TRUE(self.send("x"));
        while (!receiver.has_message && steady_clock::now() - sent_at < std::chrono::seconds(10)) {
            if (engine->poll(receiver) == 0) {
                tests::sleep_briefly();
            }
        }
        ASSERT_TRUE(receiver.has_message);
        shortest = std::min(shortest, steady_clock::now() - sent_at);
    }
    // Allow for one sleep, some overhead, and CPU contention. Nothing else would wake the worker for a long time.
    if (tests::checks_timing()) {
        EXPECT_LT(shortest, milliseconds(100));
    }
}

}  // namespace
}  // namespace bowline
