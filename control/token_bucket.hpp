#pragma once

#include <cstdint>

#include "protocol/check.hpp"
#include "protocol/time.hpp"

namespace bowline::control {

/// A rate limiter: each take costs one token, and one token is added per `interval`, up to `burst`. Single-threaded.
class TokenBucket {
public:
    TokenBucket(protocol::Duration interval, std::uint32_t burst)
        : interval_ns_(static_cast<std::uint64_t>(interval.ns()) & kIntervalMaxNs), burst_(burst & kBurstMax) {
        BOWLINE_CHECK(interval.ns() > 0 && burst > 0 && times(1) == interval && burst <= kBurstMax);
    }

    /// Returns false if no token is left.
    [[nodiscard]] bool try_take(protocol::Time now) {
        // GCRA (ITU-T I.371): the only state is the time at which the bucket is full again. Each take pushes it later.
        const protocol::Time from = full_at_ > now ? full_at_ : now;
        if (from - now > times(burst_ - 1)) return false;
        full_at_ = from + times(1);
        return true;
    }
    /// From when on try_take() succeeds.
    [[nodiscard]] protocol::Time ready_at() const {
        return full_at_.ns() == INT64_MIN ? full_at_ : full_at_ - times(burst_ - 1);
    }

private:
    static constexpr std::uint64_t kIntervalMaxNs = (std::uint64_t{1} << 44U) - 1;  // nearly five hours
    static constexpr std::uint32_t kBurstMax = (1U << 20U) - 1;

    [[nodiscard]] protocol::Duration times(std::int64_t intervals) const {
        return protocol::Duration::ns(static_cast<std::int64_t>(interval_ns_)) * intervals;
    }

    // In one word, since every peer has a bucket.
    std::uint64_t interval_ns_ : 44;
    std::uint32_t burst_ : 20;
    protocol::Time full_at_ = protocol::Time::at_ns(INT64_MIN);
};

}  // namespace bowline::control
