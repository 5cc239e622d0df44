#pragma once

#include <cstddef>
#include <functional>
#include <string>

#include "bench/command/contestant.hpp"
#include "bench/command/statistics.hpp"
#include "bowline/result.hpp"

namespace bowline::tools {

/// How much `bowline bench` measures.
struct BenchBudget {
    std::size_t pairs = 5;        ///< valid pairs per case
    std::size_t peer_rounds = 3;  ///< rounds that also measure the peers, unless the case is side by side
};

/// Measures a case in rounds, each of which adds a pair: a sample of the raw device, the engine, a topic if the case
/// has one, and the peers. It ends with enough valid pairs, or when more rounds would take too long.
///
/// A failed pair is retried in the next round, a failed peer never. In a side-by-side case, the peers are instead part
/// of every pair until they have their `samples_max`, and are retried like it. `note` is told each step before it is
/// taken. Fails on a stop request or, with Medium::device, if the other host is lost; the finished rounds stay.
Result<void> run_case(BenchSeries& series, const BenchSetup& setup, const BenchBudget& budget,
                      const std::function<void(const std::string&)>& note);

}  // namespace bowline::tools
