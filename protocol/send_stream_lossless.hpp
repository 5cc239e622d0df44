#pragma once

// Part of SendStream: what sending, acks and deadlines come to while nothing is lost.
#include "protocol/send_stream.hpp"

namespace bowline::protocol {

inline bool SendStream::is_lossless() const {
    return open_ && !is_on_log_ && rtt_.has_sample() && rtt_.backoff() == 0 && sacked_pkts_ == 0 &&
           !loss_.recovering() && !tail_probe_end_.has_value() && !timeout_end_.has_value();
}

inline bool SendStream::may_send_at_once() const {
    return !opening_ && window_.nxt() == window_.end() && window_.nxt().before(limit_) &&
           window_.size() < congestion_word_.cwnd_pkts && !window_.full();
}

inline void SendStream::on_sent_at_once(Time now, Packet* packet, std::uint64_t next_message,
                                        std::uint16_t payload_bytes) {
    if (loss_.in_flight_pkts() == 0) {
        last_progress_ = now;
    }
    const Seqno seqno = window_.nxt();
    SentPacket& sent = window_.push_sent();
    sent = {.packet = packet,
            .sent_at = now,
            .next_message = next_message,
            .payload_bytes = payload_bytes,
            .state = SentPacket::State::in_flight,
            .boundary = true,
            .transmissions = 1};
    loss_.on_sent(seqno, sent, window_);
    last_sent_ = now;
    ++counters_.packets;
}

inline bool SendStream::expects(std::uint32_t conn_id, std::uint32_t cum_ack) const {
    return conn_id == conn_id_ && cum_ack - window_.una().wire() <= loss_.in_flight_pkts();
}

template <typename Release>
Duration SendStream::on_lossless_ack(Time now, const wire::PlainAck& ack, Release&& release) {
    const Seqno una = window_.una();
    const std::uint32_t newly = ack.cum_ack() - una.wire();
    const Seqno cum = una + newly;
    accept_ack(cum + ack.window());
    last_progress_ = now;
    if (newly == 0) {
        if (!ack.leaves_unhandled()) {
            on_all_handled();
        }
        return {};
    }
    // Only the last packet tells anything new, however many the ack covers.
    const SentPacket& last = window_.at(cum - 1);
    const Duration rtt = now - last.sent_at;
    const Duration delay = Duration::ns(ack.delay_ns());
    acknowledged_message_ = last.next_message - 1;
    if (!ack.leaves_unhandled()) [[likely]] {
        on_all_handled();
    }
    loss_.on_delivered_in_order(newly);
    if (last.sent_at >= opened_at_) [[likely]] {  // as in on_delivered()
        rtt_.sample(rtt, delay);
    }
    window_.acknowledge(cum);
    if (!congestion_word_.ignores_acks) [[unlikely]] {
        tell_congestion(now, newly, rtt, delay);
    }
    for (Seqno seqno = una; seqno != cum - 1; ++seqno) {
        release(window_.at(seqno).packet);
    }
    release(last.packet);
    return rtt;
}

inline Time SendStream::lossless_deadline() const {
    if (loss_.in_flight_pkts() == 0) {
        return Time::never();
    }
    const Time timeout = window_.at(window_.una()).sent_at + rtt_.base_rto(peer_ack_delay_);
    return earlier(earlier(timeout, last_progress_ + give_up_), last_sent_ + rtt_.probe_timeout(peer_ack_delay_));
}

inline Time SendStream::soonest_lossless_deadline(Time now) const {
    const Time oldest = loss_.in_flight_pkts() == 0 ? now : window_.at(window_.una()).sent_at;
    return oldest + std::min(peer_ack_delay_, give_up_);
}

}  // namespace bowline::protocol
