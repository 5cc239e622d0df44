#pragma once

#include <string>
#include <vector>

#include <nlohmann/json.hpp>

namespace bowline::tools {

// Latency by percentile, as HdrHistogram lists it. Pure.

/// Pools the `histogram_ns` of several samples into an entry of `distributions` in report.json. Its `points` are
/// [percentile, ns, round trips that took at most that long], five for each halving of the distance to 100%. Null if
/// the histograms are empty.
[[nodiscard]] nlohmann::ordered_json distribution_of(const std::string& name,
                                                     const std::vector<const nlohmann::ordered_json*>& histograms);

/// The time in ns that `percent` of the round trips did not exceed, rounded up to the distribution's next point.
[[nodiscard]] double latency_at(const nlohmann::ordered_json& distribution, double percent);

/// The distribution as a .hgrm file, in microseconds.
[[nodiscard]] std::string hgrm_text(const nlohmann::ordered_json& distribution);

/// The ASCII letters and digits of `name` in lower case, with a hyphen between words.
[[nodiscard]] std::string file_stem(const std::string& name);

}  // namespace bowline::tools
