#pragma once

#include <atomic>
#include <cstddef>
#include <deque>
#include <functional>
#include <map>
#include <mutex>
#include <string>

#include "journal/disk.hpp"

namespace bowline::topics::journaling {

/// The jobs that wait for a journal's writing thread, in one queue for each log. Pure.
class JobQueues {
public:
    /// Returns false if it has to be repeated. The later jobs of its log then wait.
    using Job = std::function<bool()>;

    /// `has_jobs` outlives this, which keeps it up to date.
    explicit JobQueues(std::atomic<bool>& has_jobs) : has_jobs_(has_jobs) {}

    /// Any thread.
    void post(const std::string& log, Job job);
    /// Gives `runner` one task for each log that has jobs. Returns whether any job has finished. Thread: one.
    bool run(journal::TaskRunner& runner);

private:
    bool run_queue(std::deque<Job>& queue);

    std::atomic<bool>& has_jobs_;
    std::mutex mutex_;
    std::map<std::string, std::deque<Job>> queues_;  ///< they stay, as the replicas' logs do
    std::size_t count_ = 0;                          ///< of all jobs
};

}  // namespace bowline::topics::journaling
