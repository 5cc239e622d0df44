#include "bench/command/page.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <map>
#include <vector>

#include <fmt/format.h>

#include "bench/command/contestant.hpp"
#include "bench/command/distribution.hpp"
#include "bench/command/page_style.hpp"
#include "bench/command/page_tables.hpp"
#include "bench/command/plots.hpp"
#include "protocol/settings_text.hpp"
#include "tools/output/progress.hpp"

namespace bowline::tools {

namespace {

using Results = std::vector<const Json*>;
using Pick = std::function<bool(const Json&)>;
using PlotFigure = std::function<std::optional<double>(const Json& result, const std::string& contestant)>;

constexpr const char* kEngine = "Bowline";

Results select(const Json& report, const Pick& pick) {
    Results results;
    for (const Json& result : report.at("results")) {
        if (pick(result)) {
            results.push_back(&result);
        }
    }
    return results;
}

/// The cases with one peer. Between two hosts the MTU is the user's, whatever it is.
Pick of(const char* medium, const char* kind, int mtu = 1500) {
    return [=](const Json& result) {
        return result.at("medium") == medium && result.at("kind") == kind && result.at("peers_configured") == 1 &&
               (result.at("medium") == "device" || result.at("mtu") == mtu);
    };
}

/// Returns a contestant's results for a case, as written by statistics.cpp, or null if it did not run.
const Json& figures_of(const Json& result, const std::string& contestant) {
    static const Json none;
    if (contestant == kEngine || contestant == kRawName) {
        return result.at(contestant == kEngine ? "engine" : "raw");
    }
    for (const Json& peer : result.at("peers")) {
        if (peer.at("name") == contestant) {
            return peer;
        }
    }
    return none;
}

std::optional<double> median_at(const Json& figures, const char* key) {
    const auto found = figures.is_object() ? figures.find(key) : figures.end();
    return found == figures.end() || found->is_null() ? std::nullopt : std::optional(found->at("median").get<double>());
}

PlotFigure latency(const char* percentile) {
    return [=](const Json& result, const std::string& contestant) {
        const Json& figures = figures_of(result, contestant);
        return figures.is_object() && figures.contains("rtt_ns") ? median_at(figures.at("rtt_ns"), percentile)
                                                                 : std::nullopt;
    };
}

std::optional<double> bits(const Json& result, const std::string& contestant) {
    return median_at(figures_of(result, contestant), contestant == kRawName ? "bits_per_s" : "payload_bits_per_s");
}
std::optional<double> messages(const Json& result, const std::string& contestant) {
    return median_at(figures_of(result, contestant), contestant == kRawName ? "packets_per_s" : "msgs_per_s");
}

/// Lists the contestants in these cases: the engine, the raw device, then the peers.
std::vector<std::string> contestants(const Results& results) {
    std::vector<std::string> names = {kEngine, kRawName};
    for (const Json* result : results) {
        for (const Json& peer : result->at("peers")) {
            const std::string name = peer.at("name");
            if (peer.at("samples") != 0 && std::find(names.begin(), names.end(), name) == names.end()) {
                names.push_back(name);
            }
        }
    }
    return names;
}

std::string style_of(const std::vector<std::string>& names, const std::string& name) {
    const auto index = std::find(names.begin(), names.end(), name) - names.begin();
    return index == 0 ? "c-engine" : index == 1 ? "c-raw" : fmt::format("c-{}", (index - 2) % 7);
}

std::string size_text(const Json& result) {
    const std::uint64_t size = result.at("size");
    return size < 1024 || size % 1024 != 0 ? fmt::format("{} B", size) : protocol::format_size(size);
}

/// Plots one line per contestant, with one x position per case.
std::string over_cases(const std::string& title, const std::string& places_title, const Results& results,
                       const std::function<std::string(const Json&)>& place, const PlotFigure& figure, bool logarithmic,
                       const Human& human) {
    LinePlot plot{title, places_title, {}, {}, logarithmic, human};
    const std::vector<std::string> names = contestants(results);
    for (const Json* result : results) {
        plot.places.push_back(place(*result));
    }
    for (const std::string& name : names) {
        PlotLine line{name, style_of(names, name), {}};
        for (const Json* result : results) {
            line.values.push_back(figure(*result, name));
        }
        plot.lines.push_back(std::move(line));
    }
    return results.size() < 2 ? "" : line_plot(plot);
}

/// Latency by percentile: each x position covers a tenth as many messages as the previous one.
std::string percentiles(const Json& result) {
    LinePlot plot{result.at("name"), "percentile", {"p50", "p90", "p99", "p99.9", "max"}, {}, true, micro};
    const std::vector<std::string> names = contestants({&result});
    for (const std::string& name : names) {
        PlotLine line{name == kEngine ? result.value("engine_name", name) : name, style_of(names, name), {}};
        for (const std::string& place : plot.places) {
            line.values.push_back(latency(place.c_str())(result, name));
        }
        plot.lines.push_back(std::move(line));
    }
    return line_plot(plot);
}

std::string rate_bars(const Json& result) {
    std::vector<PlotBar> bars;
    const bool in_messages = result.at("one_packet");
    const std::vector<std::string> names = contestants({&result});
    for (const std::string& name : names) {
        if (const auto value = in_messages ? messages(result, name) : bits(result, name)) {
            const auto other = in_messages ? bits(result, name) : messages(result, name);
            const std::string note = in_messages ? human_bits_per_s(other.value_or(0)) : "";
            bars.push_back({name, style_of(names, name), *value, note});
        }
    }
    return bar_plot(
        fmt::format("{}: {}", result.at("name").get<std::string>(), in_messages ? "messages a second" : "payload"),
        bars, in_messages ? Human(human_count) : Human(human_bits_per_s));
}

std::string plots(const std::string& inside) {
    return inside.empty() ? "" : "<div class=plots>\n" + inside + "</div>\n";
}

std::string medium_section(const Json& report, const char* medium, const char* title, const char* about) {
    const Results trips = select(report, of(medium, "round trip"));
    const Results floods = select(report, of(medium, "one way"));
    const Results offered = select(report, of(medium, "offered rate"));
    if (trips.empty() && floods.empty()) {
        return "";
    }
    std::string inside =
        over_cases("Round trip by message size, p50", "message size", trips, size_text, latency("p50"), true, micro);
    inside +=
        over_cases("One way by message size, payload", "message size", floods, size_text, bits, true, human_bits_per_s);
    for (const Json* result : trips) {
        const std::uint64_t size = result->at("size");
        inside += size == 64 || size == 1344 ? percentiles(*result) : "";
    }
    for (const Json* result : offered) {
        inside += percentiles(*result);
    }
    for (const Json* result : floods) {
        const std::uint64_t size = result->at("size");
        inside += size == 64 || size == 1344 || trips.size() < 3 ? rate_bars(*result) : "";
    }
    return fmt::format("<h2>{}</h2><p>{}</p>\n", title, about) + plots(inside) + result_tables(trips, offered, floods);
}

std::string long_packets_section(const Json& report) {
    const Results floods = select(report, of("memif", "one way", 9000));
    std::string inside;
    for (const Json* result : floods) {
        inside += rate_bars(*result);
    }
    return floods.empty() ? ""
                          : "<h2>Shared memory, long packets</h2><p>With <code>mtu = \"auto\"</code>.</p>\n" +
                                plots(inside) + result_tables({}, {}, floods);
}

std::string loss_label(const Json& result) { return fmt::format("{:g}%", result.at("loss_percent").get<double>()); }

std::string goodput_section(const Json& report) {
    const Json& goodput = report.at("goodput");
    if (!goodput.is_object()) {
        return "";
    }
    const Results floods = select(goodput, of("bridge", "one way"));
    return "<h2>Goodput beside other products</h2><p>All use the kernel's UDP sockets, through a bridge that drops "
           "packets at random, each way. The raw device does not retransmit: its line shows what arrives.</p>\n" +
           plots(over_cases("Goodput, messages of 1 KiB", "packets lost, each way", floods, loss_label, bits, true,
                            human_bits_per_s)) +
           side_by_side_tables(goodput.at("results"));
}

std::string loss_section(const Json& report) {
    const Results floods = select(report, of("bridge", "one way"));
    const Results offered = select(report, of("bridge", "offered rate"));
    if (floods.empty()) {
        return "";
    }
    std::string inside = over_cases("Goodput, messages of 1344 B", "packets lost, each way", floods, loss_label, bits,
                                    false, human_bits_per_s);
    inside += over_cases("Round trip at 10,000 per second, p99", "packets lost, each way", offered, loss_label,
                         latency("p99"), true, micro);
    for (const Json* result : offered) {
        inside += result->at("loss_percent") == 1 ? percentiles(*result) : "";
    }
    return "<h2>Loss</h2><p>A bridge between the two ends drops packets at random, each way. The raw device does not "
           "retransmit: its line shows what arrives.</p>\n" +
           plots(inside) + result_tables({}, offered, floods);
}

/// Each label stands for a tenth as many round trips as the one before. A line ends where its round trips run out.
std::string distribution_plot(const Json& result) {
    constexpr std::size_t kSteps = 8;  // from one label to the next
    constexpr std::array kLabels = {"0%", "90%", "99%", "99.9%", "99.99%", "99.999%"};
    LinePlot plot{result.at("name"), "percentile", {}, {}, true, micro, kSteps};
    for (std::size_t i = 0; i <= kSteps * (kLabels.size() - 1); ++i) {
        plot.places.emplace_back(kLabels.at(i / kSteps));
    }
    std::vector<std::string> names = {kUnicastName, kRawName};
    for (const Json& peer : result.at("peers")) {
        names.push_back(peer.at("name"));
    }
    for (const Json& distribution : result.at("distributions")) {
        const std::string name = distribution.at("name");
        PlotLine line{name, style_of(names, name), {}};
        for (std::size_t i = 0; i < plot.places.size(); ++i) {
            const double one_in = std::pow(10, static_cast<double>(i) / kSteps);
            if (one_in <= distribution.at("count").get<double>()) {
                line.values.emplace_back(latency_at(distribution, 100 - 100 / one_in));
            }
        }
        plot.lines.push_back(std::move(line));
    }
    return line_plot(plot);
}

std::string side_by_side_sections(const Json& report) {
    std::string html;
    if (const Json& cold = report.at("cold_start"); cold.is_object()) {
        std::string inside;
        for (const Json& result : cold.at("results")) {
            inside += distribution_plot(result);
        }
        html += fmt::format(
                    "<h2>Cold start</h2><p>Round trips at a fixed rate for {} ms, from the first message between two "
                    "new processes, each timed from when it was due. The raw device's tail is the machine's own. The "
                    "plots pool all samples, and the tables give the median of the samples. A program whose settings "
                    "name a warm-up did not start cold.</p>\n",
                    cold.at("sample_ms").get<std::int64_t>()) +
                plots(inside) + side_by_side_tables(cold.at("results"));
    }
    if (const Json& comparison = report.at("comparison"); comparison.is_object()) {
        html += "<h2>Comparison</h2><p>One harness measures all of these, one after the other in every round.</p>\n" +
                side_by_side_tables(comparison.at("results"));
    }
    return html;
}

std::string tick_to_trade_section(const Json& report) {
    const Json part = report.value("tick_to_trade", Json());  // reports of earlier releases lack it
    if (!part.is_object()) {
        return "";
    }
    std::string inside;
    for (const Json& result : part.at("results")) {
        inside += percentiles(result);
    }
    return "<h2>Tick to trade</h2><p>From an exchange's multicast datagram, through an ingest and a handler, until "
           "the exchange has the order. <i>Plain</i>: one feed on one line. <i>Desk</i>: lines A and B, a VLAN, 100 "
           "other live feeds, permissions, timestamps and a journal.</p>\n" +
           plots(inside) + side_by_side_tables(part.at("results"));
}

std::string traffic_section(const Json& report) {
    const Json part = report.value("traffic", Json());  // reports of earlier releases lack it
    if (!part.is_object()) {
        return "";
    }
    return "<h2>Realistic traffic</h2><p>Several subscribers share the receiving thread, and a message counts once all "
           "of them have it. With <i>rare orders</i>, one tick in 1,000 gets an order, and the others update an order "
           "book. <i>After silence</i>, a tick follows a pause of about 1 ms. A dedicated worker takes one of the two "
           "cores, so the two applications take turns on a <i>shared core</i>. Those rates include the switches "
           "between them.</p>\n" +
           side_by_side_tables(part.at("results"));
}

/// Cost relative to a single peer, by peer count.
std::string scale_section(const Json& report) {
    std::map<std::uint32_t, std::array<std::optional<double>, 4>> by_peers;
    for (const Json& result : report.at("results")) {
        if (result.at("peers_configured") > 1 && result.contains("baseline")) {
            const Json& ratio = result.at("baseline").at("ratio");
            const bool one_way = result.at("kind") == "one way";
            if (!ratio.is_null()) {
                const double value = ratio.at("median");
                by_peers[result.at("peers_configured")].at(one_way ? 1 : 0) = one_way ? 1 / value : value;
            }
        }
    }
    if (report.at("scale").is_object()) {
        for (const Json& point : report.at("scale").at("points")) {
            by_peers[point.at("peers")].at(2) = point.at("idle_ratio").get<double>();
            by_peers[point.at("peers")].at(3) = point.at("active_ratio").get<double>();
        }
    }
    LinePlot plot{"Time per message, relative to a single peer",
                  "peers",
                  {},
                  {{"round trip, idle", "c-engine", {}},
                   {"one way, idle", "c-2", {}},
                   {"no device, idle", "c-3", {}},
                   {"no device, active", "c-0", {}}},
                  false,
                  [](double value) { return fmt::format("{:.3g} ×", value); }};
    for (const auto& [peers, values] : by_peers) {
        plot.places.push_back(fmt::format("{}", peers));
        for (std::size_t i = 0; i < values.size(); ++i) {
            plot.lines[i].values.push_back(values.at(i));
        }
    }
    const auto crowded = [&](const char* kind) {
        return select(
            report, [=](const Json& result) { return result.at("peers_configured") > 1 && result.at("kind") == kind; });
    };
    const Results trips = crowded("round trip");
    const std::string tables = trips.empty() ? "" : result_tables(trips, {}, crowded("one way"));
    const std::string inside = by_peers.empty() ? "" : line_plot(plot);
    return inside.empty()
               ? tables
               : "<h2>Peers</h2><p><i>Idle</i>: one peer is used, the others are configured and silent. <i>Active</i>: "
                 "each gets its message in turn. <i>No device</i>: two workers in one thread, so that nothing but "
                 "their own work is timed.</p>\n" +
                     plots(inside + scale_table(report)) + tables;
}

struct Card {
    const char* medium;
    const char* kind;
    std::uint64_t size;
    const char* title;
};

std::string card(const char* title, const std::string& value, const std::string& note) {
    return fmt::format("<div class=card><span>{}</span><b>{}</b><span>{}</span></div>\n", title, escaped(value), note);
}

std::string cards(const Json& report) {
    static constexpr Card kCards[] = {
        {"device", "round trip", 64, "Round trip, 64 B, between hosts"},
        {"device", "one way", 64, "One way, 64 B, between hosts"},
        {"host", "round trip", 64, "Round trip, 64 B, one machine"},
        {"host", "one way", 64, "One way, 64 B, one machine"},
        {"memif", "round trip", 64, "Round trip, 64 B, memif"},
        {"memif", "one way", 64, "One way, 64 B, memif"},
        {"virtio", "round trip", 64, "Round trip, 64 B, virtio"},
        {"virtio", "one way", 64, "One way, 64 B, virtio"},
        {"veth", "round trip", 64, "Round trip, 64 B, virtual wire"},
        {"veth", "one way", 64, "One way, 64 B, virtual wire"},
        {"af_xdp", "round trip", 64, "Round trip, 64 B, af_xdp"},
        {"af_xdp", "one way", 64, "One way, 64 B, af_xdp"},
        {"udp", "round trip", 64, "Round trip, 64 B, udp"},
        {"udp", "one way", 64, "One way, 64 B, udp"},
    };
    std::string html;
    for (const Card& wanted : kCards) {
        for (const Json* result : select(report, of(wanted.medium, wanted.kind))) {
            if (result->at("size") != wanted.size) {
                continue;
            }
            const bool one_way = result->at("kind") == "one way";
            if (const Json& ratio = result->at("ratios").at(one_way ? "messages" : "p50"); !ratio.is_null()) {
                html += card(wanted.title,
                             one_way ? human_count(*messages(*result, kEngine)) + "/s"
                                     : micro(*latency("p50")(*result, kEngine)),
                             fmt::format("{:.2f} × {}", ratio.at("median").get<double>(),
                                         result->value("bare_socket", false) ? "a bare socket"
                                         : one_way                           ? "raw packets of one message"
                                                                             : "the raw device"));
            }
        }
    }
    for (const Json* result : select(report, of("bridge", "one way"))) {
        if (result->at("loss_percent") == 1 && !result->at("baseline").at("ratio").is_null()) {
            html += card("Goodput with 1% of packets lost",
                         fmt::format("{:.0f}%", 100 * result->at("baseline").at("ratio").at("median").get<double>()),
                         "of lossless goodput");
        }
    }
    return html.empty() ? "" : "<div class=cards>\n" + html + "</div>\n";
}

std::string warnings(const Json& report) {
    std::string items;
    for (const Json& warning : report.at("warnings")) {
        items += fmt::format("<li>{}</li>", text_of(warning));
    }
    return items.empty() ? ""
                         : fmt::format(
                               "<details class=warnings open><summary>What may distort these results</summary>"
                               "<ul>{}</ul></details>\n",
                               items);
}

}  // namespace

std::string html_page(const Json& report) {
    std::string html = kPageHead;
    html += fmt::format("<h1>Bowline versus the raw device</h1><p class=quiet>{} · {} · commit {} · {:.0f} s</p>\n",
                        text_of(report.at("when")), text_of(report.at("machine").at("cpu")),
                        text_of(report.at("build").at("commit")), report.at("seconds").get<double>());
    html += cards(report) + warnings(report);
    html += fmt::format("<p>{}</p>\n", text_of(report.at("how")));
    html += medium_section(report, "device", "Between two hosts",
                           "This host's device and the responder's. The raw device moves packets of the "
                           "same size without any protocol: the difference is what Bowline costs.");
    html += cost_section(report);
    html += medium_section(report, "host", "One machine",
                           "Two processes on the device <code>host</code>. The raw limit is its bare log.");
    html +=
        medium_section(report, "memif", "Shared memory",
                       "Two processes on one machine over memif. A raw packet carries one message, or as much of it "
                       "as fits.");
    html += long_packets_section(report);
    html += medium_section(report, "virtio", "Descriptor rings",
                           "Two processes on one machine: virtio-user at one end, and a vhost port at the other. The "
                           "rings are of the kind that a NIC has, and the vhost end copies the packets both ways.");
    html += medium_section(report, "veth", "Virtual wire",
                           "Two network namespaces, joined by a pair of kernel interfaces; Bowline and the raw device "
                           "use af_packet, the others the kernel's sockets on an identical pair.");
    html += medium_section(report, "af_xdp", "Virtual wire, af_xdp",
                           "The same pair of kernel interfaces, with XDP in its generic mode.");
    html += medium_section(report, "udp", "Kernel sockets",
                           "Two processes on the device <code>udp</code>, over a virtual wire or, without root, over "
                           "loopback. The raw limit is a bare socket that packs and segments too, and repeats nothing; "
                           "its messages count as raw packets.");
    html += topics_section(report) + tick_to_trade_section(report) + side_by_side_sections(report) +
            traffic_section(report) + journal_section(report);
    html += loss_section(report) + goodput_section(report) + scale_section(report);
    return html + settings_section(report) + facts_section(report) + "</body></html>\n";
}

}  // namespace bowline::tools
