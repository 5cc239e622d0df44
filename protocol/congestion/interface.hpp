#pragma once

#include <concepts>
#include <cstdint>
#include <optional>

#include "protocol/time.hpp"

namespace bowline::protocol {

/// The sender state passed to an algorithm with each event.
struct CongestionView {
    Time now;
    Time last_sent;                    ///< when the last data packet was sent
    Duration srtt;                     ///< 0: not measured
    std::uint64_t in_flight_pkts = 0;  ///< after the event
};

/// The measurements from one ack.
struct CongestionAck {
    std::uint32_t pkts = 0;       ///< newly acknowledged
    std::optional<Duration> rtt;  ///< RTT of the newest such packet; nullopt if ambiguous
    Duration delay;               ///< ack delay reported by the peer, included in rtt
};

/// What the sender knows when it finds packets lost.
struct CongestionLoss {
    std::uint32_t pkts = 0;
    std::uint32_t unacked_pkts = 0;           ///< from `snd_una` to `snd_nxt`
    std::uint32_t sent_pkts = 0;              ///< all transmissions so far; it wraps
    std::uint32_t granted_pkts = UINT32_MAX;  ///< what the peer's window allows from `snd_una` on
    Duration rtt;                             ///< of the packets around the lost ones, without single late ones
    Duration least_rtt;
    Duration rttvar = {};
    bool by_timeout = false;  ///< an ack has confirmed what on_timeout() has already told
};

/// The congestion control interface: a limit on packets in flight, and the events that change it. Each algorithm is a
/// plain class in its own file; Congestion (congestion.hpp) selects one.
///
/// A limit of 0 means "send nothing before release_at()", which paces windows below one packet. Pacing needs no extra
/// timer: nothing else is in flight, so the stream's deadline is the release time.
template <typename T>
concept CongestionControl = requires(T& control, const T& known, const CongestionView& view, const CongestionAck& ack) {
    { known.cwnd_pkts() } -> std::same_as<std::uint32_t>;
    { known.release_at() } -> std::same_as<Time>;
    /// True while on_acked() is a no-op and may be skipped. Costs one load per ack.
    { known.ignores_acks() } -> std::same_as<bool>;
    control.on_acked(view, ack);
    control.on_lost(view);       // acks for later packets revealed a loss
    control.on_timeout(view);    // the retransmission timer expired
    control.on_recovered(view);  // everything sent before the timeout is acknowledged
    control.on_opened(view);     // new connection: same path, new conn-id
    control.on_release(view);    // time has advanced, possibly to release_at()
    known.check_invariants();
};

}  // namespace bowline::protocol
