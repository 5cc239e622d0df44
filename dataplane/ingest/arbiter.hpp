#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>

#include "dataplane/ingest/counters.hpp"
#include "dataplane/ingest/datagram.hpp"
#include "dataplane/ingest/heartbeat_filter.hpp"
#include "dataplane/ingest/lead_meter.hpp"
#include "dataplane/ingest/line_tracker.hpp"
#include "dataplane/ingest/progress.hpp"
#include "dataplane/ingest/reorder_buffer.hpp"
#include "dataplane/ingest/resume_floor.hpp"
#include "dataplane/ingest/run_finder.hpp"
#include "dataplane/ingest/source_backlog.hpp"
#include "dataplane/ingest/source_ends.hpp"
#include "dataplane/ingest/source_wait.hpp"
#include "dataplane/ingest/unsequenced_filter.hpp"
#include "protocol/time.hpp"
#include "protocol/wire/bytes.hpp"

namespace bowline::dataplane::ingest {

/// Merges the lines of one feed into one sequence, in which each of the exchange's numbers is in a datagram or in a
/// gap.
///
/// The first copy of a message wins, so a datagram may lose those at its beginning. Datagrams behind a hole wait until
/// it is filled, until every line has passed it, or until the oldest of them has waited its time. A new run of numbers
/// waits in the same way for the rest of the old one. docs/reference/details/FEED_FORMATS.md has the rules.
///
/// Thread: one. Pure; allocates only in the constructor.
class Arbiter {
public:
    struct Settings {
        protocol::Duration wait = {};
        /// How long a hole waits in all, from when it was seen, if there are retransmission lines. At least `wait`.
        /// It is also the patience of the SourceWait.
        protocol::Duration retransmission_wait = {};
        std::size_t retransmission_lines = 0;  ///< the last of the counters' lines, which can only fill holes
        Format format = {};                    ///< for what headers do not have, such as the send time
        std::size_t source_lines = 0;          ///< the first of the counters' lines, which are other ingests' topics
    };
    /// Numbers that only a retransmission can still bring.
    struct Hole {
        std::uint64_t first = 0;
        std::uint64_t last = 0;
        std::span<const std::byte> next = {};  ///< the datagram that waits behind it; valid until the arbiter changes
    };
    struct Step {
        enum class Kind : std::uint8_t {
            none,
            /// `datagram`, whose bytes are valid until take(). Its numbers before `first` are not new, which happens
            /// only if it cannot be trimmed().
            publish,
            gap,      ///< the numbers `first` to `last` are given up
            restart,  ///< a run begins with `first`. The one before has ended with `last`
        };

        Kind kind = Kind::none;
        Datagram datagram = {};
        std::uint64_t first = 0;
        std::uint64_t last = 0;
        bool is_end_unseen = false;  ///< with `restart`: there is a reason to think that numbers after `last` are lost
    };

    [[nodiscard]] static std::size_t bytes_for(std::size_t lines, std::size_t buffer_bytes) {
        return kDatagramMax + RunFinder::bytes_for(lines) + buffer_bytes;
    }
    /// `memory`: bytes_for() the lines of `counters`, aligned to a cache line. Both outlive this.
    Arbiter(const Settings& settings, std::span<std::byte> memory, IngestCounters& counters);
    Arbiter(const Arbiter&) = delete;
    Arbiter& operator=(const Arbiter&) = delete;

    /// Goes on where an earlier process has stopped. Before any datagram. `last`: the last datagram that it published,
    /// apart from unsequenced ones, with its `stamp_ns` of then and the `at` of now. `next`: the number it expected.
    /// `lacks_later`: it has published more, which the journal does not have.
    void resume(const Datagram& last, std::uint64_t next, bool lacks_later = false);
    /// Likewise: the sources' datagrams that have arrived before this are passed over.
    void read_sources_from(std::int64_t stamp_ns) { backlog_.read_from(stamp_ns); }
    /// Likewise, with sources: see UnsequencedFilter::resume().
    void resume_unsequenced(std::span<const UnsequencedFilter::Journaled> journaled, std::int64_t from_ns) {
        unsequenced_.resume(journaled, from_ns);
    }

    /// on_datagram() and on_published() for a datagram that continues both its line and the sequence, while nothing
    /// waits. The caller publishes it, and counts the line's win. False, with nothing changed, for any other.
    [[nodiscard]] bool take_if_next(const Datagram& datagram) {
        const Header& header = datagram.header;
        LineTracker& line = runs_.line(datagram.line);
        if (header.number != progress_.place.next || line.run() != progress_.run || !line.is_continued_by(header) ||
            header.is_heartbeat() || !waiting_.empty()) [[unlikely]] {
            return false;
        }
        continue_line(line, datagram);
        move_past(datagram);
        return true;
    }
    /// True if the datagram is the next: on_published() or keep() must follow. Otherwise it has been copied or dropped,
    /// and poll() may have steps.
    [[nodiscard]] bool on_datagram(const Datagram& datagram);
    void on_published(const Datagram& datagram);
    /// Call before each datagram of a source. True if it is from the past, and has been counted as a duplicate.
    /// `wall_ns`: the present, since 1970.
    [[nodiscard]] bool passes_over(const Datagram& datagram, std::int64_t wall_ns);
    /// Call after each datagram of a source, whatever has become of it.
    void on_source_heard(std::uint16_t line, protocol::Time at);
    /// Datagrams may be missing before the source's next one, for another reason than its lines.
    void on_source_break(std::uint16_t line) { ends_.on_break(line, runs_.line(line), progress_.run); }
    /// A source is not being read, which is not its fault.
    void on_source_unread(std::uint16_t line, protocol::Time at) { sources_.on_unread(line, at); }
    /// Whether the line has passed a hole that still waits for a source.
    [[nodiscard]] bool is_ahead(std::uint16_t line, protocol::Time now) const {
        return !waiting_.empty() && has_passed(runs_.line(line), waiting_.lowest()) &&
               sources_deadline(waiting_.lowest()) > now;
    }
    /// It cannot be published now. poll() offers it again.
    void keep(const Datagram& datagram) { store(datagram, progress_.run); }

