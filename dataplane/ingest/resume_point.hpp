#pragma once

#include <algorithm>
#include <cstdint>

#include "dataplane/ingest/datagram.hpp"
#include "dataplane/ingest/format_traits.hpp"
#include "dataplane/ingest/line_tracker.hpp"
#include "dataplane/ingest/run_history.hpp"
#include "protocol/mutant.hpp"
#include "protocol/time.hpp"

namespace bowline::dataplane::ingest {

/// The last datagram that an earlier process has published.
struct ResumePoint {
    Mark last;
    std::int64_t stamp_ns = 0;

    /// How long before `datagram` it arrived: from 0 to a day.
    [[nodiscard]] protocol::Duration age_at(const Datagram& datagram) const {
        return protocol::Duration::ns(
            datagram.stamp_ns -
            std::clamp(stamp_ns, datagram.stamp_ns - protocol::Duration::s(86'400).ns(), datagram.stamp_ns));
    }
    /// Whether a night lies between them, by the send times if both have one.
    [[nodiscard]] bool is_night_before(const Datagram& datagram, const Mark& mark) const {
        return last.sent_ns != 0 && mark.sent_ns != 0 ? mark.is_long_after(last, kNight) : age_at(datagram) > kNight;
    }
    /// Whether a datagram with the same session is of a later run, and not from a late line.
    [[nodiscard]] bool is_ended_by(const Datagram& datagram, const Mark& mark, const Format& format) const {
        if (mark.number > last.end) {
            return !names_its_runs(format) && is_night_before(datagram, mark) &&
                   !protocol::mutated("ingest_night_ignored");
        }
        if (mark.number == last.end || last.is_after(mark)) {
            return false;
        }
        if (mark.begins_anew_after(last)) {
            return true;
        }
        const std::uint64_t behind = last.end - mark.number;
        if (names_its_runs(format)) {
            return age_at(datagram) > (behind > kLagMax ? kLagTimeMax : kOvernight);
        }
        return age_at(datagram) > kLagTimeMax || behind > std::max(mark.number, kSkipMax);
    }
};

}  // namespace bowline::dataplane::ingest
