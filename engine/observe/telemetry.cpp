#include "engine/observe/telemetry.hpp"

#include <algorithm>
#include <string>
#include <utility>

#include <nlohmann/json.hpp>

#include "engine/observe/report_json.hpp"

namespace bowline::engine {

namespace {

using dataplane::TelemetryAnswer;
using dataplane::TelemetryFields;
using dataplane::TelemetryValue;
using Json = nlohmann::ordered_json;

// Only the latest events: DPDK truncates replies at 16 KiB.
constexpr std::size_t kEventsMax = 60;

TelemetryValue value_of(const Json& value);

TelemetryFields fields_of(const Json& object) {
    TelemetryFields fields;
    for (const auto& [name, value] : object.items()) {
        fields.push_back({.name = name, .value = value_of(value)});
    }
    return fields;
}

TelemetryValue value_of(const Json& value) {
    if (value.is_object()) {
        return fields_of(value);
    }
    if (value.is_boolean()) {
        return std::uint64_t{value.get<bool>() ? 1U : 0U};
    }
    if (value.is_number_integer()) {
        return value.get<std::uint64_t>();
    }
    return value.is_string() ? value.get<std::string>() : std::string();
}

TelemetryFields failure(std::string text) { return {{.name = "error", .value = std::move(text)}}; }

std::vector<std::string> names_of(const std::vector<PeerReport>& peers) {
    std::vector<std::string> names;
    for (const PeerReport& peer : peers) {
        names.push_back(peer.name);
    }
    return names;
}

// `write` converts the report to the reply.
template <typename Write>
TelemetryAnswer answer_with(Result<Report> report, Write&& write) {
    return report ? TelemetryAnswer(write(*report)) : failure(report.error().message);
}

// Converts the report with `write` and returns this peer's entry in the list `part`.
TelemetryAnswer about_peer(Admin& admin, std::string_view name, Json (*write)(const Report&), const char* part) {
    return answer_with(admin.peers(), [&](Report& report) -> TelemetryFields {
        std::erase_if(report.peers, [&](const PeerReport& peer) { return peer.name != name; });
        if (report.peers.empty()) {
            return failure("name a peer after a comma; /bowline/peers lists them");
        }
        return fields_of(write(report)[part][0]);
    });
}

TelemetryAnswer view(Admin& admin) {
    return answer_with(admin.view(), [](const Report& report) {
        TelemetryFields fields = {{.name = "id", .value = report.view_id},
                                  {.name = "views", .value = report.external_views ? "external" : "static"},
                                  {.name = "self", .value = report.name}};
        std::string members;
        for (const PeerReport& peer : report.peers) {
            members += peer.in_view ? (members.empty() ? "" : " ") + peer.name : "";
        }
        if (members.size() > dataplane::kTelemetryTextMax) {
            members.resize(members.rfind(' ', dataplane::kTelemetryTextMax));
            fields.push_back({.name = "more", .value = "/bowline/members"});
        }
        fields.push_back({.name = "members", .value = std::move(members)});
        return fields;
    });
}

TelemetryAnswer members(Admin& admin) {
    return answer_with(admin.view(), [](Report& report) {
        std::erase_if(report.peers, [](const PeerReport& peer) { return !peer.in_view; });
        return names_of(report.peers);
    });
}

TelemetryAnswer counters(Admin& admin) {
    const Result<std::vector<Counter>> counters = admin.counters(false);
    return counters ? fields_of(counters_answer(*counters)["counters"]) : failure(counters.error().message);
}

TelemetryAnswer timings(Admin& admin) {
    const Json answer = timings_answer(admin.records().timings(), admin.records().stalls());
    TelemetryFields fields = {{.name = "turn_stalls", .value = value_of(answer["turn_stalls"])}};
    for (const Json& timing : answer["timings"]) {
        const std::string peer = timing["peer"].is_string() ? "_" + timing["peer"].get<std::string>() : "";
        fields.push_back({.name = timing["what"].get<std::string>() + peer, .value = value_of(timing)});
    }
    return fields;
}

TelemetryAnswer events(Admin& admin) {
    const Json answer = events_answer(admin.records().events({}));
    const Json& events = answer["events"];
    std::vector<std::string> lines;
    if (events.size() > kEventsMax) {
        lines.push_back("earlier: " + std::to_string(events.size() - kEventsMax) + " more in `bowline ctl events`");
    }
    for (std::size_t i = events.size() - std::min(events.size(), kEventsMax); i < events.size(); ++i) {
        lines.push_back(event_text(events[i]));
    }
    return lines;
}

}  // namespace

std::vector<dataplane::TelemetryCommand> telemetry_commands(Admin& admin) {
    constexpr bool paged = true;
    return {
        {"/bowline/peers", "Returns the names of the configured peers. Parameters: how many to skip (optional)",
         [&admin](std::string_view) {
             return answer_with(admin.view(), [](const Report& r) { return names_of(r.peers); });
         },
         paged},
        {"/bowline/peer", "Returns whether a peer is up, what is in flight and why it stalls. Parameters: its name",
         [&admin](std::string_view name) { return about_peer(admin, name, peers_answer, "peers"); }},
        {"/bowline/connections", "Returns both directions of the connection with a peer. Parameters: its name",
         [&admin](std::string_view name) { return about_peer(admin, name, connections_answer, "connections"); }},
        {"/bowline/view", "Returns the current view. No parameters.",
         [&admin](std::string_view) { return view(admin); }},
        {"/bowline/members", "Returns the names of the peers in the view. Parameters: how many to skip (optional)",
         [&admin](std::string_view) { return members(admin); }, paged},
        {"/bowline/counters", "Returns the named counters. Parameters: how many to skip (optional)",
         [&admin](std::string_view) { return counters(admin); }, paged},
        {"/bowline/timings", "Returns timing statistics, in nanoseconds. Parameters: how many to skip (optional)",
         [&admin](std::string_view) { return timings(admin); }, paged},
        {"/bowline/events", "Returns the latest decisions of the protocol. No parameters.",
         [&admin](std::string_view) { return events(admin); }},
    };
}

}  // namespace bowline::engine
