#include "tools/operate/stat_rows.hpp"

#include <algorithm>
#include <array>
#include <span>
#include <utility>

#include <fmt/format.h>

#include "engine/observe/report_json.hpp"
#include "engine/observe/stall.hpp"
#include "tools/operate/answer_fields.hpp"
#include "tools/operate/ctl_text.hpp"
#include "tools/output/table.hpp"

namespace bowline::tools {

namespace {

using Json = nlohmann::ordered_json;

std::string word(const Json& peer, const char* field) {
    const auto at = peer.find(field);
    return at != peer.end() && at->is_string() ? at->get<std::string>() : "";
}

double key_of(const StatRow& row, StatOrder order) {
    switch (order) {
        case StatOrder::name:
            break;
        case StatOrder::sent:
            return row.sent;
        case StatOrder::received:
            return row.received;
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

struct Column {
    const char* title;
    int rank;  ///< on a narrow screen the highest goes first; 0: never
    std::string (*cell)(const StatRow& row);
};

constexpr std::array kColumns = {
    Column{"PEER", 0, [](const StatRow& row) { return row.peer; }},
    Column{"UP", 0, [](const StatRow& row) { return std::string(row.up ? "yes" : "no"); }},
    Column{"SENT/S", 1, [](const StatRow& row) { return rate_text(row.sent); }},
    Column{"ACKED/S", 9, [](const StatRow& row) { return rate_text(row.settled); }},
    Column{"RECV/S", 2, [](const StatRow& row) { return rate_text(row.received); }},
    Column{"PKT-OUT/S", 11, [](const StatRow& row) { return rate_text(row.packets_out); }},
    Column{"PKT-IN/S", 12, [](const StatRow& row) { return rate_text(row.packets_in); }},
    Column{"RTT", 3, [](const StatRow& row) { return time_text(row.srtt_ns); }},
    Column{"LOSS%", 4, [](const StatRow& row) { return fmt::format("{:.2f}", row.loss * 100); }},
    Column{"IN-FLIGHT", 8, [](const StatRow& row) { return std::to_string(row.in_flight); }},
    Column{"WINDOW", 10, [](const StatRow& row) { return std::to_string(row.window); }},
    Column{"QUEUED", 5, [](const StatRow& row) { return std::to_string(row.queued); }},
    Column{"UNREAD", 6, [](const StatRow& row) { return std::to_string(row.unread); }},
    Column{"REFUSED/S", 7, [](const StatRow& row) { return rate_text(row.refused); }},
    Column{"STALLED", 0, [](const StatRow& row) { return row.stalled; }},
    Column{"LATEST EVENT", 0, [](const StatRow& row) { return row.latest; }},
};

std::string table_of(std::span<const Column> columns, const std::vector<StatRow>& rows) {
    std::vector<std::string> titles;
    for (const Column& column : columns) {
        titles.emplace_back(column.title);
    }
    Table table(std::move(titles));
    for (const StatRow& row : rows) {
        std::vector<std::string> cells;
        for (const Column& column : columns) {
            cells.push_back(column.cell(row));
        }
        table.add(std::move(cells));
    }
    return table.text();
}

// Leaves room for the longest reason, so that columns do not come and go with a stall.
std::size_t width_before_latest(std::span<const Column> columns, const std::vector<StatRow>& rows) {
    const std::string text = table_of(columns, rows);
    return text.find("STALLED") + std::string_view(engine::name_of(engine::Stall::peer_not_reading)).size();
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
    for (const Json& peer : list(after, "peers")) {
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
        const Json& earlier = list(before, "peers");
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
        row.received = grown("delivered_message") / seconds;
        row.packets_out = grown("packets_sent") / seconds;
        row.packets_in = grown("packets_received") / seconds;
        row.refused = grown("back_pressured") / seconds;
        row.loss = std::min(grown("lost") / std::max(grown("packets_sent"), 1.0), 1.0);
    }
    return rows;
}

void add_submissions(std::vector<StatRow>& rows, const Json& rates) {
    for (const Json& it : list(rates, "submitting")) {
        if (const auto leader = std::ranges::find(rows, word(it, "leader"), &StatRow::peer); leader != rows.end()) {
            leader->sent += it.value("sent_per_s", 0.0);
            leader->settled += it.value("committed_per_s", 0.0);
        }
    }
}

void sort_rows(std::vector<StatRow>& rows, StatOrder order) {
    if (order == StatOrder::name) {
        std::ranges::stable_sort(rows, {}, &StatRow::peer);
    } else {
        std::ranges::stable_sort(rows, std::greater(), [&](const StatRow& row) { return key_of(row, order); });
    }
}

std::string stat_text(const std::vector<StatRow>& rows, std::size_t width) {
    std::vector<Column> columns(kColumns.begin(), kColumns.end());
    for (;;) {
        const auto least = std::ranges::max_element(columns, {}, &Column::rank);
        if (least->rank == 0 || width_before_latest(columns, rows) <= width) {
            return table_of(columns, rows);
        }
        columns.erase(least);
    }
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
                         {"latest_event", row.latest.empty() ? Json(nullptr) : Json(row.latest)},
                         {"received_per_s", row.received}});
    }
    return peers;
}

}  // namespace bowline::tools
