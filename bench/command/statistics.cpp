#include "bench/command/statistics.hpp"

#include <algorithm>
#include <functional>

#include <fmt/format.h>

#include "bench/command/distribution.hpp"
#include "protocol/printable.hpp"
#include "tools/output/progress.hpp"

namespace bowline::tools {

namespace {

using Json = nlohmann::ordered_json;

// Keys printed by both `bowline ping` and `limit ping`.
constexpr const char* kPercentiles[] = {"p50", "p90", "p99", "p99.9", "max"};

/// Extracts one metric from a client's output.
using Figure = std::function<double(const Json&)>;

Figure number(const char* key) {
    return [key](const Json& figures) { return figures.at(key).get<double>(); };
}
Figure percentile(const char* key) {
    return [key](const Json& figures) { return figures.at("rtt_ns").at(key).get<double>(); };
}

using Pairs = std::vector<const BenchPair*>;

Pairs pairs_in(const BenchSeries& series, CoreClass cores) {
    Pairs valid;
    for (const BenchPair& pair : series.pairs) {
        if (pair.cores() == cores) {
            valid.push_back(&pair);
        }
    }
    return valid;
}

/// Summarizes one side's metric over all pairs.
Json over(const Pairs& pairs, const Sample BenchPair::*side, const Figure& figure) {
    std::vector<double> values;
    for (const BenchPair* pair : pairs) {
        values.push_back(figure((pair->*side).figures));
    }
    return summary_of(values);
}

/// Ratio of engine to raw device, computed per pair.
Json ratio(const Pairs& pairs, const Figure& engine, const Figure& raw) {
    std::vector<double> values;
    for (const BenchPair* pair : pairs) {
        if (const double limit = raw(pair->raw.figures); limit > 0) {
            values.push_back(engine(pair->engine.figures) / limit);
        }
    }
    return summary_of(values);
}

/// The engine's metric beside its median in the baseline case, which was measured at another time.
Json against(const Pairs& pairs, const BenchSeries& baseline, CoreClass cores, bool one_way) {
    const Figure figure = one_way ? number("msgs_per_s") : percentile("p50");
    std::vector<double> ratios;
    std::vector<double> added;
    const double easy = median(over(pairs_in(baseline, cores), &BenchPair::engine, figure));
    for (const BenchPair* pair : easy > 0 ? pairs : Pairs()) {
        ratios.push_back(figure(pair->engine.figures) / easy);
        if (!one_way) {
            added.push_back(percentile("p99")(pair->engine.figures) - easy);
        }
    }
    return {{"name", baseline.bench_case.name()}, {"ratio", summary_of(ratios)}, {"p99_added_ns", summary_of(added)}};
}

/// A side-by-side contestant's sample in one pair, or null if it has none at that distance between the cores.
const Sample* sample_of(const BenchSeries& series, const BenchPair& pair, const std::string& name, CoreClass cores) {
    if (name == kRawName || name == engine_name(series.bench_case)) {
        return pair.cores() != cores ? nullptr : name == kRawName ? &pair.raw : &pair.engine;
    }
    for (std::size_t i = 0; i < pair.peers.size(); ++i) {
        if (series.peers[i].peer.name == name && pair.peers[i] && pair.peers[i]->cores() == cores) {
            return &*pair.peers[i];
        }
    }
    return nullptr;
}

std::size_t complete_rounds(const BenchSeries& series, CoreClass cores) {
    std::size_t fewest = pairs_in(series, cores).size();
    for (const PeerSeries& peer : series.peers) {
        if (series.bench_case.is_side_by_side() && !peer.is_given_up && !series.has_enough_of(peer, cores)) {
            const auto count = std::ranges::count_if(series.pairs, [&](const BenchPair& pair) {
                return sample_of(series, pair, peer.peer.name, cores) != nullptr;
            });
            fewest = std::min(fewest, static_cast<std::size_t>(count));
        }
    }
    return fewest;
}

/// A peer's figure divided by that of the contestant that it stands against, computed per round.
Json peer_ratio(const BenchSeries& series, const BenchPeer& peer, CoreClass cores, const Figure& figure) {
    std::vector<double> values;
    for (const BenchPair& pair : series.pairs) {
        const Sample* const own = sample_of(series, pair, peer.name, cores);
        const Sample* const other = sample_of(series, pair, peer.against, cores);
        if (own != nullptr && other != nullptr && figure(other->figures) > 0) {
            values.push_back(figure(own->figures) / figure(other->figures));
        }
    }
    Json summary = summary_of(values);
    if (!values.empty()) {
        summary["samples"] = values.size();
    }
    return summary;
}

/// Each contestant's round trips of all samples at one distance between the cores.
Json distributions(const BenchSeries& series, CoreClass cores) {
    std::vector<std::string> names = {kUnicastName, kRawName};
    for (const PeerSeries& peer : series.peers) {
        names.push_back(peer.peer.name);
    }
    Json all = Json::array();
    for (const std::string& name : names) {
        std::vector<const Json*> histograms;
        for (const BenchPair& pair : series.pairs) {
            if (const Sample* const sample = sample_of(series, pair, name, cores)) {
                histograms.push_back(&sample->figures.at("histogram_ns"));
            }
        }
        if (Json one = distribution_of(name, histograms); !one.is_null()) {
            all.push_back(std::move(one));
        }
    }
    return all;
}

/// A peer's results, and the per-round ratio of engine to peer.
Json peer_report(const BenchSeries& series, std::size_t index, CoreClass cores, bool one_way) {
    const PeerSeries& peer = series.peers[index];
    std::vector<const Sample*> samples;
    std::vector<double> ratios;
    const Figure figure = one_way ? number("msgs_per_s") : percentile("p50");
    for (const BenchPair& pair : series.pairs) {
        if (index < pair.peers.size() && pair.peers[index] && pair.peers[index]->cores() == cores) {
            samples.push_back(&*pair.peers[index]);
            if (const double theirs = figure(samples.back()->figures); pair.engine.cores() == cores && theirs > 0) {
                ratios.push_back(figure(pair.engine.figures) / theirs);
            }
        }
    }
    const auto all = [&](const Figure& one) {
        std::vector<double> values;
        for (const Sample* sample : samples) {
            values.push_back(one(sample->figures));
        }
        return summary_of(values);
    };
    Json report = {{"name", peer.peer.name}, {"samples", samples.size()}};
    if (!peer.failure.empty()) {
        report["failure"] = peer.failure;
    }
    if (series.bench_case.is_side_by_side()) {
        report["is_bowline"] = peer.peer.is_bowline;
        report["against"] = peer.peer.against;
    }
    if (samples.empty()) {
        return report;
    }
    report["setting"] = samples.front()->figures.at("setting");
    if (one_way) {
        report["msgs_per_s"] = all(number("msgs_per_s"));
        report["payload_bits_per_s"] = all(number("payload_bits_per_s"));
    } else {
        for (const char* key : kPercentiles) {
            report["rtt_ns"][key] = all(percentile(key));
        }
    }
    if (series.bench_case.suite == BenchCase::Suite::tick_to_trade) {
        report["last_sample"] = samples.back()->figures;
    }
    report["lost"] = all(number("lost"));
    report["engine_ratio"] = summary_of(ratios);
    if (series.bench_case.is_side_by_side()) {
        report["warmed_up"] = samples.front()->figures.value("warmed_up", Json()) == true;
        if (one_way) {
            report["ratios"]["messages"] = peer_ratio(series, peer.peer, cores, figure);
        } else {
            for (const char* key : kPercentiles) {
                report["ratios"][key] = peer_ratio(series, peer.peer, cores, percentile(key));
            }
        }
    }
    return report;
}

/// A topic against the engine's sample in its round, where the cores stayed as they were. Null if there is none.
Json topic_report(const Pairs& pairs, bool one_way) {
    const Figure figure = one_way ? number("msgs_per_s") : percentile("p50");
    std::vector<double> values;
    std::vector<double> ratios;
    std::vector<double> unicast;
    std::vector<double> one_stopped;
    for (const BenchPair* pair : pairs) {
        if (!pair->topic || pair->topic->cores() != pair->cores()) {
            continue;
        }
        const Json& ways = pair->topic->figures;
        values.push_back(figure(ways.at("topic")));
        if (const double alone = figure(pair->engine.figures); alone > 0) {
            ratios.push_back(values.back() / alone);
            unicast.push_back(figure(ways.at("unicast")) / alone);
        }
        if (ways.contains("one_stopped") && values.back() > 0) {
            one_stopped.push_back(figure(ways.at("one_stopped")) / values.back());
        }
    }
    if (values.empty()) {
        return nullptr;
    }
    Json report = {{"samples", values.size()}};
    (one_way ? report["msgs_per_s"] : report["rtt_ns"]["p50"]) = summary_of(values);
    report["ratio"] = summary_of(ratios);
    report["unicast_ratio"] = summary_of(unicast);
    report["one_stopped_ratio"] = summary_of(one_stopped);
    return report;
}

/// The histogram is long, and `distributions` has it.
Json without_histogram(Json figures) {
    figures.erase("histogram_ns");
    return figures;
}

Json pair_report(const BenchPair& pair) {
    return {{"round", pair.round},
            {"raw", without_histogram(pair.raw.figures)},
            {"engine", without_histogram(pair.engine.figures)},
            {"topic", pair.topic ? pair.topic->figures : Json()},
            {"core_distance_ns", pair.core_distances_ns()},
            {"cores", name_of(pair.cores())},
            {"discarded", !pair.is_valid()}};
}

/// The figures of the pairs in one class.
Json class_report(const BenchSeries& series, const BenchSeries* baseline, CoreClass cores) {
    const BenchCase& bench_case = series.bench_case;
    const Pairs valid = pairs_in(series, cores);
    const bool one_way = bench_case.kind == BenchCase::Kind::one_way;
    Json report = {{"cores", name_of(cores)}, {"class_pairs", valid.size()}};
    Json engine;
    Json raw;
    Json ratios;
    const auto add = [&](std::initializer_list<const char*> keys) {
        for (const char* key : keys) {
            engine[key] = over(valid, &BenchPair::engine, number(key));
        }
    };
    const bool counts_packets = !bench_case.is_side_by_side();  // a peer program does not
    if (one_way) {
        add({"msgs_per_s", "payload_bits_per_s"});
        if (counts_packets) {
            add({"packets", "retransmits", "acks"});
        }
        raw = {{"packets_per_s", over(valid, &BenchPair::raw, number("packets_per_s"))},
               {"bits_per_s", over(valid, &BenchPair::raw, number("bits_per_s"))}};
        ratios["bits"] = ratio(valid, number("payload_bits_per_s"), number("bits_per_s"));
        if (bench_case.is_one_packet()) {
            ratios["messages"] = ratio(valid, number("msgs_per_s"), number("packets_per_s"));
        }
    } else {
        for (const char* key : kPercentiles) {
            engine["rtt_ns"][key] = over(valid, &BenchPair::engine, percentile(key));
            raw["rtt_ns"][key] = over(valid, &BenchPair::raw, percentile(key));
            ratios[key] = ratio(valid, percentile(key), percentile(key));
        }
        if (counts_packets) {
            add({"retransmits"});
        }
    }
    report["engine"] = std::move(engine);
    report["raw"] = std::move(raw);
    report["ratios"] = std::move(ratios);
    report["topic"] = topic_report(valid, one_way);
    if (baseline != nullptr) {
        report["baseline"] = against(valid, *baseline, cores, one_way);
    }
    report["peers"] = Json::array();
    for (std::size_t i = 0; i < series.peers.size(); ++i) {
        if (!series.peers[i].skips) {
            report["peers"].push_back(peer_report(series, i, cores, one_way));
        }
    }
    return report;
}

std::string ratio_text(const Json& summary) {
    return summary.is_null() ? "no valid pair"
                             : fmt::format("{:.2f} ({:.2f} to {:.2f})", median(summary),
                                           summary.at("min").get<double>(), summary.at("max").get<double>());
}

/// What a loss does to the p99, beside the other transports. The raw device repairs nothing and is no measure here.
std::string loss_text(const Json& figures) {
    const Json& rtt = figures.at("engine").at("rtt_ns");
    std::string text = fmt::format("p50 {}, p99 {}", human_ns(median(rtt.at("p50"))), human_ns(median(rtt.at("p99"))));
    for (const Json& peer : figures.at("peers")) {
        if (peer.contains("rtt_ns")) {
            text += fmt::format("; {} p99 {}", peer.at("name").get<std::string>(),
                                human_ns(median(peer.at("rtt_ns").at("p99"))));
        }
    }
    return text;
}

std::string figures_text(const Json& report, const Json& figures) {
    const Json& engine = figures.at("engine");
    const Json& raw = figures.at("raw");
    const Json& ratios = figures.at("ratios");
    if (report.at("kind") != "one way" && report.at("loss_percent") > 0) {
        return loss_text(figures);
    }
    if (report.at("kind") != "one way") {
        return fmt::format("p50 {} against {} raw: {}", human_ns(median(engine.at("rtt_ns").at("p50"))),
                           human_ns(median(raw.at("rtt_ns").at("p50"))), ratio_text(ratios.at("p50")));
    }
    if (ratios.contains("messages")) {
        return fmt::format("{} msg/s against {} raw {}/s: {}", human_count(median(engine.at("msgs_per_s"))),
                           human_count(median(raw.at("packets_per_s"))),
                           report.value("bare_socket", false) ? "msg" : "packets", ratio_text(ratios.at("messages")));
    }
    return fmt::format("{} against {} raw: {}", human_bits_per_s(median(engine.at("payload_bits_per_s"))),
                       human_bits_per_s(median(raw.at("bits_per_s"))), ratio_text(ratios.at("bits")));
}

std::string topic_text(const Json& topic) {
    const std::string text =
        fmt::format("{} against unicast: {}",
                    topic.contains("rtt_ns") ? "p50 " + human_ns(median(topic.at("rtt_ns").at("p50")))
                                             : human_count(median(topic.at("msgs_per_s"))) + " msg/s",
                    ratio_text(topic.at("ratio")));
    const Json& stopped = topic.at("one_stopped_ratio");
    return stopped.is_null() ? text : text + "; beside a stopped subscriber: " + ratio_text(stopped);
}

/// A line for each contestant.
std::string side_by_side_text(const Json& report) {
    std::string text =
        fmt::format("{} [{} cores]", report.at("name").get<std::string>(), report.at("cores").get<std::string>());
    for (const Contestant& one : contestants_of(report)) {
        text += fmt::format("\n  {:36} ", protocol::printable(one.name));
        const char* compared = "messages";
        if (one.figures->contains("rtt_ns")) {
            const auto at = [&](const char* key) { return human_ns(median(one.figures->at("rtt_ns").at(key))); };
            text += fmt::format("p50 {}, p99 {}, p99.9 {}, max {}", at("p50"), at("p99"), at("p99.9"), at("max"));
            compared = report.contains("distributions") ? "p99" : "p50";
        } else {
            text +=
                human_count(median(one.figures->at(one.ratios != nullptr ? "msgs_per_s" : "packets_per_s"))) + " msg/s";
        }
        if (one.ratios != nullptr) {
            text += fmt::format("; {} against {}: {}", compared, one.against, ratio_text(one.ratios->at(compared)));
        }
        text += fmt::format(" [n={}]", one.samples);
    }
    return text;
}

}  // namespace

std::vector<Contestant> contestants_of(const Json& report) {
    std::vector<Contestant> all;
    if (const auto pairs = report.at("class_pairs").get<std::size_t>(); pairs != 0) {
        all = {
            {kRawName, pairs, &report.at("raw"), nullptr, ""},
            {report.value("engine_name", kUnicastName), pairs, &report.at("engine"), &report.at("ratios"), kRawName}};
    }
    for (const Json& peer : report.at("peers")) {
        if (peer.at("samples") != 0) {
            all.push_back({peer.at("name").get<std::string>(), peer.at("samples").get<std::size_t>(), &peer,
                           &peer.at("ratios"), peer.at("against").get<std::string>()});
        }
    }
    return all;
}

std::vector<double> BenchPair::core_distances_ns() const {
    std::vector<double> distances = raw.core_distance_ns;
    distances.insert(distances.end(), engine.core_distance_ns.begin(), engine.core_distance_ns.end());
    return distances;
}

std::size_t BenchSeries::valid() const { return pairs.size() - pairs_in(*this, CoreClass::unsteady).size(); }

CoreClass BenchSeries::main_class() const {
    return std::ranges::max(kSteadyCoreClasses, {}, [this](CoreClass cores) {
        return std::pair(complete_rounds(*this, cores), pairs_in(*this, cores).size());
    });
}

std::size_t BenchSeries::comparable() const { return complete_rounds(*this, main_class()); }

bool BenchSeries::has_enough_of(const PeerSeries& peer, CoreClass cores) const {
    const auto count = std::ranges::count_if(pairs, [&](const BenchPair& pair) {
        return pair.cores() == cores && sample_of(*this, pair, peer.peer.name, cores) != nullptr;
    });
    return static_cast<std::size_t>(count) >= peer.samples_max;
}

std::size_t BenchSeries::discarded_samples() const {
    std::size_t count = 0;
    for (const BenchPair& pair : pairs) {
        for (const Sample* sample : {&pair.raw, &pair.engine}) {
            count += sample->discarded + (sample->is_valid() ? 0 : 1);
        }
    }
    return count;
}

Json summary_of(std::vector<double> values) {
    if (values.empty()) {
        return nullptr;
    }
    std::sort(values.begin(), values.end());
    const std::size_t middle = values.size() / 2;
    const double median = values.size() % 2 == 1 ? values[middle] : (values[middle - 1] + values[middle]) / 2;
    const std::size_t quarter = values.size() / 4;
    return {{"median", median},
            {"min", values.front()},
            {"max", values.back()},
            {"q1", values[quarter]},
            {"q3", values[values.size() - 1 - quarter]}};
}

Json case_report(const BenchSeries& series, const BenchSeries* baseline) {
    const BenchCase& bench_case = series.bench_case;
    Json report = {{"name", bench_case.name()},
                   {"medium", name_of(bench_case.medium)},
                   {"kind", name_of(bench_case.kind)},
                   {"size", bench_case.size},
                   {"size_min", bench_case.size_min != 0 ? bench_case.size_min : bench_case.size},
                   {"subscribers", bench_case.subscribers},
                   {"rate", bench_case.rate},
                   {"working_set", bench_case.working_set},
                   {"mtu", bench_case.mtu},
                   {"loss_percent", bench_case.loss_percent},
                   {"peers_configured", bench_case.peers},
                   {"raw_frame_bytes", bench_case.raw_frame_bytes()},
                   {"one_packet", bench_case.is_one_packet()},
                   {"bare_socket", bench_case.on_sockets},
                   {"side_by_side", bench_case.is_side_by_side()},
                   {"valid_pairs", series.valid()},
                   {"discarded_pairs", series.pairs.size() - series.valid()},
                   {"discarded_samples", series.discarded_samples()}};
    report.update(class_report(series, baseline, series.main_class()));
    report["classes"] = Json::array();
    for (const CoreClass cores : kSteadyCoreClasses) {
        if (!pairs_in(series, cores).empty()) {
            report["classes"].push_back(class_report(series, baseline, cores));
        }
    }
    if (bench_case.suite == BenchCase::Suite::cold_start) {
        report["distributions"] = distributions(series, series.main_class());
    }
    if (bench_case.suite == BenchCase::Suite::tick_to_trade || bench_case.suite == BenchCase::Suite::traffic) {
        report["engine_name"] = engine_name(bench_case);
    }
    report["pairs"] = Json::array();
    for (const BenchPair& pair : series.pairs) {
        report["pairs"].push_back(pair_report(pair));
    }
    return report;
}

std::string case_line(const Json& report) {
    const auto& name = report.at("name").get_ref<const std::string&>();
    const std::string discarded =
        report.at("discarded_pairs") == 0
            ? ""
            : fmt::format("; {} pairs discarded", report.at("discarded_pairs").get<std::size_t>());
    if (report.at("valid_pairs") == 0) {
        return fmt::format("{:38} no valid pair{}", name, discarded);
    }
    if (report.at("side_by_side").get<bool>()) {
        return side_by_side_text(report);
    }
    std::string lines;
    for (const Json& figures : report.at("classes")) {
        lines += fmt::format("{}{:38} {}", lines.empty() ? "" : "\n", name, figures_text(report, figures));
        if (figures.at("cores") != name_of(CoreClass::remote)) {
            lines += fmt::format(" [{} cores, n={}]", figures.at("cores").get<std::string>(),
                                 figures.at("class_pairs").get<int>());
        }
        if (const Json& topic = figures.at("topic"); !topic.is_null()) {
            lines +=
                fmt::format("\n{:38} {} [n={}]", "  as a topic", topic_text(topic), topic.at("samples").get<int>());
        }
    }
    return lines + discarded;
}

}  // namespace bowline::tools
