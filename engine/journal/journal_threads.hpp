#pragma once

#include <atomic>
#include <chrono>
#include <memory>
#include <thread>
#include <vector>

#include "bowline/config.hpp"
#include "bowline/result.hpp"
#include "engine/threads/alarm.hpp"
#include "engine/threads/clock.hpp"
#include "journal/posix_disk.hpp"
#include "os/cpus.hpp"
#include "topics/journal/journal.hpp"

namespace bowline::engine {

/// An engine's journal on a real disk, with one thread that writes and one that reads, so that a sync holds up no
/// replay. While there is traffic they take short naps, and nobody has to wake them. With the setting `prefault` they
/// always do. They run on the CPUs that the caller of open() had.
///
/// Thread: the owner.
class JournalThreads {
public:
    /// Makes and locks the folder. `clock` and `owner` outlive this.
    static Result<std::unique_ptr<JournalThreads>> open(const Config& config, const Clock& clock, Alarm& owner,
                                                        control::LogSink log);
    ~JournalThreads() { close(); }
    JournalThreads(const JournalThreads&) = delete;
    JournalThreads& operator=(const JournalThreads&) = delete;

    [[nodiscard]] topics::journaling::Journal& journal() { return *journal_; }
    /// Call before each topic is published. Both last until close().
    Result<void> start(dataplane::topics::SharedState& shared_state, topics::JournalBells& bells);
    /// A system call only after a pause in the traffic.
    void on_published() { writer_alarm_.ring(); }
    /// Call after a poll.
    void pass_on_requests() {
        if (bells_->is_awaited.load(std::memory_order_relaxed)) [[unlikely]] {
            reader_alarm_.ring();
        }
    }
    /// Ends the threads, syncs all that was published, and lets go of the folder. The figures stay.
    void close();

private:
    JournalThreads(const Clock& clock, Alarm& owner, bool never_sleeps)
        : clock_(clock), owner_(owner), never_sleeps_(never_sleeps) {}
    void write();
    /// Returns whether there was something to do.
    bool append(protocol::Time& deadline);
    void read(dataplane::topics::SharedState& shared_state);
    void tell_owner();
    void release_files_if_short();

    const Clock& clock_;
    Alarm& owner_;
    const bool never_sleeps_;
    const std::vector<int> cpus_ = os::allowed_cpus();
    journal::PosixDisk disk_{std::chrono::milliseconds(0)};  ///< one busy file must not hold up the other topics
    std::unique_ptr<topics::journaling::Journal> journal_;
    topics::JournalBells* bells_ = nullptr;
    Alarm writer_alarm_;
    Alarm reader_alarm_;
    std::atomic<bool> is_ending_{false};
    std::thread writer_;
    std::thread reader_;
};

/// For a fault of the journal's files.
[[nodiscard]] Error error_of(const journal::Fault& fault);

}  // namespace bowline::engine
