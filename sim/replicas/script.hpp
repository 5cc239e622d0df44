#pragma once

#include <functional>
#include <string>
#include <vector>

#include "sim/replicas/deed.hpp"
#include "sim/scenario/lexer.hpp"

/// The words of scenario files for replicated topics (docs/reference/SCENARIOS.md).
namespace bowline::sim {

/// Reads what follows the topic's name. `node` reads a node's name.
[[nodiscard]] ReplicaDeed parse_replica_deed(LineReader& in, const std::function<NodeId()>& node);
/// Its counterpart.
[[nodiscard]] std::string format(const ReplicaDeed& deed, const std::vector<std::string>& nodes);

}  // namespace bowline::sim
