#pragma once

#include <cstdint>
#include <optional>
#include <span>

#include "protocol/inspector.hpp"
#include "protocol/ring_queue.hpp"
#include "protocol/rtt.hpp"
#include "protocol/send_window.hpp"
#include "protocol/time.hpp"
#include "protocol/wire_clock.hpp"

namespace bowline::protocol {

/// Time-based loss detection (RACK, RFC 8985): a packet is lost once a packet sent after it has been delivered and a
/// reordering window has passed. Detects any number of gaps at once, including lost retransmissions.
///
/// RFC 8985 keeps all packets in one list ordered by send time. Original transmissions go out in seqno order, so two
/// queues suffice here: a cursor over the window for originals, and a FIFO of retransmissions. Both are ordered by
/// time, so detection stops at the first packet that is too recent, and costs nothing while nothing is missing.
///
/// Owner: the worker.
class LossDetector {
public:
    /// A retransmission. The entry is stale once the packet is acknowledged or retransmitted again.
    struct Resent {
        Seqno seqno;
        std::uint16_t transmissions = 0;
    };

    /// The sizes of `resent` and `lost` must each be a power of two and at least twice the window.
    void attach(std::span<Resent> resent, std::span<Seqno> lost, Seqno first);
    /// Moves to new storage, which must be at least twice the size of `window`.
    void move_to(std::span<Resent> resent, std::span<Seqno> lost, SendWindow& window);

    /// Records a transmission. `packet` must already reflect it.
    void on_sent(Seqno seqno, const SentPacket& packet, const SendWindow& window) {
        ++in_flight_pkts_;
        if (packet.transmissions > 1) [[unlikely]] {
            queue_resent(seqno, packet, window);
        }
    }

    /// Whether a delivery yields an RTT sample.
    enum class Delivery : std::uint8_t {
        sample,     ///< the transmission at sent_at arrived: its RTT is known
        ambiguous,  ///< retransmitted, and either copy may have arrived (Karn, RFC 6298 §3)
        spurious,   ///< retransmitted, but an earlier copy arrived: the packet was not lost
    };

    /// Records a packet's first acknowledgement, cumulative or selective. Inline because it runs for every packet.
    Delivery on_delivered(Time now, Seqno seqno, const SentPacket& packet, std::optional<std::uint32_t> echo,
                          const Rtt& rtt) {
        if (packet.state == SentPacket::State::in_flight) {
            --in_flight_pkts_;
        } else {
            --lost_pkts_;
        }
        Delivery delivery = Delivery::sample;
        if (packet.transmissions > 1) [[unlikely]] {
            delivery = judge_resent(now, packet, echo, rtt);
            if (delivery != Delivery::sample) {
                return delivery;
            }
            resent_delivered_ = true;
        } else if (seqno.before(highest_delivered_)) {
            reordering_seen_ = true;  // RFC 8985 §6.2 step 3
        }
        if (seqno.after(highest_delivered_)) {
            highest_delivered_ = seqno;
        }
        if (sent_before(newest_sent_at_, newest_, packet.sent_at, seqno)) [[likely]] {
            newest_sent_at_ = packet.sent_at;
            newest_ = seqno;
            newest_rtt_ = now - packet.sent_at;
        }
        return delivery;
    }
    /// on_delivered() for the oldest `count` packets, if all in flight were sent once. They need not be remembered:
    /// nothing that was sent before them is left to be judged.
    void on_delivered_in_order(std::uint64_t count) { in_flight_pkts_ -= count; }

    /// Marks overdue packets as lost and returns their count.
    std::uint32_t detect(Time now, SendWindow& window, const Rtt& rtt, std::uint64_t sacked_pkts);
    /// True when detect() may find something though no packet is out of order: a retransmission that arrived was sent
    /// after originals beyond it. Also when one has proved spurious, which detect() must take into account.
    [[nodiscard]] bool resent_delivered() const { return resent_delivered_; }
    /// Marks as lost every packet sent at least `rto` ago; each is timed separately (R9).
    std::uint32_t expire(Time now, SendWindow& window, Duration rto);
    /// Undoes expire() for the packets that may still be on their way, since none that was sent after them has been
    /// delivered. Returns their count.
    std::uint32_t revive(SendWindow& window);
    /// Marks every sent packet for retransmission under a new conn-id (R7).
    void restart(SendWindow& window);
    /// Resets the detector after the window has been emptied up to `next`.
    void reset(Seqno next);

    /// The next packet to retransmit, if any: the one at una if it is lost, otherwise the earliest detected.
    std::optional<Seqno> next_lost(SendWindow& window);
    /// Takes a packet out of flight to retransmit it early, as a tail loss probe.
    void take_for_probe(SentPacket& packet) {
        packet.state = SentPacket::State::lost;
        --in_flight_pkts_;
        ++lost_pkts_;
    }
    /// A lost packet is being retransmitted; on_sent() follows. Its queue entry goes stale, but is reused if the packet
    /// is lost again before the entry is popped.
    void on_taken() { --lost_pkts_; }

