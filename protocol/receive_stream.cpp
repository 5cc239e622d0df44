#include "protocol/receive_stream.hpp"

#include <algorithm>

#include "protocol/check.hpp"

namespace bowline::protocol {

ReceiveStream::ReceiveStream(const Settings& settings, std::span<std::uint64_t> window_bits, std::uint32_t capacity)
    // Ack before the sender exhausts a small window, or it would stall for the ack delay every time.
    : ack_every_pkts_(std::max(std::min(settings.ack_every_pkts, settings.window_pkts / 4), 1U)),
      ack_delay_(settings.ack_delay) {
    window_.attach(window_bits, capacity);
}

ReceiveStream::Admission ReceiveStream::place(Time now, const wire::Header& header, std::uint64_t consumed) {
    const Seqno seqno = Seqno::expand(header.seqno, window_.rcv_nxt());
    Admission admission{.verdict = Verdict::in_order, .position = 0, .seqno = seqno, .opened = false};
    const bool comparable =
        now - newest_at_ < kTimestampComparable && !(mutated("r15_old_packet_taken") && conn_id_ == 0);
    if (comparable && timestamp_too_old(header.timestamp, newest_timestamp_)) [[unlikely]] {
        ++counters_.too_old;
        ack_now_ = true;  // RFC 7323 §5.3 R1
        sack_due_ = window_.out_of_order_pkts() > 0;
        admission.verdict = Verdict::too_old;
        return admission;
    }
    switch (window_.place(seqno, consumed)) {
        case ReceiveWindow::Place::in_order:
            // Never move backwards: a packet that fills a gap may be older than those already admitted.
            if (!comparable || !timestamp_before(header.timestamp, newest_timestamp_)) {
                newest_timestamp_ = header.timestamp;
                newest_at_ = now;
            }
            break;
        case ReceiveWindow::Place::out_of_order:
            admission.verdict = Verdict::out_of_order;
            break;
        case ReceiveWindow::Place::duplicate:
            // Our ack was lost or is still in flight: ack again immediately.
            admission.verdict = Verdict::duplicate;
            ++counters_.duplicates;
            ack_now_ = true;
            sack_due_ = window_.out_of_order_pkts() > 0;
            return admission;
        case ReceiveWindow::Place::beyond:
            admission.verdict = Verdict::beyond;
            ++counters_.beyond_window;
            if (mutated("r1_ack_before_ring") && seqno == window_.rcv_nxt()) {
                window_.jump(seqno + 1);
            }
            ack_now_ = true;
            sack_due_ = window_.out_of_order_pkts() > 0;
            return admission;
    }
    admission.position = window_.position(seqno);
    return admission;
}

void ReceiveStream::advance(Time now, std::uint64_t consumed) {
    ++counters_.packets;
    const bool had_gap = window_.out_of_order_pkts() > 0;
    window_.advance();
    if (had_gap) [[unlikely]] {
        ack_now_ = true;  // a gap was filled, and the sender is waiting for the ack (RFC 5681 §4.2)
        sack_due_ = window_.out_of_order_pkts() > 0;
    }
    count_towards_ack(now, consumed);
}

void ReceiveStream::hold(Time now, Seqno seqno) {
    ++counters_.packets;
    ++counters_.out_of_order;
    // A packet that merely follows the last one held tells the sender of no loss. An ack for each would keep the sender
    // from reading the one that does, and so keep the gap open (compare RFC 9000 §13.2.1).
    const bool is_news = window_.out_of_order_pkts() < kPromptSacks || seqno != window_.last_held() + 1 ||
                         mutated("r9_sack_for_every_packet");
    window_.hold(seqno);
    held_at_ = now;
    sack_due_ = true;
    if (is_news || ++unacked_pkts_ >= ack_every_pkts_) {
        ack_now_ = true;
    } else if (unacked_pkts_ == 1) {
        ack_deadline_ = now + ack_delay_;
    }
}

void ReceiveStream::check_invariants() const {
    window_.check_invariants();
    BOWLINE_CHECK(!open_ || known_);
    BOWLINE_CHECK(open_ || !ack_now_);
    BOWLINE_CHECK(!sack_due_ || (!ack_deadline().is_never() && window_.out_of_order_pkts() > 0));
    BOWLINE_CHECK(open_ || window_.out_of_order_pkts() == 0);
}

}  // namespace bowline::protocol
