#include "engine/journal/bulk_thread.hpp"

#include <chrono>
#include <new>
#include <stdexcept>

#include <pthread.h>

#include "os/cpus.hpp"
#include "os/threads.hpp"

namespace bowline::engine {

bool BulkThread::take(std::function<void()>& job) {
    const std::lock_guard lock(mutex_);
    try {
        if (!is_closed_ && !thread_.joinable()) {
            thread_ = os::start_thread([this] { run(); });
        }
    } catch (const std::runtime_error&) {
        is_closed_ = true;  // for good, so that the jobs stay in order
    }
    if (!is_closed_) {
        jobs_.push_back(std::move(job));
        has_changed_.notify_one();
    }
    return !is_closed_;
}

void BulkThread::finish() {
    {
        const std::lock_guard lock(mutex_);
        is_closed_ = true;
        has_changed_.notify_one();
    }
    if (thread_.joinable()) {
        thread_.join();
    }
}

void BulkThread::run() {
    os::confine_this_thread(cpus_);
    ::pthread_setname_np(::pthread_self(), "bowline-bulk");
    for (std::unique_lock lock(mutex_);;) {
        has_changed_.wait(lock, [this] { return is_closed_ || !jobs_.empty(); });
        if (jobs_.empty()) {
            return;
        }
        std::function<void()>& job = jobs_.front();  // a deque does not move it
        lock.unlock();
        try {
            job();
            owner_.ring();
            job = nullptr;  // which may free much memory
        } catch (const std::bad_alloc&) {
            std::this_thread::sleep_for(std::chrono::milliseconds(100));
        }
        lock.lock();
        if (!job || is_closed_) {
            jobs_.pop_front();
        }
    }
}

}  // namespace bowline::engine