    /// When the next suspect packet can be declared lost; never() if there is none.
    [[nodiscard]] Time reorder_deadline() const { return reorder_deadline_; }
    /// Send time of the oldest packet in flight; never() if there is none.
    Time oldest_in_flight(const SendWindow& window);

    /// False if nothing is missing or recently retransmitted; no ack can then make detect() find a loss.
    [[nodiscard]] bool recovering() const {
        return lost_pkts_ != 0 || !resent_.empty() || resent_delivered_ || !reorder_deadline_.is_never();
    }
    [[nodiscard]] std::uint64_t in_flight_pkts() const { return in_flight_pkts_; }
    [[nodiscard]] std::uint64_t lost_pkts() const { return lost_pkts_; }
    [[nodiscard]] std::uint64_t spurious() const { return spurious_; }
    /// Of the most recently sent packet that on_delivered() has seen.
    [[nodiscard]] Duration newest_rtt() const { return newest_rtt_; }
    [[nodiscard]] const void* busy_part() const { return &in_flight_pkts_; }

    void check_invariants(const SendWindow& window) const;

private:
    friend struct bowline::Inspector;
    static bool sent_before(Time a_at, Seqno a, Time b_at, Seqno b) {
        return a_at < b_at || (a_at == b_at && a.before(b));
    }
    Delivery judge_resent(Time now, const SentPacket& packet, std::optional<std::uint32_t> echo, const Rtt& rtt);
    [[nodiscard]] Duration reorder_window(const Rtt& rtt, std::uint64_t sacked_pkts) const;
    void widen_reorder_window(const SendWindow& window);
    void queue_resent(Seqno seqno, const SentPacket& packet, const SendWindow& window);
    void rebuild_resent(const SendWindow& window);
    static bool is_stale(const Resent& resent, const SendWindow& window);
    template <typename Overdue>
    std::uint32_t mark_lost_while(SendWindow& window, const Overdue& overdue);
    void mark_lost(Seqno seqno, SentPacket& packet, SendWindow& window);
    void begin_recovery(Seqno end);
    void queue_lost(Seqno seqno, SentPacket& packet, SendWindow& window);
    void drop_stale_lost(SendWindow& window);
    void drop_stale_resent(const SendWindow& window);
    void skip_settled_originals(const SendWindow& window);
    void skip_settled_resent(const SendWindow& window);

    // Used only on loss.
    RingQueue<Seqno> lost_;
    Seqno recovery_end_;                 ///< a loss at or after this seqno starts a new recovery
    Seqno reorder_round_end_;            ///< the reordering window grows again once una is here ("RACK.dsack_round")
    std::uint32_t reorder_steps_ = 1;    ///< reordering window, in units of min_rtt / 4; grows on spurious resends
    std::uint32_t reorder_persist_ = 0;  ///< recoveries left until reorder_steps_ resets to 1

    RingQueue<Resent> resent_;
    std::uint64_t spurious_ = 0;
    // The most recently sent packet that has been delivered ("RACK.segment", RFC 8985 §5.3).
    Time newest_sent_at_;
    Seqno newest_;
    Duration newest_rtt_;
    Seqno originals_;  ///< no original transmission before this seqno is in flight
    Seqno highest_delivered_;
    std::uint64_t lost_pkts_ = 0;
    Time reorder_deadline_ = Time::never();
    bool resent_delivered_ = false;
    bool reordering_seen_ = false;
    bool spurious_seen_ = false;  ///< since the last detect()

    std::uint64_t in_flight_pkts_ = 0;  ///< all that a lossless stream needs, so last: next to SendStream's hot fields
};

// Inline, because they run for every packet or ack.

inline Time LossDetector::oldest_in_flight(const SendWindow& window) {
    if (in_flight_pkts_ == 0) {
        return Time::never();
    }
    skip_settled_originals(window);
    skip_settled_resent(window);
    Time oldest = Time::never();
    if (originals_.before(window.nxt())) {
        oldest = window.at(originals_).sent_at;
    }
    if (!resent_.empty()) {
        oldest = earlier(oldest, window.at(resent_.front().seqno).sent_at);
    }
    return oldest;
}

inline void LossDetector::skip_settled_originals(const SendWindow& window) {
    originals_ = later(originals_, window.una());
    while (originals_.before(window.nxt())) {
        const SentPacket& packet = window.at(originals_);
        if (packet.state == SentPacket::State::in_flight && packet.transmissions == 1) {
            return;
        }
        ++originals_;
    }
}

inline void LossDetector::skip_settled_resent(const SendWindow& window) {
    while (!resent_.empty() && is_stale(resent_.front(), window)) {
        resent_.pop();
    }
}

}  // namespace bowline::protocol
