#include "dataplane/device/device_rings.hpp"

#include <algorithm>
#include <bit>

#include "dataplane/device/ethtool.hpp"

namespace bowline::dataplane {

std::uint32_t rx_descriptors_most(const DeviceSpec& spec) {
    switch (spec.first_port().kind) {
        case DeviceKind::af_packet:
        case DeviceKind::af_xdp:
            return UINT32_MAX;
        case DeviceKind::memif:
            return 1U << 14U;
        case DeviceKind::tap:
        case DeviceKind::pcap:
            return kUsualDescriptors;  // their packets wait in the kernel, whatever the driver is told
        default:
            return spec.first_port().is_vdev("net_af_xdp") ? kUsualDescriptors : kDriverDescriptorsMost;
    }
}

XdpQueues XdpQueues::of(const DeviceSpec& spec, std::uint16_t workers) {
    XdpQueues queues;
    queues.first = spec.number("start_queue", 0);
    queues.count = spec.option("start_queue") == nullptr && spec.option("queue_count") == nullptr
                       ? ethtool::queues(spec.target).rx
                       : std::clamp(spec.number("queue_count", workers), 1U, kQueuesMost);
    queues.must_copy = spec.wants_generic_xdp() || spec.number("force_copy", 0) != 0;
    if (!queues.must_copy) {
        queues.card_ring = ethtool::rx_ring(spec.target);
        queues.must_copy = queues.count > workers && queues.count * queues.card_ring > kCardPacketsMost;
    }
    return queues;
}

std::uint32_t XdpQueues::kernel_packets() const {
    constexpr std::uint32_t kOneBurst = 64;
    return kOneBurst + (must_copy ? 0 : card_ring);
}

std::uint32_t frame_room_bytes(const DeviceSpec& spec, std::uint32_t mtu) {
    constexpr std::uint32_t kInOnePage = 3584;
    const bool may_be_zero_copy = std::ranges::any_of(spec.ports(), [](const DeviceSpec& port) {
        return port.kind == DeviceKind::af_xdp && XdpQueues::of(port, 1).card_ring != 0;
    });
    return std::max(mtu + 18, may_be_zero_copy ? kInOnePage : 0);
}

std::uint32_t XdpQueues::ring_packets(std::uint32_t descriptors) const {
    return std::bit_floor(std::clamp(4 * descriptors / count, descriptors / 4, descriptors));
}

std::uint32_t XdpQueues::packets(std::uint32_t descriptors) const {
    return count * (ring_packets(descriptors) + kernel_packets());
}

std::uint32_t packets_in_rings(const DeviceSpec& spec, std::uint16_t workers, std::uint32_t rx_descriptors,
                               std::uint32_t tx_descriptors) {
    const std::uint32_t rx = std::min(rx_descriptors, rx_descriptors_most(spec));
    std::uint32_t packets = 0;
    for (const DeviceSpec& port : spec.ports()) {
        if (port.kind == DeviceKind::af_xdp) {
            packets += XdpQueues::of(port, workers).packets(rx) + workers * tx_descriptors;
        } else if (port.holds_packets()) {
            packets += workers * (2 * rx + tx_descriptors);
        }
    }
    return packets;
}

}  // namespace bowline::dataplane
