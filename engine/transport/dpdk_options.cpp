#include "engine/transport/dpdk_options.hpp"

#include "dataplane/device/device_check.hpp"
#include "engine/config/address.hpp"

namespace bowline::engine {

dataplane::dpdk::UdpEndpoint udp_endpoint(protocol::wire::IpAddress ip, std::uint16_t port) {
    dataplane::dpdk::UdpEndpoint endpoint{.port = port};
    if (ip.is_v6()) {
        ip.store(reinterpret_cast<std::byte*>(endpoint.ip6.emplace().data()));
    } else {
        endpoint.ip = ip.v4().value;
    }
    return endpoint;
}

dataplane::dpdk::DeviceOptions device_options(const Config& config, const Sizing& sizing) {
    dataplane::dpdk::DeviceOptions options;
    options.mtu = dataplane::choose_mtu(config.device, config.mtu);
    options.mtu_may_shrink = config.mtu == 0;
    options.vlan = config.vlan;
    options.queue_pairs = config.workers;
    options.pool_packets = sizing.shares.pool_pkts + sizing.host_pkts;
    options.checksum_offload = !has_host_device(config);
    options.rx_interrupts = config.rx_interrupts == Config::RxInterrupts::on;
    options.tx_checksum_offload = config.tx_checksum_offload == Config::TxChecksumOffload::on;
    options.rx_timestamps = config.rx_timestamps == Config::RxTimestamps::auto_
                                ? config.congestion == Config::Congestion::swift
                                : config.rx_timestamps == Config::RxTimestamps::on;
    options.multicast = multicast_groups(config);
    for (const control::Subnet& subnet : parse_subnets(config.address)) {
        options.endpoints.push_back(udp_endpoint(subnet.ip, config.port));
    }
    return options;
}

}  // namespace bowline::engine
