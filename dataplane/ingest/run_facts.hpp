#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "dataplane/ingest/datagram.hpp"
#include "dataplane/ingest/format_traits.hpp"
#include "dataplane/ingest/line_tracker.hpp"
#include "dataplane/ingest/progress.hpp"
#include "dataplane/ingest/resume_point.hpp"
#include "dataplane/ingest/run_history.hpp"
#include "protocol/mutant.hpp"
#include "protocol/time.hpp"

namespace bowline::dataplane::ingest {

[[nodiscard]] inline std::uint64_t numbers_between(std::uint64_t a, std::uint64_t b) {
    return std::max(a, b) - std::min(a, b);
}

/// What a RunFinder knows about a feed's lines and runs. Its rules only read this.
///
/// Thread: one. Pure.
struct RunFacts {
    [[nodiscard]] Mark mark_of(const Datagram& datagram) const {
        return {datagram.header.number, datagram.header.end(), sent_ns_of(format, datagram.bytes)};
    }
    /// The end of the numbers that are known to exist.
    [[nodiscard]] std::uint64_t high_of(Run run) const {
        const RunHistory::Record* const record = history.find(run);
        std::uint64_t high =
            std::max(record != nullptr ? record->high : 0, run == progress.run ? progress.place.next : 0);
        for (const LineTracker& line : lines) {
            high = line.run() == run ? std::max(high, line.high()) : high;
        }
        return high;
    }
    [[nodiscard]] bool are_others_silent(const LineTracker& line, protocol::Time now) const {
        return std::ranges::all_of(lines, [&](const LineTracker& other) {
            return &other == &line || other.run() != history.newest() ||
                   now - std::max(other.heard_at, progress.at) > kUselessMax;
        });
    }
    /// For how long the feed has paused before the datagram, if nothing was published after `since`. A source's
    /// datagram may have arrived long before it is read.
    [[nodiscard]] protocol::Duration pause_before(const Datagram& datagram, protocol::Time since) const {
        if (datagram.line >= source_lines || protocol::mutated("ingest_source_night")) {
            return datagram.at - since;
        }
        return std::min(datagram.at - since,
                        protocol::Duration::ns(datagram.stamp_ns - std::max<std::int64_t>(progress.stamp_ns, 0)));
    }
    /// Whether the last two runs look like the loops of a snapshot channel.
    [[nodiscard]] bool is_looping() const {
        const RunHistory::Record* const before = history.before(history.newest());
        return has_loops(format) && before != nullptr && before->high < kSkipMax &&
               high_of(history.newest()) < kSkipMax;
    }
    [[nodiscard]] bool ends_resumed_run(const Datagram& datagram, const Mark& mark) const {
        return resumed && datagram.header.session == progress.place.session &&
               resumed->is_ended_by(datagram, mark, format);
    }
    /// Whether the line's datagram can be placed by comparing its send time with those of other lines.
    [[nodiscard]] bool goes_by_send_time(const LineTracker& line, const Mark& mark) const {
        if (!have_same_send_times || !mark.is_after(line.top())) {
            return have_same_send_times && line.run() == 0 && mark.sent_ns != 0;
        }
        const RunHistory::Record* const own = history.find(line.run());
        return own == nullptr || own->first.sent_ns != 0;
    }

    std::vector<LineTracker> lines = {};
    RunHistory history = {};
    const Format format;
    const protocol::Duration wait;
    const std::size_t source_lines;  ///< the first of the lines
    const Progress& progress;
    std::optional<ResumePoint> resumed = {};  ///< until a line has got there, or another run has begun
    bool have_same_send_times = false;        ///< two lines of a format with loops have shown that
};

/// A line's datagram, which the rules judge.
struct RunCase {
    RunCase(const RunFacts& its_facts, const Datagram& its_datagram)
        : facts(its_facts),
          line(facts.lines[its_datagram.line]),
          datagram(its_datagram),
          header(datagram.header),
          mark(facts.mark_of(datagram)) {}

    const RunFacts& facts;
    const LineTracker& line;
    const Datagram& datagram;
    const Header& header;
    const Mark mark;
};

}  // namespace bowline::dataplane::ingest
