#include <cstdint>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "dataplane/log/channel.hpp"
#include "pair.hpp"
#include "sim/explore_scenario.hpp"
#include "sim/scenario/scenario.hpp"

namespace bowline::sim {
namespace {

std::vector<NodeConfig> pair_with_logs(std::uint32_t glances) {
    std::vector<NodeConfig> nodes = Pair::configs({});
    for (NodeConfig& node : nodes) {
        node.host = node.logs = true;
        node.glances = glances;
    }
    return nodes;
}

/// How many whole turns A takes to receive 20 messages, each on its own.
std::uint64_t turns_for_lone_messages(std::uint32_t glances) {
    Pair pair(1, pair_with_logs(glances));
    pair.meet();
    const std::uint64_t before = pair.a().worker().counters().turns;
    for (int i = 0; i < 20; ++i) {
        pair.b().send({.to = kA});
        pair->run_for(Duration::us(5));
    }
    EXPECT_EQ(pair.delivered(), 20U);
    return pair.a().worker().counters().turns - before;
}

TEST(SimulatedLog, GlancesTakeThePlaceOfTurns) {
    EXPECT_GE(turns_for_lone_messages(0), 20U);
    EXPECT_LE(turns_for_lone_messages(31), 8U);
}

// Guards R14.
TEST(SimulatedLog, GrowsWithItsBacklogAndShrinksWhenIdle) {
    Pair pair(1, pair_with_logs(0));
    pair.meet();
    const dataplane::LogWriter& log = pair.a().worker().peer(0).log->out;
    pair.b().set_stalled(true);
    pair.a().send({.to = kB, .count = 130, .size_min = 1400, .size_max = 1400, .packed = true});
    pair->run_for(Duration::ms(1));
    EXPECT_EQ(log.kept_segments(), 10U) << "of 13 records each";
    pair.b().set_stalled(false);
    pair->run_for(Duration::s(2));
    EXPECT_EQ(log.kept_segments(), 1U);
    EXPECT_EQ(pair.delivered(), 130U);
    pair.finish();
}

TEST(SimulatedLog, AQuarterOfTheSeedsHaveItWithEachOfItsFaults) {
    std::string all;
    int seeds = 0;
    for (std::uint64_t seed = 1; seed <= 400; ++seed) {
        const std::string text = format(make_scenario(seed));
        seeds += text.find("host=log") != std::string::npos ? 1 : 0;
        all += text;
    }
    EXPECT_NEAR(seeds, 100, 25);
    for (const char* const word : {"host_reads=copy", "glances=", "log_segments=0", " tear ", " rings\n", " records\n",
                                   " cursors\n", " wishes\n", " decoys\n"}) {
        EXPECT_NE(all.find(word), std::string::npos) << word;
    }
}

}  // namespace
}  // namespace bowline::sim
