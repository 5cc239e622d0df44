#include "engine/config/spelling.hpp"

#include <cctype>
#include <utility>

#include <gtest/gtest.h>

#include "engine/config/change.hpp"
#include "engine/config/keys.hpp"

namespace bowline::engine {
namespace {

std::string in_capitals(std::string_view text) {
    std::string capitals;
    for (const char letter : text) {
        capitals += static_cast<char>(std::toupper(letter));
    }
    return capitals;
}

std::string stored_value(std::string_view setting, std::string_view value) {
    Config config;
    const Result<void> set = config.set(setting, value);
    return set ? value_text(config, *find_key(setting)) : set.error().message;
}

TEST(Spelling, EverySettingTakesItsWordsAndItsDefaultInCapitals) {
    for (const Key& key : config_keys()) {
        for (const std::string_view word : key.choices) {
            EXPECT_EQ(stored_value(in_capitals(key.name), in_capitals(word)), stored_value(key.name, word));
        }
        if (const std::string usual = value_text(Config(), key); !usual.empty()) {
            EXPECT_EQ(stored_value(in_capitals(key.name), in_capitals(usual)), usual);
        }
    }
}

TEST(Spelling, NamesAndPathsKeepTheirCase) {
    for (const auto& [written, stored] : {std::pair("UDP,GSO=Off", "udp,gso=off"),
                                          {"Host:/Run/A,Role=B", "host:/Run/A,Role=B"},
                                          {"MemIf:/A,Role=Server,Secret=Abc", "memif:/A,role=server,secret=Abc"},
                                          {"AF_XDP:enP1,XDP_Mode=Generic", "af_xdp:enP1,xdp_mode=generic"},
                                          {"PCI:3b:00.0,Key=Value", "pci:3b:00.0,Key=Value"},
                                          {"NET_TAP0,iface=A", "net_tap0,iface=A"},
                                          {"net_tapA0", "net_tapA0"},
                                          {"enP1", "enP1"}}) {
        EXPECT_EQ(stored_value("device", written), stored);
    }
    for (const char* const setting : {"name", "host", "cluster", "journal", "journal_topics", "key", "etcd_user"}) {
        EXPECT_EQ(stored_value(setting, "None"), "None");
    }
    EXPECT_EQ(stored_value("control_socket", "./None"), "./None");
    EXPECT_FALSE(Config().set("control_socket", "./\xC3\xA4")) << "whether or not char is signed";
    EXPECT_EQ(stored_value("etcd", "HTTPS://A:1, Http://B:2"), "https://A:1,http://B:2");
}

TEST(Spelling, AFileMayNameASettingInAnyCaseButOnlyOnce) {
    const Result<Config> config = Config::parse("device = 'HOST'\nMode = 'Dedicated'\n[[Peer]]\nNAME = 'Bo'", "a.toml");
    ASSERT_TRUE(config) << config.error().message;
    EXPECT_EQ(config->mode, Config::Mode::dedicated);
    EXPECT_EQ(config->peers.at(0).name, "Bo");
    EXPECT_EQ(Config::parse("MTU = 1500\nmtu = 1400", "a.toml").error().message,
              "a.toml:2:1: key 'mtu': is also written in another letter case: keep only one spelling");
    EXPECT_FALSE(Config::parse("device = 'host'\n[[peer]]\nname = 'b'\nName = 'c'", "a.toml"));
    EXPECT_FALSE(Config::parse("Address = ':7728'\nPort = 7729", "a.toml"));
}

TEST(Spelling, FieldsMeanWhatTheSameTextMeansInAFile) {
    Config fields{.name = "a", .device = "UDP", .address = "127.0.0.1:7701"};
    fields.log_level = "Debug";
    fields.metrics = "None";
    fields.control_socket = "AUTO";
    fields.views = Config::Views::etcd;
    fields.cluster = "c";
    fields.etcd = {"HTTP://127.0.0.1:1"};
    EXPECT_TRUE(fields.validate());
    const Result<Config> file = Config::parse(
        "name = 'a'\ndevice = 'udp'\naddress = '127.0.0.1'\nport = 7701\nlog_level = 'debug'\n"
        "views = 'etcd'\ncluster = 'c'\netcd = ['http://127.0.0.1:1']",
        "a.toml");
    EXPECT_TRUE(compare_configs(*file, normalized(fields)).empty());
}

TEST(Spelling, AMacAddressInCapitalsIsNoChange) {
    const Config lower{.peers = {{"b", "10.0.0.2", "02:00:00:00:00:ab"}}};
    const Config upper{.peers = {{"b", "10.0.0.2", "02:00:00:00:00:AB"}}};
    EXPECT_TRUE(compare_configs(lower, upper).empty());
}

}  // namespace
}  // namespace bowline::engine
