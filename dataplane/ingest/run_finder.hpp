#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "dataplane/ingest/counters.hpp"
#include "dataplane/ingest/datagram.hpp"
#include "dataplane/ingest/line_tracker.hpp"
#include "dataplane/ingest/progress.hpp"
#include "dataplane/ingest/reorder_buffer.hpp"
#include "dataplane/ingest/resume_point.hpp"
#include "dataplane/ingest/run_history.hpp"
#include "protocol/time.hpp"

namespace bowline::dataplane::ingest {

/// Follows the lines of an Arbiter, and decides to which run each datagram belongs.
///
/// A line leaves its run when its own session changes or its own numbers go back. It then enters a run that another
/// line has begun, if there is one, so only the fastest line begins a run. A datagram that does not fit its line is
/// held, and goes to the ReorderBuffer once it is believed.
///
/// Thread: one. Pure; allocates only in the constructor.
class RunFinder {
public:
    struct Settings {
        Format format;
        protocol::Duration wait;
        std::size_t regular_lines = 0;  ///< the first of the counters' lines. The others stay in no run
    };

    /// `slots` has kDatagramMax bytes for each line. All but `settings` outlive this.
    RunFinder(const Settings& settings, std::span<std::byte> slots, const Progress& progress, ReorderBuffer& waiting,
              IngestCounters& counters);
    /// Begins the first run with the last datagram of an earlier process.
    void resume(const Datagram& last);

    /// The run of a regular line's numbered datagram or heartbeat. 0 if it is now held, or has been counted as dropped.
    [[nodiscard]] Run find(const Datagram& datagram);
    /// Believes the held datagrams that need no second one by `now`. With Time::never(), none is held afterwards.
    void settle(protocol::Time now);
    [[nodiscard]] protocol::Time deadline() const { return lone_due_; }
    [[nodiscard]] bool is_holding() const { return held_ != 0; }

    [[nodiscard]] LineTracker& line(std::size_t index) { return lines_[index]; }
    [[nodiscard]] const LineTracker& line(std::size_t index) const { return lines_[index]; }
    [[nodiscard]] std::span<const LineTracker> regular_lines() const {
        return {lines_.data(), settings_.regular_lines};
    }
    [[nodiscard]] Run newest() const { return history_.newest(); }
    /// The end of the numbers that are known to exist.
    [[nodiscard]] std::uint64_t high_of(Run run) const;
    /// Whether the session that is being published has a later run.
    [[nodiscard]] bool has_restarted_in_session() const {
        return history_.after(progress_.run, progress_.place.session) != nullptr;
    }
    /// With which number the next run to be published has begun, if `lowest` is the lowest datagram that has arrived.
    [[nodiscard]] std::uint64_t first_number(Run run, const Header& lowest) const;

    void check_invariants() const;

private:
    using Doubt = LineTracker::Doubt;

    [[nodiscard]] Mark mark_of(const Datagram& datagram) const;
    [[nodiscard]] bool are_others_silent(const LineTracker& line, protocol::Time now) const;
    [[nodiscard]] bool is_looping() const;
    [[nodiscard]] bool ends_resumed_run(const Datagram& datagram) const;
    [[nodiscard]] bool goes_by_send_time(const LineTracker& line, const Mark& mark) const;
    [[nodiscard]] Run run_of_old_sender(const LineTracker& line, const Datagram& datagram) const;
    [[nodiscard]] Run known_run(const LineTracker& line, const Datagram& datagram);
    [[nodiscard]] Run follow_others(const LineTracker& line, const Datagram& datagram) const;
    void enter(LineTracker& line, Run run, const Datagram& datagram);
    void advance(LineTracker& line, const Datagram& datagram);
    Run open_run(const LineTracker& line, const Datagram& first);

    [[nodiscard]] Doubt doubt_about(const LineTracker& line, const Datagram& datagram) const;
    [[nodiscard]] bool is_new_by_send_time(const LineTracker& line, const Datagram& datagram) const;
    [[nodiscard]] bool goes_back(const LineTracker& line, const Datagram& datagram) const;
    [[nodiscard]] bool disproves_progress(const LineTracker& line, const Datagram& datagram) const;
    [[nodiscard]] bool outlives_newest(const LineTracker& line, const Datagram& datagram) const;

    void judge_held(LineTracker& line, const Datagram& next);
    [[nodiscard]] bool needs_no_second(const LineTracker& line, bool is_last) const;
    void believe(LineTracker& line, protocol::Time at);
    void accept_held(LineTracker& line, protocol::Time at);
    void drop_held(LineTracker& line, bool is_copy);

    std::vector<LineTracker> lines_;
    std::size_t held_ = 0;
    RunHistory history_;
    const Settings settings_;
    const Progress& progress_;
    ReorderBuffer& waiting_;
    IngestCounters& counters_;
    protocol::Time lone_due_ = protocol::Time::never();  ///< a held datagram may be believed without a second
    std::optional<ResumePoint> resumed_;                 ///< until a line has got there, or another run has begun
    Run resumed_run_ = 0;
    bool have_same_send_times_ = false;  ///< two lines of a format with loops have shown that
};

}  // namespace bowline::dataplane::ingest
