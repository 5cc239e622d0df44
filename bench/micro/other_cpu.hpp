#pragma once

#include <atomic>
#include <thread>
#include <utility>

#include <sched.h>

namespace bowline::bench {

/// The CPUs that this process may run on.
inline int cpus(cpu_set_t& set) {
    CPU_ZERO(&set);
    return sched_getaffinity(0, sizeof(set), &set) == 0 ? CPU_COUNT(&set) : 1;
}

/// Pins this thread to the `nth` CPU in the process's affinity mask.
inline void pin_to(int nth) {
    cpu_set_t all;
    const int count = cpus(all);
    int seen = 0;
    for (int cpu = 0; cpu < CPU_SETSIZE; ++cpu) {
        if (CPU_ISSET(static_cast<std::size_t>(cpu), &all) && seen++ == nth % count) {
            cpu_set_t one;
            CPU_ZERO(&one);
            CPU_SET(static_cast<std::size_t>(cpu), &one);
            sched_setaffinity(0, sizeof(one), &one);
            return;
        }
    }
}

/// Keeps this thread on the `nth` CPU until destroyed.
class Pinned {
public:
    explicit Pinned(int nth) {
        cpus(before_);
        pin_to(nth);
    }
    Pinned(const Pinned&) = delete;
    Pinned& operator=(const Pinned&) = delete;
    ~Pinned() { release(); }
    /// Gives the calling thread the CPUs that this one had before.
    void release() const { sched_setaffinity(0, sizeof(before_), &before_); }

private:
    cpu_set_t before_{};
};

/// Calls a function in a loop on a separate CPU until destroyed. Meanwhile the creating thread is pinned to another
/// CPU.
class OtherCpu {
public:
    template <typename Turn>
    explicit OtherCpu(Turn turn) {
        thread_ = std::thread([this, turn = std::move(turn)]() mutable {
            creator_.release();  // a new thread inherits its creator's affinity
            pin_to(1);
            while (!stop_.load(std::memory_order_relaxed)) {
                turn();
            }
        });
    }
    OtherCpu(const OtherCpu&) = delete;
    OtherCpu& operator=(const OtherCpu&) = delete;
    ~OtherCpu() {
        stop_.store(true, std::memory_order_relaxed);
        thread_.join();
    }

private:
    Pinned creator_{0};
    alignas(64) std::atomic<bool> stop_{false};  ///< polled, so apart from the creator's other variables
    alignas(64) std::thread thread_;
};

}  // namespace bowline::bench
