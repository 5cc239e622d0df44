#pragma once

// The factory's part for devices that DPDK drives. A build has dpdk.cpp or no_dpdk.cpp.

#include <cstdint>
#include <memory>
#include <optional>

#include "bowline/config.hpp"
#include "bowline/result.hpp"
#include "control/log.hpp"
#include "dataplane/device/device_spec.hpp"
#include "engine/lifecycle/sizing.hpp"
#include "engine/transport/factory.hpp"
#include "protocol/packet.hpp"

namespace bowline::engine::driver {

/// Fails if another engine has DPDK, or the parent process had.
Result<void> check_is_free(const Config& config);
/// Starts DPDK for `telemetry` alone, and returns the lease.
Result<std::shared_ptr<void>> start_without_device(const Config& config, const control::LogSink& log);
Result<OpenedTransport> open(const Config& config, const dataplane::DeviceSpec& spec, const Sizing& sizing,
                             const control::LogSink& log);
void route_log(const control::LogSink& sink);

/// For a held message. Any thread.
void ref(protocol::Packet* packet);
void release(protocol::Packet* packet);
/// See DpdkPort::arrival_ns().
std::int64_t arrival_ns(protocol::Packet* packet);

struct Memory {
    bool hugepages = false;
    std::uint32_t megabytes = 0;
};
/// What DPDK has taken, if this process has started it.
std::optional<Memory> running_memory();

}  // namespace bowline::engine::driver
