#include <set>

#include <gtest/gtest.h>

#include "bowline/testing.hpp"

using namespace std::chrono_literals;

// The program under test. It sends an order every 10 ms, and notes those that are reported.
struct Desk {
    void step() {
        static_cast<void>(engine.wait(1ms));
        engine.poll(*this);
        if (sent < 300 && bowline::steady_now() >= due && exchange.send("buy 1").accepted()) {
            due = bowline::steady_now() + 10ms;
            ++sent;
        }
    }
    void on_message(const bowline::Message& /*message*/) {}
    void on_event(const bowline::Event& event) {
        for (auto order = event.first; event.kind == bowline::Event::Kind::undelivered && order <= event.last;
             ++order) {
            known.insert(order);
        }
    }

    bowline::Engine& engine;
    std::set<std::uint64_t>& known;
    bowline::Peer exchange = *engine.peer("exchange");
    std::chrono::steady_clock::time_point due = {};
    int sent = 0;
};

TEST(Desk, EachOrderArrivesOrIsReported) {
    for (const std::uint64_t seed : bowline::testing::seeds(100)) {
        std::set<std::uint64_t> known;  // before the world, since its programs use it
        bowline::testing::World world({.seed = seed});
        world.start({.name = "exchange", .device = "host"}, [&](bowline::Engine& /*engine*/) {
            return [&](const bowline::Message& order) {
                if (!world.has_crashed()) {
                    known.insert(order.number());
                }
            };
        });
        world.start({.name = "desk", .device = "host"}, [&](bowline::Engine& engine) { return Desk{engine, known}; });

        world.start_random_faults({.kinds = BOWLINE_FAULT_EXTENDED, .keep_running = {"desk"}});
        world.run_for(3s);
        world.heal();
        ASSERT_TRUE(world.run_until([&] { return known.size() == 300; }, 30s));
    }
}
