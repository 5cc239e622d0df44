#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "dataplane/ingest/run_facts.hpp"
#include "protocol/mutant.hpp"

namespace bowline::dataplane::ingest {

/// Recognizes the datagrams that a source brings from the past. The restart rules are made for lines that bring the
/// present, and could take those for a new run. A source keeps the order of its datagrams and their times of arrival.
///
/// Thread: one. Pure; allocates only in the constructor.
class SourceBacklog {
public:
    explicit SourceBacklog(std::size_t sources) : sources_(sources) {}

    /// All that has arrived before this is passed over.
    void read_from(std::int64_t stamp_ns) { from_ns_ = stamp_ns; }
    /// The journal's last datagram with a number, and the number that was expected after it.
    void resume(const ResumePoint& journal, Progress::Place place) {
        journal_ = journal;
        resumed_at_ = place;
        for (Source& source : sources_) {
            source.stage = Stage::unheard;
        }
    }
    /// A restart is being published. The new run's first datagram has arrived then.
    void on_restart(std::int64_t stamp_ns) { restarted_ns_ = std::max<std::int64_t>(stamp_ns, 0); }
    /// For each datagram of a source, in order: whether it is to be passed over. Its stamp is not negative.
    /// `wall_ns` is the present, which keeps a source with a wrong clock from shutting the others out.
    [[nodiscard]] bool is_old(const RunCase& it, std::int64_t wall_ns) {
        Source& source = sources_[it.datagram.line];
        const std::int64_t published_ns = std::max<std::int64_t>(std::min(it.facts.progress.stamp_ns, wall_ns), 0);
        const bool is_stale = it.datagram.stamp_ns < std::max(from_ns_, published_ns - kLagTimeMax.ns());
        if (it.header.is_unsequenced) {
            return is_stale;
        }
        if (is_stale || (source.skipped && is_before_restart(it, *source.skipped))) {
            source.skipped = it.header;
            return true;
        }
        source.skipped.reset();
        if (source.stage != Stage::beyond) {
            source.stage = stage_at(it, source.stage);
            return source.stage != Stage::beyond && !protocol::mutated("ingest_source_backlog_restarts");
        }
        return false;
    }

private:
    /// Where a source is, compared with the journal's end.
    enum class Stage : std::uint8_t { unheard, in_earlier_run, behind, beyond };
    struct Source {
        Stage stage = Stage::beyond;
        std::optional<Header> skipped = {};  ///< its last datagram with a number, if that was too old
    };

    /// A line that skips ahead joins the newest run, so a source is passed over until it has got there too.
    [[nodiscard]] bool is_before_restart(const RunCase& it, const Header& skipped) const {
        if (!restarted_ns_ || it.datagram.stamp_ns - kClockSkewMax.ns() > *restarted_ns_ ||
            protocol::mutated("ingest_source_joins_early")) {
            return false;
        }
        return it.datagram.stamp_ns < *restarted_ns_ - kClockSkewMax.ns() ||
               (it.header.session == skipped.session && it.header.number >= skipped.number);
    }

    [[nodiscard]] Stage stage_at(const RunCase& it, Stage before) const {
        const Mark& last = journal_.last;
        if (it.datagram.stamp_ns - kClockSkewMax.ns() > journal_.stamp_ns) {
            return Stage::beyond;
        }
        if (it.header.session != resumed_at_.session) {
            return before == Stage::behind || it.mark.is_after(last) ? Stage::beyond : Stage::in_earlier_run;
        }
        if (it.mark.end < last.end) {
            return it.mark.begins_anew_after(last) ? Stage::beyond : Stage::behind;
        }
        if (names_its_runs(it.facts.format) || it.mark.is_after(last)) {
            return Stage::beyond;
        }
        const bool has_come_later = it.datagram.stamp_ns > journal_.stamp_ns;
        if (last.is_after(it.mark) && !has_come_later) {
            return Stage::in_earlier_run;
        }
        // A higher number is of an earlier run, unless the source lacks the journal's last numbers.
        const bool has_skipped = before == Stage::behind || (before == Stage::unheard && has_come_later &&
                                                             it.mark.number <= resumed_at_.next + kSkipMax);
        return it.mark.number <= resumed_at_.next || has_skipped ? Stage::beyond : Stage::in_earlier_run;
    }

    std::vector<Source> sources_;
    ResumePoint journal_;
    Progress::Place resumed_at_;
    std::int64_t from_ns_ = 0;
    std::optional<std::int64_t> restarted_ns_;
};

}  // namespace bowline::dataplane::ingest
