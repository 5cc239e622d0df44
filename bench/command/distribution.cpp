#include "bench/command/distribution.hpp"

#include <cmath>
#include <cstdint>
#include <map>

#include <fmt/format.h>

#include "protocol/letter_case.hpp"

namespace bowline::tools {

nlohmann::ordered_json distribution_of(const std::string& name,
                                       const std::vector<const nlohmann::ordered_json*>& histograms) {
    using Json = nlohmann::ordered_json;
    constexpr double kPointsPerHalving = 5;
    std::map<std::uint64_t, std::uint64_t> counts;
    std::uint64_t total = 0;
    double sum = 0;
    for (const Json* histogram : histograms) {
        for (const Json& bucket : *histogram) {
            const auto ns = bucket.at(0).get<std::uint64_t>();
            const auto count = bucket.at(1).get<std::uint64_t>();
            counts[ns] += count;
            total += count;
            sum += static_cast<double>(ns) * static_cast<double>(count);
        }
    }
    if (total == 0) {
        return nullptr;
    }
    const auto all = static_cast<double>(total);
    const double mean = sum / all;
    double squares = 0;
    Json points = Json::array();
    std::uint64_t seen = 0;
    double percent = 0;
    for (const auto& [ns, count] : counts) {
        squares += std::pow(static_cast<double>(ns) - mean, 2) * static_cast<double>(count);
        seen += count;
        // A percentile that less than one round trip exceeds is the maximum.
        while (percent * all <= 100 * static_cast<double>(seen) && (100 - percent) * all >= 100) {
            points.push_back(Json::array({percent, ns, seen}));
            const double halvings = std::floor(std::log2(100 / (100 - percent)) + 1e-9) + 1;
            percent += 100 / (kPointsPerHalving * std::exp2(halvings));
        }
    }
    points.push_back(Json::array({100.0, counts.rbegin()->first, total}));
    return {{"name", name},
            {"count", total},
            {"mean_ns", mean},
            {"deviation_ns", std::sqrt(squares / all)},
            {"points", std::move(points)}};
}

double latency_at(const nlohmann::ordered_json& distribution, double percent) {
    const auto& points = distribution.at("points");
    for (const auto& point : points) {
        if (point.at(0).get<double>() >= percent - 1e-9) {
            return point.at(1).get<double>();
        }
    }
    return points.back().at(1).get<double>();
}

std::string hgrm_text(const nlohmann::ordered_json& distribution) {
    const auto us = [](const nlohmann::ordered_json& ns) { return ns.get<double>() / 1000; };
    std::string text =
        fmt::format("{:>12} {:>14} {:>10} {:>14}\n\n", "Value", "Percentile", "TotalCount", "1/(1-Percentile)");
    for (const auto& point : distribution.at("points")) {
        const double part = point.at(0).get<double>() / 100;
        text += fmt::format("{:12.3f} {:2.12f} {:10}", us(point.at(1)), part, point.at(2).get<std::uint64_t>());
        text += part < 1 ? fmt::format(" {:14.2f}\n", 1 / (1 - part)) : "\n";
    }
    return text +
           fmt::format(
               "#[Mean    = {:12.3f}, StdDeviation   = {:12.3f}]\n#[Max     = {:12.3f}, Total count    = {:12}]\n",
               us(distribution.at("mean_ns")), us(distribution.at("deviation_ns")),
               latency_at(distribution, 100) / 1000, distribution.at("count").get<std::uint64_t>());
}

std::string file_stem(const std::string& name) {
    std::string stem;
    bool after_word = false;
    for (const char c : protocol::lower_case(name)) {
        if ((c >= 'a' && c <= 'z') || (c >= '0' && c <= '9')) {
            stem += after_word ? std::string{'-', c} : std::string{c};
            after_word = false;
        } else {
            after_word = !stem.empty();
        }
    }
    return stem;
}

}  // namespace bowline::tools
