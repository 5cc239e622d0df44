#include "bench/command/traffic.hpp"

#include <algorithm>
#include <chrono>
#include <sstream>
#include <utility>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "tools/process/child_process.hpp"

namespace bowline::tools {

namespace {

constexpr const char* kSizeMinOption = "--size-min";
constexpr const char* kSubscribersOption = "--subscribers";

/// The array that `PROGRAM options` prints. A program that fails or prints anything else knows no option.
nlohmann::ordered_json options_known_by(const BenchPeer& peer, const BenchSetup& setup) {
    constexpr std::chrono::seconds kAnswerWithin(20);
    const Result<std::string> printed = output_of({peer.program, "options"}, setup.folder, kAnswerWithin);
    std::istringstream lines(printed ? *printed : "");
    for (std::string line; std::getline(lines, line);) {
        const auto answer = nlohmann::ordered_json::parse(line, nullptr, false);
        if (answer.contains("options") && answer.at("options").is_array()) {
            return answer.at("options");
        }
    }
    return nlohmann::ordered_json::array();
}

std::vector<BenchPeer> traffic_variants(const BenchCase& bench_case, const BenchSetup& setup) {
    std::vector<BenchPeer> variants;
    const auto add = [&](const std::string& name, CommandLine options = {},
                         const char* against = kUnicastName) -> BenchPeer& {
        return variants.emplace_back(BenchPeer{.name = name,
                                               .program = setup.engine,
                                               .options = std::move(options),
                                               .is_bowline = true,
                                               .against = against});
    };
    if (bench_case.size_min != 0) {
        add(kTopicName, {"--topic"});
        add(fmt::format("unicast, all {} B", bench_case.mean_size())).has_equal_sizes = true;
        add(fmt::format("topic, all {} B", bench_case.mean_size()), {"--topic"}, kTopicName).has_equal_sizes = true;
    }
    if (bench_case.has_dedicated) {
        add("inline, shared core").cores = Cores::shared;
        add("dedicated sender, shared core").cores = Cores::client_dedicated;
        add("dedicated receiver, shared core").cores = Cores::server_dedicated;
    }
    return variants;
}

/// Other products have no memif. The built-in ones that use the kernel's network run only in our own namespaces.
bool has_medium(const BenchPeer& peer, BenchCase::Medium medium, const BenchSetup& setup) {
    if (medium == BenchCase::Medium::host) {
        return !peer.is_built_in || peer.shares_memory;
    }
    return medium == BenchCase::Medium::udp &&
           (!peer.is_built_in || (!peer.shares_memory && !setup.namespaces.empty()));
}

}  // namespace

std::vector<BenchSeries> traffic_series(const BenchExtent& extent, const BenchSetup& setup,
                                        const std::vector<BenchPeer>& others, std::vector<std::string>& warnings) {
    std::vector<BenchSeries> series;
    for (const BenchCase& bench_case : side_by_side_cases(BenchCase::Suite::traffic, extent)) {
        BenchSeries& one = series.emplace_back();
        one.bench_case = bench_case;
        for (BenchPeer& variant : traffic_variants(bench_case, setup)) {
            one.peers.push_back({std::move(variant), ""});
        }
    }
    for (BenchPeer peer : others) {
        const nlohmann::ordered_json known = options_known_by(peer, setup);
        const auto knows = [&](const char* option) { return std::count(known.begin(), known.end(), option) != 0; };
        for (const auto& [option, cases] :
             {std::pair(kSizeMinOption, "mixed sizes"), {kSubscribersOption, "several subscribers"}}) {
            if (!knows(option) && !peer.is_built_in) {
                warnings.push_back(fmt::format("left out: {}: {}: its answer to `options` does not name {}", cases,
                                               peer.name, option));
            }
        }
        for (BenchSeries& one : series) {
            const BenchCase& bench_case = one.bench_case;
            if (has_medium(peer, bench_case.medium, setup) &&
                knows(bench_case.size_min != 0 ? kSizeMinOption : kSubscribersOption)) {
                peer.against = engine_name(bench_case);
                one.peers.push_back({peer, ""});
            }
        }
    }
    return series;
}

}  // namespace bowline::tools
