#pragma once

#include <array>
#include <cstdint>

#include "dataplane/worker/config.hpp"
#include "protocol/receive_stream.hpp"
#include "protocol/send_stream.hpp"

namespace bowline::dataplane {

// Display names of a worker's counters, used by the engine and the simulator.

/// A counter of `Counters` and its name.
template <typename Counters>
struct CounterName {
    const char* name;
    std::uint64_t Counters::*value;
};

#define BOWLINE_NAME(name, meaning) CounterName<WorkerCounters>{#name, &WorkerCounters::name},
inline constexpr std::array kWorkerCounterNames = {BOWLINE_WORKER_COUNTERS(BOWLINE_NAME)};
#undef BOWLINE_NAME

/// Per-peer counters, shown summed over all peers.
inline constexpr std::array kSendCounterNames = {
    CounterName<protocol::SendCounters>{"data_packets_sent", &protocol::SendCounters::packets},
    CounterName<protocol::SendCounters>{"retransmits", &protocol::SendCounters::retransmits},
    CounterName<protocol::SendCounters>{"tail_probes", &protocol::SendCounters::tail_probes},
    CounterName<protocol::SendCounters>{"timeouts", &protocol::SendCounters::timeouts},
    CounterName<protocol::SendCounters>{"window_probes", &protocol::SendCounters::window_probes},
    CounterName<protocol::SendCounters>{"acks_received", &protocol::SendCounters::acks},
    CounterName<protocol::SendCounters>{"stale_acks", &protocol::SendCounters::stale_acks},
    CounterName<protocol::SendCounters>{"packets_lost", &protocol::SendCounters::lost},
    CounterName<protocol::SendCounters>{"spurious_retransmits", &protocol::SendCounters::spurious},
};
inline constexpr std::array kReceiveCounterNames = {
    CounterName<protocol::ReceiveCounters>{"data_packets_admitted", &protocol::ReceiveCounters::packets},
    CounterName<protocol::ReceiveCounters>{"duplicates", &protocol::ReceiveCounters::duplicates},
    CounterName<protocol::ReceiveCounters>{"out_of_order", &protocol::ReceiveCounters::out_of_order},
    CounterName<protocol::ReceiveCounters>{"beyond_window", &protocol::ReceiveCounters::beyond_window},
    CounterName<protocol::ReceiveCounters>{"stale_data", &protocol::ReceiveCounters::stale},
    CounterName<protocol::ReceiveCounters>{"no_window", &protocol::ReceiveCounters::no_window},
    CounterName<protocol::ReceiveCounters>{"too_old", &protocol::ReceiveCounters::too_old},
    CounterName<protocol::ReceiveCounters>{"acks_sent", &protocol::ReceiveCounters::acks_sent},
};

static_assert(kSendCounterNames.size() * sizeof(std::uint64_t) == sizeof(protocol::SendCounters));
static_assert(kReceiveCounterNames.size() * sizeof(std::uint64_t) == sizeof(protocol::ReceiveCounters));

/// The per-peer counters of one peer, or their sum over several.
struct StreamCounters {
    void add(const StreamCounters& other) {
        for (const auto& counter : kSendCounterNames) {
            send.*counter.value += other.send.*counter.value;
        }
        for (const auto& counter : kReceiveCounterNames) {
            receive.*counter.value += other.receive.*counter.value;
        }
    }

    protocol::SendCounters send;
    protocol::ReceiveCounters receive;
};

/// Name prefixes of the counters for malformed and stray packets.
inline constexpr const char* kMalformedPrefix = "rx_malformed_";
inline constexpr const char* kStrayPrefix = "rx_stray_";

}  // namespace bowline::dataplane
