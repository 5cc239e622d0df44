#include "protocol/congestion/swift.hpp"

#include <algorithm>
#include <cmath>

#include "protocol/check.hpp"
#include "protocol/mutant.hpp"

namespace bowline::protocol {

namespace {

constexpr auto kOnePacket = static_cast<std::uint32_t>(SwiftCongestion::kOne);
constexpr unsigned kShift = SwiftCongestion::kShift;

/// Initial window from RFC 6928; the paper does not specify one.
constexpr std::uint32_t kInitialCwnd = 10 * kOnePacket;
/// Consecutive timeouts that reset the window to its minimum (RETX_RESET_THRESHOLD in the paper).
constexpr std::uint32_t kTimeoutsToReset = 5;
/// Delays are clamped to 2^36 ns (69 s), so that no product below overflows.
constexpr Duration kDelayMax = Duration::ns(std::int64_t{1} << 36);

/// With a relative target, delay does not shrink the window below this, as in LEDBAT (RFC 6817 §2.5).
constexpr std::uint32_t kLeastForDelay = 2 * kOnePacket;
/// A delay that so small a window has not shortened in this time is not of our making.
constexpr Duration kPathChangedAfter = Duration::ms(200);
constexpr std::uint32_t kLeastDelayMask = (1U << 27U) - 1;  // holds kDelayMax in microseconds
/// Until it tries a short queue again. If the others are still there, the delay is only a little above the target, so
/// the window takes some 60 round trips to shrink, and as many to grow back. The time between tries must be longer.
constexpr Duration kCompetesFor = Duration::s(10);
constexpr std::int64_t kCompetesForRoundTrips = 256;

std::uint32_t seconds_of(Time time) { return static_cast<std::uint32_t>(time.ns() / 1'000'000'000); }

/// Valid up to 65,535 packets.
constexpr std::uint32_t from_milli(std::uint32_t milli) {
    return static_cast<std::uint32_t>(((std::uint64_t{milli} << kShift) + 500) / 1000);
}

/// 1/sqrt(cwnd), with argument and result in units of 1/65536. IEEE square root is correctly rounded and these integers
/// fit in a double, so the truncated result is the same on every machine.
std::uint32_t inverse_root(std::uint64_t cwnd) {
    constexpr std::uint64_t one_cubed = std::uint64_t{1} << (3 * kShift);
    const std::uint64_t squared = one_cubed / cwnd;
    return static_cast<std::uint32_t>(std::sqrt(static_cast<double>(squared)));
}

}  // namespace

SwiftCongestion::SwiftCongestion(const SwiftSettings& settings, std::uint32_t window_pkts, Duration gap_max,
                                 bool competes)
    : base_target_(settings.base_target),
      fs_range_(settings.fs_range),
      fs_inverse_root_{.min = inverse_root(from_milli(settings.fs_max_cwnd_milli)),
                       .max = inverse_root(from_milli(settings.fs_min_cwnd_milli))},
      ai_(from_milli(settings.ai_milli)),
      beta_(from_milli(settings.beta_milli)),
      max_mdf_(from_milli(settings.max_mdf_milli)),
      min_cwnd_(std::max(from_milli(settings.min_cwnd_milli), std::uint32_t{1})),
      max_cwnd_(window_pkts << kShift),
      queue_delay_us_(static_cast<std::uint32_t>(settings.queue_delay.ns() / 1'000)),
      gap_max_(gap_max),
      cwnd_(std::min(kInitialCwnd, max_cwnd_)),
      allowed_pkts_(static_cast<std::uint16_t>(cwnd_ >> kShift)),
      doubles_until_(max_cwnd_),
      others_queue_{.is_tolerated = competes, .delay_us = 0, .until_s = 0} {
    // Always above the minimum, so that the interpolation is well defined; at worst it is a step.
    fs_inverse_root_.max = std::max(fs_inverse_root_.max, fs_inverse_root_.min + 1);
    BOWLINE_CHECK(window_pkts < kOne && min_cwnd_ <= max_cwnd_);
}

void SwiftCongestion::note_delay(Duration delay) {
    if (is_relative() && (least_delay_us_ == 0 || delay < Duration::us(least_delay_us_))) {
        least_delay_us_ = static_cast<std::uint32_t>((delay.ns() + 999) / 1'000) & kLeastDelayMask;
    }
}

/// A long path has more places that jitter, so it gets an eighth of its delay on top.
Duration SwiftCongestion::least_target() const {
    return std::max(base_target_, Duration::us(std::int64_t{least_delay_us_} * 9 / 8 + queue_delay_us_));
}

Duration SwiftCongestion::target_delay() const {
    // The paper's max(0, min(alpha / sqrt(cwnd) + beta, fs_range)), with alpha and beta expanded: interpolates between
    // the two limits by 1/sqrt(cwnd).
    const std::uint32_t root = std::clamp(inverse_root(cwnd_), fs_inverse_root_.min, fs_inverse_root_.max);
    const std::uint64_t share =
        (std::uint64_t{root - fs_inverse_root_.min} << kShift) / (fs_inverse_root_.max - fs_inverse_root_.min);
    return least_target() + Duration::ns((fs_range_.ns() * static_cast<std::int64_t>(share)) >> kShift);
}

void SwiftCongestion::grow(std::uint64_t pkts) {
    // At first it doubles every RTT (RFC 5681 §3.1).
    const bool doubles = cwnd_ < doubles_until_;
    const std::uint64_t more = doubles ? pkts << kShift : ((ai_ * pkts) << kShift) / std::max(cwnd_, kOnePacket);
    cwnd_ = static_cast<std::uint32_t>(std::min<std::uint64_t>(cwnd_ + more, doubles ? doubles_until_ : max_cwnd_));
}

void SwiftCongestion::decrease(Time now, std::uint64_t share) {
    cwnd_ = std::max(cwnd_ - static_cast<std::uint32_t>((cwnd_ * share) >> kShift), min_cwnd_);
    decreased_at_ = now;
}

/// By how much a delay at or above the target shrinks the window.
std::uint64_t SwiftCongestion::share_for(Duration delay, Duration target) const {
    const auto excess =
        (static_cast<std::uint64_t>((delay - target).ns()) << kShift) / static_cast<std::uint64_t>(delay.ns());
    return std::min<std::uint64_t>((beta_ * excess) >> kShift, max_mdf_);
}

Duration SwiftCongestion::others_delay(Time now) const {
    const bool holds =
        others_queue_.delay_us != 0 && static_cast<std::int32_t>(others_queue_.until_s - seconds_of(now)) > 0;
    return Duration::us(holds ? others_queue_.delay_us : 0);
}

/// Either the path has become longer, or flows that heed only loss have filled the queue. Their queue rises and falls,
/// and the new least delay falls with it. So a flow that competes lets the queue grow by as much again, and leaves it
/// to losses to divide the link, like the competitive mode of Copa (Arun and Balakrishnan, NSDI 2018).
void SwiftCongestion::on_queue_of_others(Time now, Duration delay) {
    if (others_queue_.is_tolerated != 0 && others_delay(now).ns() == 0 && !mutated("swift_starves_beside_tcp")) {
        others_queue_.delay_us = static_cast<std::uint32_t>(delay.ns() / 1'000) & kLeastDelayMask;
        others_queue_.until_s = seconds_of(now + std::max(kCompetesFor, delay * kCompetesForRoundTrips));
    }
    least_delay_us_ = 0;
    has_drained_ = 0;
    doubles_until_ = max_cwnd_;
}

/// A delay at or above a relative target.
void SwiftCongestion::on_queue(Time now, Duration delay, Duration target) {
    // A burst or a descheduled process delays what is under way. Only a standing queue also delays what is sent after.
    late_since_ = earlier(late_since_, now);
    const bool stands = now - late_since_ >= rtt_ || mutated("swift_spike_is_queue");
    if (!stands || !may_decrease(now, rtt_)) {
        return;
    }
    doubles_until_ = 0;
    if (cwnd_ <= kLeastForDelay) {
        if (now - late_since_ >= kPathChangedAfter && !mutated("swift_path_never_grows")) {
            on_queue_of_others(now, delay);
        }
        return;
    }
    decrease(now, share_for(delay, target));
    cwnd_ = std::max(cwnd_, kLeastForDelay);
    // The least delay may include the queue of earlier flows, which we would then crowd out. They have just given way,
    // so the queue empties if we step back once. On a long path the queue is a small part of the window.
    if (has_drained_ == 0 && !mutated("swift_latecomer_stays")) {
        has_drained_ = 1;
        doubles_until_ = cwnd_;
        const bool is_long = least_delay_us_ >= 4 * queue_delay_us_;
        cwnd_ = std::max(is_long ? cwnd_ / 2 : 0, kLeastForDelay);
        late_since_ = Time::never();
    }
}

[[gnu::flatten]] void SwiftCongestion::on_acked(const CongestionView& view, const CongestionAck& ack) {
    on_acked_with_allowance(view, ack, Duration());
}

void SwiftCongestion::on_acked_with_allowance(const CongestionView& view, const CongestionAck& ack,
                                              Duration allowance) {
    timeouts_ = 0;
    granted_pkts_ = 0;
    if (ack.rtt.has_value()) {
        rtt_ = std::clamp(*ack.rtt, Duration::ns(1), kDelayMax);
        const Duration measured = std::max(rtt_ - ack.delay, Duration::ns(1));
        note_delay(measured);
        Duration delay = measured - allowance;
        if (delay >= least_target()) {
            delay = delay - others_delay(view.now);
        }
        // The first comparison spares most acks a square root.
        if (delay < least_target() || delay < target_delay()) {
            late_since_ = Time::never();
            // An underused window is no evidence that the path can carry a larger one (RFC 7661).
            if (view.in_flight_pkts + ack.pkts >= allowed_pkts_) {
                grow(ack.pkts);
            }
        } else if (is_relative()) {
            on_queue(view.now, delay, target_delay());
        } else {
            doubles_until_ = 0;
            // Using this packet's own RTT checks that it was sent after the last decrease.
            if (may_decrease(view.now, rtt_)) {
                decrease(view.now, share_for(delay, target_delay()));
            }
        }
    }
    settle(view);
}

void SwiftCongestion::on_lost(const CongestionView& view) {
    timeouts_ = 0;
    doubles_until_ = 0;
    if (may_decrease(view.now, rtt_)) {
        decrease(view.now, max_mdf_);
    }
    settle(view);
}

void SwiftCongestion::on_timeout(const CongestionView& view) {
    // Behind a kernel, most timeouts are pauses of the peer. If it is congestion, delay or loss ends the regrowth.
    const bool regrows = is_relative() && !mutated("swift_timeout_lasts");
    doubles_until_ = regrows ? std::max(doubles_until_, cwnd_) : 0;
    const std::uint32_t least = regrows ? std::min(cwnd_, kOnePacket) : 0;  // or the pause would set a pacing gap
    timeouts_ = std::min<std::uint32_t>(timeouts_ + 1U, kTimeoutsToReset) & 7U;
    if (timeouts_ == kTimeoutsToReset) {
        cwnd_ = min_cwnd_;
        decreased_at_ = view.now;
    } else if (may_decrease(view.now, rtt_)) {
        decrease(view.now, max_mdf_);
    }
    cwnd_ = std::max(cwnd_, least);
    // Packets still in flight must not block the timeout's one retransmission (see FixedCongestion). With nothing in
    // flight the window itself allows one packet, now or after the pacing gap.
    const std::uint64_t granted = view.in_flight_pkts == 0 ? 0 : view.in_flight_pkts + 1;
    granted_pkts_ = static_cast<std::uint16_t>(std::min<std::uint64_t>(granted, max_cwnd_ >> kShift));
    settle(view);
}

void SwiftCongestion::on_opened(const CongestionView& view) {
    if (view.srtt.ns() > 0) {
        note_delay(std::min(view.srtt, kDelayMax));  // at first the handshake's, which had no queue of ours before it
    }
    timeouts_ = 0;
    granted_pkts_ = 0;
    settle(view);
}

void SwiftCongestion::on_release(const CongestionView& view) {
    if (allowed_pkts_ == 0 && release_at_ <= view.now) {
        allowed_pkts_ = 1;
    }
}

/// Derives the in-flight limit from the window and, for a window below one packet, the next release time.
void SwiftCongestion::settle(const CongestionView& view) {
    allowed_pkts_ = static_cast<std::uint16_t>(cwnd_ >> kShift);
    if (cwnd_ < kOne) {
        const Duration rtt = std::min(rtt_.ns() > 0 ? rtt_ : view.srtt, kDelayMax);
        const Duration gap = Duration::ns((rtt.ns() << kShift) / static_cast<std::int64_t>(cwnd_));
        release_at_ = view.last_sent + std::min(gap, gap_max_);
        on_release(view);
    }
    allowed_pkts_ = std::max(allowed_pkts_, granted_pkts_);
}

void SwiftCongestion::check_invariants() const {
    BOWLINE_CHECK(cwnd_ >= min_cwnd_ && cwnd_ <= max_cwnd_);
    BOWLINE_CHECK(allowed_pkts_ <= (max_cwnd_ >> kShift));
    BOWLINE_CHECK(allowed_pkts_ > 0 || cwnd_ < kOne);
}

}  // namespace bowline::protocol
