#pragma once

#include <atomic>
#include <cstdint>

#include "protocol/time.hpp"

namespace bowline::engine {

/// Lets one thread sleep until a wake-up or a timeout. A polling thread checks for a sleeper with one load and compare,
/// and makes a system call only if there is one.
///
/// The sleeper checks for work between prepare() and park(); later work finds it asleep. A poller that publishes work
/// just before prepare() sees asleep() by its next turn.
class Parker {
public:
    // — sleeper —
    void prepare() { state_.store(kAsleep, std::memory_order_seq_cst); }
    void cancel() { state_.store(kAwake, std::memory_order_relaxed); }
    /// Sleeps until wake() or for `most`, whichever comes first.
    void park(protocol::Duration most);

    // — anybody —
    [[nodiscard]] bool asleep() const { return state_.load(std::memory_order_relaxed) == kAsleep; }
    void wake();

private:
    static constexpr std::uint32_t kAwake = 0;
    static constexpr std::uint32_t kAsleep = 1;
    alignas(64) std::atomic<std::uint32_t> state_{kAwake};
};

}  // namespace bowline::engine
