#include <sstream>

#include <gtest/gtest.h>

#include "bowline/testing.hpp"

using namespace std::chrono_literals;

// The program under test. It counts trades, and resumes from its store after a restart.
struct Tally {
    Tally(bowline::Engine& engine, bowline::testing::WorldStore its_store) : store(std::move(its_store)) {
        std::istringstream(store.read("state")) >> position.epoch >> position.next >> count;
        static_cast<void>(engine.subscribe("trades", {.positions = {position}}));
    }
    void operator()(const bowline::Message& trade) {
        position.epoch = trade.epoch();
        position.next = trade.number() + 1;
        std::ostringstream state;
        state << position.epoch << ' ' << position.next << ' ' << ++count;
        // If a full disk or a power cut loses this write, the program resumes from an earlier state.
        static_cast<void>(store.write("state", state.str()));
    }

    bowline::testing::WorldStore store;
    bowline::TopicPosition position = {"feed", "trades"};
    int count = 0;
};

TEST(Tally, CountsEachTradeOnce) {
    for (const std::uint64_t seed : bowline::testing::seeds(100)) {
        bowline::testing::World world({.seed = seed});
        bowline::Publisher trades = *world.start({.name = "feed", .device = "host"}).engine().publish("trades");
        const auto tally = world.start({.name = "tally", .device = "host"},
                                       [&](bowline::Engine& engine) { return Tally(engine, world.store("tally")); });

        world.start_random_faults({.kinds = BOWLINE_FAULT_EXTENDED, .keep_running = {"feed"}});
        for (int sent = 0; sent < 100; ++sent) {
            ASSERT_TRUE(trades.send("ACME 100").accepted()) << world.report();
            world.run_for(50ms);
        }
        world.heal();
        ASSERT_TRUE(world.run_until([&] { return tally->position.next == 101; }, 30s));
        ASSERT_EQ(tally->count, 100) << world.report();
    }
}
