#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>

#include "bowline/result.hpp"

struct rte_flow;

namespace bowline::dataplane::dpdk {

/// Maps a sender to a receive queue.
struct FlowRule {
    std::uint32_t src_ip = 0;                                  ///< IPv4, host byte order
    std::optional<std::array<std::uint8_t, 16>> src_ip6 = {};  ///< replaces `src_ip`
    std::uint16_t queue = 0;
};

/// A local address and UDP port.
struct UdpEndpoint {
    std::uint32_t ip = 0;                                  ///< IPv4, host byte order
    std::optional<std::array<std::uint8_t, 16>> ip6 = {};  ///< replaces `ip`
    std::uint16_t port = 0;

    bool operator==(const UdpEndpoint&) const = default;
};

/// Installs rte_flow rules that steer UDP datagrams for `udp_port` by sender, until the device refuses one: many
/// devices support none, others have a limited table. Returns the number installed; they last as long as the device.
/// Unmatched packets arrive on any queue. The port must be started. Thread: the device's.
std::size_t add_flow_rules(std::uint16_t port_id, std::uint16_t udp_port, std::span<const FlowRule> rules);

/// Has an isolated port receive the datagrams for `endpoint`, spread over its queues. The rules above take precedence.
/// An error is the driver's text.
Result<rte_flow*> add_endpoint_rule(std::uint16_t port_id, const UdpEndpoint& endpoint, std::uint16_t queues);

}  // namespace bowline::dataplane::dpdk
