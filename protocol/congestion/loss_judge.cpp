#include "protocol/congestion/loss_judge.hpp"

#include <algorithm>
#include <utility>

#include "protocol/mutant.hpp"

namespace bowline::protocol {

namespace {

// The score is a cumulative sum (Page, Biometrika 1954): a loss adds kLossScore, and every packet takes 1 away. So it
// rises while more than one packet in kLossScore is lost, whatever the size of the window.
constexpr std::int32_t kLossScore = 50;
/// Random loss of 1% seldom gets here, and one of 1.5% does now and then.
constexpr std::int32_t kLastingScore = 8 * kLossScore;
/// Below kLastingScore, so that one short outage does not count as lasting loss.
constexpr std::int32_t kRoundScoreMax = 6 * kLossScore;
constexpr std::int32_t kScoreMax = 12 * kLossScore;

/// Shorter waits are common in the hosts themselves.
constexpr Duration kQueueMin = Duration::us(100);
/// A sender with fewer packets in the queue has not filled it (Veno's beta).
constexpr std::int64_t kBacklogPkts = 3;

std::uint32_t in_us(Duration rtt) {
    return static_cast<std::uint32_t>(std::clamp<std::int64_t>(rtt.ns() / 1'000, 1, INT32_MAX));
}

Duration least_queue(const CongestionLoss& loss) { return std::max(loss.least_rtt / 32, kQueueMin); }

/// Whether the round trip is longer than the least, by enough to hold a backlog of the sender's.
bool is_delayed(const CongestionLoss& loss) {
    const Duration queue = loss.rtt - loss.least_rtt;
    return queue >= least_queue(loss) && queue.ns() * std::int64_t{loss.unacked_pkts} >= kBacklogPkts * loss.rtt.ns();
}

std::uint16_t saturated(std::uint64_t count) {
    return static_cast<std::uint16_t>(std::min<std::uint64_t>(count, 0xFFFF));
}

}  // namespace

std::int32_t LossJudge::score() const {
    const std::int32_t round = std::min(round_lost_pkts_ * kLossScore - round_pkts_, kRoundScoreMax);
    return std::clamp(score_before_ + round, 0, kScoreMax);
}

void LossJudge::note_rtt(Duration sample, Duration smoothed) {
    least_us_ = std::min(least_us_, in_us(smoothed));
    has_been_empty_ = has_been_empty_ || in_us(sample) < empty_below_us_;
}

/// A queue shrinks when its senders slow down. A delay that two decreases have not changed is the path's own.
bool LossJudge::is_steady(const CongestionLoss& loss) const {
    const Duration recent = Duration::us(std::min(least_us_, least_before_us_));
    return loss.rtt - recent <= recent / 32 + loss.rttvar * 2 && !mutated("loss_longer_path_is_queue");
}

LossJudge::Verdict LossJudge::judge(const CongestionView& view, const CongestionLoss& loss, bool fills_window) {
    // Packets leave the flight roughly in the order in which they were sent.
    const std::uint32_t since = loss.sent_pkts - sent_pkts_;
    const bool begins_round = round_lost_pkts_ == 0 || since > view.in_flight_pkts + loss.pkts + 1;
    if (begins_round) {
        const std::int64_t before = score();
        round_pkts_ = saturated(std::min(since, loss.unacked_pkts));
        score_before_ = static_cast<std::uint16_t>(std::max<std::int64_t>(before - (since - round_pkts_), 0));
        round_lost_pkts_ = 0;
        round_has_queue_ = false;
        sent_pkts_ = loss.sent_pkts;
    }
    round_lost_pkts_ = saturated(std::uint64_t{round_lost_pkts_} + loss.pkts);
    const bool is_lasting = score() >= kLastingScore && !mutated("loss_never_lasts");
    bool is_longer_path = false;
    if (!round_has_queue_ && (fills_window || mutated("loss_throttles_feed")) && is_delayed(loss) &&
        !mutated("loss_ignores_queue")) {
        round_has_queue_ = !is_steady(loss);
        is_longer_path = std::exchange(has_seen_queue_, round_has_queue_) && !round_has_queue_;
        if (round_has_queue_) {
            least_before_us_ = std::exchange(least_us_, in_us(loss.rtt));
            empty_below_us_ = in_us(loss.least_rtt + least_queue(loss));
            has_been_empty_ = false;
        }
    }
    return {.is_congestion = is_lasting || round_has_queue_ || mutated("loss_is_never_random"),
            .is_lasting = is_lasting,
            .is_longer_path = is_longer_path,
            .begins_round = begins_round,
            .round_lost_pkts = round_lost_pkts_};
}

}  // namespace bowline::protocol
