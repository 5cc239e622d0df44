#pragma once

#include <cstdint>

#include "protocol/congestion/interface.hpp"
#include "protocol/congestion/loss_judge.hpp"
#include "protocol/settings.hpp"
#include "protocol/time.hpp"

namespace bowline::protocol {

/// A second limit on the packets in flight, which `congestion = auto` puts on its algorithm. There is none until the
/// LossJudge takes a loss for congestion. It then follows CUBIC (RFC 9438), so that it shares a link with TCP, and ends
/// when CUBIC's curve reaches the whole window.
///
/// Uses integer arithmetic, with windows in 1/65536 of a packet. Owner: the worker. Pure.
class LossLimit {
public:
    /// One that is not enabled.
    LossLimit() = default;
    /// Of `swift` it takes `ai_milli` and `max_mdf_milli`.
    LossLimit(const SwiftSettings& swift, std::uint32_t window_pkts);

    [[nodiscard]] bool is_enabled() const { return window_pkts_ != 0; }
    /// While it is not, on_acked() must not be called.
    [[nodiscard]] bool is_active() const { return limit_ != 0; }
    /// At least 1. Needs is_active().
    [[nodiscard]] std::uint32_t limit_pkts() const {
        return limit_ >> kShift > granted_pkts_ ? limit_ >> kShift : granted_pkts_;
    }

    void on_acked(const CongestionView& view, const CongestionAck& ack);
    /// `cwnd_pkts`: what the algorithm allows, without this limit.
    void on_lost(const CongestionView& view, const CongestionLoss& loss, std::uint32_t cwnd_pkts);
    void on_timeout(const CongestionView& view, std::uint32_t cwnd_pkts);

    void check_invariants() const;

private:
    static constexpr unsigned kShift = 16;

    [[nodiscard]] bool is_used() const { return unused_pkts_ <= limit_ >> kShift; }
    [[nodiscard]] std::uint64_t curve_at(Time at) const;
    /// One more packet may leave, whatever is in flight.
    void grant_one(const CongestionView& view);
    void decrease(Time now, std::uint32_t unacked_pkts);
    void take_back(Time now, unsigned decreases);

    Time decreased_at_;
    std::uint32_t limit_ = 0;         ///< 0: none
    std::uint32_t top_ = 0;           ///< the flight that met congestion: CUBIC's W_max
    std::uint16_t to_top_ms_ = 0;     ///< CUBIC's K
    std::uint16_t granted_pkts_ = 0;  ///< allowed until the next ack, regardless of the limit
    std::uint16_t unused_pkts_ = 0;   ///< acknowledged since the flight last reached the limit
    std::uint16_t window_pkts_ = 0;
    std::uint16_t ai_ = 0;        ///< Reno's growth in a round trip, in 1/256 of a packet
    std::uint8_t share_max_ = 0;  ///< of a decrease, in 1/256
    std::uint8_t share_ = 0;      ///< of the last one
    bool has_decreased_ = false;  ///< in the judge's present round
    bool was_full_at_timeout_ = false;
    /// What is restored if the last decrease proves to have come from the queue of a burst.
    enum class Trial : std::uint8_t { none, no_limit, last_limit } trial_ = Trial::none;
    LossJudge judge_;
};

}  // namespace bowline::protocol
