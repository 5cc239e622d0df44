#include "engine/transport/machine_sizing.hpp"

#include <algorithm>
#include <optional>
#include <string>

#include <sys/resource.h>

#include "dataplane/device/hugepage_info.hpp"
#include "dataplane/device/pci_device.hpp"
#include "engine/lifecycle/burst_sizing.hpp"
#include "engine/transport/driver.hpp"
#include "engine/transport/kernel_paths.hpp"
#include "os/cgroup.hpp"
#include "os/limits.hpp"

namespace bowline::engine {

namespace {

/// Free pages may still be beyond a limit of the container or the process.
bool can_take_huge_mb(std::uint64_t megabytes) {
    const std::uint64_t bytes = std::max<std::uint64_t>(megabytes, 64) << 20U;
    if (bytes > dataplane::hugepage_bytes_available() || !os::file_size_shortage(bytes).empty()) {
        return false;
    }
    const dataplane::HugepageTurn turn;
    std::string why_not;
    return dataplane::can_get_hugepages(bytes, why_not);
}

/// `usual_mb`: the huge pages that the node needs in any case. It leaves half of the others to later processes.
void add_room_of_dpdk(MemoryRoom& room, const Config& config, const dataplane::DeviceSpec& device,
                      std::uint64_t usual_mb) {
    std::uint64_t huge_mb = dataplane::hugepage_bytes_available() >> 20U;
    if (const std::optional<driver::Memory> running = driver::running_memory()) {
        room.uses_hugepages = running->hugepages;
        room.dpdk_mb = running->megabytes;
        room.dpdk_advice = "raise 'memory' for the first engine of this process";
        return;
    }
    room.uses_hugepages = config.hugepages == Config::Hugepages::on ||
                          (config.hugepages != Config::Hugepages::off && can_take_huge_mb(usual_mb));
    room.dpdk_advice = "reserve more huge pages with 'hugepage-setup --apply --pages N'";
    if (device.needs_pci()) {
        const dataplane::PciDevice card = dataplane::PciDevice::read(device.ports().front().target);
        room.dpdk_mb = card.vfio_mappings_max / 256;  // each ordinary page may take one
        const std::uint64_t near_mb = card.node_huge_bytes >> 20U;
        huge_mb = near_mb >= usual_mb ? std::min(huge_mb, near_mb) : huge_mb;
    }
    if (room.uses_hugepages) {
        room.dpdk_mb = (usual_mb + huge_mb) / 2;
    }
}

}  // namespace

Result<Sizing> size_for_machine(Config config) {
    config.mtu = mtu_of(config);
    Result<Sizing> sizing = size_engine(config);
    const Result<dataplane::DeviceSpec> device = dataplane::parse_device_spec(config.device);
    if (!sizing || !device || sizing->ingest_pkts == 0 || config.rx_descriptors != 0) {
        return sizing;
    }
    MemoryRoom room{.free_mb = os::memory_left() >> 20U, .lockable_mb = os::lockable_bytes() >> 20U};
    for (const auto resource : {RLIMIT_AS, RLIMIT_DATA}) {
        if (rlimit limit{}; getrlimit(resource, &limit) == 0 && limit.rlim_cur != RLIM_INFINITY) {
            room.limits_address_space = true;
        }
    }
    const std::uint32_t usual_mb = sizing->memory_mb;
    if (!has_udp_device(config) && !has_host_device(config)) {
        add_room_of_dpdk(room, config, *device, usual_mb);
    }
    sizing = size_for_bursts(config, room);
    while (room.uses_hugepages && !driver::running_memory() && sizing->memory_mb > usual_mb &&
           !can_take_huge_mb(sizing->memory_mb)) {
        room.dpdk_mb = sizing->memory_mb - 1;
        room.dpdk_advice = "raise the container's limit on huge pages";
        sizing = size_for_bursts(config, room);
    }
    return sizing;
}

}  // namespace bowline::engine
