#include "bench/command/page_tables.hpp"

#include <algorithm>
#include <map>
#include <utility>

#include <fmt/format.h>

#include "bench/command/journal.hpp"
#include "bench/command/plots.hpp"
#include "bench/command/report.hpp"
#include "bench/command/statistics.hpp"
#include "tools/output/progress.hpp"

namespace bowline::tools {

namespace {

std::string cell(const std::string& text) { return fmt::format("<td class=n>{}</td>", text); }
std::string number_cell(double value, std::string (*human)(double)) { return cell(value > 0 ? human(value) : "–"); }

std::string ratio_cell(const Json& summary) {
    return summary.is_null() ? cell("–")
                             : cell(fmt::format("{:.2f} <small>{:.2f}–{:.2f}</small>", median(summary),
                                                summary.at("min").get<double>(), summary.at("max").get<double>()));
}

std::string head(std::initializer_list<const char*> columns) {
    std::string html = "<thead><tr><th></th>";
    for (const char* column : columns) {
        html += fmt::format("<th class=n>{}</th>", column);
    }
    return html + "</tr></thead>";
}

/// One result for each class of core distance that a case was measured at.
std::vector<Json> by_class(const std::vector<const Json*>& results) {
    std::vector<Json> rows;
    for (const Json* result : results) {
        rows.push_back(*result);
        for (const Json& figures : result->at("classes")) {
            if (figures.at("cores") != result->at("cores")) {
                rows.emplace_back(*result).update(figures);
            }
        }
    }
    return rows;
}

std::string row_begin(const Json& result) {
    const std::string cores = result.at("class_pairs") == 0 ? "" : text_of(result.at("cores"));
    return fmt::format("<tr><td>{} <small>{}</small></td>", text_of(result.at("name")), cores);
}
std::string row_end(const Json& result) {
    const std::string easy = result.contains("baseline") ? ratio_cell(result.at("baseline").at("ratio")) : cell("–");
    return easy +
           cell(
               fmt::format("{} <small>of {}</small>", result.at("class_pairs").get<int>(), result.at("pairs").size())) +
           "</tr>";
}

std::string latency_table(const std::vector<const Json*>& results) {
    std::string html = "<table>" + head({"p50", "raw", "ratio", "p99", "raw", "ratio", "p99.9", "resent",
                                         "relative to baseline", "pairs"});
    for (const Json& result : by_class(results)) {
        html += row_begin(result);
        for (const char* key : {"p50", "p99"}) {
            for (const char* side : {"engine", "raw"}) {
                html += number_cell(median(result.at(side).at("rtt_ns").at(key)), micro);
            }
            html += ratio_cell(result.at("ratios").at(key));
        }
        html += number_cell(median(result.at("engine").at("rtt_ns").at("p99.9")), micro);
        html += cell(fmt::format("{:.0f}", median(result.at("engine").at("retransmits")))) + row_end(result);
    }
    return html + "</table>\n";
}

std::string rate_table(const std::vector<const Json*>& results) {
    std::string html = "<table>" + head({"messages/s", "raw packets/s", "ratio", "payload", "raw frames", "ratio",
                                         "messages a packet", "resent", "relative to baseline", "pairs"});
    for (const Json& result : by_class(results)) {
        const Json& ratios = result.at("ratios");
        const Json& engine = result.at("engine");
        html += row_begin(result);
        html += number_cell(median(engine.at("msgs_per_s")), human_count);
        html += number_cell(median(result.at("raw").at("packets_per_s")), human_count);
        html += ratio_cell(ratios.value("messages", Json()));
        html += number_cell(median(engine.at("payload_bits_per_s")), human_bits_per_s);
        html += number_cell(median(result.at("raw").at("bits_per_s")), human_bits_per_s);
        html += ratio_cell(ratios.at("bits"));
        const Json& pairs = result.at("pairs");
        const double messages = pairs.empty() ? 0 : pairs.back().at("engine").value("messages", 0.0);
        const double packets = pairs.empty() ? 0 : pairs.back().at("engine").value("packets", 0.0);
        html += cell(packets > 0 ? fmt::format("{:.3g}", messages / packets) : "–");
        html += cell(fmt::format("{:.0f}", median(engine.at("retransmits")))) + row_end(result);
    }
    return html + "</table>\n";
}

std::string value_text(const Json& value) {
    if (value.is_boolean()) {
        return value.get<bool>() ? "yes" : "no";
    }
    if (value.is_array() || value.is_object()) {
        std::string text;
        for (const auto& [key, item] : value.items()) {
            std::string name = value.is_object() ? key + " " : "";
            std::replace(name.begin(), name.end(), '_', ' ');
            text += (text.empty() ? "" : value.is_object() ? ", " : "<br>") + escaped(name) + value_text(item);
        }
        return text.empty() ? "none" : text;
    }
    return text_of(value);
}

std::string facts(const char* title, const Json& object) {
    if (!object.is_object()) {
        return "";
    }
    std::string html = fmt::format("<h3>{}</h3><table>", title);
    for (const auto& [key, value] : object.items()) {
        std::string name = key;
        std::replace(name.begin(), name.end(), '_', ' ');
        html += fmt::format("<tr><td class=quiet>{}</td><td>{}</td></tr>", escaped(name), value_text(value));
    }
    return html + "</table>\n";
}

}  // namespace

std::string micro(double ns) {
    std::string text = human_ns(ns);
    if (const std::size_t unit = text.find("us"); unit != std::string::npos) {
        text.replace(unit, 1, "µ");
    }
    return text;
}

std::string text_of(const Json& value) { return escaped(value.is_string() ? value.get<std::string>() : value.dump()); }

std::string result_tables(const std::vector<const Json*>& round_trips, const std::vector<const Json*>& offered,
                          const std::vector<const Json*>& floods) {
    std::vector<const Json*> latencies = round_trips;
    latencies.insert(latencies.end(), offered.begin(), offered.end());
    return "<details><summary>All results: median, minimum and maximum per-pair ratio</summary><div "
           "class=wide>" +
           (latencies.empty() ? "" : latency_table(latencies)) + (floods.empty() ? "" : rate_table(floods)) +
           "</div></details>\n";
}

std::string cost_section(const Json& report) {
    const Json& scale = report.at("scale");
    const double own = scale.is_object() ? scale.at("points").front().at("alone_ns").get<double>() : 0;
    std::string rows;
    for (const Json& result : report.at("results")) {
        if (result.at("kind") != "round trip" || result.at("size") != 64 || result.at("peers_configured") != 1 ||
            result.at("valid_pairs") == 0) {
            continue;
        }
        const double raw = median(result.at("raw").at("rtt_ns").at("p50"));
        const double engine = median(result.at("engine").at("rtt_ns").at("p50"));
        rows += fmt::format("<tr><td>{}</td>", text_of(result.at("medium"))) + number_cell(raw, micro) +
                cell((engine < raw ? "−" : "") + micro(std::abs(engine - raw))) + number_cell(engine, micro) +
                number_cell(own, micro) + "</tr>";
    }
    return rows.empty() ? ""
                        : "<h2>Breakdown of a 64-byte round trip</h2><p>The raw device is driver, wire and two "
                          "polling loops. What Bowline adds is measured around it. What its code computes for both "
                          "ways, at both ends, is measured on one core without a device: where Bowline adds more than "
                          "that, it is cache misses between the cores, or interruptions.</p><table>" +
                              head({"raw device", "Bowline adds", "together", "computed without a device"}) + rows +
                              "</table>\n";
}

std::string topics_section(const Json& report) {
    std::vector<const Json*> results;
    for (const Json& result : report.at("results")) {
        results.push_back(&result);
    }
    std::string rows;
    for (const Json& result : by_class(results)) {
        if (const Json& topic = result.at("topic"); !topic.is_null()) {
            rows += row_begin(result);
            for (const Json* figures : {&topic, &result.at("engine")}) {
                rows += topic.contains("rtt_ns") ? number_cell(median(figures->at("rtt_ns").at("p50")), micro)
                                                 : number_cell(median(figures->at("msgs_per_s")), human_count);
            }
            rows += ratio_cell(topic.at("ratio")) + ratio_cell(topic.at("one_stopped_ratio")) +
                    cell(topic.at("samples").dump()) + "</tr>";
        }
    }
    return rows.empty()
               ? ""
               : "<h2>Topics</h2><p>A topic with one subscriber against a stream to one peer: round trips at "
                 "p50, or messages a second. <i>One stopped</i>: the rate when a second subscriber has stopped "
                 "reading, over the rate without it.</p><table>" +
                     head({"topic", "unicast", "ratio", "one stopped", "pairs"}) + rows + "</table>\n";
}

std::string side_by_side_tables(const Json& results) {
    std::string html;
    for (const Json& result : results) {
        const bool one_way = result.at("kind") == "one way";
        html += fmt::format("<h3>{} <small>{}</small></h3><div class=wide><table>", text_of(result.at("name")),
                            text_of(result.at("cores")));
        html += one_way ? head({"messages/s", "against", "ratio", "samples"})
                        : head({"p50", "p99", "p99.9", "max", "against", "ratio of p50", "ratio of p99", "samples"});
        for (const Contestant& one : contestants_of(result)) {
            const auto ratio = [&](const char* key) {
                return ratio_cell(one.ratios != nullptr ? one.ratios->at(key) : Json());
            };
            html += fmt::format("<tr><td>{}</td>", escaped(one.name));
            if (one_way) {
                const Json& rate = one.figures->at(one.ratios != nullptr ? "msgs_per_s" : "packets_per_s");
                html += number_cell(median(rate), human_count) + cell(one.against) + ratio("messages");
            } else {
                for (const char* key : {"p50", "p99", "p99.9", "max"}) {
                    html += number_cell(median(one.figures->at("rtt_ns").at(key)), micro);
                }
                html += cell(one.against) + ratio("p50") + ratio("p99");
            }
            html += cell(std::to_string(one.samples)) + "</tr>";
        }
        html += "</table></div>\n";
    }
    return html;
}

std::string journal_section(const Json& report) {
    constexpr std::pair<const char*, const char*> kParts[] = {{"journal", "Journal"},
                                                              {"durable", "Round trips with journals, and commits"}};
    std::string html;
    for (const auto& [key, title] : kParts) {
        const Json part = report.value(key, Json());  // reports of earlier releases lack them
        if (!part.is_object()) {
            continue;
        }
        html += fmt::format(
                    "<h2>{}</h2><p>On {}. Rates are messages that have been synced, or read by a subscriber on "
                    "the same machine. Times are the medians of the samples.</p><table>",
                    title, text_of(part.at("file_system"))) +
                head({"Bowline", "against", "", "ratio", "pairs"});
        for (const Json& one : part.at("cases")) {
            html += fmt::format("<tr><td>{}</td>", text_of(one.at("name"))) + cell(journal_figure(one, "engine")) +
                    cell(text_of(one.at("against"))) + cell(journal_figure(one, "raw")) + ratio_cell(one.at("ratio")) +
                    cell(std::to_string(one.at("pairs").size())) + "</tr>";
        }
        html += "</table>\n";
    }
    return html;
}

std::string scale_table(const Json& report) {
    if (!report.at("scale").is_object()) {
        return "";
    }
    std::string html = "<figure><figcaption>Without a device: both ends' work per round trip</figcaption><table>" +
                       head({"one peer alone", "others idle", "all active", "idle", "active"});
    for (const Json& point : report.at("scale").at("points")) {
        html += fmt::format("<tr><td>{} peers</td>", point.at("peers").get<int>());
        for (const char* key : {"alone_ns", "idle_ns", "active_ns"}) {
            html += number_cell(point.at(key), micro);
        }
        html += cell(fmt::format("{:.2f} ×", point.at("idle_ratio").get<double>())) +
                cell(fmt::format("{:.2f} ×", point.at("active_ratio").get<double>())) + "</tr>";
    }
    return html + "</table></figure>\n";
}

std::string settings_section(const Json& report) {
    std::map<std::string, std::string> settings;
    for (const Json* result : all_results(report)) {
        std::string where = result->at("side_by_side").get<bool>() ? " on " + result->value("medium", "") : "";
        where += result->value("subscribers", 1) > 1 ? ", several subscribers" : "";
        for (const Json& peer : result->at("peers")) {
            if (peer.contains("setting") && !peer.value("is_bowline", false)) {
                settings.emplace(peer.at("name").get<std::string>() + where, peer.at("setting"));
            }
        }
    }
    if (settings.empty()) {
        return "";
    }
    std::string html =
        "<h2>How the others were set up</h2><p>Each end is one process on one core, like Bowline. All write and read "
        "every byte of every message, and the receiver counts.</p><table>";
    for (const auto& [name, setting] : settings) {
        html += fmt::format("<tr><td>{}</td><td>{}</td></tr>", escaped(name), escaped(setting));
    }
    return html + "</table>\n";
}

std::string facts_section(const Json& report) {
    const Json& distance = report.at("core_distance");
    return "<h2>Machine and build</h2>" + facts("Machine", report.at("machine")) +
           facts("Device", report.at("device")) + facts("Build", report.at("build")) +
           fmt::format(
               "<p>Core distance: {}. Plots show each case at its most frequent distance; the tables have a row for "
               "each: adjacent (under 100 ns), near (under 300 ns) and far. {} pairs were discarded and {} samples "
               "repeated because the CPUs were moved or in use meanwhile.</p>\n",
               distance.at("ns").is_null() ? "not probed" : human_ns(median(distance.at("ns"))),
               distance.at("discarded_pairs").get<int>(), distance.at("discarded_samples").get<int>());
}

}  // namespace bowline::tools
