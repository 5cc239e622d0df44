#pragma once

#include <nlohmann/json.hpp>

#include "bowline/config.hpp"
#include "tools/operate/finding.hpp"

namespace bowline::tools {

/// Whether a node could write `config.journal`, how much room that has, and how long a sync takes there. Takes no lock,
/// and leaves no file. While the folder has a writer it writes nothing at all.
///
/// `topics`: the node's answer to that command; null if it is not running.
Findings check_journal(const Config& config, const nlohmann::ordered_json& topics);

}  // namespace bowline::tools
