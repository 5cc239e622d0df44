#include "bench/command/report.hpp"

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <set>

#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>

#include "bench/command/core_distance.hpp"
#include "bench/command/distribution.hpp"
#include "bench/command/machine.hpp"
#include "bench/command/page.hpp"
#include "tools/version/build_facts.hpp"

namespace bowline::tools {

namespace {

using Json = nlohmann::ordered_json;
namespace fs = std::filesystem;

constexpr std::size_t kPairsAdvised = 5;

/// Names the rows of a side-by-side case that have no figures although nothing has failed, and percentiles that rest on
/// too few orders.
void warn_about_rows(const BenchSeries& one, std::vector<std::string>& warnings) {
    constexpr std::uint64_t kOrdersAdvised = 1000;
    for (const Json& peer : case_report(one).value("peers", Json::array())) {
        if (peer.at("samples") == 0 && !peer.contains("failure")) {
            warnings.push_back(fmt::format(
                "left out: {}: {}: the CPUs were moved or in use during its samples; run it again on an idle machine",
                one.bench_case.name(), peer.at("name").get<std::string>()));
        }
    }
    const auto has_few = [](const BenchPair& pair) { return pair.engine.figures.value("count", 0U) < kOrdersAdvised; };
    if (one.bench_case.suite == BenchCase::Suite::tick_to_trade && std::ranges::any_of(one.pairs, has_few)) {
        warnings.push_back(fmt::format("{}: a sample has timed fewer than {} orders, too few for p99.9; raise --time",
                                       one.bench_case.name(), kOrdersAdvised));
    }
}

std::vector<std::string> warnings_about(const std::vector<BenchSeries>& series) {
    std::vector<std::string> warnings;
    std::set<std::string> failed_peers;
    std::size_t too_few = 0;
    for (const BenchSeries& one : series) {
        if (!one.failure.empty()) {
            warnings.push_back(fmt::format("{}: a sample failed: {}", one.bench_case.name(), one.failure));
        }
        for (const PeerSeries& peer : one.peers) {
            // Warn once: a missing peer fails the same way in every case.
            if (!peer.failure.empty() && failed_peers.insert(peer.peer.name).second) {
                warnings.push_back(
                    fmt::format("{}: {} failed: {}", one.bench_case.name(), peer.peer.name, peer.failure));
            }
        }
        if (one.bench_case.is_side_by_side() && !one.pairs.empty()) {
            warn_about_rows(one, warnings);
        }
        too_few += one.comparable() < kPairsAdvised ? 1U : 0U;
    }
    if (too_few != 0) {
        warnings.push_back(fmt::format("{} of {} results have fewer than {} valid pairs at one core distance", too_few,
                                       series.size(), kPairsAdvised));
    }
    return warnings;
}

Json core_distances(const std::vector<BenchSeries>& series) {
    std::vector<double> distances;
    std::size_t pairs = 0;
    std::size_t samples = 0;
    for (const BenchSeries& one : series) {
        pairs += one.pairs.size() - one.valid();
        samples += one.discarded_samples();
        for (const BenchPair& pair : one.pairs) {
            for (const Sample* sample : {&pair.raw, &pair.engine}) {
                distances.insert(distances.end(), sample->core_distance_ns.begin(), sample->core_distance_ns.end());
            }
        }
    }
    return {{"ns", summary_of(distances)},
            {"min_ns", 0.0},
            {"max_ns", kCoreDistanceMaxNs},
            {"discarded_pairs", pairs},
            {"discarded_samples", samples}};
}

/// Returns the raw client's description of the user's device, or null.
Json device_of(const std::vector<BenchSeries>& series) {
    for (const BenchSeries& one : series) {
        if (one.bench_case.medium == BenchCase::Medium::device && !one.pairs.empty()) {
            return one.pairs.front().raw.figures.value("device", Json());
        }
    }
    return nullptr;
}

/// Null if the suite was not measured.
Json side_by_side_report(const std::vector<BenchSeries>& series, BenchCase::Suite suite, std::int64_t sample_ms) {
    Json results = Json::array();
    for (const BenchSeries& one : series) {
        if (one.bench_case.suite == suite) {
            results.push_back(case_report(one));
        }
    }
    return results.empty() ? Json() : Json{{"sample_ms", sample_ms}, {"results", std::move(results)}};
}

Result<void> write_file(const fs::path& path, const std::string& text) {
    const std::string unfinished = path.string() + ".new";
    std::ofstream out(unfinished, std::ios::binary);
    out << text;
    out.close();
    if (out && std::rename(unfinished.c_str(), path.c_str()) == 0) {
        return {};
    }
    const Error error{Error::Kind::system, fmt::format("cannot write '{}': {}", path.string(), std::strerror(errno))};
    std::remove(unfinished.c_str());
    return error;
}

/// Child output may be invalid UTF-8; the report must be valid.
std::string valid_text(const Json& report) { return report.dump(2, ' ', false, Json::error_handler_t::replace); }

}  // namespace

Json bench_report(const std::vector<BenchSeries>& series, const BenchContext& context) {
    Json report = {{"when", context.when}, {"seconds", context.seconds}, {"quick", context.quick}};
    report["complete"] = context.is_complete;
    report["how"] = fmt::format(
        "Raw device and engine take turns, {} ms per sample; results are medians, a ratio is the median of the ratios "
        "within each pair, with minimum and maximum. Only ratios within one report are meaningful.",
        context.sample_ms);
    report["machine"] = context.machine;
    report["device"] = device_of(series);
    report["build"] = build_facts();
    std::vector<std::string> warnings = context.warnings;
    if (!context.is_complete) {
        warnings.insert(warnings.begin(), "incomplete: the benchmark is still running, or has ended early");
    }
    for (std::string& warning : warnings_about(series)) {
        warnings.push_back(std::move(warning));
    }
    report["warnings"] = warnings;
    report["core_distance"] = core_distances(series);
    report["scale"] = context.scale;
    report["journal"] = context.journal;
    report["durable"] = context.durable;
    report["cold_start"] = side_by_side_report(series, BenchCase::Suite::cold_start, context.cold_start_ms);
    report["comparison"] = side_by_side_report(series, BenchCase::Suite::comparison, context.sample_ms);
    report["goodput"] = side_by_side_report(series, BenchCase::Suite::goodput, context.sample_ms);
    report["tick_to_trade"] = side_by_side_report(series, BenchCase::Suite::tick_to_trade, context.sample_ms);
    report["traffic"] = side_by_side_report(series, BenchCase::Suite::traffic, context.sample_ms);
    // These may be moved into another report, so each says for itself where it is from.
    for (const char* part : {"journal", "durable", "cold_start", "comparison", "goodput", "tick_to_trade", "traffic"}) {
        for (const char* key : {"when", "machine", "build"}) {
            if (report.at(part).is_object()) {
                report[part][key] = Json(report.at(key));
            }
        }
    }
    report["results"] = Json::array();
    for (const BenchSeries& one : series) {
        if (one.bench_case.is_side_by_side()) {
            continue;
        }
        const std::optional<BenchCase> easy = one.bench_case.baseline();
        const auto baseline = std::find_if(series.begin(), series.end(),
                                           [&](const BenchSeries& other) { return easy && other.bench_case == *easy; });
        report["results"].push_back(case_report(one, baseline == series.end() ? nullptr : &*baseline));
    }
    return report;
}

std::vector<const Json*> all_results(const Json& report) {
    std::vector<const Json*> results;
    static const Json none;
    const Json& trading = report.contains("tick_to_trade") ? report.at("tick_to_trade") : none;  // 0.5.0 lacks it
    const Json& traffic = report.contains("traffic") ? report.at("traffic") : none;              // 0.6.0 lacks it
    for (const Json* part :
         {&report, &report.at("cold_start"), &report.at("comparison"), &report.at("goodput"), &trading, &traffic}) {
        for (std::size_t i = 0; part->is_object() && i < part->at("results").size(); ++i) {
            results.push_back(&part->at("results").at(i));
        }
    }
    return results;
}

bool can_write_report(const std::string& folder) {
    std::error_code ignored;
    const fs::path file = fs::absolute(fs::path(folder) / "report.json", ignored);
    fs::path nearest = file.parent_path();
    while (nearest.has_relative_path() && !fs::exists(nearest, ignored)) {
        nearest = nearest.parent_path();
    }
    return fs::is_directory(nearest, ignored) && !fs::is_directory(file, ignored) &&
           faccessat(AT_FDCWD, nearest.c_str(), W_OK, AT_EACCESS) == 0;
}

Result<void> write_json(const Json& report, const std::string& folder, const std::string& name) {
    std::error_code failed;
    fs::create_directories(folder, failed);
    if (failed) {
        return Error{Error::Kind::system,
                     fmt::format("cannot create the directory '{}': {}", folder, failed.message())};
    }
    return write_file(fs::path(folder) / name, valid_text(report) + "\n");
}

Result<void> write_report(const Json& report, const std::string& folder) {
    if (Result<void> done = write_json(report, folder, "report.json"); !done) {
        return done;
    }
    for (const Json* result : all_results(report)) {
        for (const Json& distribution : result->value("distributions", Json::array())) {
            const std::string name = fmt::format("{}-{}.hgrm", result->at("medium").get<std::string>(),
                                                 file_stem(distribution.at("name").get<std::string>()));
            if (Result<void> done = write_file(fs::path(folder) / name, hgrm_text(distribution)); !done) {
                return done;
            }
        }
    }
    return write_file(fs::path(folder) / "index.html", html_page(Json::parse(valid_text(report))));
}

}  // namespace bowline::tools
