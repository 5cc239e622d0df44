#include "engine/operate/metric_families.hpp"

#include <array>
#include <string>
#include <string_view>
#include <utility>

#include "dataplane/no_room.hpp"
#include "engine/observe/counter_reference.hpp"
#include "engine/operate/known_metric.hpp"

namespace bowline::engine {

namespace {

using prometheus::ClientMetric;
using prometheus::MetricFamily;
using prometheus::MetricType;

using PeerMetric = KnownMetric<PeerReport>;

constexpr std::array kPeerMetrics = {
    PeerMetric{"bowline_peer_up", "Whether the application has been told that the peer is up.", MetricType::Gauge,
               [](const PeerReport& p) { return p.connection.up ? 1.0 : 0.0; }},
    PeerMetric{"bowline_peer_stopped", "Whether the peer is down because it has shut down cleanly.", MetricType::Gauge,
               [](const PeerReport& p) { return p.has_stopped ? 1.0 : 0.0; }},
    PeerMetric{"bowline_peer_in_view", "Whether the peer is a member of the current view.", MetricType::Gauge,
               [](const PeerReport& p) { return p.in_view ? 1.0 : 0.0; }},
    PeerMetric{"bowline_peer_messages_accepted_total", "Messages that send() has accepted for the peer.",
               MetricType::Counter, [](const PeerReport& p) { return number(p.connection.send.next_message - 1); }},
    PeerMetric{"bowline_peer_messages_settled_total",
               "Messages that the peer has acknowledged, or that were reported as undelivered.", MetricType::Counter,
               [](const PeerReport& p) { return number(p.connection.send.acknowledged_message); }},
    PeerMetric{"bowline_peer_messages_handled_total",
               "Messages that were handed to the peer's application, or reported as undelivered.", MetricType::Counter,
               [](const PeerReport& p) { return number(p.connection.send.handled_message); }},
    PeerMetric{"bowline_peer_sent_packets_total", "Data packets sent to the peer, retransmissions included.",
               MetricType::Counter, [](const PeerReport& p) { return number(p.connection.send.counters.packets); }},
    PeerMetric{"bowline_peer_received_packets_total", "Data packets admitted from the peer.", MetricType::Counter,
               [](const PeerReport& p) { return number(p.connection.receive.counters.packets); }},
    PeerMetric{"bowline_peer_retransmits_total", "Data packets retransmitted.", MetricType::Counter,
               [](const PeerReport& p) { return number(p.connection.send.counters.retransmits); }},
    PeerMetric{"bowline_peer_spurious_retransmits_total", "Retransmitted packets whose original had arrived.",
               MetricType::Counter, [](const PeerReport& p) { return number(p.connection.send.counters.spurious); }},
    PeerMetric{"bowline_peer_lost_packets_total", "Data packets declared lost.", MetricType::Counter,
               [](const PeerReport& p) { return number(p.connection.send.counters.lost); }},
    PeerMetric{"bowline_peer_timeouts_total", "Retransmission timeouts.", MetricType::Counter,
               [](const PeerReport& p) { return number(p.connection.send.counters.timeouts); }},
    PeerMetric{"bowline_peer_back_pressured_total", "Calls to send() refused because of back-pressure.",
               MetricType::Counter, [](const PeerReport& p) { return number(p.back_pressured); }},
    PeerMetric{"bowline_peer_in_flight_packets", "Data packets in flight to the peer.", MetricType::Gauge,
               [](const PeerReport& p) { return number(p.connection.send.in_flight_pkts); }},
    PeerMetric{"bowline_peer_queued_packets", "Data packets waiting to be sent.", MetricType::Gauge,
               [](const PeerReport& p) { return number(p.connection.send.queued_pkts); }},
    PeerMetric{"bowline_peer_unread_packets", "Data packets waiting for this node's application.", MetricType::Gauge,
               [](const PeerReport& p) { return number(p.connection.receive.unread_pkts); }},
    PeerMetric{"bowline_peer_congestion_window_packets", "Data packets allowed in flight.", MetricType::Gauge,
               [](const PeerReport& p) { return number(p.connection.send.cwnd_pkts); }},
    PeerMetric{"bowline_peer_smoothed_rtt_seconds", "Smoothed round trip time; 0: not measured.", MetricType::Gauge,
               [](const PeerReport& p) { return static_cast<double>(p.connection.send.srtt_ns) / kSecond; }},
};

void add_peers(std::vector<MetricFamily>& families, const Report& report) {
    for (const PeerMetric& known : kPeerMetrics) {
        MetricFamily& family = families.emplace_back(MetricFamily{known.name, known.help, known.type, {}});
        for (const PeerReport& peer : report.peers) {
            family.metric.push_back(valued(known.type, known.value(peer), {{"peer", peer.name}}));
        }
    }
    // An OpenMetrics state set: one series per reason, 1 if it applies.
    MetricFamily& stalled = families.emplace_back(
        MetricFamily{"bowline_peer_stalled", "Why nothing flows to the peer, or from it.", MetricType::Gauge, {}});
    for (const PeerReport& peer : report.peers) {
        for (const Stall reason : kStalls) {
            const bool holds = peer.not_sending == reason || peer.not_receiving == reason;
            stalled.metric.push_back(
                valued(MetricType::Gauge, holds ? 1 : 0, {{"peer", peer.name}, {"reason", name_of(reason)}}));
        }
    }
}

void add_members(std::vector<MetricFamily>& families, const Report& report) {
    MetricFamily listed{
        "bowline_member_listed", "Whether the peer's membership source lists it.", MetricType::Gauge, {}};
    MetricFamily answers{"bowline_member_answers", "Whether the peer answers.", MetricType::Gauge, {}};
    MetricFamily since{"bowline_member_since_seconds",
                       "Unix time at which the peer appeared, came up or went down.",
                       MetricType::Gauge,
                       {}};
    for (const MemberStatus& member : report.members) {
        if (member.refusal.empty() || dataplane::is_no_room_text(member.refusal)) {
            const std::vector<ClientMetric::Label> labels = {{"peer", member.name}, {"source", member.source}};
            listed.metric.push_back(valued(MetricType::Gauge, member.listed ? 1 : 0, labels));
            answers.metric.push_back(valued(MetricType::Gauge, member.answers ? 1 : 0, labels));
            since.metric.push_back(valued(MetricType::Gauge, static_cast<double>(member.since_ns) / kSecond, labels));
        }
    }
    families.insert(families.end(), {listed, answers, since});
}

using BondMetric = KnownMetric<dataplane::BondMember>;

constexpr std::array kBondMetrics = {
    BondMetric{"bowline_bond_member_up", "Whether this member of the node's bond has a link.", MetricType::Gauge,
               [](const dataplane::BondMember& m) { return m.up ? 1.0 : 0.0; }},
    BondMetric{"bowline_bond_member_active", "Whether the node sends through this member of its bond.",
               MetricType::Gauge, [](const dataplane::BondMember& m) { return m.active ? 1.0 : 0.0; }},
    BondMetric{"bowline_bond_member_path_down", "Whether the probes through this member fail although it has a link.",
               MetricType::Gauge,
               [](const dataplane::BondMember& m) { return m.path == "down" || m.path == "suspect" ? 1.0 : 0.0; }},
};

void add_bond(std::vector<MetricFamily>& families, const Report& report) {
    for (const BondMetric& known : kBondMetrics) {
        MetricFamily& family = families.emplace_back(MetricFamily{known.name, known.help, known.type, {}});
        for (const dataplane::BondMember& member : report.bond) {
            family.metric.push_back(valued(known.type, known.value(member), {{"device", member.device}}));
        }
    }
}

// Adds one family per counter in `bowline ctl counters`.
void add_counters(std::vector<MetricFamily>& families, const Report& report) {
    for (const Counter& counter : report.counters) {
        const bool gauge = is_gauge(counter.name);
        const MetricType type = gauge ? MetricType::Gauge : MetricType::Counter;
        families.push_back({.name = "bowline_" + counter.name + (gauge ? "" : "_total"),
                            .help = std::string(counter_meaning(counter.name)),
                            .type = type,
                            .metric = {valued(type, number(counter.value))}});
    }
}

const char* help_of(std::string_view what) {
    return what == "rtt"          ? "Round trip times, as acknowledgements measure them."
           : what == "send_queue" ? "Time from a packet's first message to its first transmission."
           : what == "send_ring"  ? "Time that messages wait for a dedicated worker to take them."
                                  : "Duration of worker loop iterations that did work or stalled.";
}

void add_timings(std::vector<MetricFamily>& families, const Records& records) {
    for (const Timing& timing : records.timings()) {
        const std::string name = std::string("bowline_") + timing.what + "_seconds";
        if (families.empty() || families.back().name != name) {
            families.push_back(
                {.name = name, .help = help_of(timing.what), .type = MetricType::Histogram, .metric = {}});
        }
        ClientMetric metric;
        if (!timing.peer.empty()) {
            metric.label = {{"peer", timing.peer}};
        }
        metric.histogram = histogram_of(timing.durations, 6, 30);  // 64 ns to 1.07 s
        families.back().metric.push_back(std::move(metric));
    }
}

}  // namespace

std::vector<MetricFamily> metric_families(const Result<Report>& report, const Records& records) {
    std::vector<MetricFamily> families;
    families.push_back({.name = "bowline_answering",
                        .help = "Whether the node's worker answers: 0 while the application does not poll.",
                        .type = MetricType::Gauge,
                        .metric = {valued(MetricType::Gauge, report && report->worker_answers ? 1 : 0)}});
    if (report) {
        add_peers(families, *report);
        if (report->etcd) {
            add_members(families, *report);
        }
        if (!report->bond.empty()) {
            add_bond(families, *report);
        }
        add_counters(families, *report);
    }
    add_timings(families, records);
    return families;
}

}  // namespace bowline::engine
