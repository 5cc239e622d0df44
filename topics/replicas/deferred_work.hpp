#pragma once

#include <atomic>
#include <functional>
#include <mutex>
#include <utility>

namespace bowline::topics::replicas {

/// Work that a replica needs regularly, and that allocates or locks. See Host::defers_work. While it is pending, the
/// application's thread must leave alone what it uses.
class DeferredWork {
public:
    explicit DeferredWork(std::function<void()> work) : work_(std::move(work)) {}

    [[nodiscard]] bool is_pending() const { return is_pending_; }
    /// Does it now, unless it `defers` that to the next finish(). It must not be pending.
    void start(bool defers) { defers ? is_pending_.store(true) : work_(); }
    /// Any thread. It is not pending afterwards.
    void finish() {
        if (is_pending_) {
            const std::lock_guard lock(mutex_);
            if (is_pending_) {
                work_();
                is_pending_ = false;
            }
        }
    }

private:
    const std::function<void()> work_;
    std::mutex mutex_;
    std::atomic<bool> is_pending_{false};
};

}  // namespace bowline::topics::replicas
