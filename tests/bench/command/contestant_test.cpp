#include "bench/command/contestant.hpp"

#include <algorithm>

#include <gtest/gtest.h>

#include "bowline/config.hpp"

namespace bowline::tools {
namespace {

using Kind = BenchCase::Kind;
using Medium = BenchCase::Medium;

bool has(const CommandLine& command, const std::string& option, const std::string& value) {
    const auto at = std::find(command.begin(), command.end(), option);
    return at != command.end() && at + 1 != command.end() && *(at + 1) == value;
}

BenchSetup setup() {
    BenchSetup setup;
    setup.folder = "/f";
    setup.namespaces = "ns";
    setup.cpus[0] = 2;
    setup.cpus[1] = 5;
    setup.time_ms = 70;
    return setup;
}

TEST(BenchContestant, BothSidesRunOnLikeDevicesWithTheSameCpusAndTime) {
    BenchExtent extent;
    extent.with_veth = extent.with_af_xdp = extent.with_bridge = true;
    for (const BenchCase& one : bench_cases(extent)) {
        const BenchCommands raw = raw_commands(one, setup());
        const BenchCommands engine = engine_commands(one, setup());
        for (const CommandLine* const end : {&raw.server, &raw.client, &engine.server, &engine.client}) {
            const CommandLine& command = *end;
            const std::string wire = end == &raw.server || end == &raw.client ? "eth4" : "eth0";  // both are open
            const std::string device = one.medium == Medium::veth     ? "af_packet:" + wire
                                       : one.medium == Medium::af_xdp ? "af_xdp:" + wire + ",xdp_mode=generic"
                                       : one.medium == Medium::bridge ? "af_packet:eth2"
                                                                      : "memif:/f/memif.sock";
            EXPECT_TRUE(has(command, "--device", device)) << one.name();
            EXPECT_EQ(has(command, "ip", "netns"), one.medium != Medium::memif) << one.name();
        }
        for (const BenchCommands& side : {raw, engine}) {
            EXPECT_TRUE(has(side.client, "--time", one.is_rare() ? "140ms" : "70ms")) << one.name();
            EXPECT_EQ(has(side.client, "--working-set", "8388608"), one.working_set != 0) << one.name();
            EXPECT_TRUE(has(side.client, "--cpu", "2") && has(side.server, "--cpu", "5")) << one.name();
            const auto rate = std::find(side.client.begin(), side.client.end(), "--rate");
            EXPECT_EQ(rate != side.client.end(), one.kind == Kind::offered_rate) << one.name();
        }
    }
}

TEST(BenchContestant, ShortTurnsAddUpToASampleAndLossesGetOneLongTurn) {
    BenchSetup ends;
    ends.time_ms = 18;
    const TurnPlan plan = turn_plan({}, ends);
    EXPECT_EQ(plan.count, 4);
    EXPECT_DOUBLE_EQ(plan.turn.seconds, 0.0045);
    EXPECT_EQ(turn_plan({.kind = Kind::one_way, .medium = Medium::bridge}, ends).count, 1);
}

TEST(BenchContestant, UdpAndItsBareSocketUseTheSameAddressesOnAWireOrOnLoopback) {
    const std::vector<BenchCase> cases = bench_cases({.with_memif = false, .with_udp = true});
    ASSERT_EQ(cases.size(), 3U);
    for (const bool has_wires : {true, false}) {
        BenchSetup ends = setup();
        ends.namespaces = has_wires ? "ns" : "";
        ends.udp_port = 40'000;
        const std::string server = has_wires ? "10.78.0.2" : "127.0.0.2";
        for (const BenchCase& one : cases) {
            const BenchCommands raw = raw_commands(one, ends);
            const BenchCommands engine = engine_commands(one, ends);
            EXPECT_TRUE(has(raw.client, "--address", server) && has(raw.server, "--own-address", server));
            EXPECT_TRUE(has(engine.client, "--peer", "b=" + server) && has(engine.server, "--address", server));
            EXPECT_TRUE(has(raw.client, "--port", "40000") && has(engine.client, "-o", "port=40000"));
            EXPECT_EQ(has(raw.client, "ip", "netns"), has_wires);
            EXPECT_EQ(has(engine.client, "ip", "netns"), has_wires);
        }
    }
}

TEST(BenchContestant, VirtioUserStartsWhenTheVhostPortListens) {
    const BenchCase one = {.medium = Medium::virtio};
    for (const auto& [commands, option] : {std::pair(raw_commands(one, setup()), "--device"),
                                           {engine_commands(one, setup()), "--device"},
                                           {topic_commands(one, setup()), "--provider"}}) {
        EXPECT_TRUE(has(commands.server, option, "net_vhost0,iface=/f/vhost.sock"));
        EXPECT_TRUE(has(commands.client, option, "net_virtio_user0,path=/f/vhost.sock,queue_size=1024"));
        EXPECT_EQ(commands.socket, "/f/vhost.sock");
    }
}

TEST(BenchContestant, BetweenHostsOnlyTheClientsRunHereAndTheyTellWhatComesNext) {
    BenchSetup two = setup();
    two.device.peer = "other";
    two.device.node_options = {"--device", "pci:1"};
    two.device.raw_options = {"--device", "pci:1"};
    BenchCase bench_case;
    bench_case.medium = Medium::device;
    EXPECT_TRUE(raw_commands(bench_case, two).server.empty());
    EXPECT_TRUE(engine_commands(bench_case, two).server.empty());
    EXPECT_TRUE(has(raw_commands(bench_case, two).client, "--leave", "1"));
    EXPECT_TRUE(has(engine_commands(bench_case, two).client, "ping", "other"));
    bench_case.kind = Kind::one_way;
    EXPECT_TRUE(has(raw_commands(bench_case, two).client, "--leave", "2"));
    EXPECT_TRUE(has(engine_commands(bench_case, two).client, "flood", "other"));
}

TEST(BenchContestant, APeerStandsBesideTheEngineOnItsOwnMediumOnly) {
    const BenchPeer wire = {"udp", "/p", {}, false, false, 65'507};
    const BenchPeer memory = {"shm", "/p", {}, true, true, 16U << 20U};
    BenchCase bench_case;
    EXPECT_TRUE(memory.takes_part_in(bench_case));
    EXPECT_FALSE(wire.takes_part_in(bench_case));
    bench_case.peers = 64;
    EXPECT_FALSE(memory.takes_part_in(bench_case));
    bench_case.peers = 1;
    bench_case.medium = Medium::veth;
    EXPECT_FALSE(memory.takes_part_in(bench_case));
    EXPECT_TRUE(wire.takes_part_in(bench_case));
    bench_case.size = 1U << 20U;
    EXPECT_FALSE(wire.takes_part_in(bench_case)) << "larger than a datagram";
    bench_case.size = 64;
    bench_case.medium = Medium::bridge;
    EXPECT_FALSE(wire.takes_part_in(bench_case)) << "it would lose messages";
}

TEST(BenchContestant, ACrowdIsAValidConfigurationWithOnePeerThatAnswers) {
    for (const int end : {0, 1}) {
        Result<Config> config = Config::parse(crowded_config(end, 4096), "crowd");
        ASSERT_TRUE(config) << config.error().message;
        config->device = "memif:/tmp/x";
        EXPECT_TRUE(config->validate()) << config->validate().error().message;
        ASSERT_EQ(config->peers.size(), 4096U);
        EXPECT_EQ(config->peers.front().name, end == 0 ? "b" : "a");
        EXPECT_TRUE(config->peers.front().mac.empty());
        EXPECT_FALSE(config->peers.back().mac.empty());
    }
}

}  // namespace
}  // namespace bowline::tools
