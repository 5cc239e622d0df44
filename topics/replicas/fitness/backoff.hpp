#pragma once

#include <algorithm>
#include <cstdint>

#include "protocol/time.hpp"

namespace bowline::topics::replicas {

/// A wait that doubles with each failure, up to 128 units. It begins again after 256 units without a failure.
class Backoff {
public:
    /// The first wait is `first` units long, which is 0 or a power of two.
    void on_failure(protocol::Time now, protocol::Duration unit, std::int64_t first) {
        constexpr std::int64_t kUnitsMax = 128;
        const bool is_first = failures(now) == 0;
        failures_ = is_first ? 1 : failures_ + 1;
        units_ = is_first ? first : std::clamp<std::int64_t>(2 * units_, 1, kUnitsMax);
        unit_ = unit;
        prolong(now);
    }
    /// Begins the present wait again.
    void prolong(protocol::Time now) { until_ = now + unit_ * units_; }

    [[nodiscard]] bool is_waiting(protocol::Time now) const { return now < until_; }
    [[nodiscard]] std::int64_t failures(protocol::Time now) const { return now < until_ + unit_ * 256 ? failures_ : 0; }

private:
    std::int64_t failures_ = 0;
    std::int64_t units_ = 0;
    protocol::Duration unit_;
    protocol::Time until_;
};

}  // namespace bowline::topics::replicas
