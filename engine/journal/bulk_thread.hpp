#pragma once

#include <deque>
#include <functional>
#include <mutex>

#include "engine/threads/alarm.hpp"
#include "engine/threads/task.hpp"

namespace bowline::engine {

/// Does a journal's long jobs in order, so that they delay no sync and no replay. These are the work on snapshots and
/// on closed logs. The thread starts with the first job. Thread: the owner, and a job may call take().
class BulkThread {
public:
    /// It rings `owner` after each job. That outlives this.
    BulkThread(const TaskPlace& place, Alarm& owner) : task_(place, {"bowline-bulk", true}), owner_(owner) {}
    ~BulkThread() { finish(); }
    BulkThread(const BulkThread&) = delete;
    BulkThread& operator=(const BulkThread&) = delete;

    /// Moves the job away, unless it returns false: the system has refused a thread, or this has finished.
    bool take(std::function<void()>& job);
    /// Ends the thread, and does the jobs that are left.
    void finish();

private:
    /// False if there is none.
    bool run_next_job();

    Task task_;
    Alarm& owner_;
    std::mutex mutex_;
    std::deque<std::function<void()>> jobs_;
    bool is_closed_ = false;
};

}  // namespace bowline::engine
