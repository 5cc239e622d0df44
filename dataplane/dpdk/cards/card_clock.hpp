#pragma once

#include <cstdint>
#include <deque>
#include <optional>

namespace bowline::dataplane::dpdk {

/// One moment on both clocks.
struct ClockPair {
    std::uint64_t card_ticks = 0;
    std::int64_t host_ns = 0;
};

/// Converts a card's time to the host's.
struct ClockLine {
    ClockPair origin;
    double ns_per_tick = 0;

    /// Relative to the origin, and a double, so that no stamp can overflow it.
    [[nodiscard]] double ns_after_origin(std::uint64_t card_ticks) const {
        return static_cast<double>(static_cast<std::int64_t>(card_ticks - origin.card_ticks)) * ns_per_tick;
    }
};

/// Measures a card's clock against the host's. DPDK does not give its frequency, it drifts with temperature, and PTP
/// may set it. Pure.
class CardClock {
public:
    /// Returns the line through the latest pairs; none while they span too little time, as after a jump.
    std::optional<ClockLine> add(ClockPair pair);

private:
    [[nodiscard]] std::optional<ClockLine> line() const;

    std::deque<ClockPair> pairs_;
};

}  // namespace bowline::dataplane::dpdk
