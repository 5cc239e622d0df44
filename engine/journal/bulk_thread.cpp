#include "engine/journal/bulk_thread.hpp"

#include <stdexcept>
#include <utility>

#include "os/memory_limit.hpp"

namespace bowline::engine {

bool BulkThread::take(std::function<void()>& job) {
    const std::lock_guard lock(mutex_);
    try {
        if (!is_closed_ && !task_.is_running()) {
            task_.start([this] {
                task_.alarm().arm();
                return run_next_job() ? Task::Pause() : Task::Pause{Task::kLongPause};
            });
        }
    } catch (const std::runtime_error&) {
        is_closed_ = true;  // for good, so that the jobs stay in order
    }
    if (!is_closed_) {
        jobs_.push_back(std::move(job));
        task_.alarm().ring();
    }
    return !is_closed_;
}

void BulkThread::finish() {
    {
        const std::lock_guard lock(mutex_);
        is_closed_ = true;
    }
    task_.end();
    while (!jobs_.empty()) {
        if (!os::try_allocating([this] { run_next_job(); })) {
            jobs_.pop_front();
        }
    }
}

bool BulkThread::run_next_job() {
    std::unique_lock lock(mutex_);
    if (jobs_.empty()) {
        return false;
    }
    std::function<void()>& job = jobs_.front();  // a deque does not move it
    lock.unlock();
    job();
    owner_.ring();
    job = nullptr;  // which may free much memory
    lock.lock();
    jobs_.pop_front();
    return true;
}

}  // namespace bowline::engine
