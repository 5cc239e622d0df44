#include "engine/transport/dpdk_options.hpp"

#include <algorithm>
#include <cctype>
#include <string>

#include "dataplane/device/device_check.hpp"
#include "engine/config/address.hpp"
#include "engine/config/device.hpp"
#include "engine/config/ingest.hpp"

namespace bowline::engine {

namespace dpdk = dataplane::dpdk;

namespace {

/// A node name may contain characters that a directory name cannot.
std::string run_directory_name(std::string name) {
    std::ranges::replace_if(
        name, [](unsigned char c) { return std::isalnum(c) == 0 && c != '-' && c != '_' && c != '.'; }, '_');
    return name.starts_with('.') ? "_" + name : name;
}

}  // namespace

dpdk::EalOptions eal_options(const Config& config, const Sizing& sizing) {
    dpdk::EalOptions options;
    options.hugepages = config.hugepages == Config::Hugepages::on    ? dpdk::EalOptions::Hugepages::on
                        : config.hugepages == Config::Hugepages::off ? dpdk::EalOptions::Hugepages::off
                                                                     : dpdk::EalOptions::Hugepages::automatic;
    options.memory_mb = sizing.memory_mb;
    options.ordinary_memory_mb = sizing.ordinary_memory_mb;
    options.telemetry = config.telemetry == Config::Telemetry::on;
    options.file_prefix = run_directory_name(config.name);
    using Level = dpdk::EalOptions::LogLevel;
    options.log_level = config.log_level == "error"   ? Level::error
                        : config.log_level == "info"  ? Level::info
                        : config.log_level == "debug" ? Level::debug
                                                      : Level::warning;
    return options;
}

dataplane::dpdk::DeviceOptions device_options(const Config& config, const Sizing& sizing) {
    dataplane::dpdk::DeviceOptions options;
    options.mtu = dataplane::choose_mtu(config.device, config.mtu);
    options.mtu_may_shrink = config.mtu == 0;
    options.vlan = config.vlan;
    options.queue_pairs = config.workers;
    options.rx_descriptors = sizing.rx_descriptors;
    options.pool_packets = sizing.all_pkts();
    options.rx_interrupts = config.rx_interrupts == Config::RxInterrupts::on;
    options.tx_checksum_offload = config.tx_checksum_offload == Config::TxChecksumOffload::on;
    options.arrival_times = config.arrival_times == Config::ArrivalTimes::on;
    options.rx_timestamps = config.rx_timestamps == Config::RxTimestamps::auto_
                                ? options.arrival_times || congestion_of(config) == Config::Congestion::swift
                                : config.rx_timestamps == Config::RxTimestamps::on;
    options.prefaults = config.prefault == Config::Prefault::on;
    options.multicast = multicast_groups(config);
    // A request server never asks for our address, so only probes can find the member that reaches it.
    options.may_span_networks =
        !live_lines(config).empty() &&
        std::ranges::all_of(own_ingests(config), [](const IngestConfig& it) { return it.request_servers.empty(); });
    for (const control::Subnet& subnet : parse_subnets(config.address)) {
        options.endpoints.push_back(dpdk::UdpEndpoint::of(subnet.ip, config.port));
    }
    return options;
}

}  // namespace bowline::engine
