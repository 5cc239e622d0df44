#pragma once

#include <atomic>
#include <utility>

namespace bowline::engine {

/// Enforces one engine per process at a time, because DPDK's state is process-wide.
///
/// Thread: take() on any; the rest on the thread that tears the engine down.
class EngineSlot {
public:
    EngineSlot() = default;
    ~EngineSlot() { give_back(); }
    EngineSlot(const EngineSlot&) = delete;
    EngineSlot& operator=(const EngineSlot&) = delete;

    /// Returns false if another engine holds the slot.
    [[nodiscard]] bool take() {
        is_ours_ = !is_taken.exchange(true, std::memory_order_acq_rel);
        return is_ours_;
    }
    [[nodiscard]] bool is_ours() const { return is_ours_; }
    void give_back() {
        if (std::exchange(is_ours_, false)) {
            is_taken.store(false, std::memory_order_release);
        }
    }

private:
    static inline std::atomic<bool> is_taken{false};
    bool is_ours_ = false;
};

}  // namespace bowline::engine
