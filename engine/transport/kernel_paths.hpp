#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "bowline/config.hpp"
#include "dataplane/ingest/line.hpp"
#include "engine/config/multicast.hpp"

/// What the kernel's routes and interfaces mean for a valid configuration. Each call asks the kernel. Any thread.
namespace bowline::engine {

/// `mtu`, with `auto` decided, for any device.
std::uint32_t mtu_of(const Config& config);

struct MtuLimit {
    std::uint32_t bytes = 0;
    std::string origin;  ///< such as "interface 'eth0'"
};
/// For `udp`: the smallest MTU among the interfaces and routes that the node is known to use, if any is known.
std::optional<MtuLimit> udp_mtu_limit(const Config& config);

/// What keeps kernel sockets from receiving all of these lines of ingests: `rp_filter`, once for each interface and
/// sender, and an `rmem_max` below `buffer_bytes`. `own`: the node's addresses.
std::vector<MulticastWarning> line_warnings(std::span<const dataplane::ingest::Line> lines,
                                            std::span<const protocol::wire::IpAddress> own, std::uint64_t buffer_bytes);

/// For `udp`: the lines of ingests that have no interface. A running node warns of those when it tries to join them.
std::vector<MulticastWarning> unjoinable_lines(const Config& config);

/// The warnings about the multicast ranges. On `udp`, also about each one whose packets `rp_filter` would drop, and
/// line_warnings().
std::vector<MulticastWarning> multicast_warnings(const Config& config);

}  // namespace bowline::engine
