#include "engine/config/nodes.hpp"

#include <filesystem>
#include <fstream>
#include <map>
#include <string>
#include <utility>

#include <gtest/gtest.h>
#include <unistd.h>

#include "bowline/config.hpp"
#include "engine/config/origin.hpp"
#include "engine/config/spelling.hpp"

namespace bowline {
namespace {

constexpr const char* kDesk = R"(device = "udp"
window = 256

[[node]]
name = "feed"
address = "10.0.0.1"
window = 4096

[[node]]
name = "gateway"
address = "[fd00::2]:7000"
journal = "orders"

[[node]]
name = "boxed"
advertise = "desk-host:9001"
)";

using PeerMap = std::map<std::string, std::string>;

PeerMap peer_map(const Config& config) {
    PeerMap peers;
    for (const PeerConfig& peer : config.peers) {
        peers[peer.name] = peer.address;
    }
    return peers;
}

Config desk_node(const std::string& name, const std::string& text = kDesk) {
    Config config = *Config::parse(text, "desk.toml");
    EXPECT_TRUE(config.set("name", name));
    return config;
}

/// The first error of reading the text, selecting the node and validating it, or "".
std::string desk_error(const std::string& text, const std::string& name = "") {
    Result<Config> config = Config::parse(text, "desk.toml");
    Result<void> done = !config ? config.error() : name.empty() ? Result<void>() : config->set("name", name);
    done = done ? config->validate() : done;
    return done ? "" : done.error().message;
}

TEST(Nodes, TheNameSelectsATableAndTheOthersBecomePeers) {
    const Config feed = desk_node("feed");
    EXPECT_EQ(feed.window, 4096U);
    EXPECT_EQ(feed.journal, "");
    EXPECT_EQ(peer_map(feed), (PeerMap{{"gateway", "[fd00::2]:7000"}, {"boxed", "desk-host:9001"}}));
    const Config gateway = desk_node("gateway");
    EXPECT_EQ(gateway.window, 256U);
    EXPECT_EQ(gateway.journal, "orders");
    EXPECT_EQ(gateway.port, 7000);
    EXPECT_EQ(peer_map(gateway).at("feed"), "10.0.0.1:7727") << "its port, not ours";
    EXPECT_EQ(desk_error(kDesk, "boxed"), "");
}

TEST(Nodes, TheNameMayStandInTheFileOrBeAssigned) {
    EXPECT_EQ(Config::parse(std::string("name = 'feed'\n") + kDesk, "desk.toml")->window, 4096U);
    Config config = *Config::parse(kDesk, "desk.toml");
    config.name = "boxed";
    EXPECT_TRUE(config.validate());
    EXPECT_EQ(engine::normalized(config).peers.size(), 2U);
}

TEST(Nodes, WhatTheProgramHasSetWinsInAnyOrder) {
    Config config = *Config::parse(kDesk, "desk.toml");
    ASSERT_TRUE(config.set("window", "256"));
    ASSERT_TRUE(config.set("peer", "guest=10.0.0.9"));
    config.mtu = 9000;
    ASSERT_TRUE(config.set("name", "gateway"));
    ASSERT_TRUE(config.set("name", "feed"));
    EXPECT_EQ(config.window, 256U);
    EXPECT_EQ(config.mtu, 9000U);
    EXPECT_EQ(config.journal, "") << "nothing stays of the node that was selected first";
    EXPECT_EQ(config.port, 7727);
    EXPECT_EQ(peer_map(config),
              (PeerMap{{"gateway", "[fd00::2]:7000"}, {"boxed", "desk-host:9001"}, {"guest", "10.0.0.9"}}));
}

TEST(Nodes, PeersGetThePublicKeyAndTheMacButNotThePrefixLength) {
    const std::string key(64, 'a');
    const Config config = desk_node("a",
                                    "port = 7000\n[[node]]\nname = 'a'\n[[node]]\nname = 'b'\n"
                                    "address = 'fd00::2/64,10.0.0.2/24'\nmac = '02:00:00:00:00:02'\npublic_key = '" +
                                        key + "'\n[[peer]]\nname = 'c'\naddress = '10.0.0.3'\n");
    EXPECT_EQ(peer_map(config), (PeerMap{{"b", "10.0.0.2:7000"}, {"c", "10.0.0.3"}}));
    EXPECT_EQ(config.peers.back().mac, "02:00:00:00:00:02");
    EXPECT_EQ(config.public_keys.at("b"), key);
}

TEST(Nodes, NeedAnAddressExceptOnHostAndWithEtcd) {
    const std::string nodes = "[[node]]\nname = 'a'\n[[node]]\nname = 'b'\n";
    EXPECT_EQ(desk_error("device = 'udp'\n" + nodes, "a"),
              "node 'b' (desk.toml:4) does not say where its peers reach it: give it an 'address' that is not a "
              "wildcard, or 'advertise'");
    EXPECT_EQ(desk_error("device = 'host'\n" + nodes, "a"), "");
    EXPECT_TRUE(desk_node("a", "views = 'etcd'\n" + nodes).peers.empty());
}

TEST(Nodes, AMissingOrUnknownNameIsAnsweredWithTheChoices) {
    EXPECT_EQ(desk_error(kDesk),
              "key 'name' is missing: it selects one [[node]] of the file, as `--name feed` does. The nodes are feed, "
              "gateway, boxed");
    EXPECT_EQ(desk_error(kDesk, "gatewy"),
              "key 'name': desk.toml has no [[node]] named 'gatewy'; did you mean 'gateway'?");
    EXPECT_EQ(desk_error(std::string("name = 'stranger'\n") + kDesk),
              "key 'name': desk.toml has no [[node]] named 'stranger'; its nodes are feed, gateway, boxed");
}

TEST(Nodes, AMistakeInAnyTableNamesItsLine) {
    const std::pair<const char*, const char*> cases[] = {
        {"window = 3", "desk.toml:17:10: key 'window': must be"},
        {"windw = 4", "desk.toml:17:1: key 'windw': unknown key; did you mean 'window'? (in [[node]])"},
        {"Name = 'x'", "is also written in another letter case"},
        {"public_key = 7", "desk.toml:17:14: key 'public_key': must be 64 hexadecimal digits"},
        {"address = ':1'\nport = 2", "desk.toml:17:11: key 'address': has another port"},
        {"[[node]]\naddress = '10.0.0.7'", "desk.toml:17:1: [[node]] has no 'name'"},
        {"[[node]]\nname = 'feed'", "desk.toml:17:1: peer 'feed' is configured twice"},
        {"[[node]]\nname = 'x'\naddress = '10.0.0.1/8'", "desk.toml:17:1: peers 'feed' and 'x' have the same address"},
        {"[[peer]]\nname = 'feed'\naddress = '10.0.0.8'", "desk.toml:4:1: peer 'feed' is configured twice"},
    };
    for (const auto& [lines, words] : cases) {
        const std::string error = desk_error(std::string(kDesk) + lines, "feed");
        EXPECT_NE(error.find(words), std::string::npos) << error;
    }
    for (const char* const text : {"[node]\nname = 'a'", "[node.a]\nport = 1", "node = ['a']", "node = []"}) {
        EXPECT_NE(desk_error(text).find("nodes are written as [[node]]"), std::string::npos) << text;
    }
}

class NodesInAFile : public testing::Test {
protected:
    ~NodesInAFile() override { std::filesystem::remove(path_); }
    void save(const std::string& text) const { std::ofstream(path_) << text; }

