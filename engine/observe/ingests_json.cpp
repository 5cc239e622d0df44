// The answer to `bowline ctl ingests`.
#include <utility>

#include "engine/observe/report_json.hpp"

namespace bowline::engine {

nlohmann::ordered_json ingests_answer(const TopicsReport& report) {
    nlohmann::ordered_json ingests = nlohmann::ordered_json::array();
    for (const topics::IngestFigures& ingest : report.ingests) {
        nlohmann::ordered_json lines = nlohmann::ordered_json::array();
        for (const topics::IngestFigures::Line& line : ingest.lines) {
            lines.push_back({{"line", line.address},
                             {"packets", line.packets},
                             {"wins", line.wins},
                             {"lost", line.lost},
                             {"malformed", line.malformed},
                             {"lead_ns", line.lead_ns},
                             {"silent_ns", line.silent_ns},
                             {"device_dropped", line.device_dropped},
                             {"for_retransmissions", line.is_for_retransmissions},
                             {"source", line.is_source},
                             {"down", line.is_down}});
        }
        ingests.push_back({{"topic", ingest.topic},
                           {"format", ingest.format},
                           {"capture", ingest.capture},
                           {"ended", ingest.has_ended},
                           {"next", ingest.next},
                           {"gaps", ingest.gaps},
                           {"missed", ingest.missed},
                           {"restarts", ingest.restarts},
                           {"duplicates", ingest.duplicates},
                           {"overlaps", ingest.overlaps},
                           {"wild", ingest.wild},
                           {"dropped", ingest.dropped},
                           {"device_dropped", ingest.device_dropped},
                           {"requests", ingest.requests},
                           {"failure", ingest.failure},
                           {"lines", std::move(lines)}});
    }
    return {{"ok", true}, {"node", report.node}, {"ingests", std::move(ingests)}};
}

}  // namespace bowline::engine
