#pragma once

#include <atomic>
#include <cstdint>

namespace bowline::polling {

/// Why a poll has to do more than to serve its peers.
enum class Reason : std::uint32_t {
    topics = 1,
    waiting = 2,  ///< the thread has waited lately, or has a descriptor that each poll has to bring up to date
    senders = 4,  ///< other threads queue messages
    answers = 8,  ///< replies are kept until there is room
    expiry = 16,
    arrival_times = 32,
    stop = 64,
    unread = 128,    ///< the stop has no handler, so nothing is read
    slots = 256,     ///< the slots of departed peers are to be freed
    unpolled = 512,  ///< the thread has not polled yet, or not for a while, so its sends do the work of polls
};

/// All reasons of one polling thread in one word. Any thread may set one.
class Reasons {
public:
    [[nodiscard]] bool any() const { return load() != 0; }
    [[nodiscard]] bool has(Reason reason) const { return (load() & bit(reason)) != 0; }
    [[nodiscard]] bool has_only(Reason reason) const { return load() == bit(reason); }
    void set(Reason reason) { bits_ |= bit(reason); }
    void clear(Reason reason) { bits_ &= ~bit(reason); }

private:
    [[nodiscard]] static constexpr std::uint32_t bit(Reason reason) { return static_cast<std::uint32_t>(reason); }
    [[nodiscard]] std::uint32_t load() const { return bits_.load(std::memory_order_relaxed); }

    std::atomic<std::uint32_t> bits_{0};
};

}  // namespace bowline::polling
