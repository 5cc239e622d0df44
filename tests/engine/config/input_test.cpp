// Configurations that are large, damaged, or saved in unusual ways.

#include <array>
#include <string>

#include <gtest/gtest.h>
#include <unistd.h>

#include "../../bad_input.hpp"
#include "bowline/config.hpp"
#include "engine/config/change.hpp"
#include "engine/members/roster.hpp"
#include "protocol/printable.hpp"

namespace bowline {
namespace {

constexpr const char* kNode = "name = 'a'\ndevice = \"null\"\naddress = '10.0.0.1/8'\n";

PeerConfig peer(std::size_t i) {
    return {"p" + std::to_string(i), "10.1." + std::to_string(i / 256) + '.' + std::to_string(i % 256), ""};
}

std::string text_with(std::size_t peers) {
    std::string text = kNode;
    for (std::size_t i = 0; i < peers; ++i) {
        text += "[[peer]]\nname = '" + peer(i).name + "'\naddress = '" + peer(i).address + "'\n";
    }
    return text;
}

Config config_with(std::size_t peers) {
    Config config = *Config::parse(kNode, "a.toml");
    for (std::size_t i = 0; i < peers; ++i) {
        EXPECT_TRUE(config.set("peer", peer(i).name + '=' + peer(i).address));
    }
    return config;
}

template <typename Value>
std::string error_of(const Result<Value>& result) {
    return result ? "" : result.error().message;
}

std::string error_in(const std::string& text) { return error_of(Config::parse(text, "a.toml")); }

TEST(ConfigInput, ParsingPeersTakesLinearTime) {
    const auto parse = [](std::size_t peers) { EXPECT_EQ(error_in(text_with(peers)), ""); };
    bad_input::expect_linear(32'767, parse);
}

TEST(ConfigInput, SettingCheckingComparingAndFindingPeersTakeLinearTime) {
    const auto use = [](std::size_t peers) {
        const Config config = config_with(peers);
        EXPECT_TRUE(config.validate());
        EXPECT_TRUE(engine::compare_configs(config, config).empty());
        const engine::Roster roster(config);
        for (std::size_t i = 0; i < peers; ++i) {
            ASSERT_EQ(roster.number_of(config.peers[i].name), i);
        }
    };
    bad_input::expect_linear(32'767, use);
}

TEST(ConfigInput, OnePeerTooManyIsRefusedWithTheLimit) {
    const std::string limit = "too many peers: a node can have 32767, the limit of 'peers_max'";
    EXPECT_EQ(error_in(text_with(32'768)), "a.toml:98305: " + limit);
    Config config = config_with(32'767);
    EXPECT_EQ(error_of(config.set("peer", "z=10.2.0.1")), "key 'peer': " + limit);
    config.peers.push_back(peer(32'767));
    EXPECT_EQ(error_of(config.validate()), limit);
}

TEST(ConfigInput, TooManyTablesAreCalledByTheirName) {
    const auto repeated = [](const char* table) {
        std::string text;
        for (int i = 0; i < 32'768; ++i) {
            text += table;
        }
        return text;
    };
    const std::string rules =
        ": too many 'permission' tables: there are more than 1024 rules: let one pattern cover several topics";
    EXPECT_EQ(error_in("[[peer]]\n" + repeated("[[permission]]\n")), "a.toml:32769" + rules);
    EXPECT_EQ(error_in(" permission = [\n" + repeated("{a=[]},\n")), "a.toml:32769" + rules);
    EXPECT_EQ(error_in(repeated("[[ ingest ]]\n")),
              "a.toml:32768: too many 'ingest' tables: a file can have 32767 tables besides its peers");
}

TEST(ConfigInput, SetFindsDuplicatesInALongList) {
    Config config = config_with(1000);
    EXPECT_EQ(error_of(config.set("peer", "p3=10.2.0.1")), "key 'peer': peer 'p3' is configured twice");
    EXPECT_FALSE(config.set("peer", "z=" + peer(999).address));
    config.peers[3].name = "renamed";
    EXPECT_TRUE(config.set("peer", "p3=10.2.0.1"));
    Config copy = config;
    EXPECT_FALSE(copy.set("peer", "renamed=10.2.0.2"));
}

TEST(ConfigInput, ErrorsSayWhatToDo) {
    EXPECT_EQ(error_in(text_with(1) + "mtu = 9000\n"),
              "a.toml:7:1: key 'mtu': belongs to the node, not to a peer: move it above the first [[peer]]");
    EXPECT_TRUE(error_in("name = 'Büro'").ends_with("ASCII characters without space, not 'Büro'"));
    EXPECT_TRUE(error_in("give_up = '1m'").ends_with("the units are ns, us, ms, s, min, h and d"));
    EXPECT_TRUE(error_in("message_max = '64k'").ends_with("the units are B, KiB, MiB and GiB"));
    EXPECT_TRUE(error_in("\xff\xfen").ends_with("save it as UTF-8"));
    EXPECT_TRUE(error_in("# a\rname = 'a'\r").ends_with("TOML needs LF or CR LF"));
}

TEST(ConfigInput, ErrorsEscapeControlCharacters) {
    EXPECT_TRUE(error_in(R"(log_level = "x\ny\r")").ends_with(R"(not 'x\ny\r')"));
    EXPECT_TRUE(error_of(Config::load("no\nfile")).starts_with("no\\nfile: "));
    EXPECT_TRUE(error_of(engine::Roster(config_with(1)).find("\x1b")).starts_with("no peer '\\x1b'"));
}

TEST(ConfigInput, APipeIsReadOnce) {
    std::array<int, 2> ends{};
    ASSERT_EQ(::pipe(ends.data()), 0);
    const std::string text = text_with(2);
    ASSERT_EQ(::write(ends[1], text.data(), text.size()), static_cast<ssize_t>(text.size()));
    ::close(ends[1]);
    const std::string path = "/proc/self/fd/" + std::to_string(ends[0]);
    const Result<Config> config = Config::load(path);
    EXPECT_TRUE(error_of(Config::load(path)).ends_with("can be read only once"));
    ::close(ends[0]);
    ASSERT_TRUE(config) << error_of(config);
    EXPECT_EQ(config->peers.size(), 2U);
}

TEST(ConfigInput, HugeWordsAndDeepNestingGetShortErrors) {
    const std::string word(1'000'000, 'x');
    for (const std::string& text :
         {word + " = 1", "mode = '" + word + "'", bad_input::repeated("a.", 500'000) + "a = 1",
          "a = " + bad_input::repeated("[ ", 500'000)}) {
        const std::string error = error_in(text);
        EXPECT_TRUE(error.starts_with("a.toml:1:"));
        EXPECT_LT(error.size(), 400U);
    }
}

TEST(ConfigInput, DotsInStringsAndCommentsAreNotNesting) {
    const std::string dots(1000, '.');
    EXPECT_EQ(error_in("name = '''a'''' # it's" + dots + "\ndevice = \"\\\"" + dots + '"'), "");
}

TEST(ConfigInput, ADamagedFileIsReadOrRefusedInOneLine) {
    const std::string good = "rto_min = '1.5ms'\nswift_beta = 0.5 # half\nwindow = 64\ncpus = '1-1'\n" + text_with(2);
    unsigned valid = 0;
    for (std::uint32_t seed = 0; seed < 10'000; ++seed) {
        const Result<Config> config = Config::parse(bad_input::damaged(good, seed), "a.toml");
        const std::string error = config ? error_of(config->validate()) : error_of(config);
        ASSERT_TRUE(config || error.starts_with("a.toml:")) << seed;
        ASSERT_TRUE(protocol::is_printable(error)) << seed;
        valid += error.empty() ? 1U : 0U;
    }
    EXPECT_GT(valid, 0U);
}

}  // namespace
}  // namespace bowline
