#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "sim/scenario/scenario.hpp"

namespace bowline::sim {

/// A scenario parse error, including what was expected.
struct ScenarioError {
    std::uint32_t line = 0;
    std::string text;
};

struct ParsedScenario {
    Scenario scenario;
    std::optional<ScenarioError> error;  ///< the first error; if set, the scenario is unusable
};

/// Parses the text of a scenario file (docs/reference/SCENARIOS.md). Pure.
[[nodiscard]] ParsedScenario parse_scenario(std::string_view text);

}  // namespace bowline::sim
