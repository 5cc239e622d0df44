#pragma once

#include <atomic>
#include <cstdint>
#include <mutex>

#include "topics/common/figures_lock.hpp"
#include "topics/replicas/figures.hpp"

namespace bowline::topics::replicas {

/// All that other threads see of a replica, so that the replica works without the figures' lock. The two numbers that
/// each message changes are always current. The replica copies the rest when its state changes, and at each heartbeat.
class SharedFigures {
public:
    [[nodiscard]] bool is_stale() const { return is_stale_; }
    void mark_stale() { is_stale_ = true; }
    void set_numbers(std::uint64_t last, std::uint64_t committed) {
        last_.store(last, std::memory_order_relaxed);
        committed_.store(committed, std::memory_order_release);
    }
    /// Under the lock. `describe` changes the figures in place.
    template <typename Describe>
    void update(const Describe& describe) {
        describe(figures_);
        is_stale_ = false;
    }
    /// The same if the lock is free. Otherwise it returns false, and the figures are stale.
    template <typename Describe>
    [[nodiscard]] bool try_update(FiguresLock& lock, const Describe& describe) {
        is_stale_ = true;
        if (const std::unique_lock updating(lock, std::try_to_lock); updating) {
            update(describe);
        }
        return !is_stale_;
    }

    /// Any thread, under the lock.
    [[nodiscard]] ReplicaFigures copy() const {
        ReplicaFigures figures = figures_;
        figures.committed = committed_.load(std::memory_order_acquire);
        figures.last = last_.load(std::memory_order_relaxed);
        return figures;
    }

private:
    bool is_stale_ = false;
    std::atomic<std::uint64_t> last_{0};
    std::atomic<std::uint64_t> committed_{0};
    ReplicaFigures figures_;
};

}  // namespace bowline::topics::replicas
