#include "engine/lifecycle/sizing.hpp"

#include <algorithm>

#include "dataplane/device/device_rings.hpp"
#include "dataplane/device/device_spec.hpp"
#include "dataplane/host/backlog.hpp"
#include "dataplane/ingest/inbox.hpp"
#include "engine/config/ingest.hpp"
#include "engine/config/security.hpp"
#include "engine/members/roster.hpp"

namespace bowline::engine {

namespace {

/// For the device rings on both sides, and bursts in progress.
constexpr std::uint32_t kDevicePkts = 8192;
/// Per additional worker: packets in its thread's pool cache, and packets being handed over to it.
constexpr std::uint32_t kWorkerPkts = 2048;
/// With a driver that copies, this many packets lie on huge pages: the full windows of two peers.
constexpr std::uint32_t kBusyPkts = 8192;

/// The ordinary pages that af_xdp lends to a NIC's rings. A given `memory` does not have to cover them, because they
/// depend on the NIC and not on the settings.
std::uint32_t card_rings_mb(const dataplane::DeviceSpec& device, std::uint16_t workers) {
    constexpr std::uint32_t kPagesInMb = 256;
    std::uint32_t pages = 0;
    for (const dataplane::DeviceSpec& port : device.ports()) {
        if (port.kind == dataplane::DeviceKind::af_xdp) {
            const dataplane::XdpQueues queues = dataplane::XdpQueues::of(port, workers);
            pages += queues.must_copy ? 0 : queues.count * queues.card_ring;
        }
    }
    return (pages + pages / 8 + kPagesInMb - 1) / kPagesInMb;
}

std::uint32_t dpdk_memory_mb(const Config& config, std::uint32_t pool_pkts, std::uint32_t rx_descriptors,
                             bool hugepages) {
    const Result<dataplane::DeviceSpec> device = dataplane::parse_device_spec(config.device);
    if (config.memory_mb != 0) {
        return config.memory_mb + (device && !hugepages ? card_rings_mb(*device, config.workers) : 0);
    }
    const std::uint32_t frame_bytes = device ? dataplane::frame_room_bytes(*device, config.mtu) : config.mtu + 18;
    const auto megabytes = [&](std::uint64_t packets) {
        const std::uint64_t buffer_bytes = std::max<std::uint64_t>(frame_bytes, 2048);
        const std::uint64_t bytes = dataplane::packet_memory_bytes(packets, buffer_bytes, hugepages);
        return static_cast<std::uint32_t>((bytes + bytes / 8) >> 20U);
    };
    // Huge pages are taken at once, and more can be had later. Ordinary ones cost nothing until they are used, but
    // their number is fixed for the life of the process, whose next engine may have another device.
    if (hugepages && config.hugepages != Config::Hugepages::on && device && device->copies_packets()) {
        return megabytes(std::min(pool_pkts, kBusyPkts)) + 16;
    }
    // A bond, or af_xdp on many queues, has more rings than one card.
    const std::uint64_t in_rings = device ? dataplane::packets_in_rings(*device, config.workers, rx_descriptors) : 0;
    return megabytes(pool_pkts +
                     std::max(in_rings + dataplane::kUsualDescriptors, std::uint64_t{kDevicePkts} * config.workers)) +
           48;
}

/// Most pools cost only the packets in use. A card's pool is allocated at once, so there topics get what fits into the
/// margin of dpdk_memory_mb(), or 0 if the user has chosen its size or it counts as locked memory.
std::uint32_t topic_pkts_max(const Config& config, std::uint32_t pool_pkts) {
    const Result<dataplane::DeviceSpec> device = dataplane::parse_device_spec(config.device);
    if (has_host_device(config) || has_udp_device(config) ||
        (config.hugepages != Config::Hugepages::on && device && device->copies_packets())) {
        return pool_pkts / 2;
    }
    const bool is_fixed =
        config.memory_mb != 0 || config.packet_pool != 0 || (device && device->first_port().uses_xdp());
    return is_fixed ? 0 : kDevicePkts / 8 + pool_pkts / 16;
}

/// Whether the device drops what its queue has no room for, and the length of that queue is ours to choose. The sender
/// on a memif notices a full ring, and longer rings would slow both directions.
bool wants_long_queue(const dataplane::DeviceSpec& device) {
    const dataplane::DeviceSpec& port = device.first_port();
    return device.needs_pci() || port.kind == dataplane::DeviceKind::af_xdp ||
           (port.kind == dataplane::DeviceKind::af_packet && port.option("framecnt") == nullptr);
}

/// An inline worker reads the device only as fast as its inbox is emptied. A dedicated one does not wait for the owner,
/// so its inbox takes the full queues of lines A and B.
std::uint32_t inbox_pkts(const Config& config, const dataplane::DeviceSpec& device, std::uint32_t queue_pkts) {
    using dataplane::DeviceKind;
    const bool has_two =
        device.kind == DeviceKind::udp || device.kind == DeviceKind::bond ||
        (device.kind == DeviceKind::af_xdp && dataplane::XdpQueues::of(device, config.workers).count > config.workers);
    return std::max(dataplane::ingest::Inbox::kPacketsLeast,
                    config.mode == Config::Mode::dedicated ? queue_pkts * (has_two ? 2U : 1U) : 0U);
}

}  // namespace

Result<Sizing> size_engine(const Config& config, std::uint32_t burst_pkts) {
    const auto peers = static_cast<std::uint32_t>(std::max<std::size_t>({config.peers_max, expected_peers(config), 1}));
    // Reserved separately from the windows: packets that the application holds, or borrows to fill.
    const auto places = static_cast<std::uint32_t>(places_for_peers(config));
    const std::uint32_t lent = config.mode == Config::Mode::dedicated ? std::max(places, 1U) : 0;
    Sizing sizing;
    sizing.shares = dataplane::share_pool({.peers = peers,
                                           .window_pkts = config.window,
                                           .send_queue_pkts = config.send_queue,
                                           .held_max = config.held_max + lent + (config.workers - 1U) * kWorkerPkts,
                                           .pool_pkts = config.packet_pool});
    const dataplane::PoolShares& shares = sizing.shares;
    if (!shares.fits()) {
        return Error{Error::Kind::configuration,
                     "packet_pool = " + std::to_string(shares.pool_pkts) + " is too small for " +
                         std::to_string(peers) + " peers: at least " + std::to_string(shares.least_pkts) +
                         " packets are needed; raise packet_pool, or omit it for automatic sizing"};
    }
    if (shares.window_pkts < config.window) {
        sizing.warning = "window = " + std::to_string(config.window) + " packets for each of " + std::to_string(peers) +
                         " peers does not fit in a pool of " + std::to_string(shares.pool_pkts) +
                         " packets: using a window of " + std::to_string(shares.window_pkts) +
                         "; raise packet_pool to get the full window";
    }
    if (has_host_device(config) || !config.host.empty()) {
        sizing.backlog_pkts = 1024 + 2 * shares.window_pkts;
        sizing.host_pkts = config.workers * dataplane::host::extra_packets(sizing.backlog_pkts);
    }
    const Result<dataplane::DeviceSpec> parsed = dataplane::parse_device_spec(config.device);
    const dataplane::DeviceSpec device = parsed ? *parsed : dataplane::DeviceSpec();
    const bool is_set = config.rx_descriptors != 0;
    const std::uint32_t queue_pkts =
        is_set ? config.rx_descriptors : std::max(burst_pkts, dataplane::kUsualDescriptors);
    sizing.rx_descriptors = is_set || wants_long_queue(device) ? queue_pkts : dataplane::kUsualDescriptors;
    sizing.ingest_pkts = live_lines(config).empty() ? 0 : config.workers * inbox_pkts(config, device, queue_pkts);
    const std::uint32_t added_max = topic_pkts_max(config, shares.pool_pkts);
    // Workers get equal parts, which must suffice for the one with the most peers.
    sizing.topic_pkts = dataplane::topic_share(peers + config.workers - 1U, shares.window_pkts, added_max);
    if (sizing.topic_pkts > added_max) {
        sizing.topics_borrow = true;
        sizing.topic_pkts = std::min(shares.data_pkts_max / 4, peers * (shares.window_pkts + 1));
    }
    const std::uint32_t pooled = has_host_device(config) ? 0 : shares.pool_pkts + sizing.host_pkts + sizing.ingest_pkts;
    sizing.memory_mb = dpdk_memory_mb(config, pooled, sizing.rx_descriptors, true);
    sizing.ordinary_memory_mb = dpdk_memory_mb(config, pooled, sizing.rx_descriptors, false);
    return sizing;
}

void make_congestion_automatic(protocol::Settings& settings) {
    if (settings.congestion == protocol::CongestionAlgorithm::fixed) {
        settings.swift = {};
    }
    settings.congestion = protocol::CongestionAlgorithm::automatic;
}

protocol::Settings protocol_settings(const Config& config, const Sizing& sizing) {
    using protocol::Duration;
    protocol::Settings settings;
    settings.window_pkts = sizing.shares.window_pkts;
    settings.send_queue_pkts = sizing.shares.send_queue_pkts;
    settings.message_max = config.message_max;
    settings.ack_every_pkts = config.ack_every;
    settings.ack_delay = Duration::ns(config.ack_delay_ns);
    settings.rto_min = Duration::ns(config.rto_min_ns);
    settings.rto_max = Duration::ns(config.rto_max_ns);
    settings.give_up = Duration::ns(config.give_up_ns);
    settings.expire_after = Duration::ns(config.expire_after_ns);
    settings.heartbeat = Duration::ns(config.heartbeat_ns);
    settings.suspect_after = Duration::ns(config.suspect_after_ns);
    settings.views =
        config.views == Config::Views::external ? protocol::ViewSource::external : protocol::ViewSource::fixed;
    settings.exclusion =
        config.exclusion == Config::Exclusion::retain ? protocol::Exclusion::retain : protocol::Exclusion::discard;
    settings.retain_time = Duration::ns(config.retain_time_ns);
    settings.on_uncertain = config.on_uncertain == Config::OnUncertain::report ? protocol::OnUncertain::report
                                                                               : protocol::OnUncertain::resend;
    settings.holds_after_report = config.on_undelivered == Config::OnUndelivered::hold;
    settings.conn_expiry = Duration::ns(config.conn_expiry_ns);
    settings.congestion = congestion_of(config) == Config::Congestion::swift ? protocol::CongestionAlgorithm::swift
                                                                             : protocol::CongestionAlgorithm::fixed;
    settings.swift = {.base_target = Duration::ns(config.swift_base_target_ns),
                      .fs_range = Duration::ns(config.swift_fs_range_ns),
                      .fs_min_cwnd_milli = config.swift_fs_min_cwnd_milli,
                      .fs_max_cwnd_milli = config.swift_fs_max_cwnd_milli,
                      .ai_milli = config.swift_ai_milli,
                      .beta_milli = config.swift_beta_milli,
                      .max_mdf_milli = config.swift_max_mdf_milli,
                      .min_cwnd_milli = config.swift_min_cwnd_milli,
                      .queue_delay = Duration::ns(config.swift_queue_delay_ns)};
    if (config.swift_queue_delay_ns == 0 && has_udp_device(config)) {
        settings.swift.queue_delay = protocol::SwiftSettings::kUdpQueueDelay;
    }
    if (config.congestion == Config::Congestion::auto_) {
        make_congestion_automatic(settings);
    }
    settings.security = security_of(config);
    settings.rekey_after = Duration::ns(config.rekey_after_ns);
    return settings;
}

}  // namespace bowline::engine
