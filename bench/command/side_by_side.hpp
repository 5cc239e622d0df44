#pragma once

#include <string>
#include <vector>

#include "bench/command/contestant.hpp"
#include "bench/command/statistics.hpp"
#include "bowline/result.hpp"

namespace bowline::tools {

// The cold start, the comparison and goodput. In their cases, one harness (bench/peers/peer.hpp) times the raw device,
// each way of using Bowline and the user's programs, in every round.
// Tick to trade has such rounds too, with a harness of its own (bench/tick_to_trade/exchange.hpp).

/// Parses the values of --compare, each NAME=PROGRAM, and checks that the programs exist.
Result<std::vector<BenchPeer>> compared_programs(const std::vector<std::string>& values);

/// The suite's cases, each with Bowline's variants other than plain unicast, and then `compared`, as its peers.
[[nodiscard]] std::vector<BenchSeries> side_by_side_series(BenchCase::Suite suite, const BenchExtent& extent,
                                                           const BenchSetup& setup,
                                                           const std::vector<BenchPeer>& compared);

}  // namespace bowline::tools
