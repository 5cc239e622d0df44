#pragma once

#include <cstdint>

#include "control/topics/desk.hpp"

namespace bowline::engine {

/// What operators see of a node's topics.
struct TopicFigures {
    bool is_used = false;  ///< the node has published or subscribed
    control::topics::Desk::Figures desk;
    // Of the streams, over all workers.
    std::uint64_t tx_packets = 0;
    std::uint64_t tx_bytes = 0;
    std::uint64_t rx_packets = 0;
    std::uint64_t retransmits = 0;
};

}  // namespace bowline::engine
