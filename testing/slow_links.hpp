#pragma once

#include <cmath>
#include <cstdint>
#include <map>
#include <span>
#include <vector>

#include "sim/bottleneck.hpp"
#include "testing/addresses.hpp"
#include "testing/fault.hpp"

namespace bowline::simulated {

inline sim::Ppm ppm_of(double share) { return static_cast<sim::Ppm>(std::lround(share * sim::kAlways)); }

/// The queues that a packet passes before its link's loss and delay.
class SlowLinks {
public:
    SlowLinks(Scheduler& scheduler, const Addresses& addresses) : scheduler_(scheduler), addresses_(addresses) {}

    void add(FaultId id, const Fault& fault);
    /// The packets in that queue still leave it at their times.
    void remove(FaultId id) { queues_.erase(id); }
    void clear() { queues_.clear(); }
    [[nodiscard]] std::uint64_t dropped(FaultId id) const;

    void transmit(NodeId from, std::span<const std::byte> frame);

private:
    struct Queue {
        Fault fault;
        sim::Bottleneck bottleneck;
        Time last_departure = {};
    };
    struct Packet {
        NodeId from = 0;
        std::vector<NodeId> receivers = {};
        std::vector<std::byte> frame = {};
    };

    /// For each receiver, puts the packet into the next queue after `passed`, or else on its link.
    void forward(const Packet& packet, FaultId passed);
    void enqueue(FaultId id, Packet packet);

    Scheduler& scheduler_;
    const Addresses& addresses_;
    std::map<FaultId, Queue> queues_;
};

}  // namespace bowline::simulated
