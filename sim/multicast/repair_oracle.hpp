#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <span>
#include <tuple>
#include <vector>

#include "sim/clock.hpp"

namespace bowline::sim {

/// Checks from the packets on the network that subscribers learn the delay of multicast (R27).
///
/// A request is *premature* if the packet is still under way, and no later packet or beat has overtaken it. A
/// subscriber may make a few such requests while it learns, but it must not go on making them.
///
/// Thread: the one that runs the simulation.
class RepairOracle {
public:
    /// Call for each CAST_DATA and CAST_REPORT that will arrive intact. `payload` is its UDP payload.
    void on_sent(NodeId from, NodeId to, std::span<const std::byte> payload, Time now, Time arrives_at);
    /// Returns nullptr while the rule holds.
    [[nodiscard]] const char* violation() const { return violation_; }

private:
    struct InFlight {
        std::uint32_t end = 0;  ///< it shows that the packets before this number have been sent
        bool is_first = false;  ///< it is the first transmission of a packet
        Time sent_at;
        Time arrives_at;
    };
    /// One channel at one subscriber.
    struct Path {
        std::vector<InFlight> in_flight;
        std::uint32_t arrived_end = 0;
        int premature_requests = 0;
        Time learned_at;  ///< when the packet of the last counted request arrives
    };

    void on_request(Path& path, std::uint32_t end, Time now);

    std::map<std::tuple<NodeId, std::uint64_t, std::uint32_t>, Path> paths_;  ///< by subscriber, source and topic
    const char* violation_ = nullptr;
};

}  // namespace bowline::sim
