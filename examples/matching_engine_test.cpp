// Runs the classes of the matching engine through random faults. BOWLINE_SEEDS=7 repeats one seed.
#include "matching_engine.hpp"

#include <gtest/gtest.h>

#include "bowline/testing.hpp"

using namespace std::chrono_literals;

/// What the gateway has printed: how many outcomes each order has had, and the quantities bought and sold.
struct Account {
    explicit Account(std::istream& printed) {
        std::map<std::uint64_t, std::string> sides;
        std::uint64_t order = 0;
        for (std::string kind, word, rest; printed >> kind >> order >> word && std::getline(printed, rest);) {
            if (kind == "sent") {
                sides[order] = word;
                outcomes[order] = 0;
            } else if (word == "filled") {
                filled[sides[order]] += std::stoll(rest);
            }
            outcomes[order] += word == "accepted," ? 1 : 0;
            for (; kind == "expired" && order <= std::stoull(word); ++order) {
                ++outcomes[order];
            }
        }
    }
    std::map<std::uint64_t, int> outcomes;
    std::map<std::string, std::int64_t> filled;
};

TEST(MatchingEngine, AcceptsOrExpiresEachOrderOnceWhateverFails) {
    for (const std::uint64_t seed : bowline::testing::seeds(1000)) {
        std::stringstream printed;
        std::ostringstream log;
        bowline::testing::World world({.seed = seed});
        for (const char* const name : {"primary", "standby"}) {
            world.start(matching::config_of(name, "host"),
                        [&](bowline::Engine& engine) { return matching::MatchingEngine(engine, log); });
        }
        const auto gateway = world.start(matching::config_of("trader", "host"), [&](bowline::Engine& engine) {
            return matching::Gateway(engine, printed, seed);
        });
        world.run_for(200ms);
        world.start_random_faults({.kinds = BOWLINE_FAULT_EXTENDED, .every = 300ms, .keep_running = {"trader"}});
        world.run_for(3s);
        world.heal();
        gateway->stop_trading();
        ASSERT_TRUE(world.run_until([&] { return !gateway->has_open_orders(); }, 30s));
        world.run_for(1s);  // for reports that come twice

        Account account(printed);
        ASSERT_TRUE(printed.eof()) << "reports were missed\n" << world.report();
        for (const auto& [order, outcomes] : account.outcomes) {
            ASSERT_EQ(outcomes, 1) << "order " << order << '\n' << world.report();
        }
        ASSERT_GT(account.filled["buy"], 0) << world.report();
        ASSERT_EQ(account.filled["buy"], account.filled["sell"]) << world.report();
        ASSERT_EQ(log.str().find("results"), std::string::npos) << log.str() << world.report();
    }
}
