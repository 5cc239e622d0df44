// Part of DriverPort: configuring the port, its pool and its queues.
#include <algorithm>
#include <array>
#include <atomic>
#include <bit>

#include <rte_ethdev.h>
#include <rte_mbuf.h>
#include <rte_mempool.h>

#include "dataplane/device/device_rings.hpp"
#include "dataplane/dpdk/driver_port.hpp"
#include "dataplane/dpdk/pool/mbuf_pool.hpp"
#include "dataplane/dpdk/xdp/xdp_memory.hpp"
#include "os/limits.hpp"
#include "os/prefault.hpp"
#include "protocol/check.hpp"

namespace bowline::dataplane::dpdk {
namespace {

std::atomic<unsigned> pools_made{0};

}  // namespace

/// Clamps the options to the device's capabilities, or fails with the requested and supported values.
Result<void> DriverPort::fit(const rte_eth_dev_info& dev, Offloads offloads) {
    const std::uint16_t queues_most = std::min(dev.max_rx_queues, dev.max_tx_queues);
    if (options.queue_pairs > queues_most) {
        return failed(std::to_string(options.queue_pairs) +
                          " workers need a queue pair each, but the device has only " + std::to_string(queues_most) +
                          ": lower 'workers'",
                      Error::Kind::configuration);
    }
    // tap's driver would compute them in software too, and cuts the headers off a packet even if it then refuses it.
    const bool checksums_wanted = options.checksum_offload && offloads == Offloads::wanted;
    const bool tx_wanted = checksums_wanted && options.tx_checksum_offload && spec.kind != DeviceKind::tap;
    offloads_tx_checksums_ = tx_wanted && (dev.tx_offload_capa & RTE_ETH_TX_OFFLOAD_UDP_CKSUM) != 0;
    if (!has_run_) {  // workers keep these, whatever a later port can do
        info.rx_checksum_offload = checksums_wanted && (dev.rx_offload_capa & RTE_ETH_RX_OFFLOAD_UDP_CKSUM) != 0;
        info.tx_checksum_offload = offloads_tx_checksums_;
        // Those of a virtual device (af_packet) are the kernel's, by a clock that can be set.
        info.rx_timestamps = options.rx_timestamps && spec.on_pci() && offloads == Offloads::wanted &&
                             (dev.rx_offload_capa & RTE_ETH_RX_OFFLOAD_TIMESTAMP) != 0 && RxTimestamps::reserve_field();
    }
    if (tx_wanted && !spec.shares_memory() && spec.kind != DeviceKind::null &&
        !(info.rx_checksum_offload && info.tx_checksum_offload)) {
        info.warnings.push_back("device '" + spec.text + "' computes no UDP checksums" +
                                (info.tx_checksum_offload   ? " on receive"
                                 : info.rx_checksum_offload ? " on transmit"
                                                            : "") +
                                ": done in software");
    }
    return {};
}

/// Drivers refuse some of what they offer: in certain combinations, on certain models, or under certain hypervisors.
Result<void> DriverPort::bring_up() {
    const auto attempt = [this](Offloads offloads) {
        const Result<void> configured = configure(offloads);
        return configured ? start() : configured;
    };
    Result<void> first = attempt(Offloads::wanted);
    // Some drivers state no maximum, and the card's NUMA node may lack the memory.
    while (!first && !started_ && !has_run_ && spec.acts_as_card() && info.rx_descriptors > kUsualDescriptors &&
           options.rx_descriptors > kUsualDescriptors) {
        options.rx_descriptors = std::bit_ceil(std::min(options.rx_descriptors, info.rx_descriptors)) / 2;
        first = attempt(Offloads::wanted);
    }
    if (!first && traits_.doubles_queues && !std::has_single_bit(options.queue_pairs)) {
        return Error{first.error().kind, first.error().message +
                                             ": the number of its queues must be a power of two, so set workers = " +
                                             std::to_string(std::bit_floor(options.queue_pairs))};
    }
    if (first || started_ || !spec.acts_as_card() || first.error().kind != Error::Kind::system ||
        !attempt(Offloads::none)) {
        return first;
    }
    const std::string fallback = ": running without offloads instead";
    if (has_run_) {
        news = first.error().message + fallback;
    } else {
        info.warnings.push_back(first.error().message + fallback);
    }
    return {};
}

void DriverPort::ask_for_offloads(const rte_eth_dev_info& dev, rte_eth_conf& conf) const {
    std::uint64_t rx = 0;
    rx |= info.rx_checksum_offload ? RTE_ETH_RX_OFFLOAD_IPV4_CKSUM | RTE_ETH_RX_OFFLOAD_UDP_CKSUM : 0;
    rx |= info.rx_timestamps ? RTE_ETH_RX_OFFLOAD_TIMESTAMP : 0;
    rx |=
        spec.acts_as_card() && options.vlan != 0 && info.shared_interface.empty() ? RTE_ETH_RX_OFFLOAD_VLAN_FILTER : 0;
    conf.rxmode.offloads |= dev.rx_offload_capa & rx;
    if (offloads_tx_checksums_) {
        conf.txmode.offloads = RTE_ETH_TX_OFFLOAD_UDP_CKSUM;
        conf.txmode.offloads |= traits_.pairs_checksums ? dev.tx_offload_capa & RTE_ETH_TX_OFFLOAD_TCP_CKSUM : 0;
    }
    conf.intr_conf.rxq = options.rx_interrupts && spec.on_pci() ? 1U : 0U;
    constexpr std::uint64_t kHashed =
        RTE_ETH_RSS_IPV4 | RTE_ETH_RSS_NONFRAG_IPV4_UDP | RTE_ETH_RSS_IPV6 | RTE_ETH_RSS_NONFRAG_IPV6_UDP;
    if (options.queue_pairs > 1 && (dev.flow_type_rss_offloads & kHashed) != 0) {
        conf.rxmode.mq_mode = RTE_ETH_MQ_RX_RSS;  // otherwise everything arrives on the first queue
        conf.rx_adv_conf.rss_conf.rss_hf = dev.flow_type_rss_offloads & kHashed;
    }
}

Result<void> DriverPort::configure(Offloads offloads) {
    if (spec.kind == DeviceKind::memif && spec.holds_packets()) {
        // On disconnect the driver closes the file that backs DPDK's own memory.
        info.warnings.push_back(
            "device '" + spec.text +
            "': zero-copy=yes connects once: when the other end has gone, or is not ready yet, this "
            "process must be restarted too");
    }
    rte_eth_dev_info dev{};
    if (const int result = rte_eth_dev_info_get(port_id, &dev); result != 0) {
        return failed_with_log("cannot get device information from the driver", result);
    }
    BOWLINE_TRY(spec.acts_as_card() ? prepare_card(dev) : Result<void>());
    BOWLINE_TRY(fit(dev, offloads));
    rte_eth_conf conf{};
    if (spec.acts_as_card()) {
        configure_card(dev, conf);
    }
    if (offloads == Offloads::wanted) {
        ask_for_offloads(dev, conf);
    }
    const std::uint16_t queues = options.queue_pairs;
    if (const int result = rte_eth_dev_configure(port_id, queues, queues, &conf); result != 0) {
        return failed_with_log(
            "the driver refuses " + std::to_string(queues) + " queue pairs with MTU " + std::to_string(options.mtu),
            result);
    }
    if (spec.acts_as_card() && !traits_.reconnects_for_mtu) {
        announce_mtu();
    }
    Result<void> made = make_queues(dev, conf);
    if (made && traits_.reconnects_for_mtu && card_mtu_ > RTE_ETHER_MTU) {
        announce_mtu();
    }
    return made;
}

Result<void> DriverPort::make_pool() {
    const os::PrefaultScope scope(options.prefaults);
    const std::uint32_t in_rings =
        spec.kind == DeviceKind::af_xdp
            ? packets_in_rings(spec, options.queue_pairs, options.rx_descriptors, options.tx_descriptors)
            : options.queue_pairs * (traits_.rx_rings * info.rx_descriptors + info.tx_descriptors);
    info.pool_packets = options.pool_packets + (spec.holds_packets() ? in_rings : 0U);
    const bool trims = spec.is_vdev("net_af_xdp");
    const std::uint32_t trimmed = trims ? info.pool_packets / 60 : 0;  // gaps take up to a 64th of a pool
    const auto make = [&](std::uint32_t bytes) {
        const std::string name = "bl_pool_" + std::to_string(pools_made++);
        if (spec.kind == DeviceKind::af_xdp && bytes == kXdpBufferMost) {
            return make_paged_pool(name, info.pool_packets, bytes, rte_eth_dev_socket_id(port_id));
        }
        return spec.copies_packets()
                   ? make_copying_pool(name, info.pool_packets, bytes)
                   : make_packet_pool(name, info.pool_packets + trimmed, bytes, rte_eth_dev_socket_id(port_id));
    };
    const bool rounds = traits_.buffers != CardTraits::Buffers::all && traits_.buffer_bytes(options.mtu) > buffer_bytes;
    Result<rte_mempool*> made = make(rounds ? traits_.buffer_bytes(options.mtu) : buffer_bytes);
    if (!made && rounds) {
        info.warnings.push_back(
            failed("long packets arrive in pieces and are copied, for want of a " + made.error().message).message);
        made = make(buffer_bytes);
    }
    if (Result<void> touched = scope.result("lower 'packet_pool'"); made && !touched) {
        rte_mempool_free(*made);
        return touched;
    }
    if (!made) {
        return failed(made.error().message);
    }
    pool = *made;
    if (trims) {
        trim_pool_to_umem(pool);
    }
    if (spec.uses_xdp()) {
        const std::uint64_t bytes =
            std::uint64_t{pool->size} * (pool->header_size + pool->elt_size + pool->trailer_size);
        if (const std::string shortage = os::locked_memory_shortage(bytes); !shortage.empty()) {
            return failed(shortage);
        }
    }
    return {};
}

Result<void> DriverPort::make_queues(const rte_eth_dev_info& dev, const rte_eth_conf& conf) {
    auto rx = static_cast<std::uint16_t>(std::min(options.rx_descriptors, kDriverDescriptorsMost));
    std::uint16_t tx = options.tx_descriptors;
    if (const int result = rte_eth_dev_adjust_nb_rx_tx_desc(port_id, &rx, &tx); result != 0) {
        return failed_with_log("the driver refuses rings of " + std::to_string(options.rx_descriptors) + " and " +
                                   std::to_string(options.tx_descriptors) + " descriptors",
                               result);
    }
    info.rx_descriptors = spec.kind == DeviceKind::af_packet ? spec.number("framecnt", options.rx_descriptors)
                          : spec.kind == DeviceKind::af_xdp
                              ? XdpQueues::of(spec, options.queue_pairs).ring_packets(options.rx_descriptors)
                              : rx;
    info.tx_descriptors = tx;
    info.queue_pairs = options.queue_pairs;
    BOWLINE_TRY(pool == nullptr ? make_pool() : Result<void>());
    while (gates.size() < options.queue_pairs) {
        gates.push_back(std::make_unique<PortGate>());
    }
    rte_eth_rxconf rx_conf = dev.default_rxconf;
    rx_conf.offloads = conf.rxmode.offloads;
    if (traits_.blocks_other_queues && options.queue_pairs > 1) {
        rx_conf.rx_drop_en = 1;
    }
    rte_eth_txconf tx_conf = dev.default_txconf;
    // Never MBUF_FAST_FREE: the send window keeps a reference to packets that the device holds.
    tx_conf.offloads = conf.txmode.offloads;
    for (std::uint16_t queue = 0; queue < options.queue_pairs; ++queue) {
        const auto socket = static_cast<unsigned>(rte_eth_dev_socket_id(port_id));
        if (const int result = rte_eth_rx_queue_setup(port_id, queue, rx, socket, &rx_conf, pool); result != 0) {
            return failed_with_log("receive queue of " + std::to_string(rx) + " descriptors", result);
        }
        if (const int result = rte_eth_tx_queue_setup(port_id, queue, tx, socket, &tx_conf); result != 0) {
            return failed_with_log("transmit queue of " + std::to_string(tx) + " descriptors", result);
        }
    }
    return {};
}

/// af_packet's driver gives a socket its ring first. Until the socket has joined the fanout, the ring gets copies of
/// the other queues' frames. In older DPDKs it even gets what any interface sends or receives, until it is bound.
void DriverPort::discard_early_frames() const {
    constexpr std::uint32_t kFramesMost = 1U << 20U;  // so that a flood cannot hold up the start
    std::array<rte_mbuf*, 32> frames{};
    for (std::uint16_t queue = 0; queue < options.queue_pairs; ++queue) {
        std::uint16_t count = 1;
        for (std::uint32_t taken = 0; count != 0 && taken < kFramesMost; taken += count) {
            count = rte_eth_rx_burst(port_id, queue, frames.data(), frames.size());
            rte_pktmbuf_free_bulk(frames.data(), count);
        }
    }
}

}  // namespace bowline::dataplane::dpdk
