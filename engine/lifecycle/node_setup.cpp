#include "engine/lifecycle/node_setup.hpp"

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "engine/config/address.hpp"
#include "engine/config/cpu_list.hpp"
#include "engine/config/device.hpp"
#include "engine/config/ingest_lines.hpp"
#include "engine/config/peer.hpp"
#include "engine/members/roster.hpp"
#include "engine/security/key_files.hpp"
#include "engine/threads/dedicated_workers.hpp"
#include "os/cpus.hpp"
#include "os/entropy.hpp"
#include "os/wall_clock.hpp"

namespace bowline::engine {

namespace wire = protocol::wire;

dataplane::WorkerConfig worker_config(const Config& config, const Sizing& sizing, const OpenedTransport& opened) {
    const std::size_t places = places_for_peers(config);
    dataplane::WorkerConfig out;
    out.settings = protocol_settings(config, sizing);
    out.peers = static_cast<std::uint16_t>(places);
    out.spare_peers = static_cast<std::uint16_t>(places - config.peers.size());
    out.spares.are_awaited = views_of(config) == Config::Views::host;
    out.spares.defer_buffers = true;
    out.workers = config.workers;
    out.incarnation = os::entropy() | 1U;  // never 0, which means "none"
    for (const control::Subnet& subnet : own_address(config).subnets) {
        out.add_address(subnet.ip);
    }
    out.udp_port = config.port;
    out.vlan = config.vlan == 0 ? wire::kNoVlan : config.vlan;
    out.write_checksums = opened.needs_checksums;
    out.verify_checksums = opened.needs_checksums;
    out.arrival_times = config.arrival_times == Config::ArrivalTimes::on;
    const std::uint32_t room = opened.payload_capacity + wire::kHeaderBytes;
    // One size for all peers, since a peer may move to IPv6 with packets in its window.
    const std::uint32_t headers = wire::ip_udp_bytes(out.ip6.has_value());
    out.packet_bytes_max = static_cast<std::uint16_t>(
        std::min({opened.transport->info().mtu - headers, room, 65'507U}) - wire::trailer_bytes(out.settings.security));
    // Messages to self use the reserve, so they do not reduce any peer's share.
    out.data_packets_max = sizing.shares.data_pkts_max + dataplane::kOwnPackets;
    out.received_packets_max = sizing.shares.received_pkts_max + dataplane::kOwnWindow;
    out.topic_packets_max = sizing.topic_pkts / config.workers;
    out.lent_to_topics = sizing.topics_borrow ? 2 * sizing.topic_pkts : 0;
    out.full_windows = config.active_peers;
    out.readies_windows = !has_host_device(config);  // a machine may have hundreds of such nodes
    return out;
}

std::unique_ptr<control::Controller> make_controller(const Config& config, const dataplane::WorkerConfig& worker,
                                                     const dataplane::TransportInfo& transport, const Secrets* secrets,
                                                     std::span<const dataplane::PeerActivity> activity,
                                                     control::LogSink log) {
    control::LocalNode local;
    local.name = *wire::NodeName::make(config.name);
    local.incarnation = worker.incarnation;
    local.address = own_address(config, transport.mac);
    local.routing = transport.routing;
    local.takes_padding = transport.uses_padding;
    local.udp_port = config.port;
    local.vlan = config.vlan == 0 ? wire::kNoVlan : config.vlan;
    local.max_packet = worker.packet_bytes_max;
    local.servers = request_hosts(config);
    local.is_found_by_name = is_found_by_name(config);
    if (const std::optional<PeerAddress> advertised = advertised_address(config)) {
        local.advertised = {advertised->ip, advertised->port};
    }
    auto controller = std::make_unique<control::Controller>(worker.settings, local, peer_specs(config),
                                                            protocol::Random(os::entropy()), activity, std::move(log));
    if (views_of(config) == Config::Views::host) {
        controller->expect_discovery();
    }
    if (secrets != nullptr) {
        controller->secure(secrets->keyring, system_entropy, static_cast<std::uint64_t>(os::unix_time_ns()),
                           secrets->key_log);
    }
    return controller;
}

void steer_peers(const Config& config, dataplane::Spread spread, dataplane::Transport& transport,
                 const control::LogSink& log) {
    std::vector<dataplane::Steering> rules;
    for (std::size_t i = 0; i < config.peers.size(); ++i) {
        if (const wire::IpAddress ip = peer_spec(config.peers[i]).ip; !ip.is_unspecified()) {
            rules.push_back({.sender = ip, .queue = spread.owner(static_cast<dataplane::PeerIndex>(i))});
        }
    }
    log(control::LogLevel::info, fmt::format("the device steers the packets of {} of {} peers to their worker's queue",
                                             transport.steer(config.port, rules), config.peers.size()));
}

Result<void> check_cpus(const Config& config, const control::LogSink& log) {
    const std::vector<int> allowed = os::allowed_cpus();
    const std::size_t count = allowed.size();
    for (const int cpu : worker_cpus(config)) {
        if (cpu >= 0 && std::ranges::count(allowed, cpu) == 0) {
            return Error{Error::Kind::configuration,
                         (config.cpus.empty() ? "cpu = " + std::to_string(config.cpu)
                                              : "cpus = " + config.cpus + ": " + std::to_string(cpu)) +
                             ": this process may not run on that CPU; it has " + std::to_string(count) +
                             " (see `taskset -p $$`): name one of them, or leave it out"};
        }
    }
    if (!config.background_cpus.empty() && os::usable_cpus(background_cpus_of(config)).empty()) {
        return Error{Error::Kind::configuration,
                     "background_cpus = " + config.background_cpus +
                         ": this process may run on none of those CPUs: name others (see `lscpu` and its cpuset), or "
                         "leave it out"};
    }
    if (config.workers > 1 && count <= config.workers) {
        log(control::LogLevel::warning,
            fmt::format(
                "{} workers and the application have {} CPUs: spinning threads wait for each other's time slices, "
                "which last milliseconds",
                config.workers, count));
    }
    return {};
}

}  // namespace bowline::engine
