#pragma once

// Part of SendStream: a connection whose packets are records in a log (§11 of docs/PROTOCOL.md). Memory loses nothing,
// so there is no loss detection, round-trip estimate or congestion control. The window only remembers where each record
// lies, for the connection that may have to send it again.
#include "protocol/send_stream.hpp"

namespace bowline::protocol {

inline void SendStream::open_on_log(Time now) {
    BOWLINE_CHECK(window_.unacked_pkts() == 0);
    open(now);
    is_on_log_ = true;
}

inline std::uint64_t SendStream::log_credit() const {
    const std::int64_t granted = limit_.distance_from(window_.nxt());
    return granted > 0 ? std::min(static_cast<std::uint64_t>(granted), window_.capacity() - window_.size()) : 0;
}

inline void SendStream::on_logged(Packet* record, std::uint64_t next_message, std::uint16_t bytes, bool boundary) {
    SentPacket& sent = window_.push_sent();
    sent.packet = record;
    sent.next_message = next_message;
    sent.payload_bytes = bytes;
    sent.boundary = boundary;
    ++counters_.packets;
}

inline Packet* SendStream::on_queued_logged(Packet* record) {
    Packet* const packet = std::exchange(first_queued().packet, record);
    window_.sent_one();
    ++counters_.packets;
    return packet;
}

inline bool SendStream::on_cursor(std::uint32_t rcv_nxt, std::uint32_t limit) {
    constexpr std::uint32_t kWindowMax = 0xFFFF;
    if (rcv_nxt - window_.una().wire() > window_.unacked_pkts()) {
        return false;
    }
    const Seqno cum = Seqno::expand(rcv_nxt, window_.una());
    counters_.acks += cum != window_.una() ? 1U : 0U;
    pass_records(cum);
    opening_ = false;
    if (limit - rcv_nxt <= kWindowMax) {
        limit_ = latest_limit_ = later(limit_, cum + (limit - rcv_nxt));
    }
    return true;
}

inline void SendStream::pass_records(Seqno cum) {
    if (cum != window_.una()) {
        acknowledged_message_ = window_.at(cum - 1).next_message - 1;
        window_.acknowledge(cum);
    }
}

}  // namespace bowline::protocol
