#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <nlohmann/json.hpp>

#include "bench/command/contestant.hpp"
#include "bench/command/sampler.hpp"

namespace bowline::tools {

/// One pair: the samples of the raw device and the engine in one round, and those of the others.
struct BenchPair {
    std::size_t round = 0;
    Sample raw;
    Sample engine;
    std::optional<Sample> topic;
    std::vector<std::optional<Sample>> peers;  ///< parallel to BenchSeries::peers; nullopt: not run this round

    [[nodiscard]] std::vector<double> core_distances_ns() const;
    [[nodiscard]] CoreClass cores() const { return core_class(core_distances_ns()); }
    [[nodiscard]] bool is_valid() const { return cores() != CoreClass::unsteady; }
};

struct PeerSeries {
    BenchPeer peer;
    std::string failure;  ///< error from the last failed sample; empty: none
    std::size_t failures = 0;
    bool is_given_up = false;
    bool skips = false;                  ///< its program has said that it takes no part in this case
    std::size_t samples_max = SIZE_MAX;  ///< its program has asked for no more than these
};

/// A case and its samples.
struct BenchSeries {
    BenchCase bench_case;
    std::vector<PeerSeries> peers;
    std::vector<BenchPair> pairs;
    std::string failure;  ///< error from the last failed pair; empty: none
    std::size_t failures = 0;

    [[nodiscard]] std::size_t valid() const;
    /// The class that has the most pairs, and how many. Side by side, the contestant with the fewest samples counts.
    [[nodiscard]] CoreClass main_class() const;
    [[nodiscard]] std::size_t comparable() const;
    /// Whether the peer has its `samples_max` in this class, each beside a valid pair.
    [[nodiscard]] bool has_enough_of(const PeerSeries& peer, CoreClass cores) const;
    /// Counts the runs discarded because of core distance.
    [[nodiscard]] std::size_t discarded_samples() const;
};

/// Median, minimum, maximum, and the ends of the middle half; null if there are no values.
[[nodiscard]] nlohmann::ordered_json summary_of(std::vector<double> values);

/// Builds a case's entry in report.json: both sides' medians, per-pair ratios and the peers, for the main class of core
/// distance and, under `classes`, for each class. `baseline` is the series for BenchCase::baseline(), if any.
[[nodiscard]] nlohmann::ordered_json case_report(const BenchSeries& series, const BenchSeries* baseline = nullptr);

/// Summarizes a case_report() for the terminal, in one line for each class, and one for its topic.
[[nodiscard]] std::string case_line(const nlohmann::ordered_json& report);

/// One contestant of a side-by-side case. The pointers lead into the case's report.
struct Contestant {
    std::string name;
    std::size_t samples = 0;
    const nlohmann::ordered_json* figures = nullptr;  ///< has `rtt_ns`, or else `msgs_per_s`
    const nlohmann::ordered_json* ratios = nullptr;   ///< by percentile, or `messages`; null for the raw device
    std::string against;
};
/// Those that have samples at the main distance between the cores: the raw device, unicast, and then the peers.
[[nodiscard]] std::vector<Contestant> contestants_of(const nlohmann::ordered_json& report);

/// The median of a summary in a report; 0 if it has no samples.
inline double median(const nlohmann::ordered_json& summary) {
    return summary.is_null() ? 0 : summary.at("median").get<double>();
}

}  // namespace bowline::tools
