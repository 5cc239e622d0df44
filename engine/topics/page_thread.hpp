#pragma once

#include <atomic>
#include <memory>
#include <mutex>
#include <vector>

#include "dataplane/topics/layout.hpp"
#include "engine/threads/task.hpp"
#include "engine/topics/borrowed_logs.hpp"
#include "engine/topics/log_pages.hpp"
#include "protocol/time.hpp"

namespace bowline::engine {

/// The thread that spares the owner the page faults and system calls of topic logs. It maps and unmaps the logs of
/// publishers on this machine, and keeps the pages of all logs ahead of their writers.
///
/// Thread: the owner.
class PageThread {
public:
    /// With `prefaults`, it touches a borrowed log whole before the owner gets it, and the owner never wakes it.
    /// `borrowed` outlives this.
    PageThread(BorrowedLogs& borrowed, bool prefaults, const TaskPlace& place)
        : borrowed_(borrowed), prefaults_(prefaults), task_(place, {"bowline-pages"}) {}
    ~PageThread() { end(); }
    PageThread(const PageThread&) = delete;
    PageThread& operator=(const PageThread&) = delete;

    /// Does nothing if it runs. Returns false if the process may have no more threads.
    bool start();
    /// Also lets go of the borrowed logs.
    void end();
    /// One of this node's logs, which `memory` keeps mapped. Its first pages are touched at once.
    void follow(const dataplane::topics::LogView& log, std::shared_ptr<const void> memory);
    /// The BorrowedLogs have a request.
    void wake() {
        if (!prefaults_) {
            task_.alarm().ring();
        }
    }

private:
    struct Followed {
        LogPages pages;
        std::shared_ptr<const void> mapping;
        bool is_own;
    };

    /// Returns the time until the next step.
    protocol::Duration step();
    void on_mapped(const topics::SharedLog& shared);

    BorrowedLogs& borrowed_;
    const bool prefaults_;
    std::atomic<std::size_t> log_count_{0};
    std::mutex mutex_;
    std::vector<Followed> added_;  ///< under the lock
    Task task_;

    // — owner: the thread —
    std::vector<Followed> logs_;
    protocol::Duration call_pause_;  ///< grows while no publisher answers and the owner asks for nothing
    unsigned quiet_steps_ = 0;       ///< since a log has last grown
};

}  // namespace bowline::engine
