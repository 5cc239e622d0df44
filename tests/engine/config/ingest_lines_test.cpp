#include "engine/config/ingest_lines.hpp"

#include <initializer_list>
#include <set>
#include <string>
#include <utility>

#include <gtest/gtest.h>

namespace bowline::engine {
namespace {

/// The lines for retransmissions of a MoldUDP64 ingest with those keys, or the error.
std::string retransmission_lines_with(const std::string& keys, const std::string& format = "moldudp64") {
    Config config{.name = "feed", .device = "af_packet:eth0", .address = "10.0.0.1/24"};
    const Result<void> set = config.set("ingest", "x format=" + format + " lines=233.0.0.1:1 " + keys);
    if (const Result<void> valid = set ? config.validate() : set; !valid) {
        return valid.error().message;
    }
    std::string text;
    for (const dataplane::ingest::Line& line : lines_of(config, config.ingests.front()).all) {
        text += line.port != 1 ? line.to_string() + ' ' : "";
    }
    return text;
}

TEST(IngestLines, OnABondALineMayHaveItsMemberAndAddress) {
    const auto expect = [](const char* device, const std::string& lines, const char* wanted) {
        Config config{.name = "feed", .device = device, .address = "10.0.0.1/24"};
        const Result<void> set = config.set("ingest", "x format=none lines=" + lines);
        const Result<void> valid = set ? config.validate() : set;
        const std::string said = valid ? "accepted" : valid.error().message;
        EXPECT_NE(said.find(wanted), std::string::npos) << said;
    };
    const char* const bond = "bond:pci:3b:00.0+pci:3b:00.1";
    expect(bond, "233.0.0.1:1,233.0.0.2:1/interface=0000:3b:00.1/address=10.8.0.1", "accepted");
    expect("af_xdp:eth0", "233.0.0.1:1/vlan=8/address=0.0.0.0", "accepted");
    expect(bond, "233.0.0.1:1/interface=eth0", "0000:3b:00.0 or 0000:3b:00.1");
    expect(bond, "233.0.0.1:1/address=10.8.0.1", "needs a member");
    expect(bond, "233.0.0.1:1/interface=3b:00.0,233.0.0.1:1/interface=3b:00.1", "list it once");
    expect(bond, "233.0.0.1:1/address=233.0.0.1", "IPv4 address on the line's network");
    expect(bond, "[ff3e::1]:1/address=10.8.0.1", "only an IPv4 group");
    expect("af_xdp:eth0", "233.0.0.1:1/interface=eth0", "only udp and a bond");
    expect("udp", "233.0.0.1:1/address=10.8.0.1", "leave it out");
}

TEST(IngestLines, ASourceIsATopicOfANode) {
    const auto expect = [](const std::string& keys, const char* wanted) {
        Config config{.name = "desk", .device = "host"};
        const Result<void> set = config.set("ingest", "x " + keys);
        const Result<void> valid = set ? config.validate() : set;
        const std::string said = valid ? "accepted" : valid.error().message;
        EXPECT_NE(said.find(wanted), std::string::npos) << said;
    };
    expect("format=pitch lines=x@feed1,y@desk wait=1s", "accepted");
    expect("format=pitch lines=x@feed1,x@feed2 retransmission_wait=1s", "accepted");
    expect("format=pitch lines=x@feed1 retransmission_wait=1ms", "must be longer than 'wait'");
    expect("format=pitch lines=x@feed1,x@feed1", "is given twice");
    expect("format=pitch lines=x@desk", "is this ingest itself");
    expect("format=pitch lines=x@", "a node's name must follow");
    expect("format=pitch lines=x.*@feed1", "is no source: its topic");
    expect("format=none lines=x@feed1", "cannot merge sources");
    expect("format=pitch lines=x@feed1 capture=day.pcap", "which no capture has");
    expect("format=pitch lines=x@feed1 retransmission_lines=x@feed2", "is no line");
    expect("format=pitch lines=itch", "is written TOPIC@NODE");
    expect("format=pitch lines=x@feed1,233.0.0.1:1", "needs a network");
}

TEST(IngestLines, ATableAndItsTextFormAgree) {
    const Result<Config> file = Config::parse(
        "name = 'feed'\ndevice = 'udp'\n[[ingest]]\ntopic = 'x'\nformat = 'moldudp64'\nlines = ['233.0.0.1:1']\n"
        "request_servers = ['10.0.0.9:9', '[fd00::9]:9']\nrequest_rate = 5\nretransmission_wait = '1s'\n"
        "Retransmission_Lines = ['233.0.0.2:1']\n",
        "f.toml");
    ASSERT_TRUE(file && file->validate());
    Config set;
    ASSERT_TRUE(set.set("ingest",
                        "x format=moldudp64 lines=233.0.0.1:1 request_servers=10.0.0.9:9,[fd00::9]:9 request_rate=5 "
                        "retransmission_wait=1s retransmission_lines=233.0.0.2:1"));
    EXPECT_EQ(set.ingests, file->ingests);
}

TEST(IngestLines, AUnicastLineTakesTheAnswersOfTheServersOnly) {
    const std::string keys =
        "request_servers=10.0.0.8:9,10.0.0.9:9,10.0.0.9:8 retransmission_lines=233.0.0.2:2,10.0.0.1:3";
    EXPECT_EQ(retransmission_lines_with(keys), "233.0.0.2:2 10.0.0.1:3/source=10.0.0.8 10.0.0.1:3/source=10.0.0.9 ");
    EXPECT_EQ(retransmission_lines_with(keys + " capture=day.pcap"), "233.0.0.2:2 10.0.0.1:3 ");
}

TEST(IngestLines, IngestsAndNodesGetTheirOwnPorts) {
    Config config{.name = "feed", .device = "udp"};
    for (const std::string port : {"1", "2"}) {
        config.ingests.push_back({.topic = "t" + port,
                                  .format = "moldudp64",
                                  .lines = {"233.0.0.1:" + port},
                                  .request_servers = {"10.0.0.9:9"}});
    }
    std::set<int> ports;
    for (config.port = 7727; config.port < 7827; ++config.port) {
        for (const IngestConfig& ingest : config.ingests) {
            ports.insert(lines_of(config, ingest).all.back().port);
        }
    }
    EXPECT_EQ(ports.size(), 200U);
    EXPECT_GE(*ports.begin(), 61'000);
    const int port = live_lines(config)[1].port;
    config.ingests.back().lines = {"233.0.0.1:" + std::to_string(port)};
    EXPECT_NE(live_lines(config)[1].port, port);
}

TEST(IngestLines, MistakesAreExplained) {
    const std::string server = "request_servers=10.0.0.9:9";
    for (const auto& [keys, error] : std::initializer_list<std::pair<std::string, std::string>>{
             {"request_servers=10.0.0.9", "is no server"},
             {"request_servers=233.0.0.9:9", "is no server"},
             {"request_servers=rewind:9", "is no server"},
             {"request_servers=1,2,3,4,5,6,7,8,9", "at most 8"},
             {"request_servers=10.1.0.9:9", "set 'gateway'"},
             {"request_servers=10.0.0.1:9", "only the device udp"},
             {"request_servers=[fd00::9]:9", "is IPv6"},
             {server + ",10.0.0.9:9", "is given twice"},
             {server + " request_rate=0", "must be 1 to"},
             {server + " wait=1s", "longer than 'wait'"},
             {server + " retransmission_wait=11s", "at most 10s"},
             {server + " retransmission_lines=10.0.0.1:3/vlan=7", "remove /vlan"},
             {"request_rate=5", "is only for"},
             {"retransmission_wait=1s", "is only for"},
             {"retransmission_lines=233.0.0.1:1", "'retransmission_lines': '233.0.0.1:1' is a line of 'x' already"},
             {"retransmission_lines=10.0.0.2:3", "is neither"}}) {
        EXPECT_PRED_FORMAT2(::testing::IsSubstring, error, retransmission_lines_with(keys));
    }
    EXPECT_PRED_FORMAT2(::testing::IsSubstring, "only for the format", retransmission_lines_with(server, "mdp3"));
    EXPECT_PRED_FORMAT2(::testing::IsSubstring, "knows no holes",
                        retransmission_lines_with("retransmission_lines=233.0.0.2:2", "none"));
}

}  // namespace
}  // namespace bowline::engine
