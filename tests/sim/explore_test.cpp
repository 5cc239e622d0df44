#include "sim/explore.hpp"

#include <algorithm>
#include <map>
#include <set>
#include <thread>
#include <variant>

#include <gtest/gtest.h>

#include "sim/replicas/plan.hpp"
#include "sim/scenario/parse.hpp"

namespace bowline::sim {
namespace {

TEST(Explore, SameSeedIsTheSameRun) {
    Arena first;
    Arena second;
    for (std::uint64_t seed = 1; seed <= 20; ++seed) {
        const ScenarioResult a = explore_seed(seed, first).run;
        // Reusing an arena must not affect the result.
        const ScenarioResult b = explore_seed(seed, seed % 2 == 0 ? second : first).run;
        EXPECT_EQ(a.trace_hash, b.trace_hash) << seed;
        EXPECT_EQ(a.events, b.events) << seed;
        EXPECT_EQ(a.delivered, b.delivered) << seed;
    }
}

TEST(Explore, TracingDoesNotChangeARun) {
    Arena arena;
    std::size_t lines = 0;
    const SeedResult traced = explore_seed(3, arena, [&lines](const std::string&) { ++lines; });
    EXPECT_EQ(traced.run.trace_hash, explore_seed(3, arena).run.trace_hash);
    EXPECT_GT(lines, 20U);
}

TEST(Explore, OtherSeedsAreOtherRuns) {
    Arena arena;
    EXPECT_NE(explore_seed(1, arena).run.trace_hash, explore_seed(2, arena).run.trace_hash);
}

TEST(Explore, AScenarioOfASeedIsTheSameFromItsFile) {
    Arena arena;
    for (std::uint64_t seed = 1; seed <= 50; ++seed) {
        const Scenario scenario = make_scenario(seed);
        const ParsedScenario parsed = parse_scenario(format(scenario));
        ASSERT_FALSE(parsed.error) << seed << ": " << parsed.error->line << ": " << parsed.error->text;
        EXPECT_EQ(parsed.scenario, scenario) << seed;
        EXPECT_EQ(run_scenario(parsed.scenario, arena).trace_hash, explore_seed(seed, arena).run.trace_hash) << seed;
    }
}

TEST(Explore, EveryActionAndFaultOfTheLanguageOccurs) {
    std::set<std::string> unused(kActionWords.begin(), kActionWords.end());
    std::set<PacketKind> packets;
    std::set<std::size_t> sizes;
    for (std::uint64_t seed = 1; seed <= 500; ++seed) {
        const Scenario scenario = make_scenario(seed);
        sizes.insert(scenario.nodes.size());
        for (const Statement& statement : scenario.statements) {
            if (const auto* action = std::get_if<Action>(&statement.what)) {
                unused.erase(name_of(action->kind));
                packets.insert(action->packet);
            }
        }
    }
    EXPECT_EQ(sizes, (std::set<std::size_t>{2, 3, 4, 5}));
    EXPECT_EQ(packets.size(), 17U) << "any, and each of sixteen";
    // `withdraw` is unused, because the key of that name picks the messages. `replace` and `return` have scenarios of
    // their own, and `replicas` and `busy` occur in the seeds of replicas.
    EXPECT_EQ(unused, (std::set<std::string>{"withdraw", "replace", "return", "replicas", "busy"}));
}

TEST(Explore, SeedsHaveEachCongestionControl) {
    std::map<std::string, std::size_t> nodes;
    for (std::uint64_t seed = 1; seed <= 500; ++seed) {
        const Scenario scenario = make_scenario(seed);
        nodes["fixed"] += scenario.nodes.size();
        for (const Setting& setting : scenario.settings) {
            if (setting.key == "congestion") {
                ++nodes[setting.value];
                --nodes["fixed"];
            }
        }
    }
    for (const char* const congestion : {"fixed", "swift", "auto"}) {
        EXPECT_GT(nodes[congestion], 200U) << congestion;
    }
}

TEST(Explore, ReplicaSeedsHaveFailoversAndKeepTheContract) {
    Arena arena;
    std::size_t takeovers = 0;
    for (std::uint64_t seed = kFirstReplicaSeed; seed < kFirstReplicaSeed + 5; ++seed) {
        const Scenario scenario = make_scenario(seed);
        EXPECT_EQ(parse_scenario(format(scenario)).scenario, scenario) << seed;
        const SeedResult result = explore_seed(seed, arena, [&takeovers](const std::string& line) {
            takeovers += line.find("LeadershipGained") != std::string::npos ? 1U : 0U;
        });
        EXPECT_EQ(result.run.failure, "") << seed;
    }
    EXPECT_GT(takeovers, 5U);
}

TEST(Explore, BeginsNoSeedOnceStopped) {
    const ExploreTotals totals =
        explore({.first = 1, .last = 50, .jobs = 1, .stop = [asked = 0]() mutable { return ++asked > 10; }},
                [](const SeedResult&) {});
    EXPECT_EQ(totals.seeds, 10U);
}

TEST(Explore, CountsTheMessagesOfReplicatedTopics) {
    const ExploreTotals totals =
        explore({.first = kFirstReplicaSeed, .last = kFirstReplicaSeed + 1, .jobs = 1}, [](const SeedResult&) {});
    EXPECT_GT(totals.topic_accepted, 0U);
    EXPECT_GT(totals.topic_messages, 0U);
}

void expect_contract_kept(std::uint64_t first, std::uint64_t seeds) {
    const ExploreTotals totals =
        explore({.first = first, .last = first + seeds - 1, .jobs = std::thread::hardware_concurrency()},
                [](const SeedResult& result) {
                    ADD_FAILURE() << "seed " << result.seed << ": " << result.run.failure
                                  << "\nagain: " << replay_command(result.seed);
                });
    EXPECT_EQ(totals.seeds, seeds);
    EXPECT_EQ(totals.failed, 0U);
    // The test is meaningful only if some messages were delivered and some were not.
    EXPECT_GT(totals.delivered, 50 * seeds);
    EXPECT_GT(totals.reported, seeds);
    EXPECT_GT(totals.topic_messages, 10 * seeds);
    EXPECT_GT(totals.topic_gaps, seeds / 20);
    EXPECT_GT(totals.replayed, seeds);
    EXPECT_GE(totals.rewinds, seeds / 400);
}

TEST(Explore, TwoThousandSeedsKeepTheContract) { expect_contract_kept(1, 2000); }

TEST(Explore, AHundredMoreSeedsKeepTheContract) { expect_contract_kept(2001, 100); }

}  // namespace
}  // namespace bowline::sim
