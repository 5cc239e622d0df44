#pragma once

#include <vector>

#include "dataplane/dpdk/eal/driver_thread.hpp"
#include "dataplane/telemetry_command.hpp"

namespace bowline::dataplane::dpdk {

/// Serves these commands for its lifetime; the destructor waits for a call in progress. One per process. EAL must be
/// running with EalOptions::telemetry. Throws as os::start_thread() does.
class Telemetry {
public:
    explicit Telemetry(std::vector<TelemetryCommand> commands);
    ~Telemetry();
    Telemetry(const Telemetry&) = delete;
    Telemetry& operator=(const Telemetry&) = delete;

private:
    DriverThread socket_keeper_;  ///< not the device's, since there may be none
};

}  // namespace bowline::dataplane::dpdk
