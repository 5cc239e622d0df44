#include "topics/journal/job_queues.hpp"

#include <utility>
#include <vector>

namespace bowline::topics::journaling {

void JobQueues::post(const std::string& log, Job job) {
    const std::lock_guard lock(mutex_);
    queues_[log].push_back(std::move(job));
    ++count_;
    has_jobs_ = true;
}

bool JobQueues::run(journal::TaskRunner& runner) {
    if (!has_jobs_) {
        return false;
    }
    std::vector<std::deque<Job>*> due;
    std::unique_lock lock(mutex_);
    for (auto& [log, queue] : queues_) {
        if (!queue.empty()) {
            due.push_back(&queue);
        }
    }
    lock.unlock();
    std::atomic<bool> has_finished = false;
    runner.run(due.size(), [&](std::size_t index) {
        if (run_queue(*due[index])) {
            has_finished = true;
        }
    });
    return has_finished;
}

bool JobQueues::run_queue(std::deque<Job>& queue) {
    bool has_finished = false;
    for (std::unique_lock lock(mutex_); !queue.empty(); has_finished = true) {
        const Job& job = queue.front();  // a deque does not move it
        lock.unlock();
        if (!job()) {
            break;
        }
        lock.lock();
        queue.pop_front();
        has_jobs_ = --count_ != 0;
    }
    return has_finished;
}

}  // namespace bowline::topics::journaling
