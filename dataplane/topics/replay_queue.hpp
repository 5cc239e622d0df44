#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <span>

#include "dataplane/spsc_ring.hpp"

namespace bowline::dataplane::topics {

/// Brings a cursor the records that have left its log, from the thread that reads the journal. The cursor asks for a
/// number, and gets runs from there on until it asks for another. Neither side waits for the other.
class ReplayQueue {
public:
    static constexpr std::size_t kRuns = 16;

    struct Request {
        std::uint64_t serial = 0;
        std::uint64_t from = 0;  ///< 0: nothing is wanted
    };
    /// Whole records. What lies between the last run and `first` is a gap, also if there are none.
    struct Run {
        std::uint64_t serial = 0;  ///< of the request
        std::uint64_t first = 0;
        std::span<const std::byte> records;
    };

    /// `is_awaited` is set whenever the cursor finds nothing. It outlives this.
    explicit ReplayQueue(std::atomic<bool>& is_awaited) : is_awaited_(is_awaited) {}

    // — the cursor's thread —

    /// No byte of an earlier run is read after this.
    void request(std::uint64_t from) {
        from_.store(from, std::memory_order_release);
        serial_.store(serial_.load(std::memory_order_relaxed) + 1, std::memory_order_release);
    }
    [[nodiscard]] bool has_any() const { return pushed() != popped(); }
    [[nodiscard]] const Run* front() {
        for (; has_any(); pop()) {
            if (const Run& run = runs_[popped() % kRuns]; run.serial == serial_.load(std::memory_order_relaxed)) {
                return &run;
            }
        }
        is_awaited_.store(true, std::memory_order_release);
        return nullptr;
    }
    void pop() { popped_.store(popped() + 1, std::memory_order_release); }

    // — the journal's thread —

    /// `from` may be that of a later request. Runs for it are then dropped, and that request is seen next.
    [[nodiscard]] Request wanted() const {
        const std::uint64_t serial = serial_.load(std::memory_order_acquire);
        return {serial, from_.load(std::memory_order_acquire)};
    }
    /// There must be room. The bytes last until the run is popped or another request is made.
    void push(const Run& run) {
        runs_[pushed() % kRuns] = run;
        pushed_.store(pushed() + 1, std::memory_order_release);
    }

    // — any thread —

    [[nodiscard]] std::uint64_t pushed() const { return pushed_.load(std::memory_order_acquire); }
    [[nodiscard]] std::uint64_t popped() const { return popped_.load(std::memory_order_acquire); }

private:
    std::atomic<bool>& is_awaited_;
    std::array<Run, kRuns> runs_{};
    alignas(kCacheLine) std::atomic<std::uint64_t> pushed_{0};
    alignas(kCacheLine) std::atomic<std::uint64_t> popped_{0};
    std::atomic<std::uint64_t> serial_{0};
    std::atomic<std::uint64_t> from_{0};
};

}  // namespace bowline::dataplane::topics
