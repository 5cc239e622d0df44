#pragma once

#include "dataplane/count.hpp"

namespace bowline::dataplane::host {

/// One worker's traffic with the machine's other processes. docs/reference/COUNTERS.md explains each.
struct HostCounters {
    Count rx_packets;
    Count tx_packets;
    Count tx_waited;
    Count tx_dropped;
    Count rx_forged;
    Count links_broken;
    Count wakes_sent;
};

struct NamedCount {
    const char* name;
    Count HostCounters::*value;
};
inline constexpr NamedCount kHostCounters[] = {
    {"host_rx_packets", &HostCounters::rx_packets}, {"host_tx_packets", &HostCounters::tx_packets},
    {"host_tx_waited", &HostCounters::tx_waited},   {"host_tx_dropped", &HostCounters::tx_dropped},
    {"host_rx_forged", &HostCounters::rx_forged},   {"host_links_broken", &HostCounters::links_broken},
    {"host_wakes_sent", &HostCounters::wakes_sent},
};

}  // namespace bowline::dataplane::host
