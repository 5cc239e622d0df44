#pragma once

#include <string>
#include <vector>

#include "bench/command/contestant.hpp"
#include "bench/command/statistics.hpp"

namespace bowline::tools {

/// The side-by-side cases of realistic traffic, each with Bowline's variants and then those of `others` that can take
/// part. `others` are built-in transports and the user's programs. Each is run once, to ask which options it knows.
/// `warnings` gets a line for each option that a user's program lacks.
[[nodiscard]] std::vector<BenchSeries> traffic_series(const BenchExtent& extent, const BenchSetup& setup,
                                                      const std::vector<BenchPeer>& others,
                                                      std::vector<std::string>& warnings);

}  // namespace bowline::tools
