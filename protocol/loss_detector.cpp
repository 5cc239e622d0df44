#include "protocol/loss_detector.hpp"

#include <algorithm>
#include <limits>
#include <utility>

#include "protocol/check.hpp"
#include "protocol/mutant.hpp"

namespace bowline::protocol {

using State = SentPacket::State;

namespace {

// RFC 8985 §6.2 step 4: a widened reordering window persists for this many recoveries without new reordering.
constexpr std::uint32_t kReorderPersist = 16;

}  // namespace

void LossDetector::attach(std::span<Resent> resent, std::span<Seqno> lost, Seqno first) {
    resent_.attach(resent);
    lost_.attach(lost);
    reset(first);
}

void LossDetector::move_to(std::span<Resent> resent, std::span<Seqno> lost, SendWindow& window) {
    drop_stale_resent(window);
    drop_stale_lost(window);
    resent_.move_to(resent);
    lost_.move_to(lost);
}

void LossDetector::reset(Seqno next) {
    originals_ = next;
    highest_delivered_ = next - 1;
    newest_ = next - 1;
    newest_sent_at_ = Time::at_ns(std::numeric_limits<std::int64_t>::min());  // earlier than any packet
    resent_.clear();
    lost_.clear();
    in_flight_pkts_ = 0;
    lost_pkts_ = 0;
    reorder_deadline_ = Time::never();
    resent_delivered_ = false;
    recovery_end_ = next;
    reorder_round_end_ = next;
}

LossDetector::Delivery LossDetector::judge_resent(Time now, const SentPacket& packet, std::optional<std::uint32_t> echo,
                                                  const Rtt& rtt) {
    if (!echo.has_value()) {
        // RFC 8985 §6.2 step 2: an ack that arrives within min_rtt is for the original transmission.
        return now - packet.sent_at < rtt.min_rtt() ? Delivery::spurious : Delivery::ambiguous;
    }
    if (timestamp_before(*echo, wire_timestamp(packet.sent_at))) {
        ++spurious_;
        // RFC 8985 §6.2 step 4 widens the window on a DSACK; the echoed timestamp gives the same signal.
        spurious_seen_ = resent_delivered_ = true;
        if (mutated("r9_widen_per_packet")) {
            reorder_steps_ = std::min(reorder_steps_ + 1, 16U);
        }
        reordering_seen_ = true;
        return Delivery::spurious;
    }
    return Delivery::sample;
}

void LossDetector::widen_reorder_window(const SendWindow& window) {
    // One late burst is one piece of evidence, however many packets it holds.
    if (window.una().before(reorder_round_end_)) {
        return;
    }
    reorder_round_end_ = window.nxt();
    reorder_steps_ = std::min(reorder_steps_ + 1, 16U);
    reorder_persist_ = kReorderPersist;
}

Duration LossDetector::reorder_window(const Rtt& rtt, std::uint64_t sacked_pkts) const {
    if (!reordering_seen_ && (lost_pkts_ > 0 || sacked_pkts >= 3)) {
        return Duration();  // RFC 8985 §6.2 step 4: if no reordering was ever seen, three SACKed packets suffice
    }
    if (!rtt.has_sample()) {
        return Duration();
    }
    return std::min(rtt.min_rtt() * reorder_steps_ / 4, rtt.srtt());
}

void LossDetector::begin_recovery(Seqno end) {
    recovery_end_ = end;
    if (reorder_persist_ > 0 && --reorder_persist_ == 0) {
        reorder_steps_ = 1;
    }
}

void LossDetector::mark_lost(Seqno seqno, SentPacket& packet, SendWindow& window) {
    if (!seqno.before(recovery_end_)) {
        begin_recovery(window.nxt());
    }
    packet.state = State::lost;
    --in_flight_pkts_;
    ++lost_pkts_;
    queue_lost(seqno, packet, window);
}

void LossDetector::queue_lost(Seqno seqno, SentPacket& packet, SendWindow& window) {
    if (packet.in_lost_queue) {
        return;  // still queued from an earlier loss
    }
    if (lost_.full()) {
        drop_stale_lost(window);
    }
    lost_.push(seqno);
    packet.in_lost_queue = true;
}

/// Drops entries for packets that are no longer lost. At most one entry per packet in the window remains.
void LossDetector::drop_stale_lost(SendWindow& window) {
    lost_.compact([&](Seqno queued) {
        if (queued.before(window.una())) {
            return true;
        }
        SentPacket& other = window.at(queued);
        other.in_lost_queue = other.state == State::lost;
        return !other.in_lost_queue;
    });
}

bool LossDetector::is_stale(const Resent& resent, const SendWindow& window) {
    if (resent.seqno.before(window.una())) {
        return true;
    }
    const SentPacket& packet = window.at(resent.seqno);
    return packet.state != State::in_flight || packet.transmissions != resent.transmissions;
}

void LossDetector::queue_resent(Seqno seqno, const SentPacket& packet, const SendWindow& window) {
    if (resent_.full()) {
        drop_stale_resent(window);
    }
    resent_.push({.seqno = seqno, .transmissions = packet.transmissions});
}

/// Drops stale entries. The rest are in flight, one entry per packet, so at most a window remains.
void LossDetector::drop_stale_resent(const SendWindow& window) {
    resent_.compact([&](const Resent& resent) { return is_stale(resent, window); });
}

/// Walks first transmissions, then retransmissions, each from the oldest to the first that is not overdue.
template <typename Overdue>
std::uint32_t LossDetector::mark_lost_while(SendWindow& window, const Overdue& overdue) {
    std::uint32_t found = 0;
    for (skip_settled_originals(window); originals_.before(window.nxt()); skip_settled_originals(window)) {
        SentPacket& packet = window.at(originals_);
        if (!overdue(originals_, packet)) {
            break;
        }
        mark_lost(originals_, packet, window);
        ++found;
    }
    for (skip_settled_resent(window); !resent_.empty(); skip_settled_resent(window)) {
        const Seqno seqno = resent_.front().seqno;
        SentPacket& packet = window.at(seqno);
        if (!overdue(seqno, packet)) {
            break;
        }
        resent_.pop();
        mark_lost(seqno, packet, window);
        ++found;
    }
    return found;
}

std::uint32_t LossDetector::detect(Time now, SendWindow& window, const Rtt& rtt, std::uint64_t sacked_pkts) {
    reorder_deadline_ = Time::never();
    resent_delivered_ = false;
    if (std::exchange(spurious_seen_, false)) {
        widen_reorder_window(window);
    }
    if (in_flight_pkts_ == 0) {
        return 0;
    }
    const Duration patience = newest_rtt_ + reorder_window(rtt, sacked_pkts);

    // RFC 8985 §6.2 step 5: returns true if the packet is lost. If it is only suspect, arms the reordering deadline.
    const auto overdue = [&](Seqno seqno, const SentPacket& packet) {
        if (!sent_before(packet.sent_at, seqno, newest_sent_at_, newest_)) {
            return false;
        }
        const Time due = packet.sent_at + patience;
        if (due <= now) {
            return true;
        }
        reorder_deadline_ = earlier(reorder_deadline_, due);
        return false;
    };
    return mark_lost_while(window, overdue);
}

std::uint32_t LossDetector::expire(Time now, SendWindow& window, Duration rto) {
    return mark_lost_while(window,
                           [&](Seqno /*seqno*/, const SentPacket& packet) { return packet.sent_at + rto <= now; });
}

std::uint32_t LossDetector::revive(SendWindow& window) {
    std::uint32_t revived = 0;
    for (Seqno seqno = window.una(); lost_pkts_ != 0 && seqno.before(window.nxt()); ++seqno) {
        SentPacket& packet = window.at(seqno);
        if (packet.state == State::lost && !sent_before(packet.sent_at, seqno, newest_sent_at_, newest_)) {
            packet.state = State::in_flight;
            ++in_flight_pkts_;
            --lost_pkts_;
            ++revived;
        }
    }
    if (revived != 0) {
        originals_ = window.una();
        rebuild_resent(window);
    }
    return revived;
}

void LossDetector::rebuild_resent(const SendWindow& window) {
    resent_.clear();
    for (Seqno seqno = window.una(); seqno.before(window.nxt()); ++seqno) {
        if (const SentPacket& packet = window.at(seqno); packet.state == State::in_flight && packet.transmissions > 1) {
            resent_.push({.seqno = seqno, .transmissions = packet.transmissions});
        }
    }
    resent_.sort([&](const Resent& a, const Resent& b) {
        return sent_before(window.at(a.seqno).sent_at, a.seqno, window.at(b.seqno).sent_at, b.seqno);
    });
}

void LossDetector::restart(SendWindow& window) {
    reset(window.una());
    for (Seqno seqno = window.una(); seqno.before(window.nxt()); ++seqno) {
        SentPacket& packet = window.at(seqno);
        packet.state = State::lost;
        packet.in_lost_queue = false;
        queue_lost(seqno, packet, window);
        ++lost_pkts_;
    }
    originals_ = window.nxt();
}

std::optional<Seqno> LossDetector::next_lost(SendWindow& window) {
    if (lost_pkts_ == 0) {
        return std::nullopt;
    }
    // The packet at una blocks both delivery and the window, so it goes ahead of losses detected earlier, some of which
    // may be beyond the peer's current window.
    if (window.at(window.una()).state == State::lost) {
        return window.una();
    }
    if (mutated("r9_one_gap")) {
        return std::nullopt;
    }
    while (!lost_.empty()) {
        const Seqno seqno = lost_.front();
        if (!seqno.before(window.una())) {
            SentPacket& packet = window.at(seqno);
            if (packet.state == State::lost) {
                return seqno;
            }
            packet.in_lost_queue = false;
        }
        lost_.pop();  // since retransmitted or acknowledged; no longer in lost_pkts_
    }
    return std::nullopt;
}

void LossDetector::check_invariants(const SendWindow& window) const {
    std::uint64_t in_flight = 0;
    std::uint64_t lost = 0;
    std::uint64_t queued_lost = 0;
    for (Seqno seqno = window.una(); seqno.before(window.nxt()); ++seqno) {
        const SentPacket& packet = window.at(seqno);
        BOWLINE_CHECK(packet.state != State::queued);
        BOWLINE_CHECK(packet.transmissions > 0);
        in_flight += packet.state == State::in_flight ? 1 : 0;
        lost += packet.state == State::lost ? 1 : 0;
        queued_lost += packet.in_lost_queue ? 1 : 0;
        BOWLINE_CHECK(packet.state != State::lost || packet.in_lost_queue);
        if (seqno.before(originals_)) {
            BOWLINE_CHECK(packet.state != State::in_flight || packet.transmissions > 1);
        }
    }
    BOWLINE_CHECK(in_flight == in_flight_pkts_);
    BOWLINE_CHECK(lost == lost_pkts_);
    BOWLINE_CHECK(lost_.size() >= queued_lost);
}

}  // namespace bowline::protocol
