#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "sim/node.hpp"

namespace bowline::sim {

/// Whether a counter exists, and whether it is per node or per peer.
enum class CounterScope : std::uint8_t { unknown, node, peer };

/// Accepts the engine's counter names; control thread counters may omit the family's prefix (`control_probes`,
/// `probes`). Needs no node, so names can be checked before a run.
[[nodiscard]] CounterScope scope_of_counter(std::string_view name);
/// Suggests counters for an unknown name: the one a typo away, and those that share a word with it. Returns all
/// counters if none is close.
[[nodiscard]] std::vector<std::string_view> counters_near(std::string_view name);

/// The value of an existing counter, for `peer` if given, otherwise for all peers. The node must be alive.
[[nodiscard]] std::uint64_t counter_of(const Node& node, std::string_view name,
                                       std::optional<dataplane::PeerIndex> peer);

}  // namespace bowline::sim
