#pragma once

#include <cstdint>
#include <list>

#include "dataplane/dpdk/queue_hooks.hpp"
#include "dataplane/frame_tap.hpp"

namespace bowline::dataplane::dpdk {

/// Shows a FrameTap the bursts of a port's queues. Without a tap there are no callbacks, and no cost to the workers.
///
/// Thread: the device's. Workers may be using the port, except during destruction.
class TapHooks {
public:
    TapHooks(std::uint16_t port_id, std::uint16_t queues) : port_id_(port_id), queues_(queues) {}

    /// Replaces the tap; nullptr: none. False if DPDK has no memory for the callbacks.
    [[nodiscard]] bool set(FrameTap* tap);

private:
    std::uint16_t port_id_;
    std::uint16_t queues_;
    /// All but the last are withdrawn. They take tens of bytes, and we cannot tell when no worker is in them.
    std::list<QueueHooks> hooks_;
};

}  // namespace bowline::dataplane::dpdk
