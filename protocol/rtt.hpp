#pragma once

#include <algorithm>
#include <cstdint>
#include <cstdlib>

#include "protocol/mutant.hpp"
#include "protocol/time.hpp"

namespace bowline::protocol {

/// RTT estimator and retransmission timeout for one direction (RFC 6298). The floor is in microseconds rather than the
/// RFC's one second, because the clock is the TSC and the handshake gives the peer's ack delay.
///
/// Owner: the worker. Does not track packets: the caller applies Karn's rule and passes only unambiguous samples.
class Rtt {
public:
    Rtt(Duration rto_min, Duration rto_max) : rto_min_(rto_min), rto_max_(rto_max) {}

    /// Adds an RTT sample and ends any backoff (RFC 6298 §5.7: the timer is recomputed from a new sample).
    /// `held`: how much of it the peer says that it held the ack back.
    void sample(Duration rtt, Duration held = Duration());
    /// Doubles the timeout after the timer expires (RFC 6298 §5.5), up to the ceiling.
    void back_off() {
        short_tries_ =
            static_cast<std::uint8_t>(backoff_ != 0 && short_tries_ != 0 ? (short_tries_ + 1) % (kShortTries + 1) : 0);
        if (backoff_ < kBackoffMax) {
            ++backoff_;
        }
    }
    /// Call when the peer answers but yields no RTT sample.
    void end_backoff() { backoff_ = 0; }
    /// The next timeouts are 1, 4, 16 and 64 times the one without backoff, unless the backoff is less. The peer may
    /// not be ready for the first retransmission.
    void cut_backoff_short() { short_tries_ = 1; }

    [[nodiscard]] bool has_sample() const { return srtt_.ns() > 0; }
    [[nodiscard]] Duration srtt() const { return srtt_; }
    [[nodiscard]] Duration rttvar() const { return rttvar_; }
    /// srtt() without the time that acks wait at the peer.
    [[nodiscard]] Duration path() const { return srtt_ - Duration::ns(held_ns_); }
    [[nodiscard]] Duration min_rtt() const { return min_rtt_; }
    [[nodiscard]] std::uint32_t backoff() const { return backoff_; }
    [[nodiscard]] bool is_backoff_cut_short() const { return backoff_ != 0 && short_tries_ != 0; }
    [[nodiscard]] Duration rto_max() const { return rto_max_; }

    /// The timeout, including backoff. It always allows for `ack_delay`, the longest the peer may delay an ack.
    [[nodiscard]] Duration rto(Duration ack_delay) const;
    /// The timeout without backoff: the longest an ack takes on a working path.
    [[nodiscard]] Duration base_rto(Duration ack_delay) const;
    /// How long after a transmission to send a tail probe: two round trips plus `ack_delay` (RFC 8985 §7.2). In a
    /// sparse stream every sample already contains the ack delay, which is taken out first, or it would count three
    /// times.
    [[nodiscard]] Duration probe_timeout(Duration ack_delay) const;
    /// A tail probe has repaired a loss.
    void on_probe_needed() { wary_samples_ = 0; }
    /// The ack of the original came `after` the probe. If leaving the ack delay in the samples would have spared the
    /// probe, it stays in the next kWarySamples, or until a probe seems needed.
    void on_probe_needless(Duration after) {
        if (wary_samples_ == 0 && after.ns() < 2 * std::int64_t{held_ns_} && !mutated("r9_probe_never_wary")) {
            wary_samples_ = kWarySamples;
        }
    }

private:
    static constexpr std::uint8_t kBackoffMax = 20;
    static constexpr std::uint8_t kShortTries = 4;
    static constexpr std::uint16_t kWarySamples = 4096;
    /// A delayed ack leaves up to one tick of the peer's timers late, and reports its delay in whole microseconds.
    static constexpr Duration kTimerSlack = Duration::us(5);
    /// Timeout before the first sample: long for a rack, short for a person (RFC 6298 §2.1 uses 1 s).
    static constexpr Duration kInitialRto = Duration::ms(10);

    void sample_held(Duration held);

    Duration srtt_;
    Duration rttvar_;
    Duration min_rtt_ = Duration::max();
    Duration rto_min_;
    Duration rto_max_;
    std::int32_t held_ns_ = 0;  ///< the part of srtt_ that acks spend waiting at the peer
    std::uint16_t wary_samples_ = 0;
    std::uint8_t backoff_ = 0;
    std::uint8_t short_tries_ = 0;  ///< with a backoff: the number of this timeout since cut_backoff_short(), or 0
};

// Inline, because they run for every packet or ack.

inline void Rtt::sample(Duration rtt, Duration held) {
    // A coarse clock can measure 0. The estimator never divides by the sample, but 0 means "no sample".
    const Duration measured = std::max(rtt, Duration::ns(1));
    backoff_ = 0;
    min_rtt_ = std::min(min_rtt_, measured);
    if (srtt_.ns() == 0) [[unlikely]] {
        srtt_ = measured;  // RFC 6298 §2.2
        rttvar_ = measured / 2;
        return;
    }
    // RFC 6298 §2.3, alpha = 1/8, beta = 1/4.
    const std::int64_t error = (measured - srtt_).ns();
    rttvar_ = rttvar_ + (Duration::ns(std::abs(error)) - rttvar_) / 4;
    srtt_ = srtt_ + Duration::ns(error / 8);
    if (held.ns() != 0 || held_ns_ != 0) {
        sample_held(std::min(held, measured));
    }
}

inline void Rtt::sample_held(Duration held) {
    if (wary_samples_ > 0) {
        --wary_samples_;
    }
    held_ns_ += static_cast<std::int32_t>((held.ns() - held_ns_) >> 3);  // rounds down, so that it reaches 0
}

inline Duration Rtt::probe_timeout(Duration ack_delay) const {
    if (held_ns_ == 0 || wary_samples_ > 0 || mutated("r9_probe_counts_ack_delay")) {
        return srtt_ * 2 + ack_delay;
    }
    return std::min(path() + std::max(path(), kTimerSlack), srtt_ * 2) + ack_delay;
}

inline Duration Rtt::base_rto(Duration ack_delay) const {
    if (!has_sample()) {
        return std::max(kInitialRto, rto_min_);
    }
    // RFC 6298 §2.3 uses max(G, K * RTTVAR), where G is the clock granularity. Here G is rto_min, which covers the time
    // either side may be descheduled. On a path with a steady RTT the variance decays to zero, and without this floor
    // the first hiccup would expire everything in flight.
    return srtt_ + std::max(rttvar_ * 4, rto_min_) + ack_delay;
}

inline Duration Rtt::rto(Duration ack_delay) const {
    const Duration base = base_rto(ack_delay);
    if (backoff_ == 0) [[likely]] {
        return base;
    }
    const int doublings = short_tries_ != 0 ? std::min<int>(2 * (short_tries_ - 1), backoff_) : backoff_;
    const Duration ceiling = std::max(rto_max_, base);
    if (base.ns() > (ceiling.ns() >> doublings)) {
        return ceiling;
    }
    return Duration::ns(base.ns() << doublings);
}

}  // namespace bowline::protocol
