#include "engine/lifecycle/burst_sizing.hpp"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "dataplane/device/device_rings.hpp"
#include "dataplane/device/device_spec.hpp"

namespace bowline::engine {

namespace {

/// In megabytes.
struct MemoryNeed {
    std::uint64_t dpdk_mb = 0;
    std::uint64_t locked_mb = 0;
    std::uint64_t burst_mb = 0;  ///< of any kind, for the rings and the inboxes
};

MemoryNeed need_of(Config config, const dataplane::DeviceSpec& device, std::uint32_t burst_pkts, bool hugepages) {
    const std::uint32_t given_mb = std::exchange(config.memory_mb, 0);
    const Sizing sizing = *size_engine(config, burst_pkts);
    const bool is_driven = !has_udp_device(config) && !has_host_device(config);
    const std::uint32_t frame_bytes = config.mtu + 18;
    MemoryNeed need;
    if (is_driven && (given_mb == 0 || !device.copies_packets())) {
        need.dpdk_mb = hugepages ? sizing.memory_mb : sizing.ordinary_memory_mb;
    }
    const std::uint64_t packets =
        sizing.ingest_pkts +
        (is_driven ? dataplane::packets_in_rings(device, config.workers, sizing.rx_descriptors) : 0);
    need.burst_mb = dataplane::packet_memory_bytes(packets, std::max(frame_bytes, 2048U), hugepages) >> 20U;
    if (const dataplane::DeviceSpec& port = device.first_port(); port.kind == dataplane::DeviceKind::af_packet) {
        const std::uint64_t slots = 2 * device.ports().size() * config.workers * sizing.rx_descriptors;
        need.locked_mb = slots * dataplane::af_packet_slot_bytes(port, frame_bytes) >> 20U;
        need.burst_mb += need.locked_mb;
    } else if (port.uses_xdp() || device.needs_pci()) {
        need.locked_mb = need.dpdk_mb * (port.uses_xdp() ? device.ports().size() : 1);  // each member locks the pool
    }
    for (const dataplane::DeviceSpec& port : device.ports()) {
        if (port.kind == dataplane::DeviceKind::af_xdp) {
            need.burst_mb +=
                dataplane::xdp_kernel_bytes(dataplane::XdpQueues::of(port, config.workers).count, packets) >> 20U;
        }
    }
    return need;
}

/// What to do so that the need can grow from `usual` to `need`, or nullptr if it can.
const char* obstacle_to(const MemoryNeed& need, const MemoryNeed& usual, const Config& config, const MemoryRoom& room) {
    constexpr std::uint64_t kAddedMbMax = 1024;
    if (need.dpdk_mb > usual.dpdk_mb && need.dpdk_mb > (config.memory_mb != 0 ? config.memory_mb : room.dpdk_mb)) {
        return config.memory_mb != 0 ? "raise 'memory', or leave it out" : room.dpdk_advice;
    }
    if (need.locked_mb > std::max(usual.locked_mb, room.lockable_mb)) {
        return "lift the limit on locked memory with 'ulimit -l unlimited' (LimitMEMLOCK=infinity in a service)";
    }
    const std::uint64_t spare_mb = room.limits_address_space ? 0 : std::min(room.free_mb / 4, kAddedMbMax);
    return need.burst_mb > usual.burst_mb + spare_mb ? "set 'rx_descriptors' if the process can spare the memory"
                                                     : nullptr;
}

}  // namespace

Result<Sizing> size_for_bursts(const Config& config, const MemoryRoom& room) {
    Result<Sizing> sizing = size_engine(config);
    const Result<dataplane::DeviceSpec> device = dataplane::parse_device_spec(config.device);
    if (!sizing || !device || sizing->ingest_pkts == 0 || config.rx_descriptors != 0) {
        return sizing;
    }
    const MemoryNeed usual = need_of(config, *device, 0, room.uses_hugepages);
    const char* advice = nullptr;
    std::uint32_t burst_pkts = kBurstPkts;
    while (const char* const obstacle =
               obstacle_to(need_of(config, *device, burst_pkts, room.uses_hugepages), usual, config, room)) {
        advice = obstacle;
        burst_pkts /= 2;
    }
    sizing = size_engine(config, burst_pkts);
    if (advice != nullptr) {
        sizing->burst_shortage =
            fmt::format("for lack of memory, the ingests run with rx_descriptors = {} instead of {}: {}", burst_pkts,
                        kBurstPkts, advice);
    }
    return sizing;
}

}  // namespace bowline::engine
