#include "bench/command/two_hosts.hpp"

#include <chrono>
#include <cstdio>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "engine/config/address.hpp"
#include "engine/config/device.hpp"
#include "engine/transport/kernel_paths.hpp"
#include "protocol/joined.hpp"
#include "tools/cli/errors.hpp"
#include "tools/output/standard_error.hpp"
#include "tools/process/child_process.hpp"
#include "tools/process/cpu.hpp"
#include "tools/process/stop_flag.hpp"
#include "tools/version/built_with.hpp"

namespace bowline::tools {

namespace {

constexpr std::chrono::hours kAsLongAsItTakes(24 * 365);
constexpr std::chrono::seconds kServerStop(10);

const char* name_of(Config::Hugepages hugepages) {
    switch (hugepages) {
        case Config::Hugepages::on:
            return "on";
        case Config::Hugepages::off:
            return "off";
        case Config::Hugepages::auto_:
            break;
    }
    return "auto";
}

/// Converts the engine options back to command-line arguments.
CommandLine words_of(const CommonOptions& options) {
    CommandLine words;
    const auto add = [&](const char* option, const std::string& value) {
        if (!value.empty()) {
            words.emplace_back(option);
            words.push_back(value);
        }
    };
    add("--config", options.config_file);
    add("--name", options.name);
    add("--device", options.device);
    add("--address", options.address);
    for (const std::string& peer : options.peers) {
        add("--peer", peer);
    }
    for (const std::string& setting : options.overrides) {
        add("-o", setting);
    }
    add("--cpu", std::to_string(*options.cpu));
    return words;
}

/// The bare socket takes the node's own address and port, which the way between the hosts is known to let through.
CommandLine socket_options(const Config& config, std::uint32_t mtu) {
    const std::string own = protocol::joined(engine::own_address(config).subnets, ",",
                                             [](const control::Subnet& subnet) { return subnet.ip.to_string(); });
    const engine::PeerAddress peer = *engine::parse_peer_address(config.peers.front().address);
    return {"--own-address", own,
            "--own-port",    std::to_string(config.port),
            "--address",     peer.host.empty() ? peer.ip.to_string() : peer.host,
            "--port",        std::to_string(peer.port != 0 ? peer.port : config.port),
            "--datagram",    std::to_string(BenchCase{.mtu = mtu}.datagram_bytes())};
}

/// Runs `command` to completion, with no timeout. Returns an empty string on a stop request.
Result<std::string> serve(const CommandLine& command, const std::string& folder) {
    const std::string out = folder + "/server.out";
    const std::string err = folder + "/server.err";
    Result<ChildProcess> child = ChildProcess::start(command, out, err, {"XDG_RUNTIME_DIR=" + folder});
    if (!child) {
        return child.error();
    }
    const Result<int> status = child->wait(kAsLongAsItTakes);
    if (stop_requested()) {
        child->stop(kServerStop);
        return std::string();
    }
    if (!status || *status != 0) {
        return Error{Error::Kind::system, status ? read_file(err) : status.error().message};
    }
    return read_file(out);
}

NextServer next_in(const std::string& output) {
    const nlohmann::json answer = nlohmann::json::parse(output, nullptr, false);
    const auto next = answer.is_object() ? answer.value("next", 0U) : 0U;
    return next == 1 ? NextServer::echo : next == 2 ? NextServer::sink : NextServer::none;
}

}  // namespace

CommonOptions with_default_name(CommonOptions options, bool is_responder) {
    if (options.name.empty() && options.config_file.empty()) {
        options.name = is_responder ? "b" : "a";
    }
    return options;
}

Result<BenchDevice> bench_device(CommonOptions options, int cpu) {
    options.cpu = options.cpu.value_or(cpu);
    if (Result<void> usable = check_cpu(*options.cpu); !usable) {
        return usable.error();
    }
    const Result<Config> config = options.config();
    if (!config) {
        return config.error();
    }
    if (!kBuiltWithDpdk && !engine::has_udp_device(*config)) {
        return usage_error(
            "this Bowline was built without DPDK (-Ddpdk=disabled): between two hosts, use --device udp");
    }
    if (config->peers.size() != 1) {
        return usage_error(fmt::format("to measure between two hosts: one --peer NAME=ADDRESS is needed, not {}",
                                       config->peers.size()));
    }
    BenchDevice device;
    device.device = config->device;
    device.peer = config->peers.front().name;
    device.mtu = engine::mtu_of(*config);
    device.cpu = *options.cpu;
    device.node_options = words_of(options);
    device.is_udp = engine::has_udp_device(*config);
    device.raw_options =
        device.is_udp ? socket_options(*config, device.mtu) : CommandLine{"--device",    config->device,
                                                                          "--mtu",       std::to_string(device.mtu),
                                                                          "--hugepages", name_of(config->hugepages)};
    device.raw_options.insert(device.raw_options.end(), {"--cpu", std::to_string(*options.cpu)});
    return device;
}

Result<void> respond(const BenchDevice& device, const BenchPrograms& programs, const std::string& folder) {
    CommandLine raw = {device.is_udp ? programs.socket : programs.limit, "serve"};
    raw.insert(raw.end(), device.raw_options.begin(), device.raw_options.end());
    fmt::print("responding to '{}' on {} until stopped\n", device.peer, device.device);
    std::fflush(stdout);
    while (!stop_requested()) {
        const Result<std::string> served = serve(raw, folder);
        if (!served) {
            return served.error();
        }
        const NextServer next = next_in(*served);
        if (next == NextServer::none || stop_requested()) {
            continue;
        }
        CommandLine engine = {programs.bowline, next == NextServer::echo ? "echo" : "sink", "--once"};
        engine.insert(engine.end(), device.node_options.begin(), device.node_options.end());
        // A missing or departed peer is not fatal: keep serving for the next one.
        if (const Result<std::string> done = serve(engine, folder); !done) {
            say("bowline bench: {}", done.error().message);
        }
    }
    return {};
}

}  // namespace bowline::tools
