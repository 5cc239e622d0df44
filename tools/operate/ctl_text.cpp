#include "tools/operate/ctl_text.hpp"

#include <cstdint>

#include <fmt/format.h>

#include "dataplane/no_room.hpp"
#include "engine/observe/report_json.hpp"
#include "protocol/printable.hpp"
#include "tools/operate/answer_fields.hpp"
#include "tools/operate/ingest_tables.hpp"
#include "tools/operate/topic_tables.hpp"
#include "tools/output/table.hpp"

namespace bowline::tools {

namespace {

using Json = nlohmann::ordered_json;

std::string time_cell(const Json& object, const char* field) {
    const auto at = object.find(field);
    return at != object.end() && at->is_number_integer() ? time_text(at->get<std::int64_t>()) : "-";
}

const Json& part(const Json& object, const char* field) {
    static const Json none = Json::object();
    const auto at = object.find(field);
    return at != object.end() && at->is_object() ? *at : none;
}

/// A second table, only with security on.
std::string proofs_text(const Json& peers) {
    if (peers.empty() || cell(peers.front(), "security") == "none" || !peers.front().contains("security")) {
        return {};
    }
    Table table({"PEER", "PROVED", "SECURITY", "SESSIONS", "PUBLIC-KEY"});
    for (const Json& peer : peers) {
        table.add({cell(peer, "name"), cell(peer, "proved"), cell(peer, "security"), cell(peer, "sessions"),
                   cell(peer, "public_key")});
    }
    return "\n" + table.text();
}

std::string peers_text(const Json& answer) {
    Table table({"PEER", "ADDRESS", "UP", "IN-VIEW", "ASSOCIATED", "INCARNATION", "SRTT", "IN-FLIGHT", "QUEUED",
                 "ACCEPTED", "ACKED", "HANDLED", "UNREAD", "STALLED"});
    for (const Json& peer : list(answer, "peers")) {
        table.add({cell(peer, "name"), cell(peer, "address"), cell(peer, "up"), cell(peer, "in_view"),
                   cell(peer, "associated"), cell(peer, "incarnation"), time_cell(peer, "srtt_ns"),
                   cell(peer, "in_flight"), cell(peer, "queued"), cell(peer, "accepted_message"),
                   cell(peer, "acknowledged_message"), cell(peer, "handled_message"), cell(peer, "unread"),
                   cell(peer, "stalled")});
    }
    return table.text() + proofs_text(list(answer, "peers")) +
           (answer.contains("bond") ? "\n" + bond_text(list(answer, "bond")) : "");
}

std::string connections_text(const Json& answer) {
    Table send({"TO", "STATE", "CONN-ID", "SND-UNA", "SND-NXT", "SND-END", "LIMIT", "IN-FLIGHT", "LOST", "QUEUED",
                "ACKED", "NEXT", "SRTT", "RTO", "CWND", "RESENT", "STALLED"});
    Table receive({"FROM", "STATE", "CONN-ID", "RCV-NXT", "OUT-OF-ORDER", "FREE", "UNREAD", "DUPLICATES", "NO-WINDOW",
                   "STALLED"});
    for (const Json& connection : list(answer, "connections")) {
        const std::string peer = cell(connection, "peer");
        const Json& out = part(connection, "send");
        send.add({peer, cell(out, "state"), cell(out, "conn_id"), cell(out, "snd_una"), cell(out, "snd_nxt"),
                  cell(out, "snd_end"), cell(out, "snd_limit"), cell(out, "in_flight"), cell(out, "lost"),
                  cell(out, "queued"), cell(out, "acknowledged_message"), cell(out, "next_message"),
                  time_cell(out, "srtt_ns"), time_cell(out, "rto_ns"), cell(out, "cwnd"), cell(out, "retransmits"),
                  cell(out, "stalled")});
        const Json& in = part(connection, "receive");
        receive.add({peer, cell(in, "state"), cell(in, "conn_id"), cell(in, "rcv_nxt"), cell(in, "out_of_order"),
                     cell(in, "free"), cell(in, "unread"), cell(in, "duplicates"), cell(in, "no_window"),
                     cell(in, "stalled")});
    }
    return send.text() + '\n' + receive.text();
}

std::string view_text(const Json& answer) {
    const Json& view = part(answer, "view");
    const Json& self = part(view, "self");
    // Without etcd there is only one source.
    const auto row = [has_sources = cell(view, "views") == "etcd"](std::vector<std::string> cells) {
        cells.resize(cells.size() - (has_sources ? 0 : 1));
        return cells;
    };
    Table table(row({"NODE", "ADDRESS", "IN-VIEW", "ASSOCIATED", "INCARNATION", "SOURCE"}));
    table.add(row({cell(self, "name"), cell(self, "address"), "self", "-", cell(self, "incarnation"), "-"}));
    for (const char* const part_name : {"members", "others"}) {
        for (const Json& node : list(view, part_name)) {
            table.add(
                row({cell(node, "name"), cell(node, "address"), part_name == std::string_view("members") ? "yes" : "no",
                     cell(node, "associated"), cell(node, "incarnation"), cell(node, "source")}));
        }
    }
    return fmt::format("view {} ({})\n{}", cell(view, "id"), cell(view, "views"), table.text());
}

std::string members_text(const Json& answer) {
    std::string head;
    if (const Json& etcd = part(answer, "etcd"); !etcd.empty()) {
        head =
            fmt::format("cluster {}, revision {}: {} {}\n", cell(etcd, "cluster"), cell(etcd, "revision"),
                        cell(etcd, "connected") == "yes" ? "connected to" : "not connected to", cell(etcd, "endpoint"));
        for (const char* const problem : {"trouble", "conflict"}) {
            head += cell(etcd, problem) == "-" ? "" : fmt::format("{}: {}\n", problem, cell(etcd, problem));
        }
    }
    Table table({"NODE", "ADDRESS", "SOURCE", "LISTED", "ANSWERS", "SINCE", "INCARNATION"});
    std::string refusals;
    for (const Json& member : list(answer, "members")) {
        table.add({cell(member, "name"), cell(member, "address"), cell(member, "source"), cell(member, "listed"),
                   cell(member, "answers"), cell(member, "since"), cell(member, "incarnation")});
        if (const std::string why = cell(member, "refusal"); why != "-") {
            refusals += fmt::format("'{}' {}: {}\n", cell(member, "name"),
                                    dataplane::is_no_room_text(why) ? "refuses" : "is refused", why);
        }
    }
    return head + table.text() + refusals;
}

std::string limits_text(const Json& answer) {
    Table table({"TABLE", "TOPIC", "USED", "LIMIT", "ADVICE"});
    for (const Json& it : list(answer, "tables")) {
        table.add({cell(it, "table"), cell(it, "topic"), cell(it, "used"), cell(it, "limit"),
                   cell(it, "filling") == "yes" ? cell(it, "advice") : ""});
    }
    return table.text();
}

std::string events_text(const Json& answer) {
    std::string text;
    for (const Json& event : list(answer, "events")) {
        text += engine::event_text(event) + '\n';
    }
    return text;
}

std::string timings_text(const Json& answer) {
    Table table({"WHAT", "PEER", "COUNT", "MIN", "P50", "P90", "P99", "P99.9", "MAX"});
    for (const Json& timing : list(answer, "timings")) {
        table.add({cell(timing, "what"), cell(timing, "peer"), cell(timing, "count"), time_cell(timing, "min_ns"),
                   time_cell(timing, "p50_ns"), time_cell(timing, "p90_ns"), time_cell(timing, "p99_ns"),
                   time_cell(timing, "p99.9_ns"), time_cell(timing, "max_ns")});
    }
    return table.text() + fmt::format("turns above stall_after: {}\n", cell(answer, "turn_stalls"));
}

std::string counters_text(const Json& answer) {
    Table table({"COUNTER", "VALUE"});
    for (const auto& [name, value] : part(answer, "counters").items()) {
        if (value != 0 || name == "device_link_up") {
            table.add({name, value.dump()});
        }
    }
    return table.text();
}

std::string reload_text(const Json& answer) {
    std::string text;
    const auto add = [&](const char* field, const char* advice) {
        for (const Json& what : list(answer, field)) {
            text += fmt::format("{}: {}{}\n", field,
                                protocol::printable(what.is_string() ? what.get<std::string>() : what.dump()), advice);
        }
    };
    add("changed", "");
    add("refused", ": cannot change while running; restart to apply");
    add("overruled", ": the program or its command line sets this");
    return text.empty() ? "nothing has changed\n" : text;
}

}  // namespace

std::string bond_text(const Json& members) {
    Table table({"BOND-MEMBER", "UP", "ACTIVE", "PATH", "PREFERRED"});
    for (const Json& member : members) {
        table.add({cell(member, "device"), cell(member, "up"), cell(member, "active"), cell(member, "path"),
                   cell(member, "preferred")});
    }
    return table.text();
}

std::string time_text(std::int64_t ns) { return ns == 0 ? "-" : engine::duration_text(ns); }

std::string rate_text(double rate) {
    return rate >= 1e7   ? fmt::format("{:.1f}M", rate / 1e6)
           : rate >= 1e5 ? fmt::format("{:.1f}k", rate / 1e3)
                         : fmt::format("{:.0f}", rate);
}

std::string answer_text(std::string_view command, const Json& answer) {
    if (command == "peers") {
        return peers_text(answer);
    }
    if (command == "switch-over") {
        return bond_text(list(answer, "bond"));
    }
    if (command == "connections") {
        return connections_text(answer);
    }
    if (command == "view" || command == "install-view" || command == "exclude") {
        return view_text(answer);
    }
    if (command == "members") {
        return members_text(answer);
    }
    if (command == "topics") {
        return topics_text(answer);
    }
    if (command == "limits") {
        return limits_text(answer);
    }
    if (command == "ingests") {
        return ingests_text(answer);
    }
    if (answer.contains("submitting")) {
        return replicas_text(answer);
    }
    if (command == "counters") {
        return counters_text(answer);
    }
    if (command == "timings") {
        return timings_text(answer);
    }
    if (command == "events") {
        return events_text(answer);
    }
    if (command == "reload") {
        return reload_text(answer);
    }
    return "done\n";
}

}  // namespace bowline::tools
