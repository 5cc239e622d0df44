#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "protocol/time.hpp"

namespace bowline::protocol::multicast {

/// A token bucket, kept as the time at which it is no longer in debt. Pure.
class Pace {
public:
    /// `rate`: bytes a second, not 0. After a pause, `burst_bytes` and one more packet may leave at once.
    Pace(std::uint64_t rate, std::size_t burst_bytes) : rate_(rate), burst_(time_for(burst_bytes)) {}

    [[nodiscard]] Time free_at() const { return free_at_; }
    void spend(Time now, std::size_t bytes) { free_at_ = std::max(free_at_, now - burst_) + time_for(bytes); }

private:
    [[nodiscard]] Duration time_for(std::size_t bytes) const {
        return Duration::ns(static_cast<std::int64_t>(bytes * 1'000'000'000 / rate_));
    }

    std::uint64_t rate_;
    Duration burst_;
    Time free_at_;
};

}  // namespace bowline::protocol::multicast
