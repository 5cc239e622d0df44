#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "dataplane/ingest/datagram.hpp"
#include "dataplane/ingest/line_tracker.hpp"

namespace bowline::dataplane::ingest {

/// Knows which sources may lack the end of a run: those that had a *break* between two runs. A source has one before
/// its first datagram, and wherever it was down or its topic has a gap.
///
/// Thread: one. Pure; allocates only in the constructor.
class SourceEnds {
public:
    explicit SourceEnds(std::size_t sources) : sources_(sources) {}

    void on_break(std::size_t source, const LineTracker& line, Run published) {
        on_heard(source, line, published);
        sources_[source].open = Break{line.run(), line.high()};
    }
    /// `published`: the run that is being published.
    void on_heard(std::size_t source, const LineTracker& line, Run published) {
        Source& it = sources_[source];
        if (it.open && line.run() != it.open->run) {
            it.lacks_from = it.lacks_until > published ? it.lacks_from : it.open->run;
            it.lacks_until = line.run();
            it.open.reset();
        } else if (it.open && line.high() > it.open->high) {
            it.open.reset();
        }
    }
    /// For a source that is in a later run.
    [[nodiscard]] bool lacks_end(std::size_t source, Run run) const {
        const Source& it = sources_[source];
        return (it.open && it.open->run <= run) || (it.lacks_from <= run && run < it.lacks_until);
    }

private:
    /// Where its line was.
    struct Break {
        Run run = 0;
        std::uint64_t high = 0;
    };
    struct Source {
        std::optional<Break> open = Break{.run = 0, .high = 0};  ///< until the line has gone on
        Run lacks_from = 0;
        Run lacks_until = 0;
    };

    std::vector<Source> sources_;
};

}  // namespace bowline::dataplane::ingest
