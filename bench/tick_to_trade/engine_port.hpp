#pragma once

#include <memory>
#include <optional>

#include "bench/tick_to_trade/feed_sender.hpp"
#include "bowline/engine.hpp"
#include "dataplane/any_port.hpp"

namespace bowline::bench {

/// A way to transmit frames of our own on a running engine's device, which the public API does not offer. The exchange
/// needs it, because its feed and the orders share one link.
///
/// Thread: the engine's owner, between polls. It uses the inline worker's queue, and must be gone before the stop.
struct EnginePort {
    std::unique_ptr<dataplane::AnyPort> port;
    FeedSource source;
};

/// Whether the node has a DPDK device and an IPv4 address.
[[nodiscard]] bool can_carry_feeds(const Config& config);
/// Nullopt unless can_carry_feeds(), and in dedicated mode.
[[nodiscard]] std::optional<EnginePort> port_of(const Engine& running);

}  // namespace bowline::bench
