#include "tools/operate/ingest_tables.hpp"

#include <cstdint>

#include "engine/observe/report_json.hpp"
#include "tools/operate/answer_fields.hpp"
#include "tools/output/table.hpp"

namespace bowline::tools {

std::string ingests_text(const nlohmann::ordered_json& answer) {
    const auto signed_time = [](const nlohmann::ordered_json& line, const char* field) {
        const std::uint64_t bits = count(line, field);
        const bool is_negative = static_cast<std::int64_t>(bits) < 0;
        return (is_negative ? "-" : "") +
               engine::duration_text(static_cast<std::int64_t>(is_negative ? 0 - bits : bits));
    };
    const auto use_of = [](const nlohmann::ordered_json& line) -> std::string {
        if (cell(line, "source") == "yes") {
            return cell(line, "down") == "yes" ? "source-down" : "source";
        }
        return cell(line, "for_retransmissions") == "yes" ? "retransmissions" : "feed";
    };
    Table ingests({"TOPIC", "FORMAT", "INPUT", "NEXT", "GAPS", "MISSED", "RESTARTS", "DUPLICATES", "WILD", "DROPPED",
                   "OVERFLOW", "REQUESTS"});
    Table lines({"TOPIC", "LINE", "PACKETS", "WINS", "LOST", "MALFORMED", "LEAD", "SILENT", "OVERFLOW", "USE"});
    std::string failures;
    for (const nlohmann::ordered_json& it : list(answer, "ingests")) {
        const bool has_failed = cell(it, "failure") != "-";
        if (has_failed) {
            failures += '\n' + cell(it, "topic") + ": " + cell(it, "failure") + '\n';
        }
        const std::string input = has_failed                   ? "failed"
                                  : cell(it, "ended") == "yes" ? "ended"
                                  : cell(it, "capture") == "-" ? "live"
                                                               : "capture";
        ingests.add({cell(it, "topic"), cell(it, "format"), input, cell(it, "next"), cell(it, "gaps"),
                     cell(it, "missed"), cell(it, "restarts"), cell(it, "duplicates"), cell(it, "wild"),
                     cell(it, "dropped"), cell(it, "device_dropped"), cell(it, "requests")});
        for (const nlohmann::ordered_json& line : list(it, "lines")) {
            lines.add({cell(it, "topic"), cell(line, "line"), cell(line, "packets"), cell(line, "wins"),
                       cell(line, "lost"), cell(line, "malformed"),
                       count(line, "lead_ns") != 0 ? signed_time(line, "lead_ns") : "", signed_time(line, "silent_ns"),
                       cell(line, "device_dropped"), use_of(line)});
        }
    }
    return ingests.empty() ? "this node has no ingest\n" : ingests.text() + '\n' + lines.text() + failures;
}

}  // namespace bowline::tools
