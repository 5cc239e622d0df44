#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

#include "dataplane/ingest/datagram.hpp"
#include "dataplane/ingest/format_traits.hpp"
#include "dataplane/ingest/line_tracker.hpp"
#include "dataplane/ingest/run_history.hpp"
#include "protocol/mutant.hpp"
#include "protocol/time.hpp"

namespace bowline::dataplane::ingest {

/// Recognizes the copies of heartbeats. Those have no number of their own, so it counts them: a line's third at one
/// place is the other lines' third. The ends of a session are counted apart.
///
/// Thread: one. Pure; allocates only in the constructor.
class HeartbeatFilter {
public:
    /// The first `sources` lines are sources.
    HeartbeatFilter(const Format& format, std::size_t lines, std::size_t sources)
        : format_(format), sources_(sources), lines_(lines) {}

    /// The last datagram that an earlier process has published is this heartbeat.
    void resume(const Datagram& heartbeat, Run run) {
        journaled_ = {{run, heartbeat.header.number}, kind_of(heartbeat), heartbeat.stamp_ns};
        if (journaled_.kind == kEnd) {
            on_published(heartbeat, run);
        }
    }

    /// For each that arrives: whether its own line has only just brought it, as both members of a bond do.
    [[nodiscard]] bool is_doubled(const Datagram& heartbeat) {
        constexpr std::uint64_t kDoubledWithinNs = 250'000'000;
        Seen& last = lines_[heartbeat.line].last[kind_of(heartbeat)];
        const Seen seen{fingerprint_of(heartbeat), static_cast<std::uint64_t>(heartbeat.stamp_ns)};
        const bool is_near = seen.stamp_ns - last.stamp_ns + kDoubledWithinNs < 2 * kDoubledWithinNs;
        if (seen.fingerprint == last.fingerprint && is_near) {
            return true;
        }
        last = seen;
        return false;
    }
    /// For one whose turn it is: whether another line's has been published for it. If so, it has been counted.
    [[nodiscard]] bool take_if_copy(const Datagram& heartbeat, Run run) {
        constexpr protocol::Duration kOverdue = protocol::Duration::s(3);
        const bool is_of_source = heartbeat.line < sources_ && !protocol::mutated("ingest_heartbeat_from_backlog");
        if (is_of_source && journaled_.place == std::pair(run, heartbeat.header.number) &&
            kind_of(heartbeat) <= journaled_.kind && heartbeat.stamp_ns - kClockSkewMax.ns() <= journaled_.stamp_ns) {
            return true;
        }
        Line& line = lines_[heartbeat.line];
        std::uint32_t& count = line.counts.at(run, heartbeat.header.number)[kind_of(heartbeat)];
        // A line that has missed some would otherwise stay unheard for as long, when the others have died.
        const bool is_alone = line.counted_at > published_at_ && heartbeat.at > published_at_ + kOverdue &&
                              (!is_of_source || heartbeat.stamp_ns - kOverdue.ns() > published_stamp_ns_);
        if (count >= published_.at(run, heartbeat.header.number)[kind_of(heartbeat)] || is_alone) {
            return false;
        }
        ++count;
        line.counted_at = heartbeat.at;
        return true;
    }
    void on_published(const Datagram& heartbeat, Run run) {
        const std::uint64_t number = heartbeat.header.number;
        const std::size_t kind = kind_of(heartbeat);
        lines_[heartbeat.line].counts.at(run, number)[kind] = ++published_.at(run, number)[kind];
        published_at_ = heartbeat.at;
        published_stamp_ns_ = heartbeat.stamp_ns;
    }
    /// Whether the end of a session has been published at that place.
    [[nodiscard]] bool has_ended(Run run, std::uint64_t next) const {
        return published_.place == std::pair(run, next) && published_.by_kind[kEnd] != 0;
    }

private:
    static constexpr std::size_t kEnd = 1;

    struct Counts {
        /// Forgets those of any other place.
        std::array<std::uint32_t, 2>& at(Run run, std::uint64_t number) {
            if (std::exchange(place, {run, number}) != std::pair(run, number)) {
                by_kind = {};
            }
            return by_kind;
        }

        std::pair<Run, std::uint64_t> place;
        std::array<std::uint32_t, 2> by_kind{};
    };
    struct Seen {
        std::uint32_t fingerprint = 0;
        std::uint64_t stamp_ns = 0;
    };
    struct Journaled {
        std::pair<Run, std::uint64_t> place;
        std::size_t kind = 0;
        std::int64_t stamp_ns = 0;
    };
    struct Line {
        Counts counts;
        protocol::Time counted_at;  ///< of its last copy
        std::array<Seen, 2> last;   ///< by kind
    };

    [[nodiscard]] std::size_t kind_of(const Datagram& heartbeat) const {
        return ends_session(format_, heartbeat.bytes) ? kEnd : 0;
    }

    const Format format_;
    const std::size_t sources_;
    std::vector<Line> lines_;
    Counts published_;
    protocol::Time published_at_;
    std::int64_t published_stamp_ns_ = 0;
    Journaled journaled_;
};

}  // namespace bowline::dataplane::ingest
