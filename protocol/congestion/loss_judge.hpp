#pragma once

#include <cstdint>

#include "protocol/congestion/interface.hpp"
#include "protocol/time.hpp"

namespace bowline::protocol {

/// Tells the losses that congestion causes from rare random ones, which are no reason to slow down.
///
/// A loss is congestion if the sender's own packets stand in a queue, as in TCP Veno (Fu and Liew, IEEE JSAC 2003).
/// That is how a full buffer shows, also one that TCP has filled. A policer has no queue, so a loss is also congestion
/// while more than 2% of the packets are lost, the threshold of BBR (draft-ietf-ccwg-bbr).
///
/// Owner: the worker. Pure. It needs no ack to count what has arrived, so a path without loss costs it nothing.
class LossJudge {
public:
    struct Verdict {
        bool is_congestion = false;
        bool is_lasting = false;      ///< if not, only the queue shows the congestion
        bool is_longer_path = false;  ///< the last two rounds of congestion came from a path that has become longer
        bool begins_round = false;    ///< the packets were sent after the previous round's first loss was found
        std::uint32_t round_lost_pkts = 0;  ///< including these
    };

    /// `fills_window`: the sender has had as much in flight as it may. One that has less cannot be what fills a queue.
    [[nodiscard]] Verdict judge(const CongestionView& view, const CongestionLoss& loss, bool fills_window);
    /// Optional. With these samples it learns that a longer round trip is the path's own.
    void note_rtt(Duration sample, Duration smoothed);
    /// Call a round trip after a loss that has met a queue. True if the queue has been empty meanwhile, so that it was
    /// only that of a burst.
    [[nodiscard]] bool was_only_burst() const { return has_been_empty_; }

private:
    [[nodiscard]] std::int32_t score() const;
    [[nodiscard]] bool is_steady(const CongestionLoss& loss) const;

    std::uint32_t sent_pkts_ = 0;  ///< CongestionLoss::sent_pkts when the round began
    // The least smoothed round trip since the last round in which a loss showed a queue, and that between this round
    // and the one before. 0 until there have been such rounds.
    std::uint32_t least_us_ = 0;
    std::uint32_t least_before_us_ = 0;
    std::uint32_t empty_below_us_ = 0;  ///< a shorter round trip has met no queue
    bool has_seen_queue_ = false;       ///< the last loss with a long round trip was taken for a queue's
    bool has_been_empty_ = false;       ///< the queue, since that loss
    bool round_has_queue_ = false;
    std::uint16_t score_before_ = 0;  ///< when the round began
    std::uint16_t round_pkts_ = 0;
    std::uint16_t round_lost_pkts_ = 0;
};

}  // namespace bowline::protocol
