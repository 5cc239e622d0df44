#include "engine/operate/ingest_metrics.hpp"

#include <array>
#include <cstdint>
#include <utility>

#include "engine/observe/ingest_health.hpp"
#include "engine/operate/known_metric.hpp"

namespace bowline::engine {

namespace {

using prometheus::MetricType;
using topics::IngestFigures;

using IngestMetric = KnownMetric<IngestFigures>;
using IngestLineMetric = KnownMetric<IngestFigures::Line>;

constexpr std::array kIngestMetrics = {
    IngestMetric{"bowline_ingest_topic_gaps_total",
                 "Times that no line of the ingest brought some of the exchange's numbers.", MetricType::Counter,
                 [](const IngestFigures& it) { return number(it.gaps); }},
    IngestMetric{"bowline_ingest_topic_missed_total", "The exchange's numbers in the ingest's gaps.",
                 MetricType::Counter, [](const IngestFigures& it) { return number(it.missed); }},
    IngestMetric{"bowline_ingest_topic_restarts_total",
                 "Times that the exchange began a new session, or restarted its numbers.", MetricType::Counter,
                 [](const IngestFigures& it) { return number(it.restarts); }},
    IngestMetric{"bowline_ingest_topic_wild_total",
                 "Datagrams dropped because their line did not go on from their number or session.",
                 MetricType::Counter, [](const IngestFigures& it) { return number(it.wild); }},
    IngestMetric{"bowline_ingest_topic_dropped_total", "Datagrams that the ingest has dropped for lack of room.",
                 MetricType::Counter, [](const IngestFigures& it) { return number(it.dropped); }},
    IngestMetric{"bowline_ingest_topic_device_dropped_total",
                 "Packets dropped by the lines' sockets on udp, and otherwise by the whole device.",
                 MetricType::Counter, [](const IngestFigures& it) { return number(it.device_dropped); }},
    IngestMetric{"bowline_ingest_topic_duplicates_total",
                 "Datagrams that were not published because their numbers were known.", MetricType::Counter,
                 [](const IngestFigures& it) { return number(it.duplicates); }},
    IngestMetric{"bowline_ingest_topic_requests_total", "Requests sent to the exchange's request servers.",
                 MetricType::Counter, [](const IngestFigures& it) { return number(it.requests); }},
    IngestMetric{"bowline_ingest_topic_live", "1 if the ingest reads the network, 0 if it plays a capture.",
                 MetricType::Gauge, [](const IngestFigures& it) { return it.capture.empty() ? 1.0 : 0.0; }},
    IngestMetric{"bowline_ingest_topic_failed", "1 if the ingest's capture is incomplete.", MetricType::Gauge,
                 [](const IngestFigures& it) { return it.failure.empty() ? 0.0 : 1.0; }},
};

constexpr auto kSourcesLeft =
    IngestMetric{"bowline_ingest_topic_sources_left", "How many sources of the ingest work; only if it has several.",
                 MetricType::Gauge, [](const IngestFigures& it) { return number(sources_left(it).value_or(0)); }};

constexpr std::array kIngestLineMetrics = {
    IngestLineMetric{"bowline_ingest_line_packets_total", "Datagrams received on the line.", MetricType::Counter,
                     [](const IngestFigures::Line& it) { return number(it.packets); }},
    IngestLineMetric{"bowline_ingest_line_wins_total", "Datagrams that were published from this line.",
                     MetricType::Counter, [](const IngestFigures::Line& it) { return number(it.wins); }},
    IngestLineMetric{"bowline_ingest_line_lost_total", "The exchange's numbers that the line has skipped.",
                     MetricType::Counter, [](const IngestFigures::Line& it) { return number(it.lost); }},
    IngestLineMetric{"bowline_ingest_line_malformed_total",
                     "Datagrams of the line that were damaged, too long or not of its format.", MetricType::Counter,
                     [](const IngestFigures::Line& it) { return number(it.malformed); }},
    IngestLineMetric{"bowline_ingest_line_device_dropped_total",
                     "Datagrams that the line's socket has dropped; 0 unless the device is udp.", MetricType::Counter,
                     [](const IngestFigures::Line& it) { return number(it.device_dropped); }},
    IngestLineMetric{"bowline_ingest_line_for_retransmissions",
                     "1 if the line only brings retransmissions, and so is normally silent.", MetricType::Gauge,
                     [](const IngestFigures::Line& it) { return it.is_for_retransmissions ? 1.0 : 0.0; }},
    IngestLineMetric{"bowline_ingest_line_lead_seconds",
                     "How far the line has lately been ahead of another; negative if behind.", MetricType::Gauge,
                     [](const IngestFigures::Line& it) { return static_cast<double>(it.lead_ns) / kSecond; }},
    IngestLineMetric{"bowline_ingest_line_silence_seconds",
                     "Time since the line's last well-formed datagram, or since the start.", MetricType::Gauge,
                     [](const IngestFigures::Line& it) { return static_cast<double>(it.silent_ns) / kSecond; }},
};

struct OmittedIngests {
    std::uint64_t gaps = 0;
    std::uint64_t deaf = 0;
    std::uint64_t dead_lines = 0;
};
using OmittedIngestsMetric = KnownMetric<OmittedIngests>;

constexpr std::array kOmittedIngestsMetrics = {
    OmittedIngestsMetric{"bowline_omitted_ingest_gaps_total", "Gaps of the ingests that have no series of their own.",
                         MetricType::Counter, [](const OmittedIngests& it) { return number(it.gaps); }},
    OmittedIngestsMetric{"bowline_omitted_ingests_deaf", "Live ingests without series that have never heard a line.",
                         MetricType::Gauge, [](const OmittedIngests& it) { return number(it.deaf); }},
    OmittedIngestsMetric{"bowline_omitted_ingest_dead_lines",
                         "Dead lines of the ingests that have no series of their own.", MetricType::Gauge,
                         [](const OmittedIngests& it) { return number(it.dead_lines); }},
};

void add_each_ingest(std::vector<prometheus::MetricFamily>& families, const std::vector<IngestFigures>& ingests) {
    if (ingests.empty()) {
        return;
    }
    for (const IngestMetric& known : kIngestMetrics) {
        families.push_back({known.name, known.help, known.type, {}});
        for (const IngestFigures& ingest : ingests) {
            families.back().metric.push_back(valued(known.type, known.value(ingest), {{"topic", ingest.topic}}));
        }
    }
    for (const IngestLineMetric& known : kIngestLineMetrics) {
        families.push_back({known.name, known.help, known.type, {}});
        for (const IngestFigures& ingest : ingests) {
            for (const IngestFigures::Line& line : ingest.lines) {
                families.back().metric.push_back(
                    valued(known.type, known.value(line), {{"topic", ingest.topic}, {"line", line.address}}));
            }
        }
    }
}

/// Each ingest that has several sources gets its series, whatever the limit.
void add_sources(std::vector<prometheus::MetricFamily>& families, const std::vector<IngestFigures>& ingests) {
    prometheus::MetricFamily family{kSourcesLeft.name, kSourcesLeft.help, kSourcesLeft.type, {}};
    for (const IngestFigures& ingest : ingests) {
        if (sources_left(ingest)) {
            family.metric.push_back(valued(kSourcesLeft.type, kSourcesLeft.value(ingest), {{"topic", ingest.topic}}));
        }
    }
    if (!family.metric.empty()) {
        families.push_back(std::move(family));
    }
}

}  // namespace

std::size_t add_ingest_metrics(std::vector<prometheus::MetricFamily>& families,
                               const std::vector<IngestFigures>& ingests,
                               const std::function<bool(const std::string&)>& is_listed) {
    constexpr std::size_t kSeriesMax = 2600;  // 100 ingests with two lines
    std::vector<IngestFigures> shown;
    OmittedIngests omitted;
    std::size_t room = kSeriesMax;
    std::size_t omitted_series = 0;
    for (const IngestFigures& ingest : ingests) {
        const std::size_t series =
            is_listed(ingest.topic) ? 0 : kIngestMetrics.size() + ingest.lines.size() * kIngestLineMetrics.size();
        if (series <= room) {
            room -= series;
            shown.push_back(ingest);
            continue;
        }
        omitted_series += series;
        omitted.gaps += ingest.gaps;
        omitted.deaf += is_deaf(ingest) ? 1U : 0U;
        for (const IngestFigures::Line& line : ingest.lines) {
            omitted.dead_lines += is_dead_line(ingest, line) ? 1U : 0U;
        }
    }
    add_each_ingest(families, shown);
    add_sources(families, ingests);
    if (omitted_series != 0) {
        for (const OmittedIngestsMetric& known : kOmittedIngestsMetrics) {
            families.push_back({known.name,
                                known.help,
                                known.type,
                                {valued(known.type, known.value(omitted), {{"topic", "*"}, {"line", "*"}})}});
        }
    }
    return omitted_series;
}

}  // namespace bowline::engine
