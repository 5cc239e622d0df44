#include "engine/observe/reporter.hpp"

#include <algorithm>
#include <string>

#include "dataplane/counter_names.hpp"
#include "dataplane/multicast/counters.hpp"
#include "engine/config/device.hpp"
#include "engine/observe/stall.hpp"
#include "engine/observe/topics_report.hpp"

namespace bowline::engine {

using dataplane::PeerIndex;

namespace {

std::vector<Counter> counters_of(const dataplane::WorkerSnapshot& figures) {
    std::vector<Counter> out;
    for (const auto& counter : dataplane::kWorkerCounterNames) {
        out.push_back({counter.name, figures.counters.*counter.value});
    }
    dataplane::StreamCounters sum = figures.departed;
    for (const dataplane::ConnectionSnapshot& peer : figures.peers) {
        sum.add({peer.send.counters, peer.receive.counters});
    }
    for (const auto& counter : dataplane::kSendCounterNames) {
        out.push_back({counter.name, sum.send.*counter.value});
    }
    for (const auto& counter : dataplane::kReceiveCounterNames) {
        out.push_back({counter.name, sum.receive.*counter.value});
    }
    for (std::size_t i = 1; i < protocol::wire::kDecodeErrors; ++i) {
        const auto error = static_cast<protocol::wire::DecodeError>(i);
        out.push_back(
            {std::string(dataplane::kMalformedPrefix) + protocol::wire::name_of(error), figures.decode_errors[i]});
    }
    for (std::size_t i = 1; i < protocol::wire::kStrays; ++i) {
        const auto stray = static_cast<protocol::wire::Stray>(i);
        out.push_back({std::string(dataplane::kStrayPrefix) + protocol::wire::name_of(stray), figures.strays[i]});
    }
    return out;
}

void add_ingest_counters(const std::vector<topics::IngestFigures>& ingests, std::vector<Counter>& counters) {
    topics::IngestFigures sum;
    topics::IngestFigures::Line of_lines;
    for (const topics::IngestFigures& ingest : ingests) {
        sum.gaps += ingest.gaps;
        sum.missed += ingest.missed;
        sum.wild += ingest.wild;
        sum.dropped += ingest.dropped;
        for (const topics::IngestFigures::Line& line : ingest.lines) {
            of_lines.packets += line.packets;
            of_lines.malformed += line.malformed;
        }
    }
    counters.insert(counters.end(), {{"ingest_packets", of_lines.packets},
                                     {"ingest_gaps", sum.gaps},
                                     {"ingest_missed", sum.missed},
                                     {"ingest_malformed", of_lines.malformed},
                                     {"ingest_wild", sum.wild},
                                     {"ingest_dropped", sum.dropped}});
}

/// Makes `send` and `receive` cover both streams. Conn-ids, seqnos and message numbers stay those of the first stream.
void add_topic_stream(dataplane::ConnectionSnapshot& peer) {
    dataplane::ConnectionSnapshot::Send& send = peer.send;
    const dataplane::ConnectionSnapshot::Send& topics = peer.topic_send;
    if (topics.open && !topics.opening && send.una == send.end) {
        send.open = true;
        send.opening = false;
    }
    peer.topics_are_busier = topics.open && topics.counters.packets > send.counters.packets;
    if (peer.topics_are_busier) {
        send.srtt_ns = topics.srtt_ns != 0 ? topics.srtt_ns : send.srtt_ns;
        send.rto_ns = topics.rto_ns;
        send.cwnd_pkts = topics.cwnd_pkts;
    }
    send.in_flight_pkts += topics.in_flight_pkts;
    send.lost_pkts += topics.lost_pkts;
    send.queued_pkts += topics.queued_pkts;
    for (const auto& counter : dataplane::kSendCounterNames) {
        send.counters.*counter.value += topics.counters.*counter.value;
    }
    peer.receive.open = peer.receive.open || peer.topic_receive.open;
    peer.receive.out_of_order_pkts += peer.topic_receive.out_of_order_pkts;
    peer.receive.unread_pkts += peer.topic_receive.unread_pkts;
    for (const auto& counter : dataplane::kReceiveCounterNames) {
        peer.receive.counters.*counter.value += peer.topic_receive.counters.*counter.value;
    }
}

}  // namespace

std::vector<Counter> Reporter::counters_with(const dataplane::WorkerSnapshot& figures) const {
    std::vector<Counter> counters = counters_of(figures);
    controller.counters().for_each([&](const char* family, const char* name, std::uint64_t value) {
        counters.push_back({std::string(family) + "_" + name, value});
    });
    counters.push_back({"control_requests_refused", control.requests_refused()});
    counters.push_back({"turn_stalls", records.stalls()});
    counters.push_back({"peer_stalls", control.peer_stalls()});
    const TopicCounters of_topics = topics.counters();
    counters.push_back({"topic_tx_packets", of_topics.tx_packets});
    counters.push_back({"topic_tx_bytes", of_topics.tx_bytes});
    counters.push_back({"topic_rx_packets", of_topics.rx_packets});
    counters.push_back({"topic_retransmits", of_topics.retransmits});
    counters.push_back({"topic_malformed", of_topics.malformed});
    counters.push_back({"topic_subscriptions_denied", of_topics.subscriptions_denied});
    counters.push_back({"topic_publishers_denied", of_topics.publishers_denied});
    counters.push_back({"topic_subscribers_denied", of_topics.subscribers_denied});
    counters.push_back({"topic_publications_denied", of_topics.publications_denied});
    for_each_counter(
        [&](const char* name, std::uint64_t value) {
            counters.push_back({name, value});
        },
        of_topics.multicast);
    counters.push_back({"multicast_b_ahead", of_topics.multicast.ahead()});
    add_ingest_counters(report_ingests(topics), counters);
    Discovery::add_counters(discovery, counters);
    HostGroup::add_counters(host, counters);
    const dataplane::DeviceStats stats = transport.stats();
    counters.push_back({"device_rx_packets", stats.rx_packets});
    counters.push_back({"device_tx_packets", stats.tx_packets});
    counters.push_back({"device_rx_missed", stats.rx_missed});
    counters.push_back({"device_rx_errors", stats.rx_errors});
    counters.push_back({"device_tx_errors", stats.tx_errors});
    counters.push_back({"device_rx_no_buffer", stats.rx_no_buffer});
    const dataplane::LinkStatus link = transport.link();
    counters.push_back({"device_link_up", link.up ? 1U : 0U});
    counters.push_back({"device_reopened", link.reopened});
    counters.push_back({"device_switch_overs", link.switch_overs});
    workers.add_counters(counters);
    return counters;
}

std::vector<Counter> Reporter::counters() const {
    dataplane::WorkerSnapshot figures(peers.size());
    workers.copy_figures(figures);
    return counters_with(figures);
}

/// Reads the worker's memory as a monitor of shared memory would. It follows no pointer that the worker changes, so if
/// the application resumes meanwhile, the worst outcome is figures from two different turns.
Report Reporter::peek() const {
    dataplane::WorkerSnapshot seen(peers.size());
    workers.copy_figures(seen);
    Report peeked = report(&seen);
    peeked.worker_answers = false;
    return peeked;
}

Report Reporter::report(const dataplane::WorkerSnapshot* figures) const {
    Report report;
    report.name = config.name;
    report.address = config.address;
    report.incarnation = controller.local().incarnation;
    report.external_views = config.views == Config::Views::external;
    report.host_views = roster.follows_folder();
    report.view_id = controller.view().id;
    report.security = controller.security();
    report.bond = transport.link().bond;
    report.members = members_of(roster, controller, discovery, host, clock.now(), records.wall_offset_ns());
    if (discovery != nullptr) {
        report.etcd = discovery->session().status();
    }
    // After a reload, the roster or the controller may not know the new peers yet.
    const std::size_t known = std::min(roster.size(), controller.peer_count());
    for (std::size_t i = 0; i < known; ++i) {
        if (!roster.is_configured(i)) {
            continue;
        }
        const auto index = static_cast<PeerIndex>(i);
        PeerReport& peer = report.peers.emplace_back();
        peer.number = index;
        peer.name = roster.name(i);
        peer.address = roster.address(i);
        peer.on_host = controller.is_on_host(index);
        peer.in_view = controller.in_view(index);
        peer.from_etcd = discovery != nullptr && discovery->membership().members().contains(peer.name);
        peer.back_pressured = peers.latest(i).back_pressured.load(std::memory_order_relaxed);
        peer.associated = controller.associated(index);
        peer.has_stopped = !peer.associated && peers.latest(i).has_stopped.load(std::memory_order_relaxed);
        peer.incarnation = peer.associated ? controller.handshake(index).agreement().peer.incarnation : 0;
        if (const control::KeyExchange* const exchange = controller.key_exchange(index)) {
            peer.proved = exchange->has_session() && peer.associated;
            peer.public_key = exchange->peer_key() ? protocol::to_hex(exchange->peer_key()->bytes) : "";
            peer.sessions = exchange->sessions_made();
        }
    }
    if (figures != nullptr) {
        for (PeerReport& peer : report.peers) {
            peer.connection = figures->peers[peer.number];
            const Reachability reachability{
                .in_view = peer.in_view,
                .external_views = report.external_views,
                .neighbour_known = controller.reaches(peer.number) || controller.local().is_found_by_name,
                .associated = peer.associated,
                .on_host = peer.on_host,
                .congestion_controlled = congestion_of(config) != Config::Congestion::fixed};
            peer.not_sending = why_not_sending(reachability, peer.connection);
            peer.not_receiving = why_not_receiving(peer.connection);
            add_topic_stream(peer.connection);
        }
        report.counters = counters_with(*figures);
    }
    return report;
}

}  // namespace bowline::engine
