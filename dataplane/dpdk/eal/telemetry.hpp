#pragma once

#include <vector>

#include "dataplane/telemetry_command.hpp"

namespace bowline::dataplane::dpdk {

/// Serves these commands for its lifetime; the destructor waits for a call in progress. One per process. EAL must be
/// running with EalOptions::telemetry.
class Telemetry {
public:
    explicit Telemetry(std::vector<TelemetryCommand> commands);
    ~Telemetry();
    Telemetry(const Telemetry&) = delete;
    Telemetry& operator=(const Telemetry&) = delete;
};

}  // namespace bowline::dataplane::dpdk
