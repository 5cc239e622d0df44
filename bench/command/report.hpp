#pragma once

#include <string>
#include <vector>

#include <nlohmann/json.hpp>

#include "bench/command/statistics.hpp"
#include "bowline/result.hpp"

namespace bowline::tools {

/// Metadata for a benchmark run.
struct BenchContext {
    std::string when;
    bool quick = false;
    bool is_complete = true;  ///< false while the run goes on, and if it has ended early
    double seconds = 0;
    std::int64_t sample_ms = 0;
    std::int64_t cold_start_ms = 0;  ///< of a sample
    nlohmann::ordered_json machine;
    std::vector<std::string> warnings;
    nlohmann::ordered_json scale;    ///< output of bench/scale; null: not measured
    nlohmann::ordered_json journal;  ///< from measure_journal(); null: not measured
    nlohmann::ordered_json durable;  ///< likewise from measure_durable()
};

/// Builds report.json. Its keys are stable: they may be added but never removed.
[[nodiscard]] nlohmann::ordered_json bench_report(const std::vector<BenchSeries>& series, const BenchContext& context);

/// The entries of all cases: `results`, and those of the side-by-side parts.
[[nodiscard]] std::vector<const nlohmann::ordered_json*> all_results(const nlohmann::ordered_json& report);

/// Writes the file `name` to `folder`, creating the directory if needed.
Result<void> write_json(const nlohmann::ordered_json& report, const std::string& folder, const std::string& name);

/// Writes report.json, index.html and the .hgrm files of a cold start to `folder`, creating it if needed. Each
/// file is replaced in one step, so a reader never sees a part of it.
Result<void> write_report(const nlohmann::ordered_json& report, const std::string& folder);

/// Whether write_report() is likely to succeed. Creates nothing.
[[nodiscard]] bool can_write_report(const std::string& folder);

}  // namespace bowline::tools
