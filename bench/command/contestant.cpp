#include "bench/command/contestant.hpp"

#include <fmt/format.h>

#include "bench/command/wires.hpp"

namespace bowline::tools {

namespace {

using Kind = BenchCase::Kind;
using Medium = BenchCase::Medium;

void append(CommandLine& command, const CommandLine& words) {
    command.insert(command.end(), words.begin(), words.end());
}

std::string cpu_of(int end, const BenchSetup& setup) { return std::to_string(setup.cpus[end]); }

std::int64_t sample_ms(const BenchCase& bench_case, const BenchSetup& setup) {
    constexpr std::int64_t kRareTimes = 2;  // a sample of the usual length would have too few for a median
    return setup.time_ms * (bench_case.is_rare() ? kRareTimes : 1);
}

/// How long a client runs and at what pace, which all programs are told in the same words.
CommandLine timing_of(const BenchCase& bench_case, const BenchSetup& setup) {
    CommandLine words = {"--time", fmt::format("{}ms", sample_ms(bench_case, setup))};
    if (bench_case.kind == Kind::offered_rate) {
        append(words, {"--rate", fmt::format("{:.0f}", bench_case.rate)});
    }
    if (bench_case.working_set != 0) {
        append(words, {"--working-set", std::to_string(bench_case.working_set)});
    }
    return words;
}

/// Wraps `what` to run at this end (0: a, the client; 1: b, the server).
CommandLine at_end(int end, const BenchCase& bench_case, const BenchSetup& setup, const CommandLine& what) {
    CommandLine command;
    if (bench_case.medium == Medium::veth || bench_case.medium == Medium::af_xdp ||
        bench_case.medium == Medium::bridge || (bench_case.medium == Medium::udp && !setup.namespaces.empty())) {
        command = {"ip", "netns", "exec", setup.namespaces + (end == 0 ? "-a" : "-b")};
    }
    append(command, what);
    return command;
}

/// virtio-user fails unless the vhost port listens already.
std::string socket_to_await(const BenchCase& bench_case, const BenchSetup& setup) {
    return bench_case.medium == Medium::virtio ? setup.folder + "/vhost.sock" : "";
}

/// `wire` is the interface of a virtual wire: see Wires.
std::string device_of(int end, const BenchCase& bench_case, const BenchSetup& setup, const char* wire = "eth0") {
    switch (bench_case.medium) {
        case Medium::virtio:
            return end == 0
                       ? fmt::format("net_virtio_user0,path={},queue_size=1024", socket_to_await(bench_case, setup))
                       : fmt::format("net_vhost0,iface={}", socket_to_await(bench_case, setup));
        case Medium::memif:
            return fmt::format("memif:{}/memif.sock", setup.folder);
        case Medium::host:
            return "host:" + setup.folder;
        case Medium::udp:
            return "udp";
        case Medium::veth:
            return fmt::format("af_packet:{}", wire);
        case Medium::af_xdp:
            return fmt::format("af_xdp:{},xdp_mode=generic", wire);
        case Medium::bridge:
            return bench_case.on_sockets ? "udp" : "af_packet:eth2";
        case Medium::device:
            break;
    }
    return setup.device.device;
}

std::string udp_address(int end, const BenchCase& bench_case, const BenchSetup& setup) {
    return setup.namespaces.empty() ? fmt::format("127.0.0.{}", end + 1)
                                    : Wires::kernel_address(end, bench_case.medium == Medium::bridge);
}

CommandLine node_options(int end, const BenchCase& bench_case, const BenchSetup& setup) {
    if (bench_case.medium == Medium::device) {
        return setup.device.node_options;
    }
    CommandLine options = {"--device", device_of(end, bench_case, setup), "--cpu", cpu_of(end, setup)};
    if (bench_case.mtu != 1500) {
        append(options, {"-o", fmt::format("mtu={}", bench_case.mtu)});
    }
    if (bench_case.medium == Medium::udp) {
        append(options, {"--name", end == 0 ? "a" : "b", "--address", udp_address(end, bench_case, setup), "--peer",
                         (end == 0 ? "b=" : "a=") + udp_address(1 - end, bench_case, setup), "-o",
                         fmt::format("port={}", setup.udp_port)});
    } else if (bench_case.peers > 1) {
        append(options, {"--config", crowded_config_path(setup.config_folder, end, bench_case.peers)});
    } else {
        append(options, end == 0 ? CommandLine{"--name", "a", "--address", "10.77.0.1/16", "--peer", "b=10.77.0.2"}
                                 : CommandLine{"--name", "b", "--address", "10.77.0.2/16", "--peer", "a=10.77.0.1"});
    }
    return options;
}

/// Where this end of `udp` and the other one are, for a peer program.
CommandLine socket_options(int end, const BenchCase& bench_case, const BenchSetup& setup) {
    const std::string port = std::to_string(setup.udp_port);
    return {"--own-address", udp_address(end, bench_case, setup),     "--own-port", port,
            "--address",     udp_address(1 - end, bench_case, setup), "--port",     port};
}

/// For both ends.
CommandLine cold_start_options(const BenchCase& bench_case, const BenchSetup& setup) {
    return bench_case.suite == BenchCase::Suite::cold_start
               ? CommandLine{"--cold-start", fmt::format("{}/{}", setup.folder, kReadyFile)}
               : CommandLine();
}

/// The size of the messages, for both ends. `size` is the case's, or that of the raw frame for it.
CommandLine size_options(const BenchCase& bench_case, std::uint64_t size) {
    CommandLine words = {"--size", std::to_string(size)};
    if (bench_case.size_min != 0) {
        append(words, {"--size-min", std::to_string(size - (bench_case.size - bench_case.size_min))});
    }
    return words;
}

/// The subscribers or the orders, for both ends.
CommandLine traffic_options(const BenchCase& bench_case) {
    if (bench_case.orders != BenchCase::Orders::none) {
        return {bench_case.orders == BenchCase::Orders::rare ? "--rare-orders" : "--after-silence"};
    }
    return bench_case.subscribers > 1 ? CommandLine{"--subscribers", std::to_string(bench_case.subscribers)}
                                      : CommandLine();
}

CommandLine cpu_options(int end, Cores cores, const BenchSetup& setup) {
    if (cores == Cores::own) {
        return {"--cpu", cpu_of(end, setup)};
    }
    CommandLine words = {"--cpu", cpu_of(0, setup), "--share-core"};
    if (cores == (end == 0 ? Cores::client_dedicated : Cores::server_dedicated)) {
        append(words, {"-o", "mode=dedicated", "-o", "cpu=" + cpu_of(1, setup)});
    }
    return words;
}

/// The raw limit at one end, with all that its roles have in common.
CommandLine raw_end(int end, const char* role, const BenchCase& bench_case, const BenchSetup& setup) {
    CommandLine line = at_end(end, bench_case, setup, {bench_case.on_sockets ? setup.socket : setup.limit, role});
    if (bench_case.medium == Medium::device) {
        append(line, setup.device.raw_options);
        return line;
    }
    append(line, {"--cpu", cpu_of(end, setup)});
    append(line, cold_start_options(bench_case, setup));
    append(line, traffic_options(bench_case));
    if (bench_case.on_sockets) {
        append(line, socket_options(end, bench_case, setup));
        append(line, {"--datagram", std::to_string(bench_case.datagram_bytes())});
        return line;
    }
    append(line, {"--device", device_of(end, bench_case, setup, "eth4")});
    if (bench_case.mtu != 1500) {
        append(line, {"--mtu", std::to_string(bench_case.mtu)});
    }
    return line;
}

}  // namespace

const char* engine_name(const BenchCase& bench_case) {
    return bench_case.is_tick_to_trade() ? kPlainName : bench_case.subscribers > 1 ? kTopicName : kUnicastName;
}

bool BenchPeer::takes_part_in(const BenchCase& bench_case) const {
    const bool on_shared_memory =
        bench_case.medium == Medium::host || (bench_case.medium == Medium::memif && bench_case.mtu == 1500);
    const bool on_wire = bench_case.medium == Medium::veth || (bench_case.medium == Medium::bridge && is_reliable);
    return (shares_memory ? on_shared_memory : on_wire) && bench_case.peers == 1 && bench_case.size <= size_max &&
           !bench_case.is_rare();
}

BenchCommands raw_commands(const BenchCase& bench_case, const BenchSetup& setup) {
    if (bench_case.medium == Medium::host) {
        return peer_commands({.name = "", .program = setup.log, .options = {}, .shares_memory = true}, bench_case,
                             setup);
    }
    if (bench_case.is_tick_to_trade()) {
        CommandLine exchange = raw_end(0, "tick", bench_case, setup);
        append(exchange, timing_of(bench_case, setup));
        return {raw_end(1, "trade", bench_case, setup), exchange, socket_to_await(bench_case, setup)};
    }
    const bool one_way = bench_case.kind == Kind::one_way;
    const bool is_remote = bench_case.medium == Medium::device;
    CommandLine client = raw_end(0, one_way ? "flood" : "ping", bench_case, setup);
    const CommandLine sizes = size_options(bench_case, bench_case.raw_frame_bytes());
    append(client, sizes);
    append(client, timing_of(bench_case, setup));
    if (one_way) {
        // With long bursts nearly every call of the socket is a full one.
        append(client, bench_case.on_sockets ? CommandLine{"--burst", "4096"} : CommandLine{"--counted"});
    }
    if (is_remote) {
        const auto next = static_cast<int>(one_way ? NextServer::sink : NextServer::echo);
        append(client, {"--leave", std::to_string(next), "--wait",
                        fmt::format("{}", static_cast<double>(setup.device.wait_ms) / 1000)});
        return {{}, client};
    }
    CommandLine server = raw_end(1, "serve", bench_case, setup);
    append(server, bench_case.size_min != 0 ? sizes : CommandLine());
    return {server, client, socket_to_await(bench_case, setup)};
}

CommandLine trial_command(BenchCase::Medium medium, const BenchSetup& setup) {
    BenchCase bench_case;
    bench_case.medium = medium;
    CommandLine line = raw_end(0, "pong", bench_case, setup);
    append(line, {"--time", "1ms"});
    return line;
}

BenchCommands engine_commands(const BenchCase& bench_case, const BenchSetup& setup) {
    if (bench_case.is_side_by_side()) {
        const std::string& program = bench_case.is_tick_to_trade() ? setup.trade : setup.engine;
        const CommandLine options = bench_case.subscribers > 1 ? CommandLine{"--topic"} : CommandLine();
        return peer_commands({.name = "", .program = program, .options = options, .is_bowline = true}, bench_case,
                             setup);
    }
    const bool one_way = bench_case.kind == Kind::one_way;
    const bool is_remote = bench_case.medium == Medium::device;
    CommandLine client =
        at_end(0, bench_case, setup, {setup.bowline, one_way ? "flood" : "ping", is_remote ? setup.device.peer : "b"});
    append(client, node_options(0, bench_case, setup));
    append(client, {"--size", std::to_string(bench_case.size), "--json"});
    append(client, timing_of(bench_case, setup));
    if (is_remote) {
        append(client, {"--wait", fmt::format("{}ms", setup.device.wait_ms)});
        return {{}, client};
    }
    CommandLine server = at_end(1, bench_case, setup, {setup.bowline, one_way ? "sink" : "echo"});
    append(server, node_options(1, bench_case, setup));
    return {server, client, socket_to_await(bench_case, setup)};
}

BenchCommands peer_commands(const BenchPeer& peer, const BenchCase& bench_case, const BenchSetup& setup) {
    const bool bridged = bench_case.medium == Medium::bridge;
    const auto command = [&](int end, const char* role) {
        CommandLine line = at_end(end, bench_case, setup, {peer.program, role});
        append(line, peer.options);
        append(line, {"--folder", setup.folder});
        append(line, cpu_options(end, peer.cores, setup));
        append(line, peer.has_equal_sizes ? CommandLine{"--size", std::to_string(bench_case.mean_size())}
                                          : size_options(bench_case, bench_case.size));
        append(line, traffic_options(bench_case));
        if (peer.is_bowline || (bench_case.is_side_by_side() && !peer.is_built_in)) {
            const char* const provider = bench_case.on_sockets ? "udp" : "host";
            append(line, {"--provider", peer.is_bowline ? device_of(end, bench_case, setup) : provider});
            append(line, bench_case.on_sockets ? socket_options(end, bench_case, setup) : CommandLine());
            append(line, cold_start_options(bench_case, setup));
        } else if (!peer.shares_memory) {
            append(line, {"--address", Wires::kernel_address(1, bridged), "--interface", bridged ? "eth3" : "eth1",
                          "--port", std::to_string(setup.udp_port)});
        }
        return line;
    };
    CommandLine client = command(0, bench_case.kind == Kind::one_way ? "flood" : "ping");
    append(client, timing_of(bench_case, setup));
    if (bench_case.is_side_by_side() && bench_case.kind == Kind::one_way) {
        append(client, {"--burst", "256"});  // as many as a poll delivers
    }
    return {command(1, "serve"), client, socket_to_await(bench_case, setup)};
}

BenchCommands topic_commands(const BenchCase& bench_case, const BenchSetup& setup) {
    return peer_commands({.name = "", .program = setup.topics, .options = {}, .is_bowline = true}, bench_case, setup);
}

TurnPlan turn_plan(const BenchCase& bench_case, const BenchSetup& setup) {
    constexpr double kLeadSeconds = 0.001;  // wakes the server, and refills the caches
    const std::int64_t whole_ms = sample_ms(bench_case, setup);
    std::int64_t turn_ms = 5;
    if (bench_case.kind == Kind::offered_rate || bench_case.medium == Medium::bridge || !bench_case.is_one_packet()) {
        turn_ms = whole_ms;  // a backlog, the repair of a loss or a long message would not fit into less
    } else if (bench_case.is_tick_to_trade()) {
        turn_ms = 25;  // the desk's journal writes every 10 ms, and that belongs in its tail
    } else if (bench_case.kind == Kind::one_way) {
        turn_ms = 10;  // a flood has to fill the buffers first
    }
    const std::int64_t count = (whole_ms + turn_ms - 1) / turn_ms;
    return {{kLeadSeconds, static_cast<double>(whole_ms) / 1000 / static_cast<double>(count)}, count};
}

std::string crowded_config_path(const std::string& folder, int end, std::uint32_t peers) {
    return fmt::format("{}/{}-{}.toml", folder, peers, end == 0 ? "a" : "b");
}

std::string crowded_config(int end, std::uint32_t peers) {
    std::string text =
        fmt::format("name = \"{}\"\naddress = \"10.77.0.{}/16\"\n\n[[peer]]\nname = \"{}\"\naddress = \"10.77.0.{}\"\n",
                    end == 0 ? "a" : "b", end + 1, end == 0 ? "b" : "a", 2 - end);
    for (std::uint32_t i = 1; i < peers; ++i) {
        // A fixed MAC address avoids constant ARP requests.
        text += fmt::format(
            "\n[[peer]]\nname = \"silent-{}\"\naddress = \"10.77.{}.{}\"\nmac = \"02:00:00:00:{:02x}:{:02x}\"\n", i,
            1 + i / 250, 1 + i % 250, i / 256, i % 256);
    }
    return text;
}

}  // namespace bowline::tools
