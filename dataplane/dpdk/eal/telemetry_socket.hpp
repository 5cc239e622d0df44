#pragma once

namespace bowline::dataplane::dpdk {

/// DPDK removes its telemetry socket in an exit handler, which also runs when a forked child calls exit(). This keeps a
/// second link to the socket, from which such a child puts the name back.
///
/// Lives around the call of rte_eal_init(): its exit handler must be registered before DPDK's, to run after it.
class TelemetrySocketKeeper {
public:
    TelemetrySocketKeeper();
    ~TelemetrySocketKeeper();
    TelemetrySocketKeeper(const TelemetrySocketKeeper&) = delete;
    TelemetrySocketKeeper& operator=(const TelemetrySocketKeeper&) = delete;
};

/// Makes the socket and its folder again if they have been removed. Any thread.
void keep_telemetry_socket();

}  // namespace bowline::dataplane::dpdk
