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

/// What to check if it is_deaf().
[[nodiscard]] inline const char* advice_for_deaf(const topics::IngestFigures& ingest) {
    const auto is_own = [](const topics::IngestFigures::Line& it) {
        return !it.is_source && !it.is_for_retransmissions;
    };
    if (std::ranges::none_of(ingest.lines, &topics::IngestFigures::Line::is_source)) {
        return "check the lines' addresses, interfaces and VLANs";
    }
    return std::ranges::any_of(ingest.lines, is_own)
               ? "check the lines' addresses, interfaces and VLANs, and that the sources' nodes run and are peers of "
                 "this one"
               : "check that the sources' nodes run, are peers of this one and hear their own lines";
}

struct SourceCounts {
    std::size_t all = 0;
    std::size_t working = 0;
};

/// All its own lines count as one source. A feed is silent at night, so silence counts against a source only while
/// another is heard.
[[nodiscard]] inline SourceCounts count_sources(const topics::IngestFigures& ingest) {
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
    return {sources + (has_own ? 1U : 0U), left + (has_own.value_or(false) ? 1U : 0U)};
}

/// For BowlineIngestLastSource: how many of its sources work. Nothing for an ingest that has only one.
[[nodiscard]] inline std::optional<std::size_t> sources_left(const topics::IngestFigures& ingest) {
    const SourceCounts counts = count_sources(ingest);
    return counts.all > 1 ? std::optional(counts.working) : std::nullopt;
}

}  // namespace bowline::engine
