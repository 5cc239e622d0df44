#pragma once

#include <atomic>
#include <chrono>
#include <memory>

#include "bowline/config.hpp"
#include "bowline/result.hpp"
#include "control/log.hpp"
#include "engine/journal/bulk_thread.hpp"
#include "engine/threads/alarm.hpp"
#include "engine/threads/clock.hpp"
#include "engine/threads/task.hpp"
#include "journal/posix_disk.hpp"
#include "topics/journal/journal.hpp"

namespace bowline::engine {

/// An engine's journal with one thread that writes and one that reads, so that a sync holds up no
/// replay. The writing one sleeps from round to round, and is woken for whoever waits. With the setting `prefault`
/// nobody wakes them, so they look for work more often.
///
/// Thread: the owner.
class JournalThreads {
public:
    /// Makes and locks the folder. `clock` and `owner` outlive this.
    static Result<std::unique_ptr<JournalThreads>> open(const Config& config, const Clock& clock, Alarm& owner,
                                                        const TaskPlace& place, control::LogSink log);
    ~JournalThreads() { close(); }
    JournalThreads(const JournalThreads&) = delete;
    JournalThreads& operator=(const JournalThreads&) = delete;

    [[nodiscard]] topics::journaling::Journal& journal() { return *journal_; }
    /// Whether its folder had any when it was opened.
    [[nodiscard]] bool had_logs() const { return had_logs_; }
    /// Call before each topic is published. Both last until close().
    Result<void> start(dataplane::topics::SharedState& shared_state, topics::JournalBells& bells);
    /// A system call only after a pause in the traffic, or for a message whose sync is awaited.
    void on_published() {
        if (wakes_for_any_message_.exchange(false) || journal_->has_urgent_work()) {
            writer_.alarm().ring();
        }
    }
    /// Somebody waits for the writing thread. Any thread.
    void hurry() {
        is_hurried_ = true;
        writer_.alarm().ring();
    }
    /// Call after a poll.
    void pass_on_requests() {
        if (bells_->is_awaited.load(std::memory_order_relaxed)) [[unlikely]] {
            reader_.alarm().ring();
        }
    }
    /// Ends the threads, syncs all that was published, and lets go of the folder. The figures stay.
    void close();

private:
    class Writing;
    class Reading;

    JournalThreads(const Clock& clock, Alarm& owner, const TaskPlace& place, bool is_never_woken);
    /// Throws as os::start_thread() does.
    void start_writing();
    void tell_owner();
    void release_files_if_short();

    const Clock& clock_;
    Alarm& owner_;
    journal::PosixDisk real_disk_{std::chrono::milliseconds(0)};  ///< one busy file must not hold up the other topics
    journal::Disk& disk_;
    std::unique_ptr<topics::journaling::Journal> journal_;
    topics::JournalBells* bells_ = nullptr;
    const bool is_never_woken_;
    bool is_closed_ = false;
    bool had_logs_ = false;
    Task writer_;
    Task reader_;
    BulkThread bulk_;
    std::atomic<bool> wakes_for_any_message_{false};  ///< the writing thread has stopped its rounds
    std::atomic<bool> is_hurried_{false};
};

/// For a fault of the journal's files.
[[nodiscard]] Error error_of(const journal::Fault& fault);

}  // namespace bowline::engine
