#include "engine/observe/report_json.hpp"

#include <algorithm>
#include <ctime>
#include <iterator>

#include <fmt/chrono.h>
#include <fmt/format.h>

#include "dataplane/event_names.hpp"
#include "engine/observe/json_line.hpp"
#include "os/local_time.hpp"
#include "protocol/printable.hpp"

namespace bowline::engine {

namespace {

using Json = nlohmann::ordered_json;
using dataplane::ConnectionSnapshot;

Json incarnation_of(std::uint64_t incarnation) {
    return incarnation == 0 ? Json(nullptr) : Json(fmt::format("{:016x}", incarnation));
}

const char* state_of(const ConnectionSnapshot::Send& send) {
    return !send.open ? "closed" : send.opening ? "opening" : "open";
}

// A tombstone is closed but remembered: the next connection resumes where this one ended.
const char* state_of(const ConnectionSnapshot::Receive& receive) {
    return receive.open ? "open" : receive.known ? "tombstone" : "none";
}

Json text_or_null(const std::string& text) { return text.empty() ? Json(nullptr) : Json(text); }

template <typename Item>
Json array_of(const std::vector<Item>& items, Json (*write)(const Item&)) {
    Json array = Json::array();
    std::transform(items.begin(), items.end(), std::back_inserter(array), write);
    return array;
}

Json stall_of(Stall stall) { return stall == Stall::none ? Json(nullptr) : Json(name_of(stall)); }

void add_field(Json& event, const dataplane::LogField& field, std::uint64_t value) {
    switch (field.value) {
        case dataplane::LogValue::none:
            break;
        case dataplane::LogValue::number:
        case dataplane::LogValue::duration:
            event[field.name] = value;
            break;
        case dataplane::LogValue::incarnation:
            event[field.name] = incarnation_of(value);
            break;
        case dataplane::LogValue::down_reason:
            event[field.name] = dataplane::name_of(static_cast<dataplane::DownReason>(value));
            break;
    }
}

Json event_of(const LoggedEvent& logged) {
    const dataplane::LogName& name = dataplane::name_of(logged.record.kind);
    Json event = {{"time_ns", logged.wall_ns},
                  {"worker", logged.worker},
                  {"peer", text_or_null(logged.peer)},
                  {"event", name.name}};
    if (!logged.membership.empty()) {
        event["event"] = "membership";
        event["message"] = logged.membership;
    }
    add_field(event, name.first, logged.record.first);
    add_field(event, name.second, logged.record.second);
    event["times"] = logged.record.times;
    event["time"] = json_time(logged.wall_ns);
    return event;
}

// Packets allowed in flight by the peer's ring and by congestion control.
std::uint64_t window_of(const ConnectionSnapshot::Send& send) {
    return std::min<std::uint64_t>(send.limit - std::min(send.una, send.limit), send.cwnd_pkts);
}

Json answer_of(const Report& report) { return {{"ok", true}, {"node", report.name}}; }

Json send_of(const ConnectionSnapshot::Send& send, Stall stall) {
    return {{"state", state_of(send)},
            {"stalled", stall_of(stall)},
            {"conn_id", send.conn_id},
            {"snd_una", send.una},
            {"snd_nxt", send.nxt},
            {"snd_end", send.end},
            {"snd_limit", send.limit},
            {"in_flight", send.in_flight_pkts},
            {"lost", send.lost_pkts},
            {"queued", send.queued_pkts},
            {"acknowledged_message", send.acknowledged_message},
            {"handled_message", send.handled_message},
            {"next_message", send.next_message},
            {"srtt_ns", send.srtt_ns},
            {"rto_ns", send.rto_ns},
            {"cwnd", send.cwnd_pkts},
            {"packets", send.counters.packets},
            {"retransmits", send.counters.retransmits},
            {"timeouts", send.counters.timeouts},
            {"acks", send.counters.acks},
            {"stale_acks", send.counters.stale_acks}};
}

Json receive_of(const ConnectionSnapshot::Receive& receive, Stall stall) {
    return {{"state", state_of(receive)},
            {"stalled", stall_of(stall)},
            {"conn_id", receive.conn_id},
            {"rcv_nxt", receive.rcv_nxt},
            {"out_of_order", receive.out_of_order_pkts},
            {"free", receive.free_pkts},
            {"unread", receive.unread_pkts},
            {"packets", receive.counters.packets},
            {"duplicates", receive.counters.duplicates},
            {"stale", receive.counters.stale},
            {"no_window", receive.counters.no_window}};
}

std::string epoch_text(std::uint64_t epoch) { return fmt::format("{:016x}", epoch); }

Json published_of(const TopicsReport::Published& topic) {
    Json subscribers = Json::array();
    for (const TopicsReport::Subscriber& subscriber : topic.subscribers) {
        subscribers.push_back({{"peer", subscriber.peer},
                               {"up", subscriber.up},
                               {"handled", subscriber.handled},
                               {"lag", subscriber.lag},
                               {"holds", subscriber.holds},
                               {"blocks", subscriber.blocks},
                               {"shares_log", subscriber.shares_log},
                               {"replays", subscriber.replays},
                               {"way", subscriber.way},
                               {"repairs", subscriber.repairs},
                               {"missed", subscriber.missed}});
    }
    return {{"name", topic.name},
            {"epoch", epoch_text(topic.epoch)},
            {"oldest", topic.oldest},
            {"sent", topic.sent},
            {"history_bytes", topic.history_bytes},
            {"keys", topic.keys},
            {"back_pressured", topic.back_pressured},
            {"subscribers", std::move(subscribers)},
            {"group", text_or_null(topic.group)}};
}

Json multicast_of(const TopicsReport::Multicast& multicast) {
    Json lines = Json::array();
    for (const TopicsReport::MulticastLine& line : multicast.lines) {
        lines.push_back({{"name", line.name},
                         {"groups", line.groups},
                         {"packets", line.packets},
                         {"first", line.first},
                         {"lost", line.lost},
                         {"ahead", line.ahead}});
    }
    return {{"used", multicast.used},
            {"lines", std::move(lines)},
            {"repairs_sent", multicast.repairs_sent},
            {"repairs_received", multicast.repairs_received},
            {"repairs_put_off", multicast.repairs_put_off}};
}

Json journal_of(const TopicsReport::Journal& journal) {
    return {{"name", journal.name},
            {"state", journal.state},
            {"error", text_or_null(journal.error)},
            {"bytes", journal.bytes},
            {"segments", journal.segments},
            {"oldest", journal.oldest},
            {"written", journal.written},
            {"synced", journal.synced},
            {"unsynced", journal.unsynced},
            {"sync_lag_ns", journal.sync_lag_ns},
            {"last_sync_ns", journal.last_sync_ns},
            {"syncing_ns", journal.syncing_ns},
            {"writes", journal.writes},
            {"written_bytes", journal.written_bytes},
            {"syncs", journal.syncs},
            {"skipped", journal.skipped},
            {"replayed_bytes", journal.replayed_bytes},
            {"read_errors", journal.read_errors}};
}

}  // namespace

Json bond_answer(const Report& report) {
    Json answer = answer_of(report);
    for (const dataplane::BondMember& member : report.bond) {
        answer["bond"].push_back({{"device", member.device},
                                  {"up", member.up},
                                  {"active", member.active},
                                  {"path", member.path},
                                  {"preferred", member.preferred}});
    }
    return answer;
}

Json peers_answer(const Report& report) {
    Json answer = bond_answer(report);
    answer["view"] = report.view_id;
    Json peers = Json::array();
    for (const PeerReport& peer : report.peers) {
        const ConnectionSnapshot& connection = peer.connection;
        peers.push_back({{"name", peer.name},
                         {"address", peer.address},
                         {"in_view", peer.in_view},
                         {"on_host", peer.on_host},
                         {"on_log", connection.send.on_log},
                         {"up", connection.up},
                         {"associated", peer.associated},
                         {"incarnation", incarnation_of(peer.incarnation)},
                         {"srtt_ns", connection.send.srtt_ns},
                         {"in_flight", connection.send.in_flight_pkts},
                         {"queued", connection.send.queued_pkts},
                         {"accepted_message", connection.send.next_message - 1},
                         {"acknowledged_message", connection.send.acknowledged_message},
                         {"handled_message", connection.send.handled_message},
                         {"unread", connection.receive.unread_pkts},
                         {"packets_sent", connection.send.counters.packets},
                         {"packets_received", connection.receive.counters.packets},
                         {"lost", connection.send.counters.lost},
                         {"retransmits", connection.send.counters.retransmits},
                         {"window", window_of(connection.topics_are_busier ? connection.topic_send : connection.send)},
                         {"back_pressured", peer.back_pressured},
                         {"stalled", stall_of(peer.not_sending != Stall::none ? peer.not_sending : peer.not_receiving)},
                         {"latest_event", peer.latest_event ? event_of(*peer.latest_event) : Json(nullptr)},
                         {"security", word_of(report.security)},
                         {"proved", peer.proved},
                         {"public_key", text_or_null(peer.public_key)},
                         {"sessions", peer.sessions},
                         {"delivered_message", connection.receive.handled_message},
                         {"timeouts", connection.send.counters.timeouts},
                         {"spurious_retransmits", connection.send.counters.spurious},
                         {"stopped", peer.has_stopped}});
    }
    answer["peers"] = std::move(peers);
    answer["answering"] = report.worker_answers;
    return answer;
}

Json connections_answer(const Report& report) {
    Json answer = answer_of(report);
    Json connections = Json::array();
    for (const PeerReport& peer : report.peers) {
        connections.push_back({{"peer", peer.name},
                               {"associated", peer.associated},
                               {"send", send_of(peer.connection.send, peer.not_sending)},
                               {"receive", receive_of(peer.connection.receive, peer.not_receiving)}});
    }
    answer["connections"] = std::move(connections);
    return answer;
}

Json view_answer(const Report& report) {
    Json members = Json::array();
    Json others = Json::array();
    for (const PeerReport& peer : report.peers) {
        (peer.in_view ? members : others)
            .push_back({{"name", peer.name},
                        {"address", peer.address},
                        {"associated", peer.associated},
                        {"incarnation", incarnation_of(peer.incarnation)},
                        {"source", peer.from_etcd      ? "etcd"
                                   : report.host_views ? "host"
                                                       : "config"}});
    }
    Json answer = answer_of(report);
    answer["view"] = {
        {"id", report.view_id},
        {"views", report.external_views ? "external"
                  : report.etcd         ? "etcd"
                  : report.host_views   ? "host"
                                        : "static"},
        {"self",
         {{"name", report.name}, {"address", report.address}, {"incarnation", incarnation_of(report.incarnation)}}},
        {"members", std::move(members)},
        {"others", std::move(others)}};
    return answer;
}

Json members_answer(const Report& report) {
    Json answer = answer_of(report);
    answer["etcd"] = nullptr;
    if (const std::optional<etcd::Status>& etcd = report.etcd) {
        answer["etcd"] = {{"cluster", etcd->cluster},
                          {"endpoint", etcd->endpoint},
                          {"connected", etcd->connected},
                          {"revision", etcd->revision},
                          {"trouble", text_or_null(etcd->trouble)},
                          {"conflict", text_or_null(etcd->conflict)}};
    }
    Json members = Json::array();
    for (const MemberStatus& member : report.members) {
        members.push_back({{"name", member.name},
                           {"address", text_or_null(member.address)},
                           {"source", member.source},
                           {"listed", member.listed},
                           {"answers", member.answers},
                           {"since", json_time(member.since_ns)},
                           {"since_ns", member.since_ns},
                           {"incarnation", incarnation_of(member.incarnation)},
                           {"refusal", text_or_null(member.refusal)}});
    }
    answer["members"] = std::move(members);
    return answer;
}

Json replicas_answer(const TopicsReport& report) {
    Json replicas = Json::array();
    for (const topics::replicas::ReplicaFigures& it : report.replication.replicas) {
        Json members = Json::array();
        for (const topics::replicas::ReplicaFigures::Member& member : it.members) {
            members.push_back({{"name", member.name},
                               {"up", member.is_up},
                               {"in_sync", member.is_in_sync},
                               {"last", member.last},
                               {"lag", member.lag},
                               {"best", member.is_best},
                               {"slow", member.is_slow}});
        }
        Json observers = Json::array();
        for (const topics::replicas::ReplicaFigures::Member& observer : it.observers) {
            observers.push_back(
                {{"name", observer.name}, {"up", observer.is_up}, {"last", observer.last}, {"lag", observer.lag}});
        }
        replicas.push_back({{"name", it.topic},
                            {"leader", text_or_null(it.leader)},
                            {"epoch", epoch_text(it.epoch)},
                            {"last", it.last},
                            {"committed", it.committed},
                            {"in_sync_min", it.in_sync_min},
                            {"submitters", it.submitters},
                            {"group", text_or_null(it.group)},
                            {"snapshot", it.snapshot},
                            {"leader_changes", it.leader_changes},
                            {"error", text_or_null(it.trouble)},
                            {"unfit", text_or_null(std::string(it.unfit_because))},
                            {"replicas", std::move(members)},
                            {"observers", std::move(observers)}});
    }
    Json submitting = Json::array();
    for (const topics::replicas::SubmitterFigures& it : report.replication.submitters) {
        dataplane::Histogram<0> times;
        it.commit_times.add_to(times);
        submitting.push_back({{"name", it.topic},
                              {"leader", text_or_null(it.leader)},
                              {"submitted", it.submitted},
                              {"committed", it.committed},
                              {"dropped", it.dropped},
                              {"results_missing", it.results_missing},
                              {"results_differ", it.results_differ},
                              {"timed", times.count()},
                              {"timed_ns", times.sum()}});
    }
    return {{"ok", true},
            {"node", report.node},
            {"topics", std::move(replicas)},
            {"submitting", std::move(submitting)},
            {"risks", report.replication.risks}};
}

Json topics_answer(const TopicsReport& report) {
    Json subscriptions = Json::array();
    for (const std::string& pattern : report.patterns) {
        subscriptions.push_back({{"pattern", pattern}});
    }
    Json feeds = Json::array();
    for (const TopicsReport::Feed& feed : report.feeds) {
        feeds.push_back({{"name", feed.name},
                         {"publisher", feed.publisher},
                         {"state", feed.state},
                         {"epoch", epoch_text(feed.epoch)},
                         {"handled", feed.handled},
                         {"missed", feed.missed},
                         {"shares_log", feed.shares_log},
                         {"way", feed.way},
                         {"group", text_or_null(feed.group)},
                         {"filtered", feed.filtered},
                         {"conflated", feed.conflated},
                         {"has_leader", feed.has_leader ? Json(*feed.has_leader) : Json(nullptr)}});
    }
    return {{"ok", true},
            {"node", report.node},
            {"published", array_of(report.published, published_of)},
            {"subscriptions", std::move(subscriptions)},
            {"feeds", std::move(feeds)},
            {"journals", array_of(report.journals, journal_of)},
            {"multicast", report.multicast ? multicast_of(*report.multicast) : Json(nullptr)},
            {"cancelled", report.cancelled}};
}

Json limits_answer(const TopicsReport& report) {
    Json tables = Json::array();
    for (const TableUse& use : report.tables) {
        tables.push_back({{"table", use.table},
                          {"topic", text_or_null(use.topic)},
                          {"used", use.used},
                          {"limit", use.limit},
                          {"filling", use.is_filling()},
                          {"advice", use.advice}});
    }
    return {{"ok", true}, {"node", report.node}, {"tables", std::move(tables)}};
}

Json events_answer(const EventPage& page) {
    return {{"ok", true}, {"events", array_of(page.events, event_of)}, {"next", page.next}, {"missed", page.missed}};
}

Json timings_answer(std::span<const Timing> timings, std::uint64_t stalls) {
    Json list = Json::array();
    for (const Timing& timing : timings) {
        const auto& durations = timing.durations;
        list.push_back({{"what", timing.what},
                        {"peer", text_or_null(timing.peer)},
                        {"count", durations.count()},
                        {"min_ns", durations.min()},
                        {"p50_ns", durations.percentile(50)},
                        {"p90_ns", durations.percentile(90)},
                        {"p99_ns", durations.percentile(99)},
                        {"p99.9_ns", durations.percentile(99.9)},
                        {"max_ns", durations.max()}});
    }
    return {{"ok", true}, {"timings", std::move(list)}, {"turn_stalls", stalls}};
}

Json counters_answer(std::span<const Counter> counters) {
    Json values = Json::object();
    for (const Counter& counter : counters) {
        values[counter.name] = counter.value;
    }
    return {{"ok", true}, {"counters", std::move(values)}};
}

std::string duration_text(std::int64_t ns) {
    return ns < 1000            ? fmt::format("{}ns", ns)
           : ns < 1'000'000     ? fmt::format("{:.1f}us", static_cast<double>(ns) / 1e3)
           : ns < 1'000'000'000 ? fmt::format("{:.1f}ms", static_cast<double>(ns) / 1e6)
                                : fmt::format("{:.1f}s", static_cast<double>(ns) / 1e9);
}

std::string event_text(const Json& event) {
    const std::int64_t ns = event.value("time_ns", std::int64_t{0});
    std::string text = fmt::format("{:%H:%M:%S}.{:06}", os::local_time(static_cast<std::time_t>(ns / 1'000'000'000)),
                                   ns % 1'000'000'000 / 1000);
    for (const auto& [name, value] : event.items()) {
        const std::string shown = value.is_string() ? value.get<std::string>() : value.is_null() ? "-" : value.dump();
        if (name == "peer" || name == "event" || name == "message") {
            text += ' ' + shown;
        } else if (name.ends_with("_ns") && name != "time_ns" && value.is_number()) {
            text += fmt::format(" {}={}", name.substr(0, name.size() - 3), duration_text(value.get<std::int64_t>()));
        } else if (name != "time_ns" && name != "time" && name != "worker" && !(name == "times" && value == 1)) {
            text += fmt::format(" {}={}", name, shown);
        }
    }
    return protocol::printable(text);
}

}  // namespace bowline::engine
