#pragma once

#include <cstdint>

#include "dataplane/multicast/counters.hpp"

namespace bowline::engine {

/// Of a node's streams of topics, over all workers.
struct TopicCounters {
    std::uint64_t tx_packets = 0;
    std::uint64_t tx_bytes = 0;
    std::uint64_t rx_packets = 0;
    std::uint64_t retransmits = 0;
    std::uint64_t malformed = 0;  ///< packets with a bad frame
    std::uint64_t subscriptions_denied = 0;
    std::uint64_t publishers_denied = 0;
    std::uint64_t subscribers_denied = 0;
    std::uint64_t publications_denied = 0;
    dataplane::multicast::NodeCounters multicast = {};
};

}  // namespace bowline::engine
