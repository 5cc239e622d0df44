#include "tools/operate/multicast_tables.hpp"

#include <fmt/format.h>

#include "tools/operate/answer_fields.hpp"
#include "tools/operate/ctl_text.hpp"
#include "tools/output/table.hpp"

namespace bowline::tools {

namespace {

using Json = nlohmann::ordered_json;

const char* way_in_words(const Json& entry, bool is_own) {
    const std::string way = cell(entry, "way");
    return cell(entry, "shares_log") == "yes" ? "shared memory"
           : is_own                           ? "within the node"
           : way == "multicast"               ? "multicast"
           : way == "unheard"                 ? "unicast: the group is not heard"
           : way == "catching_up"             ? "unicast: catching up"
                                              : "unicast: the peer has no multicast, or another mtu";
}

std::string ways_text(const Json& answer, const std::string& node) {
    Table table({"TOPIC", "GROUP", "FROM", "TO", "REPAIRS", "WAY"});
    for (const Json& topic : list(answer, "published")) {
        for (const Json& it : list(topic, "subscribers")) {
            table.add({cell(topic, "name"), cell(topic, "group"), node, cell(it, "peer"), cell(it, "repairs"),
                       way_in_words(it, cell(it, "peer") == node)});
        }
    }
    for (const Json& feed : list(answer, "feeds")) {
        if (cell(feed, "state") == "open" && cell(feed, "publisher") != node) {
            table.add({cell(feed, "name"), cell(feed, "group"), cell(feed, "publisher"), node, "",
                       way_in_words(feed, false)});
        }
    }
    return table.empty() ? "" : '\n' + table.text();
}

/// A total, and its rate if `stat` has added one.
std::string total_cell(const Json& entry, const char* field) {
    const auto rate = entry.find(std::string(field) + "_per_s");
    return rate != entry.end() && rate->is_number()
               ? fmt::format("{} ({}/s)", cell(entry, field), rate_text(rate->get<double>()))
               : cell(entry, field);
}

}  // namespace

std::string multicast_text(const Json& answer) {
    const Json& multicast = section(answer, "multicast");
    if (multicast.empty()) {
        return "";
    }
    if (cell(multicast, "used") != "yes") {
        return "\nwith keys, topics stay unicast\n";
    }
    Table lines({"LINE", "GROUPS", "RECEIVED", "FIRST", "LOST", "AHEAD"});
    for (const Json& line : list(multicast, "lines")) {
        lines.add({cell(line, "name"), cell(line, "groups"), total_cell(line, "packets"), total_cell(line, "first"),
                   total_cell(line, "lost"), cell(line, "ahead")});
    }
    return fmt::format("{}\n{}repairs: {} sent, {} received; put off for the budget: {}\n",
                       ways_text(answer, cell(answer, "node")), lines.text(), total_cell(multicast, "repairs_sent"),
                       total_cell(multicast, "repairs_received"), total_cell(multicast, "repairs_put_off"));
}

}  // namespace bowline::tools
