#pragma once

#include <functional>

#include "bowline/result.hpp"
#include "dataplane/device/device_check.hpp"

namespace bowline::dataplane::dpdk {

/// Calls `create`, which makes an af_packet device on `interface`, so that the device gets a fanout (PACKET_FANOUT) of
/// its own.
///
/// The driver numbers its fanout `pid ^ ifindex`, and a network namespace has one set of numbers. If that number is
/// taken on another interface the driver fails; on the same interface, two nodes each get half of the packets. The pid
/// is the only input we can change, so after a collision `create` runs in a short-lived child that shares our memory
/// and descriptors.
Result<void> with_own_fanout(const InterfaceState& interface, const std::function<void()>& create);

}  // namespace bowline::dataplane::dpdk
