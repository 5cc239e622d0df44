#pragma once

#include <vector>

#include "dataplane/telemetry_command.hpp"
#include "engine/observe/admin.hpp"

namespace bowline::engine {

/// The engine's commands on DPDK's telemetry socket: `/bowline/peers`, `/bowline/connections,NAME` and so on. They
/// return the same data as `bowline ctl`. `admin` must outlive them.
std::vector<dataplane::TelemetryCommand> telemetry_commands(Admin& admin);

}  // namespace bowline::engine
