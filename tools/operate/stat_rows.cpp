#include "tools/operate/stat_rows.hpp"

#include <algorithm>

#include <fmt/format.h>

#include "engine/observe/report_json.hpp"
#include "tools/operate/ctl_text.hpp"
#include "tools/table.hpp"

namespace bowline::tools {

namespace {

using Json = nlohmann::ordered_json;

const Json& peers_of(const Json& answer) {
    static const Json none = Json::array();
    const auto peers = answer.find("peers");
    return peers != answer.end() && peers->is_array() ? *peers : none;
}

// Returns 0 if the field is missing, as in another version's reply.
std::uint64_t count(const Json& peer, const char* field) {
    const auto at = peer.find(field);
    return at != peer.end() && at->is_number_integer() ? at->get<std::uint64_t>() : 0;
}

std::string word(const Json& peer, const char* field) {
    const auto at = peer.find(field);
    return at != peer.end() && at->is_string() ? at->get<std::string>() : "";
}

// 1234.5 as `1235`, 12345678 as `12.3M`.
std::string rate_text(double rate) {
    return rate >= 1e7   ? fmt::format("{:.1f}M", rate / 1e6)
           : rate >= 1e5 ? fmt::format("{:.1f}k", rate / 1e3)
                         : fmt::format("{:.0f}", rate);
}

double key_of(const StatRow& row, StatOrder order) {
    switch (order) {
        case StatOrder::name:
            break;
        case StatOrder::sent:
            return row.sent;
        case StatOrder::received:
            return row.packets_in;
        case StatOrder::rtt:
            return static_cast<double>(row.srtt_ns);
        case StatOrder::loss:
            return row.loss;
        case StatOrder::in_flight:
            return static_cast<double>(row.in_flight);
        case StatOrder::refused:
            return row.refused;
        case StatOrder::stalled:
            return row.stalled.empty() ? 0 : 1;
    }
    return 0;
}

}  // namespace

const std::vector<StatOrderName>& stat_orders() {
    static const std::vector<StatOrderName> orders = {{StatOrder::name, "name", 'n'},
                                                      {StatOrder::sent, "sent", 's'},
                                                      {StatOrder::received, "received", 'r'},
                                                      {StatOrder::rtt, "rtt", 't'},
                                                      {StatOrder::loss, "loss", 'l'},
                                                      {StatOrder::in_flight, "in-flight", 'i'},
                                                      {StatOrder::refused, "back-pressure", 'b'},
                                                      {StatOrder::stalled, "stalled", 'w'}};
    return orders;
}

std::optional<StatOrder> stat_order_of(std::string_view text) {
    const auto found = std::ranges::find(stat_orders(), text, &StatOrderName::word);
    return found != stat_orders().end() ? std::optional(found->order) : std::nullopt;
}

std::vector<StatRow> stat_rows(const Json& before, const Json& after, double seconds) {
    std::vector<StatRow> rows;
    for (const Json& peer : peers_of(after)) {
        StatRow& row = rows.emplace_back();
        row.peer = word(peer, "name");
        row.up = peer.value("up", false);
        row.srtt_ns = static_cast<std::int64_t>(count(peer, "srtt_ns"));
        row.in_flight = count(peer, "in_flight");
        row.window = count(peer, "window");
        row.queued = count(peer, "queued");
        row.unread = count(peer, "unread");
        row.stalled = word(peer, "stalled");
        if (const auto event = peer.find("latest_event"); event != peer.end() && event->is_object()) {
            row.latest = engine::event_text(*event);
        }
        const Json& earlier = peers_of(before);
        const auto same = std::ranges::find_if(earlier, [&](const Json& p) { return word(p, "name") == row.peer; });
        if (same == earlier.end() || seconds <= 0) {
            continue;
        }
        const auto grown = [&](const char* field) {
            const std::uint64_t now = count(peer, field);
            return static_cast<double>(now - std::min(now, count(*same, field)));
        };
        row.sent = grown("accepted_message") / seconds;
        row.settled = grown("acknowledged_message") / seconds;
        row.packets_out = grown("packets_sent") / seconds;
        row.packets_in = grown("packets_received") / seconds;
        row.refused = grown("back_pressured") / seconds;
        row.loss = std::min(grown("lost") / std::max(grown("packets_sent"), 1.0), 1.0);
    }
    return rows;
}

void sort_rows(std::vector<StatRow>& rows, StatOrder order) {
    if (order == StatOrder::name) {
        std::ranges::stable_sort(rows, {}, &StatRow::peer);
    } else {
        std::ranges::stable_sort(rows, std::greater(), [&](const StatRow& row) { return key_of(row, order); });
    }
}

std::string stat_text(const std::vector<StatRow>& rows) {
    Table table({"PEER", "UP", "SENT/S", "ACKED/S", "PKT-OUT/S", "PKT-IN/S", "RTT", "LOSS%", "IN-FLIGHT", "WINDOW",
                 "QUEUED", "UNREAD", "REFUSED/S", "STALLED", "LATEST EVENT"});
    for (const StatRow& row : rows) {
        table.add({row.peer, row.up ? "yes" : "no", rate_text(row.sent), rate_text(row.settled),
                   rate_text(row.packets_out), rate_text(row.packets_in), time_text(row.srtt_ns),
                   fmt::format("{:.2f}", row.loss * 100), std::to_string(row.in_flight), std::to_string(row.window),
                   std::to_string(row.queued), std::to_string(row.unread), rate_text(row.refused), row.stalled,
                   row.latest});
    }
    return table.text();
}

Json stat_json(const std::vector<StatRow>& rows) {
    Json peers = Json::array();
    for (const StatRow& row : rows) {
        peers.push_back({{"name", row.peer},
                         {"up", row.up},
                         {"sent_per_s", row.sent},
                         {"acked_per_s", row.settled},
                         {"packets_out_per_s", row.packets_out},
                         {"packets_in_per_s", row.packets_in},
                         {"srtt_ns", row.srtt_ns},
                         {"loss", row.loss},
                         {"in_flight", row.in_flight},
                         {"window", row.window},
                         {"queued", row.queued},
                         {"unread", row.unread},
                         {"refused_per_s", row.refused},
                         {"stalled", row.stalled.empty() ? Json(nullptr) : Json(row.stalled)},
                         {"latest_event", row.latest.empty() ? Json(nullptr) : Json(row.latest)}});
    }
    return peers;
}

}  // namespace bowline::tools
