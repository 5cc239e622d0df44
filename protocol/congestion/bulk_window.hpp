#pragma once

#include <cstdint>

#include "protocol/congestion/interface.hpp"
#include "protocol/congestion/swift.hpp"
#include "protocol/time.hpp"

namespace bowline::protocol {

/// How many of a stream's packets in flight may carry bulk: what is sent as fast as the path allows, such as a replay.
/// It is Swift with a short relative target, so that bulk keeps the bottleneck busy and its queue short, as LEDBAT does
/// (RFC 6817). The stream's own congestion control still applies, and answers losses.
///
/// Owner: the worker. Pure.
class BulkWindow {
public:
    /// `least_rtt`: the stream's; 0 if it has none.
    BulkWindow(std::uint32_t window_pkts, Duration least_rtt);

    /// Whether that packet may carry bulk. Packets are numbered in the order of sending, and `una` is the first one
    /// that is not acknowledged.
    [[nodiscard]] bool admits(std::uint64_t packet, std::uint64_t una, std::uint64_t in_flight_pkts);
    void on_packed(std::uint64_t packet);
    [[nodiscard]] bool is_acknowledged(std::uint64_t una) const { return last_packet_ < una; }
    /// Each ack of the stream, at least until is_acknowledged().
    void on_acked(const CongestionView& view, const CongestionAck& ack);

    [[nodiscard]] std::uint64_t last_packet() const { return last_packet_; }

private:
    [[nodiscard]] Duration longest_gap(Time now, Duration rtt);
    [[nodiscard]] Duration peak_jitter(Time now, Duration delay);

    SwiftCongestion swift_;
    std::uint64_t last_packet_ = 0;
    std::uint64_t in_flight_pkts_ = 0;  ///< with bulk, at most
    Time acked_at_;
    Duration gap_;  ///< the longest between two acks in about the last round trip
    Time gap_ended_at_;
    Duration delay_;   ///< the latest sample
    Duration change_;  ///< from the sample before to that
    Duration jitter_;
    Duration peak_jitter_;
    Time peak_at_;
    Time drains_at_;
    std::uint8_t samples_ = 0;  ///< as far as they matter for `jitter_`
    bool is_full_ = false;      ///< admits() has last said no
};

}  // namespace bowline::protocol
