#pragma once

#include <atomic>
#include <cstdint>
#include <deque>
#include <memory>
#include <mutex>
#include <span>
#include <string>
#include <vector>

#include "dataplane/flight_recorder.hpp"
#include "engine/members/roster.hpp"
#include "engine/threads/clock.hpp"

namespace bowline::engine {

/// A worker's decision, with the context needed to display it.
struct LoggedEvent {
    std::int64_t wall_ns = 0;  ///< since the Unix epoch
    std::uint32_t worker = 0;
    std::string peer;  ///< empty: no peer
    dataplane::LogRecord record;
    std::string membership = {};  ///< if not empty, the event is this news of members or etcd, not a `record`
};

struct EventPage {
    std::vector<LoggedEvent> events;  ///< in time order
    std::vector<std::uint64_t> next;  ///< per worker, then for membership if it has news: start of the next page
    std::uint64_t missed = 0;         ///< events since `after` overwritten before being read
};

/// A duration, as measured by the workers since the engine started.
struct Timing {
    const char* what = "";
    std::string peer;  ///< empty: all peers combined
    dataplane::FlightRecorder::Durations durations;
};

/// Reads the workers' FlightRecorders without involving the workers.
///
/// Thread: any.
class Records {
public:
    using Recorders = std::vector<std::unique_ptr<dataplane::FlightRecorder>>;

    /// All arguments must outlive this object.
    Records(const Roster& roster, const Recorders& recorders, const Clock& clock)
        : roster_(roster), recorders_(recorders), clock_(clock) {}

    /// Returns the events since `after`, the `next` of an earlier page. If `after` is empty, returns all retained
    /// events.
    [[nodiscard]] EventPage events(std::span<const std::uint64_t> after) const;
    /// `rtt` of each peer, `send_queue`, `send_ring` and `turn`.
    [[nodiscard]] std::vector<Timing> timings() const;
    /// Number of turns longer than `stall_after`.
    [[nodiscard]] std::uint64_t stalls() const;

    /// Adds an event that no worker sees. The latest 1,024 are kept.
    void note_membership(std::string text);
    [[nodiscard]] protocol::Time now() const { return clock_.now(); }
    /// Time since the Unix epoch minus the engine's time, at present. For display only.
    [[nodiscard]] std::int64_t wall_offset_ns() const;

    /// Writes the latest events to `fd`. Async-signal-safe.
    void dump(int fd) const noexcept;
    /// Makes dump() follow `log_format`. `config` must outlive this object.
    void format_dump(const Config& config) {
        json_node_ = config.log_format == Config::LogFormat::json ? config.name.c_str() : nullptr;
    }

private:
    /// nullptr if the record has no peer, or if that has given up its slot.
    [[nodiscard]] const std::string* peer_of(const dataplane::LogRecord& record) const;
    void add_membership(std::span<const std::uint64_t> after, EventPage& page) const;

    const Roster& roster_;
    const Recorders& recorders_;
    Clock clock_;
    std::atomic<const char*> json_node_{nullptr};  ///< nullptr: plain text
    mutable std::mutex mutex_;                     ///< guards the members below
    std::deque<LoggedEvent> membership_;
    std::uint64_t membership_count_ = 0;
};

}  // namespace bowline::engine