    std::string path_ = testing::TempDir() + "bowline-nodes-" + std::to_string(getpid()) + ".toml";
};

TEST_F(NodesInAFile, AreReadAgainForTheSameNode) {
    save(kDesk);
    Config given = *Config::load(path_);
    ASSERT_TRUE(given.set("name", "boxed"));
    save(std::string(kDesk) + "log_level = 'debug'\n[[node]]\nname = 'new'\naddress = '10.0.0.4'\n");
    Result<Config> fresh = engine::read_origin(*given.origin, given.name);
    ASSERT_TRUE(fresh);
    EXPECT_TRUE(engine::keep_settings(given, *fresh).empty());
    EXPECT_EQ(fresh->log_level, "debug");
    EXPECT_EQ(fresh->peers.size(), 3U);

    save("[[node]]\nname = 'feed'\n");
    fresh = engine::read_origin(*given.origin, given.name);
    ASSERT_FALSE(fresh);
    EXPECT_NE(fresh.error().message.find("has no [[node]] named 'boxed'"), std::string::npos);
}

TEST_F(NodesInAFile, MayReplaceTheFileOfASingleNodeWhileThatRuns) {
    save("name = 'feed'\ndevice = 'udp'\n");
    const Config given = *Config::load(path_);
    save(kDesk);
    EXPECT_EQ(engine::read_origin(*given.origin, given.name)->peers.size(), 2U);
}

}  // namespace
}  // namespace bowline
