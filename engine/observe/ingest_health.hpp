#pragma once

#include <algorithm>
#include <chrono>

#include "topics/ingest/figures.hpp"

// The conditions of two alerts, for where Prometheus does not judge them. Pure.

namespace bowline::engine {

/// BowlineIngestLineDead.
[[nodiscard]] inline bool is_dead_line(const topics::IngestFigures& ingest, const topics::IngestFigures::Line& line) {
    const auto is_heard = [](const topics::IngestFigures::Line& it) {
        return !it.is_for_retransmissions && std::chrono::nanoseconds(it.silent_ns) < std::chrono::seconds(5);
    };
    const std::chrono::nanoseconds silence(line.silent_ns);
    return !line.is_for_retransmissions && silence > std::chrono::seconds(30) &&
           ((line.packets != 0 && silence < std::chrono::minutes(15)) || std::ranges::any_of(ingest.lines, is_heard));
}

/// BowlineIngestDeaf.
[[nodiscard]] inline bool is_deaf(const topics::IngestFigures& ingest) {
    return ingest.capture.empty() && std::ranges::all_of(ingest.lines, [](const topics::IngestFigures::Line& it) {
               return it.is_for_retransmissions || it.packets == it.malformed;
           });
}

}  // namespace bowline::engine
