#pragma once

#include <condition_variable>
#include <deque>
#include <functional>
#include <mutex>
#include <thread>
#include <utility>
#include <vector>

#include "engine/threads/alarm.hpp"

namespace bowline::engine {

/// Does a journal's long jobs in order, so that they delay no sync and no replay. These are the work on snapshots. The
/// thread starts with the first job. Thread: the owner.
class BulkThread {
public:
    /// It runs on `cpus`, and rings `owner` after each job. That outlives this.
    BulkThread(std::vector<int> cpus, Alarm& owner) : cpus_(std::move(cpus)), owner_(owner) {}
    ~BulkThread() { finish(); }
    BulkThread(const BulkThread&) = delete;
    BulkThread& operator=(const BulkThread&) = delete;

    /// Moves the job away, unless it returns false: the system has refused a thread, or this has finished.
    bool take(std::function<void()>& job);
    /// Waits for the jobs, and ends the thread.
    void finish();

private:
    void run();

    const std::vector<int> cpus_;
    Alarm& owner_;
    std::mutex mutex_;
    std::condition_variable has_changed_;
    std::deque<std::function<void()>> jobs_;
    bool is_closed_ = false;
    std::thread thread_;
};

}  // namespace bowline::engine
