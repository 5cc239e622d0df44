#pragma once

#include <cstdint>

#include "protocol/congestion/interface.hpp"
#include "protocol/inspector.hpp"
#include "protocol/settings.hpp"
#include "protocol/time.hpp"

namespace bowline::protocol {

/// Delay-based congestion control: Kumar et al., "Swift: Delay is Simple and Effective for Congestion Control in the
/// Datacenter", SIGCOMM 2020, §3 and Algorithm 1. While the delay is below the target, the window grows by `ai` packets
/// per RTT. Above the target it shrinks by `beta` times the relative excess, by at most `max_mdf` and at most once per
/// RTT. The target is higher for small windows (§3.5: flow-based scaling), so that many flows can share the path and
/// large ones yield to small ones. A window below one packet is paced: one packet every rtt / cwnd.
///
/// The paper's target is absolute, for one data centre's hardware. With `queue_delay` it is relative to the least delay
/// seen, for paths of any length through kernels and schedulers, and only a delay that lasts for a round trip counts.
///
/// docs/PROTOCOL.md §6.7 lists the differences from the paper; docs/adr/0014 explains them.
///
/// Uses integer arithmetic, with windows in 1/65536 of a packet, so that runs are identical on every machine. Owner:
/// the worker. Pure; keeps no per-packet state.
class SwiftCongestion {
public:
    /// `window_pkts` is the maximum window. `gap_max` is the longest pacing gap for a window below one packet.
    /// `competes`: with a relative target, it holds its own against flows that keep the queue full, such as TCP's.
    SwiftCongestion(const SwiftSettings& settings, std::uint32_t window_pkts, Duration gap_max, bool competes = false);

    [[nodiscard]] std::uint32_t cwnd_pkts() const { return allowed_pkts_; }
    [[nodiscard]] Time release_at() const { return release_at_; }
    [[nodiscard]] static bool ignores_acks() { return false; }

    void on_acked(const CongestionView& view, const CongestionAck& ack);
    /// The same if the caller knows that up to `allowance` of the delay is no queue.
    void on_acked_with_allowance(const CongestionView& view, const CongestionAck& ack, Duration allowance);
    void on_lost(const CongestionView& view);  // the paper's "fast recovery"
    void on_timeout(const CongestionView& view);
    void on_recovered(const CongestionView& /*view*/) {}
    void on_opened(const CongestionView& view);
    void on_release(const CongestionView& view);
    /// The next decrease lets the queue drain, as the first one does.
    void drain_again() { has_drained_ = 0; }

    // — what is known —

    /// The window, in 1/65536 of a packet.
    [[nodiscard]] std::uint64_t cwnd() const { return cwnd_; }
    /// The target delay for the current window.
    [[nodiscard]] Duration target_delay() const;

    static constexpr unsigned kShift = 16;
    static constexpr std::uint64_t kOne = std::uint64_t{1} << kShift;

    void check_invariants() const;

private:
    friend struct bowline::Inspector;
    [[nodiscard]] bool may_decrease(Time now, Duration rtt) const { return now - decreased_at_ >= rtt; }
    [[nodiscard]] bool is_relative() const { return queue_delay_us_ != 0; }
    void note_delay(Duration delay);
    [[nodiscard]] Duration least_target() const;
    [[nodiscard]] std::uint64_t share_for(Duration delay, Duration target) const;
    void on_queue(Time now, Duration delay, Duration target);
    void on_queue_of_others(Time now, Duration delay);
    [[nodiscard]] Duration others_delay(Time now) const;
    void grow(std::uint64_t pkts);
    void decrease(Time now, std::uint64_t share);
    void settle(const CongestionView& view);

    // Settings, converted to internal units.
    Duration base_target_;
    Duration fs_range_;
    struct {
        std::uint32_t min;  ///< 1/sqrt(fs_max_cwnd), in 1/65536
        std::uint32_t max;  ///< 1/sqrt(fs_min_cwnd)
    } fs_inverse_root_;
    std::uint32_t ai_;
    std::uint32_t beta_;
    std::uint32_t max_mdf_;
    std::uint32_t min_cwnd_;
    std::uint32_t max_cwnd_;
    std::uint32_t queue_delay_us_;
    Duration gap_max_;

    // Narrow, since every peer has them.
    std::uint32_t cwnd_;
    std::uint16_t allowed_pkts_ = 0;
    std::uint16_t granted_pkts_ = 0;         ///< allowed from a timeout to the next ack, regardless of cwnd; 0: none
    std::uint32_t doubles_until_;            ///< the window up to which it doubles each round trip; 0 after congestion
    std::uint32_t least_delay_us_ : 27 = 0;  ///< if is_relative(): the path's own delay; 0: unknown
    std::uint32_t timeouts_ : 3 = 0;         ///< consecutive, as far as they matter
    std::uint32_t has_drained_ : 1 = 0;      ///< if is_relative(): least_delay_us_ has had its chance to be right
    /// A queue that other flows have made, and which counts as delay of the path for a while.
    struct {
        std::uint32_t is_tolerated : 1;
        std::uint32_t delay_us : 27;
        std::uint32_t until_s;
    } others_queue_;
    Time late_since_ = Time::never();  ///< if is_relative(): no delay has been below the target since
    Duration rtt_;                     ///< latest sample; 0: none
    Time decreased_at_ = Time::at_ns(INT64_MIN / 2);
    Time release_at_ = Time::never();
};

}  // namespace bowline::protocol
