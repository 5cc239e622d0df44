#pragma once

#include <cstddef>
#include <cstdint>
#include <span>

#include "dataplane/ingest/counters.hpp"
#include "dataplane/ingest/datagram.hpp"
#include "dataplane/ingest/line_tracker.hpp"
#include "dataplane/ingest/progress.hpp"
#include "dataplane/ingest/reorder_buffer.hpp"
#include "dataplane/ingest/replay_detector.hpp"
#include "dataplane/ingest/restart_rules.hpp"
#include "dataplane/ingest/run_facts.hpp"
#include "protocol/time.hpp"

namespace bowline::dataplane::ingest {

/// Follows the lines of an Arbiter, and decides to which run each datagram belongs.
///
/// The joining rules move a line into a run that another line has begun, so only the fastest line begins a run. The
/// restart rules then say whether the datagram fits there. One that does not is held, and goes to the ReorderBuffer
/// once it is believed.
///
/// Thread: one. Pure; allocates only in the constructor.
class RunFinder {
public:
    struct Settings {
        Format format;
        protocol::Duration wait;
        std::size_t regular_lines = 0;  ///< the first of the counters' lines. The others stay in no run
        std::size_t source_lines = 0;   ///< the first of those
    };

    [[nodiscard]] static std::size_t bytes_for(std::size_t lines) {
        return ReplayDetector::kBytes + lines * kDatagramMax;
    }
    /// `memory`: bytes_for() the lines of `counters`, aligned to a cache line. All but `settings` outlive this.
    RunFinder(const Settings& settings, std::span<std::byte> memory, const Progress& progress, ReorderBuffer& waiting,
              IngestCounters& counters);
    /// Begins the first run with the last datagram of an earlier process.
    void resume(const Datagram& last);

    /// The run of a regular line's numbered datagram or heartbeat. 0 if it is now held, or has been counted as dropped.
    [[nodiscard]] Run find(const Datagram& datagram);
    /// Believes the held datagrams that need no second one by `now`. With Time::never(), none is held afterwards.
    void settle(protocol::Time now);
    [[nodiscard]] protocol::Time deadline() const { return lone_due_; }
    [[nodiscard]] bool is_holding() const { return held_ != 0; }

    [[nodiscard]] LineTracker& line(std::size_t index) { return facts_.lines[index]; }
    [[nodiscard]] const LineTracker& line(std::size_t index) const { return facts_.lines[index]; }
    [[nodiscard]] std::span<const LineTracker> regular_lines() const { return {facts_.lines.data(), regular_lines_}; }
    [[nodiscard]] const RunFacts& facts() const { return facts_; }
    [[nodiscard]] Run newest() const { return facts_.history.newest(); }
    /// With which number the next run to be published has begun, if `lowest` is the lowest datagram that has arrived.
    [[nodiscard]] std::uint64_t first_number(Run run, const Header& lowest) const;

    void check_invariants() const;

private:
    using Doubt = LineTracker::Doubt;

    /// Takes note of what the arbiter's shortcuts have left in the lines.
    void update_tops();
    [[nodiscard]] Run known_run(const Datagram& datagram);
    /// find() for a datagram that is not in doubt.
    [[nodiscard]] Run place(const RunCase& it, Verdict verdict);
    [[nodiscard]] Run begin_replay(const Datagram& datagram);
    void enter(Run run, const Datagram& datagram);
    void advance(const Datagram& datagram);
    Run open_run(const Datagram& first, bool is_replay = false);

    void hold(const RunCase& it, Doubt doubt);
    void judge_held(const Datagram& next);
    [[nodiscard]] bool needs_no_second(const LineTracker& line, bool is_last) const;
    void believe(LineTracker& line, protocol::Time at);
    void accept_held(LineTracker& line, protocol::Time at);
    /// Moves its line on, and has it wait from `at` on.
    void accept(Datagram datagram, protocol::Time at);
    void drop_held(LineTracker& line, bool is_copy);

    RunFacts facts_;
    std::size_t held_ = 0;
    const std::size_t regular_lines_;
    ReorderBuffer& waiting_;
    IngestCounters& counters_;
    protocol::Time lone_due_ = protocol::Time::never();  ///< a held datagram may be believed without a second
    Run resumed_run_ = 0;
    ReplayDetector replays_;
};

}  // namespace bowline::dataplane::ingest
