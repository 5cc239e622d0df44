#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <optional>

#include "topics/ingest/figures.hpp"

// The conditions of three alerts, for where Prometheus does not judge them. Pure.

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

/// For BowlineIngestLastSource: how many of its sources work. All its own lines count as one more. Nothing for an
/// ingest that has only one. A feed is silent at night, so silence counts against a source only while another is heard.
[[nodiscard]] inline std::optional<std::size_t> sources_left(const topics::IngestFigures& ingest) {
    using std::chrono::nanoseconds;
    nanoseconds least_silence = nanoseconds::max();
    for (const topics::IngestFigures::Line& line : ingest.lines) {
        least_silence =
            line.is_for_retransmissions ? least_silence : std::min(least_silence, nanoseconds(line.silent_ns));
    }
    std::size_t sources = 0;
    std::size_t left = 0;
    std::optional<bool> has_own;  // whether one of those works
    for (const topics::IngestFigures::Line& line : ingest.lines) {
        const bool works = !line.is_down && nanoseconds(line.silent_ns) - std::chrono::seconds(5) < least_silence;
        if (line.is_source) {
            ++sources;
            left += works ? 1U : 0U;
        } else if (!line.is_for_retransmissions) {
            has_own = has_own.value_or(false) || works;
        }
    }
    return sources + (has_own ? 1U : 0U) > 1 ? std::optional(left + (has_own.value_or(false) ? 1U : 0U)) : std::nullopt;
}

}  // namespace bowline::engine
