#include "engine/transport/factory.hpp"

#include <string>
#include <utility>

#include <fmt/format.h>

#include "dataplane/device/device_spec.hpp"
#include "dataplane/udp/udp_transport.hpp"
#include "engine/config/address.hpp"
#include "engine/config/ingest.hpp"
#include "engine/config/multicast.hpp"
#include "engine/errors.hpp"
#include "engine/simulation/simulated_machine.hpp"
#include "engine/transport/driver.hpp"
#include "engine/transport/host_transport.hpp"
#include "engine/transport/kernel_paths.hpp"
#include "engine/transport/pool_workers.hpp"
#include "os/entropy.hpp"
#include "protocol/printable.hpp"

namespace bowline::engine {

namespace {

using dataplane::DeviceKind;

bool is_driven(const dataplane::DeviceSpec& spec) {
    return spec.kind != DeviceKind::host && spec.kind != DeviceKind::udp;
}

bool starts_dpdk(const Config& config) {
    const Result<dataplane::DeviceSpec> spec = dataplane::parse_device_spec(config.device);
    return spec && (is_driven(*spec) || config.telemetry == Config::Telemetry::on);
}

/// `udp`: the transport that has the sockets; nullptr for `host`.
OpenedTransport on_pool(std::unique_ptr<dataplane::Transport> transport, dataplane::PacketPool& pool,
                        dataplane::udp::UdpTransport* udp) {
    OpenedTransport opened;
    opened.transport = std::move(transport);
    opened.pool = &pool;
    opened.payload_capacity = pool.buffer_bytes() - static_cast<std::uint32_t>(dataplane::kTxHeadroom);
    opened.make_workers = [&pool, udp](const WorkerSetup& setup) { return make_pool_workers(setup, pool, udp); };
    return opened;
}

Result<OpenedTransport> open_host(const Config& config, const Sizing& sizing) {
    auto host = HostTransport::open(mtu_of(config), sizing.all_pkts(), config.workers, os::entropy());
    BOWLINE_TRY(host);
    dataplane::PacketPool& pool = (*host)->pool();
    OpenedTransport opened = on_pool(*std::move(host), pool, nullptr);
    opened.needs_checksums = config.integrity != Config::Integrity::never;  // on the way through `bowline share`
    return opened;
}

Result<OpenedTransport> open_udp(const Config& config, const dataplane::DeviceSpec& spec, const Sizing& sizing) {
    dataplane::udp::Options options{};
    for (const control::Subnet& subnet : own_address(config).subnets) {
        options.addresses.push_back(subnet.ip);
    }
    options.port = config.port;
    options.mtu = mtu_of(config);
    options.queues = config.workers;
    options.pool_packets = sizing.all_pkts();
    options.window_pkts = sizing.shares.window_pkts;
    options.arrival_times = config.arrival_times == Config::ArrivalTimes::on;
    if (uses_multicast(config)) {
        options.group_port = multicast_port_of(config);
        for (const MulticastRange& range : multicast_ranges(config)) {
            options.group_ranges.push_back({range.groups.first, range.groups.bits});
        }
    }
    options.lines = live_lines(config);
    options.line_pkts = config.rx_descriptors;
    auto udp = dataplane::udp::UdpTransport::open(spec, options);
    BOWLINE_TRY(udp);
    dataplane::udp::UdpTransport& sockets = **udp;
    OpenedTransport opened = on_pool(*std::move(udp), sockets.pool(), &sockets);
    opened.description =
        sockets.info().description + (config.workers > 1 ? ", " + std::to_string(config.workers) + " workers" : "");
    return opened;
}

Result<OpenedTransport> open_named(const Config& config, const Sizing& sizing, const control::LogSink& log) {
    const Result<dataplane::DeviceSpec> spec = dataplane::parse_device_spec(config.device);
    BOWLINE_TRY(spec);
    if (is_driven(*spec)) {
        return driver::open(config, *spec, sizing, log);
    }
    const Result<std::shared_ptr<void>> lease =
        starts_dpdk(config) ? driver::start_without_device(config, log) : std::shared_ptr<void>();
    BOWLINE_TRY(lease);
    Result<OpenedTransport> opened =
        spec->kind == DeviceKind::host ? open_host(config, sizing) : open_udp(config, *spec, sizing);
    BOWLINE_TRY(opened);
    opened->lease = *lease;
    return opened;
}

/// For errors that quote the user's device string.
Error escaped(const Error& error) { return {error.kind, protocol::printable(error.message)}; }

}  // namespace

Result<void> check_transport_is_free(const Config& config) {
    const Result<void> is_free = starts_dpdk(config) ? driver::check_is_free(config) : Result<void>();
    return is_free ? is_free : escaped(is_free.error());
}

Result<OpenedTransport> open_transport(const Config& config, const Sizing& sizing, const control::LogSink& log) {
    Result<OpenedTransport> opened = open_named(config, sizing, log);
    if (!opened) {
        return escaped(opened.error());
    }
    for (const std::string& warning : opened->transport->info().warnings) {
        log(control::LogLevel::warning, warning);
    }
    if (!sizing.burst_shortage.empty()) {
        log(control::LogLevel::warning, sizing.burst_shortage);
    }
    for (const MulticastWarning& warning : multicast_warnings(config)) {
        log(control::LogLevel::warning, fmt::format("key '{}': {}: {}", warning.key, warning.problem, warning.remedy));
    }
    return opened;
}

Result<OpenedTransport> open_simulated_transport(const Config& config, const Sizing& sizing,
                                                 SimulatedMachine& machine) {
    Result<SimulatedMachine::Device> device = machine.open_device(config, sizing.all_pkts());
    BOWLINE_TRY(device);
    OpenedTransport opened = on_pool(std::move(device->transport), *device->pool, nullptr);
    opened.description = "simulated";
    opened.make_workers = [&pool = *device->pool, &queue = *device->queue](const WorkerSetup& setup) {
        return make_simulated_worker(setup, pool, queue);
    };
    return opened;
}

void route_driver_log(const Config& config, const control::LogSink& sink) {
    if (starts_dpdk(config)) {
        driver::route_log(sink);
    }
}

}  // namespace bowline::engine
