#include "protocol/congestion/loss_limit.hpp"

#include <algorithm>
#include <utility>

#include "protocol/check.hpp"
#include "protocol/mutant.hpp"

namespace bowline::protocol {

namespace {

constexpr std::uint32_t kPacket = 1U << 16U;
/// CUBIC's 1 - beta (RFC 9438 §4.6).
constexpr std::uint32_t kDecreaseMilli = 300;
/// In 1/256. With less, flows would take long to converge.
constexpr std::int64_t kShareMin = 32;
/// A burst that loses more has overflowed the buffer.
constexpr std::uint32_t kRandomLossesMax = 2;
/// CUBIC's C is 0.4 packets / s³. This is 1 / C, with times in milliseconds and windows in 1/65536 of a packet.
constexpr std::int64_t kCubedMsPerUnit = 2'500'000'000 / kPacket;
/// The curve has passed the largest window by then.
constexpr std::int64_t kCurveMsMax = 120'000;
/// A sender that has had few packets in flight keeps the initial window of RFC 6928 until it uses that.
constexpr std::uint32_t kUnusedLimitMin = 10 * kPacket;

bool nearly_fills(std::uint64_t pkts, std::uint64_t window_pkts) { return pkts * 8 >= window_pkts * 7; }

std::uint16_t cube_root(std::uint64_t cubed) {
    std::uint64_t root = 0;
    for (std::uint64_t bit = 1U << 15U; bit != 0; bit >>= 1U) {
        const std::uint64_t tried = root | bit;
        root = tried * tried * tried <= cubed ? tried : root;
    }
    return static_cast<std::uint16_t>(root);
}

}  // namespace

LossLimit::LossLimit(const SwiftSettings& swift, std::uint32_t window_pkts)
    : window_pkts_(static_cast<std::uint16_t>(window_pkts)),
      ai_(static_cast<std::uint16_t>(std::clamp<std::uint64_t>(std::uint64_t{swift.ai_milli} * 256 / 1000, 1, 0xFFFF))),
      share_max_(static_cast<std::uint8_t>((std::min(swift.max_mdf_milli, kDecreaseMilli) * 256 + 999) / 1000)) {
    BOWLINE_CHECK(window_pkts > 0 && window_pkts < kPacket);
}

std::uint64_t LossLimit::curve_at(Time at) const {
    const std::int64_t past_top = std::min((at - decreased_at_).ns() / 1'000'000, kCurveMsMax) - to_top_ms_;
    const std::int64_t above_top = past_top * past_top * past_top / kCubedMsPerUnit;
    return static_cast<std::uint64_t>(std::max<std::int64_t>(top_ + above_top, 0));
}

void LossLimit::on_acked(const CongestionView& view, const CongestionAck& ack) {
    granted_pkts_ = 0;
    if (ack.rtt.has_value()) {
        judge_.note_rtt(*ack.rtt - ack.delay, view.srtt);
    }
    const bool is_full = view.in_flight_pkts + ack.pkts >= limit_ >> kShift;
    unused_pkts_ = static_cast<std::uint16_t>(is_full ? 0 : std::min(unused_pkts_ + ack.pkts, 0xFFFFU));
    const bool is_past_decrease = view.now - decreased_at_ >= ack.rtt.value_or(view.srtt);
    if (const Trial trial = is_past_decrease ? std::exchange(trial_, Trial::none) : Trial::none;
        trial != Trial::none && judge_.was_only_burst() && !mutated("loss_burst_is_queue")) {
        return trial == Trial::last_limit ? take_back(view.now, 1) : void(limit_ = 0);
    }
    const std::uint64_t curve = curve_at(view.now + view.srtt);
    // An unused limit is no evidence that the path carries more (RFC 7661), and nor is what was sent before a decrease.
    std::uint64_t limit = limit_;
    if (is_used() && is_past_decrease) {
        const std::uint64_t to_curve = std::min(curve - std::min(curve, limit), limit);
        // The growth that gives the same share as Reno's, for a decrease of this size (RFC 9438 §4.3).
        const std::uint64_t as_reno = (std::uint64_t{ai_} << (kShift - 8)) * 3 * share_ / (512U - share_);
        const std::uint64_t in_round_trip = std::max(to_curve, as_reno);
        limit += ((in_round_trip * ack.pkts) << kShift) / limit;
    }
    const std::uint64_t window = std::uint64_t{window_pkts_} << kShift;
    const bool is_over = limit >= window || (curve > window && !mutated("loss_limit_outlasts_calm"));
    limit_ = is_over ? 0 : static_cast<std::uint32_t>(limit);
}

void LossLimit::decrease(Time now, std::uint32_t unacked_pkts) {
    const std::uint32_t before = is_active() ? limit_ : std::uint32_t{window_pkts_} << kShift;
    const std::uint32_t last_top = is_active() ? top_ : 0;
    const bool was_used = is_active() && is_used();
    top_ = was_used
               ? before
               : static_cast<std::uint32_t>(std::min<std::uint64_t>(before, std::uint64_t{unacked_pkts} << kShift));
    const std::uint32_t least = was_used ? kPacket : std::min(before, kUnusedLimitMin);
    limit_ = std::max(top_ - (top_ >> 8U) * share_, least);
    // If it has not got back to the last top, another flow wants more (RFC 9438 §4.7).
    top_ = top_ < limit_ ? limit_ : top_ < last_top ? limit_ + (top_ - limit_) / 2 : top_;
    to_top_ms_ = cube_root(std::uint64_t{top_ - limit_} * kCubedMsPerUnit);
    decreased_at_ = now;
    unused_pkts_ = was_used ? 0 : 0xFFFF;
}

void LossLimit::take_back(Time now, unsigned decreases) {
    std::uint64_t before = limit_;
    for (; decreases != 0; --decreases) {
        before = (before << 8U) / (256U - share_);
    }
    limit_ = top_ = before < std::uint64_t{window_pkts_} << kShift ? static_cast<std::uint32_t>(before) : 0;
    to_top_ms_ = 0;
    decreased_at_ = now;
}

void LossLimit::on_lost(const CongestionView& view, const CongestionLoss& loss, std::uint32_t cwnd_pkts) {
    const bool fills_algorithms = loss.by_timeout ? was_full_at_timeout_ : nearly_fills(loss.unacked_pkts, cwnd_pkts);
    const bool fills_window =
        fills_algorithms || nearly_fills(loss.unacked_pkts, loss.granted_pkts) || (is_active() && is_used());
    const LossJudge::Verdict verdict = judge_.judge(view, loss, fills_window);
    has_decreased_ = has_decreased_ && !verdict.begins_round;
    if (!verdict.is_congestion) {
        return verdict.is_longer_path && is_active() ? take_back(view.now, 2) : void();
    }
    if (!has_decreased_ || !is_active()) {
        has_decreased_ = true;
        trial_ = is_active() ? Trial::last_limit : Trial::no_limit;
        // To give up more than the queue would leave the link idle (the adaptive backoff of H-TCP).
        const std::int64_t queue = (loss.rtt - loss.least_rtt).ns() * 256 / std::max<std::int64_t>(loss.rtt.ns(), 1);
        const std::int64_t share = verdict.is_lasting ? share_max_ : std::max(queue, kShareMin);
        share_ = static_cast<std::uint8_t>(std::min<std::int64_t>(share, share_max_));
        decrease(view.now, loss.unacked_pkts);
        grant_one(view);  // the first retransmission does not wait for the flight to shrink (RFC 6675 §5)
    }
    trial_ = verdict.is_lasting || verdict.round_lost_pkts > kRandomLossesMax ? Trial::none : trial_;
    // No more than has got through (RFC 5681 §4.3). From there it doubles back to the curve.
    const std::uint64_t lost = std::uint64_t{verdict.round_lost_pkts} << kShift;
    if (limit_ + lost > top_ && (is_used() || lost > kUnusedLimitMin)) {
        limit_ =
            static_cast<std::uint32_t>(std::max<std::uint64_t>(top_ - std::min<std::uint64_t>(top_, lost), kPacket));
    }
}

/// The algorithm is about to shrink its window to what is in flight.
void LossLimit::on_timeout(const CongestionView& view, std::uint32_t cwnd_pkts) {
    was_full_at_timeout_ = nearly_fills(view.in_flight_pkts + 1, cwnd_pkts);
    grant_one(view);
}

void LossLimit::grant_one(const CongestionView& view) {
    granted_pkts_ = static_cast<std::uint16_t>(std::min<std::uint64_t>(view.in_flight_pkts + 1, window_pkts_));
}

void LossLimit::check_invariants() const {
    BOWLINE_CHECK(!is_active() || (limit_ >= kPacket && limit_pkts() <= window_pkts_));
}

}  // namespace bowline::protocol