    /// What is to be done next, again and again until take(). Only waits that have ended by `now` count as over.
    /// Time::never() says that nothing more will arrive, and also settles the datagrams that are held.
    [[nodiscard]] Step poll(protocol::Time now);
    void take(const Step& step);
    /// Replaces take() for a datagram that will never be published. Returns the gap that stands for it and for all that
    /// waits in its run, which is then to be taken. A heartbeat or an unsequenced datagram has none.
    [[nodiscard]] Step give_up(const Step& publish);
    /// The lowest hole, if the regular lines will not fill it any more and it still waits. Ask after poll().
    [[nodiscard]] std::optional<Hole> hole(protocol::Time now) const;
    /// Whether poll() can have a step at all.
    [[nodiscard]] bool has_waiting() const { return !waiting_.empty() || runs_.is_holding(); }
    /// The next datagrams are dropped unless steps are taken.
    [[nodiscard]] bool is_nearly_full() const { return waiting_.is_nearly_full(); }
    [[nodiscard]] bool is_half_full() const { return waiting_.is_half_full(); }
    /// Two more datagrams may make it is_nearly_full().
    [[nodiscard]] bool is_mostly_full() const { return waiting_.is_nearly_full(2); }
    /// When poll() has a step, if it has none now, or when there is a hole() that was none at the last poll().
    [[nodiscard]] protocol::Time deadline() const;

    void check_invariants() const;

private:
    [[nodiscard]] bool on_any_datagram(const Datagram& datagram);
    [[nodiscard]] bool may_fill_hole(const Datagram& retransmission) const;
    void store(const Datagram& datagram, Run run);
    /// Ends the search of the ResumeFloor, unless that is to go on.
    [[nodiscard]] bool find_floor(protocol::Time now);
    [[nodiscard]] bool drop_if_known(const ReorderBuffer::Entry& lowest);
    [[nodiscard]] Step publish_step(const ReorderBuffer::Entry& lowest) const;
    [[nodiscard]] Step restart_step(const ReorderBuffer::Entry& lowest) const;
    /// Whether the run that is being published may have had more, before the run `next` began.
    [[nodiscard]] bool is_end_unseen(Run next) const;
    [[nodiscard]] bool has_retransmission_lines() const {
        return runs_.regular_lines().size() != counters_.lines.size();
    }
    [[nodiscard]] bool is_over(protocol::Duration wait, protocol::Time now) const;
    [[nodiscard]] bool has_passed(const LineTracker& line, const ReorderBuffer::Entry& lowest) const;
    [[nodiscard]] bool have_all_passed(const ReorderBuffer::Entry& lowest) const;
    /// When the wait for the sources that have not passed ends.
    [[nodiscard]] protocol::Time sources_deadline(const ReorderBuffer::Entry& lowest) const;
    void note_sources_behind(protocol::Time at);
    void continue_line(LineTracker& line, const Datagram& datagram) const {
        line.continue_with(datagram.header);
        if (datagram.bytes.size() >= send_time_end_) {
            line.keep_send_time(protocol::wire::load_le64(datagram.bytes.data() + send_time_end_ - 8));
        }
    }
    void move_past(const Datagram& datagram) {
        progress_.place.next = datagram.header.end();
        if (progress_.at < datagram.at) {
            progress_.at = datagram.at;
        }
        progress_.stamp_ns = datagram.stamp_ns;
        lead_.on_published(datagram);
        counters_.next.store(progress_.place.next, std::memory_order_relaxed);
    }
    void begin_run(std::uint64_t first);

    Progress progress_;
    const std::size_t send_time_end_;
    IngestCounters& counters_;
    LeadMeter lead_;
    ReorderBuffer waiting_;
    RunFinder runs_;
    const protocol::Duration wait_;
    const protocol::Duration retransmission_wait_;
    protocol::Time polled_at_;
    UnsequencedFilter unsequenced_;
    HeartbeatFilter heartbeats_;
    SourceWait sources_;
    SourceBacklog backlog_;
    SourceEnds ends_;
    ResumeFloor floor_;
    const std::span<std::byte> trimmed_;  ///< the bytes of the datagram that poll() has trimmed last
};

}  // namespace bowline::dataplane::ingest
