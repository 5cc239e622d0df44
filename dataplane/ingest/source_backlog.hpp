#pragma once

#include <cstddef>
#include <cstdint>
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

    /// The journal's last datagram with a number, and the number that was expected after it.
    void resume(const ResumePoint& journal, Progress::Place place) {
        journal_ = journal;
        resumed_at_ = place;
        for (Source& source : sources_) {
            source.stage = Stage::unheard;
        }
    }
    /// For each datagram of a source, in order: whether it is to be passed over.
    [[nodiscard]] bool is_old(const RunCase& it) {
        Source& source = sources_[it.datagram.line];
        if (source.stage != Stage::beyond && !it.header.is_unsequenced) {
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
    };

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
};

}  // namespace bowline::dataplane::ingest
