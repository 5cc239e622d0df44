#pragma once

#include <atomic>
#include <cstdint>

#include "protocol/time.hpp"

namespace bowline::engine {

/// An alarm without a descriptor: one thread sleeps until it rings or the time is up. A polling thread checks for a
/// sleeper with one load and compare, and makes a system call only if there is one.
///
/// The sleeper checks for work between arm() and sleep(); later work finds it armed, since arm() and ring() exchange
/// the same word. A poller that publishes work just before arm() sees armed() by its next turn.
class FutexAlarm {
public:
    // — sleeper —
    void arm() { state_.exchange(kArmed, std::memory_order_seq_cst); }
    void disarm() { state_.store(kDisarmed, std::memory_order_relaxed); }
    /// Sleeps until ring() or for `most`, whichever comes first.
    void sleep(protocol::Duration most) {
        wait(most);
        disarm();
    }
    /// The same, but the alarm stays armed unless it has rung.
    void wait(protocol::Duration most);

    // — anybody —
    [[nodiscard]] bool armed() const { return state_.load(std::memory_order_relaxed) != kDisarmed; }
    void ring();

private:
    static constexpr std::uint32_t kDisarmed = 0;
    static constexpr std::uint32_t kArmed = 1;
    static constexpr std::uint32_t kSleeping = 2;  ///< and armed
    alignas(64) std::atomic<std::uint32_t> state_{kDisarmed};
};

}  // namespace bowline::engine
