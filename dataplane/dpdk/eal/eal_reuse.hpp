#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>

#include "bowline/result.hpp"
#include "dataplane/device/device_spec.hpp"
#include "dataplane/dpdk/eal/eal.hpp"

namespace bowline::dataplane::dpdk {

/// The settings that DPDK was started with, fixed until the process exits.
struct EalFootprint {
    bool hugepages = false;
    std::uint32_t memory_mb = 0;  ///< can grow later with hugepages
    bool telemetry = false;
    std::string file_prefix;  ///< with telemetry
    bool pci = false;         ///< EAL scans the PCI bus
};

/// Nullopt until DPDK runs. Any thread.
[[nodiscard]] std::optional<EalFootprint> eal_footprint();

/// Checks that the running DPDK suits a later start, with `hugepage_bytes` free. An error names the configuration key
/// that differs, with its current and requested values.
Result<void> check_reuse(const EalFootprint& running, const EalOptions& wanted, std::span<const DeviceSpec> devices,
                         std::uint64_t hugepage_bytes);

}  // namespace bowline::dataplane::dpdk
