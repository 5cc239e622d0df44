#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string>

#include <nlohmann/json.hpp>

#include "tools/operate/finding.hpp"
#include "tools/operate/node_sample.hpp"

// The conditions of monitoring/alerts.yml, as `bowline doctor` and `bowline stat` find them without Prometheus.
// tests/tools/alerts_test.py has a case for each rule of that file. Pure; any thread.

namespace bowline::tools {

/// Samples that are closer than this cannot show that a subscriber has stopped, since it reports only every 100 ms.
inline constexpr std::chrono::milliseconds kAlertSpan{500};

/// What is wrong with a node, by two of its samples. A counter that has risen before the first gives Verdict::earlier.
Findings find_alerts(const NodeSample& before, const NodeSample& now);

/// For `stat`: an empty line, and then a line for each, wrapped at `width`. It only counts the rest of a long series.
std::string alerts_text(const Findings& alerts, std::size_t width = SIZE_MAX);
nlohmann::ordered_json findings_json(const Findings& findings);

}  // namespace bowline::tools
