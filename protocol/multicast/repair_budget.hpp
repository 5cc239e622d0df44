#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <utility>

#include "protocol/time.hpp"

namespace bowline::protocol::multicast {

/// Gives repairs the part of a rate that first transmissions leave, and an eighth of it if they leave less (R27). It
/// reads running totals of bytes, so the path of first transmissions need not know it, and each worker can have its own
/// view of one budget. Pure.
class RepairBudget {
public:
    /// `rate`: bytes a second, not 0.
    RepairBudget(std::uint64_t rate, std::size_t burst_bytes)
        : bytes_per_ns_(static_cast<double>(rate) / 1e9),
          burst_(static_cast<double>(burst_bytes)),
          spare_(burst_),
          reserved_(burst_) {}

    /// The earliest time for the next repair. It moves on if more first transmissions follow.
    [[nodiscard]] Time free_at(Time now, std::uint64_t live_bytes, std::uint64_t repair_bytes) {
        const double earned = static_cast<double>((now - std::exchange(at_, now)).ns()) * bytes_per_ns_;
        const auto live = static_cast<double>(live_bytes - std::exchange(live_bytes_, live_bytes));
        const auto repairs = static_cast<double>(repair_bytes - std::exchange(repair_bytes_, repair_bytes));
        spare_ = std::clamp(spare_ + earned - live - repairs, -2 * burst_, burst_);
        reserved_ = std::clamp(reserved_ + earned / kReservedDivisor - repairs, -burst_, burst_);
        const double debt = -std::max(spare_, reserved_ * kReservedDivisor);
        return debt <= 0 ? now : now + Duration::ns(1 + static_cast<std::int64_t>(debt / bytes_per_ns_));
    }

private:
    static constexpr double kReservedDivisor = 8;

    double bytes_per_ns_;
    double burst_;
    double spare_;     ///< a token bucket for all packets
    double reserved_;  ///< one for repairs alone
    Time at_;
    std::uint64_t live_bytes_ = 0;
    std::uint64_t repair_bytes_ = 0;
};

}  // namespace bowline::protocol::multicast
