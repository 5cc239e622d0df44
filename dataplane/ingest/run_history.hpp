#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "dataplane/ingest/datagram.hpp"
#include "dataplane/ingest/line_tracker.hpp"
#include "protocol/time.hpp"

namespace bowline::dataplane::ingest {

/// Where nothing else tells, a line is taken to lag by no more numbers, and no more time, than this.
inline constexpr std::uint64_t kLagMax = 1'000'000;
inline constexpr protocol::Duration kLagTimeMax = protocol::Duration::s(60);
/// The clocks of the machines whose ingests are merged differ by no more than this.
inline constexpr protocol::Duration kClockSkewMax = protocol::Duration::s(1);
/// Used instead where it takes more than one fault for the numbers to begin anew unnoticed.
inline constexpr protocol::Duration kOvernight = protocol::Duration::s(3600);
/// After a pause this long, not even a higher number is taken to be of the same run.
inline constexpr protocol::Duration kNight = protocol::Duration::s(14'400);
/// A feed that has nothing new for this long, although a line brings datagrams, may have been led astray.
inline constexpr protocol::Duration kUselessMax = protocol::Duration::s(2);

/// The latest runs that any line has reached, so that a line that comes later finds its place among them.
///
/// Thread: one. Pure; allocates only in the constructor.
class RunHistory {
public:
    struct Record {
        Run run = 0;
        std::uint64_t session = 0;
        Mark first = {};                ///< the lowest datagram that was noted
        Mark top = {};                  ///< the highest
        std::uint32_t fingerprint = 0;  ///< of the datagram that has opened it
        std::uint64_t high = 0;         ///< how far the lines that have left it had got
        protocol::Time began_at = {};
        protocol::Time ended_at = protocol::Time::never();
        bool began_unseen = false;  ///< while the node was down
        bool is_replay = false;     ///< it repeats datagrams of earlier runs
    };

    /// Stands for any run before those that have a record.
    static constexpr Run kBygone = 1;

    RunHistory() { records_.reserve(kRecordsMax); }

    [[nodiscard]] Run newest() const { return newest_; }
    /// Null if there is none. Like the next four, valid until a run is added.
    [[nodiscard]] const Record* find(Run run) const;
    [[nodiscard]] const Record* before(Run run) const;
    /// The first run after `run` with that session, or null.
    [[nodiscard]] const Record* after(Run run, std::uint64_t session) const;
    /// The last run before `run` with that session, or null.
    [[nodiscard]] const Record* before(Run run, std::uint64_t session) const;
    /// Needs a run.
    [[nodiscard]] const Record& back() const { return records_.back(); }

    /// Adds the newest run, and gives it its name. The one before has ended at `ended_at`.
    void open(Record record, protocol::Time ended_at);
    void note(Run run, Mark mark);
    void raise_high(Run run, std::uint64_t high);
    /// Whether a run begins or ends with a datagram that has these numbers and this time.
    [[nodiscard]] bool has(const Mark& mark) const;

    // Each of these returns the run of a datagram, or 0 if it is of none that is known.

    /// For a line's first datagram. `high`: of the newest run.
    [[nodiscard]] Run for_new_line(const Datagram& datagram, const Mark& mark, std::uint64_t high) const;
    /// For a line that has left its run: the next, unless it has been silent for long enough to miss that one.
    [[nodiscard]] Run for_restarted_line(const LineTracker& line, const Datagram& datagram, const Mark& mark,
                                         protocol::Duration wait) const;
    /// The latest run of its session that began before it was sent.
    [[nodiscard]] Run begun_before(const Datagram& datagram, const Mark& mark) const;
    /// For lines that all carry the same send times. Adds a run that the faster lines have missed altogether.
    [[nodiscard]] Run by_send_time(const Datagram& datagram, const Mark& mark);

private:
    static constexpr std::size_t kRecordsMax = 64;
    /// Leaves names for runs that turn up between two others.
    static constexpr Run kStep = Run{1} << 24U;

    [[nodiscard]] std::size_t index_of(Run run) const;
    void add(const Record& record);

    Run newest_ = 0;
    std::vector<Record> records_;  ///< the oldest first
};

}  // namespace bowline::dataplane::ingest
