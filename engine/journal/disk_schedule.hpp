#pragma once

#include <cstdint>
#include <functional>
#include <utility>

#include "engine/threads/clock.hpp"
#include "topics/journal/journal.hpp"

namespace bowline::engine {

/// The time of day, as the batches get it.
[[nodiscard]] std::uint64_t journal_time_ns();

/// The order in which a journal's writing thread uses the disk. *Urgent* work is what a program or a replica waits for.
/// All other work is done in steps, between which the urgent work comes first. Thread: the writing one.
class DiskSchedule {
public:
    /// What one pass over the logs has found.
    struct Pass {
        bool has_written = false;
        bool has_more = false;  ///< of retention
        bool awaits_round = false;
        protocol::Time deadline;
    };

    /// Both outlive this. `on_news` is called after whatever the application may be waiting for.
    DiskSchedule(topics::journaling::Journal& journal, const Clock& clock, std::function<void()> on_news)
        : journal_(journal), clock_(clock), on_news_(std::move(on_news)) {}

    /// Writes, syncs and closes what is due, runs the jobs, and takes a step of retention.
    Pass run();

private:
    using Appender = topics::journaling::Appender;

    bool write(Appender& appender, topics::JournalLink& link, protocol::Time now);
    bool sync(Appender& appender, topics::JournalLink& link);
    void sync_urgent();
    void sync_others();
    /// Call after each step of other work. It may end a replica's Appender.
    void serve_urgent();
    void tend();

    topics::journaling::Journal& journal_;
    const Clock& clock_;
    const std::function<void()> on_news_;
    protocol::Time tend_at_;
    protocol::Time tended_at_;  ///< the end of the last tend()
    protocol::Time urgent_at_;  ///< until then, serve_urgent() does nothing
    bool has_written_ = false;  ///< in this pass
    bool has_more_to_tend_ = false;
};

}  // namespace bowline::engine
