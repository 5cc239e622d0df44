#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "bowline/config.hpp"
#include "bowline/result.hpp"
#include "control/log.hpp"
#include "dataplane/pool/packet_pool.hpp"
#include "dataplane/telemetry_command.hpp"
#include "dataplane/transport.hpp"
#include "engine/lifecycle/sizing.hpp"

namespace bowline::engine {

class SimulatedMachine;
class Workers;
struct WorkerSetup;

/// A transport, and what the engine has to know of its type.
struct OpenedTransport {
    std::shared_ptr<void> lease;  ///< of what a process has only once; outlives the transport
    std::unique_ptr<dataplane::Transport> transport;
    dataplane::PacketPool* pool = nullptr;  ///< nullptr: the packets are a driver's
    std::uint32_t payload_capacity = 0;     ///< see Port
    bool needs_checksums = false;           ///< the workers write and verify UDP checksums
    std::string description;                ///< for Engine::describe()
    /// Makes the workers on ports of this transport. Here the hot path gets its type, once.
    std::function<Result<std::unique_ptr<Workers>>(const WorkerSetup&)> make_workers;
};

/// Fails at once if open_transport() would, because the build lacks DPDK or the process cannot have it again.
Result<void> check_transport_is_free(const Config& config);

/// Opens the transport that `config.device` names. Only a DPDK device, or `telemetry`, starts DPDK. Warnings go to
/// `log`. Throws as os::start_thread() does.
Result<OpenedTransport> open_transport(const Config& config, const Sizing& sizing, const control::LogSink& log);
Result<OpenedTransport> open_simulated_transport(const Config& config, const Sizing& sizing, SimulatedMachine& machine);

/// If the configuration starts DPDK, its log goes to `sink` from now on, also after the engine has stopped.
void route_driver_log(const Config& config, const control::LogSink& sink);

/// Answers on DPDK's telemetry socket while the result lives. Needs an open transport with `telemetry = on`.
std::shared_ptr<void> serve_telemetry(std::vector<dataplane::TelemetryCommand> commands);

}  // namespace bowline::engine
