#include <array>
#include <map>

#include <CLI/CLI.hpp>
#include <arpa/inet.h>
#include <sched.h>

#include "bench/limit/cold_start.hpp"
#include "bench/limit/orders_option.hpp"
#include "bench/limit/working_set_option.hpp"
#include "bench/peers/peer.hpp"
#include "tools/cli/integer_option.hpp"

namespace bowline::bench {

volatile std::sig_atomic_t peer_stopped = 0;

namespace {

cpu_set_t cpus_at_start;

void on_signal(int /*signal*/) { peer_stopped = 1; }

/// Pins the whole process, including library threads, so that every transport gets one core per end.
bool pin(int cpu) {
    cpu_set_t set;
    CPU_ZERO(&set);
    CPU_SET(static_cast<unsigned>(cpu), &set);
    return sched_setaffinity(0, sizeof(set), &set) == 0;
}

void bind(CLI::App& command, PeerOptions& o) {
    command.add_option("--address", o.address, "the server's address");
    tools::add_integer(command, "--port", o.port, "and port");
    command.add_option("--folder", o.folder, "directory in which the two ends exchange addresses");
    command.add_option("--provider", o.provider, "the library's transport");
    command.add_option("--interface", o.interface, "kernel interface");
    tools::add_integer(command, "--size", o.size, "bytes a message")->check(CLI::Range(kMessageBytesMin, 16U << 20U));
    tools::add_integer(command, "--size-min", o.size_min, "a flood has mixed sizes, from this to --size");
    tools::add_integer(command, "--subscribers", o.subscribers, "the server has this many, and each gets every message")
        ->check(CLI::Range(1U, kSubscribersMax));
    command.add_option("--time", o.seconds, "seconds to measure")
        ->transform(CLI::AsNumberWithUnit(std::map<std::string, double>{{"s", 1.0}, {"ms", 1e-3}},
                                          CLI::AsNumberWithUnit::UNIT_OPTIONAL));
    command.add_option("--rate", o.rate, "pings per second, timed from when each was due");
    add_working_set(command, o.working_set);
    command.add_option("--wait", o.wait_seconds, "seconds to wait for the other end");
    tools::add_integer(command, "--cpu", o.cpu, "CPU for this process");
    tools::add_integer(command, "--burst", o.burst, "messages of a flood between two flushes")
        ->check(CLI::PositiveNumber);
    command.add_option("--leave", o.leave, "afterwards tell the other end's `serve` to exit and print this number");
    command.add_option("--own-address", o.own_addresses, "bare socket: this end's; --address is the other end's")
        ->delimiter(',');
    tools::add_integer(command, "--own-port", o.own_port, "and port");
    tools::add_integer(command, "--datagram", o.datagram_bytes, "bare socket: bytes a datagram, at most")
        ->check(CLI::Range(128U, 65'507U));
    command.add_option("--cold-start", o.cold_start,
                       "time pings at --rate from the very first; the server creates this file when it is ready");
    CLI::Option* const topic = command.add_flag("--topic", o.topic, "Bowline: a topic each way instead of unicast");
    command.add_option("--journal", o.journal, "Bowline: a directory for the topic's journal")->needs(topic);
    command.add_option("--multicast", o.multicast, "Bowline: the topic's multicast groups")->needs(topic);
    command.add_option("-o", o.settings, "Bowline: KEY=VALUE of the configuration")->allow_extra_args(false);
    add_order_flags(
        command, o.trading,
        command.add_option("--desk", o.desk, "tick to trade: run as a desk does, with a journal in this directory"));
    command.add_flag("--share-core", o.shares_core, "Bowline: both ends have the same --cpu, and take turns on it");
    command.add_flag("--prefault", o.prefault, "Bowline: turn the setting `prefault` on");
}

}  // namespace

AnyCpu::AnyCpu() {
    sched_getaffinity(0, sizeof(pinned_), &pinned_);
    sched_setaffinity(0, sizeof(cpus_at_start), &cpus_at_start);
}

AnyCpu::~AnyCpu() { sched_setaffinity(0, sizeof(pinned_), &pinned_); }

std::string subscriber_address(const std::string& server, std::uint32_t subscriber) {
    if (subscriber == 0) {
        return server;
    }
    in_addr address{};
    if (inet_pton(AF_INET, server.c_str(), &address) != 1) {
        throw PeerError("--subscribers: the server's address must be one of IPv4, not '" + server + "'");
    }
    address.s_addr = htonl(ntohl(address.s_addr) + subscriber);
    std::array<char, INET_ADDRSTRLEN> text{};
    return inet_ntop(AF_INET, &address, text.data(), text.size());
}

std::optional<PeerOptions> peer_options(int argc, char** argv, const char* what) {
    PeerOptions options;
    CLI::App app{what};
    app.require_subcommand(1);
    using Role = PeerOptions::Role;
    const std::tuple<const char*, const char*, Role> roles[] = {
        {"serve", "answers ping and flood until told to stop", Role::serve},
        {"ping", "measures round trips", Role::ping},
        {"flood", "measures the one-way rate", Role::flood},
    };
    for (const auto& [name, help, role] : roles) {
        CLI::App* command = app.add_subcommand(name, help);
        bind(*command, options);
        command->preparse_callback([&options, role = role](std::size_t) { options.role = role; });
    }
    try {
        app.parse(argc, argv);
    } catch (const CLI::ParseError& error) {
        app.exit(error);
        return std::nullopt;
    }
    if (options.role == Role::ping && !options.cold_start.empty() &&
        !ColdStart::is_possible(options.rate, options.seconds)) {
        return std::nullopt;
    }
    if (options.size_min != 0 && (options.size_min < kMessageBytesMin || options.size_min > options.size)) {
        std::fprintf(stderr, "--size-min must be from %u to --size\n", kMessageBytesMin);
        return std::nullopt;
    }
    sched_getaffinity(0, sizeof(cpus_at_start), &cpus_at_start);
    if (options.cpu >= 0 && !pin(options.cpu)) {
        std::fprintf(stderr, "there is no CPU %d that this process may run on\n", options.cpu);
        return std::nullopt;
    }
    struct sigaction action {};
    action.sa_handler = on_signal;
    sigaction(SIGINT, &action, nullptr);
    sigaction(SIGTERM, &action, nullptr);
    return options;
}

}  // namespace bowline::bench
