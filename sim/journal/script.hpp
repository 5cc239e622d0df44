#pragma once

#include <string>

#include "sim/journal/deed.hpp"
#include "sim/scenario/lexer.hpp"

/// The action `disk` of scenario files (docs/reference/SCENARIOS.md).
namespace bowline::sim {

/// Reads what follows the node.
[[nodiscard]] DiskDeed parse_disk_deed(LineReader& in);
/// Its counterpart.
[[nodiscard]] std::string format(const DiskDeed& deed);

}  // namespace bowline::sim
