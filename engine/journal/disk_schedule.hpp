#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include "engine/threads/clock.hpp"
#include "topics/journal/journal.hpp"

namespace bowline::engine {

/// The time of day, as the batches get it.
[[nodiscard]] std::uint64_t journal_time_ns();

/// The order in which a journal's writing thread uses the disk. *Urgent* work is what a program or a replica waits for.
/// All other work is done in steps, between which the urgent work comes first. The disk may do the urgent work of
/// several logs at the same time. Thread: the writing one.
class DiskSchedule {
public:
    /// What one pass over the logs has found.
    struct Pass {
        bool has_written = false;
        bool has_more = false;  ///< of retention, or segments to start
        bool awaits_round = false;
        protocol::Time deadline;
    };

    /// Both outlive this. `on_news` is called after whatever the application may be waiting for, also by the
    /// tasks of the disk's TaskRunner.
    DiskSchedule(topics::journaling::Journal& journal, const Clock& clock, std::function<void()> on_news)
        : journal_(journal), clock_(clock), on_news_(std::move(on_news)) {}

    /// Writes, syncs and closes what is due, runs the jobs, and takes a step of retention. If nothing is due, it starts
    /// the segments that urgent messages would otherwise have to wait for.
    Pass run();

private:
    using Appender = topics::journaling::Appender;

    static bool has_work(const Appender& appender, topics::JournalLink& link, protocol::Time now);
    void note_written(const Appender& appender);
    bool sync(Appender& appender, topics::JournalLink& link);
    void write_and_sync_urgent();
    void sync_others();
    /// Call after each step of other work. It may end a replica's Appender.
    void serve_urgent();
    void tend();
    /// Returns whether it has left some logs to the next call.
    bool roll_early();

    topics::journaling::Journal& journal_;
    const Clock& clock_;
    const std::function<void()> on_news_;
    std::unique_ptr<journal::TaskRunner> runner_;                     ///< from the first run() on
    std::vector<std::pair<Appender*, topics::JournalLink*>> urgent_;  ///< kept for its memory
    protocol::Time tend_at_;
    protocol::Time tended_at_;  ///< the end of the last tend()
    protocol::Time urgent_at_;  ///< until then, serve_urgent() does nothing
    bool has_written_ = false;  ///< in this pass
    bool has_more_to_tend_ = false;
    bool may_roll_early_ = false;  ///< some log may need that
    std::size_t published_ = 0;    ///< Journal::published() at the last look for such logs
};

}  // namespace bowline::engine
