#pragma once

#include <utility>
#include <vector>

#include "bench/command/statistics.hpp"

namespace bowline::tools {

using Json = nlohmann::ordered_json;

/// Client output for round trips with this median.
inline Json round_trips(double p50) {
    return {{"rtt_ns", {{"p50", p50}, {"p90", p50 * 2}, {"p99", p50 * 3}, {"p99.9", p50 * 4}, {"max", p50 * 5}}},
            {"retransmits", 0}};
}

inline BenchPair pair_of(double raw, double engine, std::vector<double> distances = {300, 300}) {
    BenchPair pair;
    pair.raw.figures = round_trips(raw);
    pair.engine.figures = round_trips(engine);
    pair.engine.core_distance_ns = std::move(distances);
    return pair;
}

/// One pair per round.
inline BenchSeries series_of(const BenchCase& bench_case, std::vector<BenchPair> pairs) {
    BenchSeries series;
    series.bench_case = bench_case;
    series.pairs = std::move(pairs);
    for (std::size_t round = 0; round < series.pairs.size(); ++round) {
        series.pairs[round].round = round;
    }
    return series;
}

}  // namespace bowline::tools
