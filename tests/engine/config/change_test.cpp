#include "engine/config/change.hpp"

#include <gtest/gtest.h>

namespace bowline::engine {
namespace {

Config started() {
    Config config;
    config.name = "a";
    config.peers = {{"b", "10.0.0.2", ""}, {"c", "10.0.0.3", ""}};
    return config;
}

/// An exclamation mark flags changes that need a restart.
std::vector<std::string> changes(const Config& wanted) {
    std::vector<std::string> texts;
    for (const ConfigChange& change : compare_configs(started(), wanted)) {
        texts.push_back(change.what + (change.needs_restart ? "!" : ""));
    }
    return texts;
}
using Texts = std::vector<std::string>;

TEST(CompareConfigs, SaysNothingOfWhatIsTheSameInAnotherOrder) {
    Config wanted = started();
    std::swap(wanted.peers[0], wanted.peers[1]);
    EXPECT_EQ(changes(wanted), Texts());
}

TEST(CompareConfigs, NamesKeysWithBothValues) {
    Config wanted = started();
    wanted.log_level = "debug";
    wanted.mtu = 9000;
    wanted.gateway = "10.0.0.254";
    wanted.log_format = Config::LogFormat::json;
    EXPECT_EQ(changes(wanted), (Texts{"gateway: none -> 10.0.0.254!", "mtu: 1500 -> 9000!",
                                      "log_level: warning -> debug", "log_format: plain -> json"}));
}

TEST(CompareConfigs, TellsTheDefaultCongestionControlFromItsAlgorithm) {
    Config wanted = started();
    wanted.congestion = Config::Congestion::fixed;
    const Texts texts = changes(wanted);
    ASSERT_EQ(texts.size(), 1U);
    EXPECT_TRUE(texts[0].find("auto") != std::string::npos && texts[0].ends_with('!')) << texts[0];
}

TEST(CompareConfigs, NamesPeers) {
    Config wanted = started();
    wanted.peers = {{"c", "10.0.0.9", "02:00:00:00:00:03"}, {"d", "10.0.0.4", ""}};
    EXPECT_EQ(changes(wanted), (Texts{"peer 'b' is gone", "peer 'c': address: 10.0.0.3 -> 10.0.0.9",
                                      "peer 'c': mac: none -> 02:00:00:00:00:03", "peer 'd' at 10.0.0.4 is new"}));
}

TEST(MergeConfigs, TakesWhatCanChangeAndLeavesTheRest) {
    Config wanted = started();
    wanted.peers.pop_back();
    wanted.log_level = "debug";
    wanted.log_format = Config::LogFormat::json;
    wanted.mtu = 9000;
    const Config merged = merge_configs(started(), wanted);
    EXPECT_EQ(merged.peers.size(), 1U);
    EXPECT_EQ(merged.log_level, "debug");
    EXPECT_EQ(merged.log_format, Config::LogFormat::json);
    EXPECT_EQ(merged.mtu, 1500);
}

}  // namespace
}  // namespace bowline::engine
