#include "protocol/send_stream.hpp"

#include <algorithm>
#include <bit>

#include "protocol/check.hpp"

namespace bowline::protocol {

using State = SentPacket::State;

namespace {

/// While the peer is heard without a pause, a backed-off timeout is at most this, or its value without backoff.
constexpr Duration kBackoffWhileHeardMax = Duration::ms(200);

CongestionLoss loss_of(const SendStream& stream, const LossDetector& detector, std::uint64_t pkts) {
    const Rtt& rtt = stream.rtt();
    const Duration around = std::min(detector.newest_rtt(), rtt.path());
    return {.pkts = static_cast<std::uint32_t>(pkts),
            .unacked_pkts = static_cast<std::uint32_t>(stream.window().unacked_pkts()),
            .sent_pkts = static_cast<std::uint32_t>(stream.counters().packets),
            .granted_pkts = static_cast<std::uint32_t>(stream.limit().value() - stream.window().una().value()),
            .rtt = around,
            .least_rtt = std::min(rtt.min_rtt(), around),
            .rttvar = rtt.rttvar()};
}

}  // namespace

SendStream::SendStream(const Settings& settings, std::uint64_t stream_id, const Storage& storage, const Position* from)
    : congestion_(settings),
      stream_id_(stream_id),
      send_queue_pkts_(settings.send_queue_pkts),
      rtt_(settings.rto_min, settings.rto_max),
      congestion_word_(congestion_.word()),
      give_up_(settings.give_up) {
    const Seqno first(from != nullptr ? from->seqno : settings.initial_seqno);
    window_.attach(storage.window, first);
    loss_.attach(storage.resent, storage.lost, first);
    fit_queue();
    limit_ = latest_limit_ = first;
    first_seqno_ = first;
    if (from != nullptr) {
        acknowledged_message_ = handled_message_ = from->last_message;
        conn_id_ = mutated("r47_conn_id_unsaved") ? 0 : from->conn_id;
    }
}

void SendStream::grant(Time now, std::uint32_t peer_window_pkts, Duration peer_ack_delay) {
    last_progress_ = now;
    limit_ = latest_limit_ = window_.una() + peer_window_pkts;
    peer_ack_delay_ = peer_ack_delay;
}

void SendStream::open(Time now) {
    BOWLINE_CHECK(conn_id_ != UINT32_MAX);
    leave_log();
    conn_id_ += mutated("r7_same_conn") && conn_id_ > 0 ? 0U : 1U;
    open_ = true;
    opening_ = true;
    first_seqno_ = window_.una();
    first_message_ = acknowledged_message_ + 1;
    if (mutated("r7_first_is_nxt") && window_.unacked_pkts() > 0) {
        first_seqno_ = window_.nxt();
        first_message_ = window_.at(window_.nxt() - 1).next_message;
    }
    // The peer's ring can only have advanced since it last advertised its window.
    limit_ = later(limit_, window_.una() + 1);
    if (!retain_until_.is_never()) {
        expect_again(now);
    }
    // The receiver may have dropped out-of-order packets with its window, so retransmit them too.
    if (!mutated("r5_sacked_is_done")) {
        loss_.restart(window_);
        sacked_pkts_ = 0;
    }
    congestion_word_ = congestion_.on_opened(congestion_view(now));
    rtt_.end_backoff();
    tail_probe_end_.reset();
    timeout_end_.reset();
    window_probe_backoff_ = 0;
    window_probe_sent_ = now;
    opened_at_ = now;
}

void SendStream::leave_log() {
    if (!is_on_log_) {
        return;
    }
    is_on_log_ = false;
    for (Seqno seqno = window_.una(); seqno.before(window_.nxt()); ++seqno) {
        window_.at(seqno).sent_at = opened_at_;
        window_.at(seqno).transmissions = 1;
    }
    loss_.restart(window_);
}

void SendStream::suspend() {
    leave_log();
    open_ = false;
    opening_ = false;
}

void SendStream::retain(Time retain_until) {
    suspend();
    retain_until_ = retain_until;
}

void SendStream::expect_again(Time now) {
    retain_until_ = Time::never();
    last_progress_ = now;
}

void SendStream::discount(Time now, Duration pause) {
    if (open_ && conn_id_ == 0) {
        const bool is_long = pause > rtt_.base_rto(peer_ack_delay_) && !mutated("r57_pause_is_round_trip");
        opened_at_ = is_long ? now : opened_at_;
        return;
    }
    last_progress_ = earlier(last_progress_ + pause, now);
    retain_until_ = retain_until_ + pause;
}

void SendStream::on_handled(std::uint64_t message) {
    // The peer learns of messages that were given up only with the next one that it gets.
    if (message + 1 >= given_up_first_) {
        message = std::max(message, given_up_last_);
    }
    handled_message_ = std::clamp(message, handled_message_, acknowledged_message_);
}

/// The messages after the acknowledged ones, up to `last`, will not be sent, or not again.
void SendStream::pass_over(std::uint64_t last) {
    if (last <= acknowledged_message_) {
        return;
    }
    if (given_up_last_ != acknowledged_message_ || acknowledged_message_ == 0) {
        given_up_first_ = acknowledged_message_ + 1;
        given_up_seqno_ = window_.una().wire();
    }
    if (!has_unhandled()) {
        handled_message_ = last;
    }
    given_up_last_ = acknowledged_message_ = last;
}

void SendStream::skip(std::uint64_t last, std::uint64_t pkts) {
    pass_over(last);
    const Seqno before = window_.una();
    window_.advance(window_.nxt() + pkts);
    // Only a jump in the seqnos makes the receiver look at first_message.
    if (pkts == 0 && !mutated("r13_no_seqno_skipped")) {
        window_.renumber();
    }
    // Skipped seqnos take no places in the peer's ring.
    const std::uint64_t skipped = window_.una().value() - before.value();
    limit_ = limit_ + skipped;
    latest_limit_ = latest_limit_ + skipped;
    loss_.reset(window_.una());
    sacked_pkts_ = 0;
    suspend();
}

Seqno SendStream::next_boundary(Seqno from) const {
    while (from.before(window_.end()) && !window_.at(from).boundary) {
        ++from;
    }
    return from;
}

void SendStream::on_resent(Time now, Seqno seqno) {
    SentPacket& packet = window_.at(seqno);
    if (packet.state == State::in_flight) {
        loss_.take_for_probe(packet);
        tail_probe_seqno_ = seqno.wire();
        tail_probe_timestamp_ = wire_timestamp(now);
        tail_probe_unanswered_ = true;
    } else if (tail_probe_seqno_ == seqno.wire()) {
        tail_probe_unanswered_ = false;  // declared lost since, and counted then
    }
    BOWLINE_DCHECK(packet.state == State::lost);
    loss_.on_taken();
    packet.state = State::in_flight;
    packet.sent_at = now;
    packet.count_transmission();
    loss_.on_sent(seqno, packet, window_);
    last_sent_ = now;
    resent_since_timeout_ = true;
    ++counters_.packets;
    ++counters_.retransmits;
}

std::uint32_t SendStream::apply_sack(Time now, Seqno cum, const AckInfo& ack) {
    std::uint32_t newly = 0;
    for (std::size_t w = 0; w < ack.sack.count(); ++w) {
        for (std::uint64_t word = ack.sack.word(w); word != 0; word &= word - 1) {
            const Seqno seqno = cum + 1 + w * 64 + static_cast<std::uint64_t>(std::countr_zero(word));
            if (!seqno.before(window_.nxt())) {
                return newly;  // never sent: faulty peer or forged packet; keep the bits already applied
            }
            SentPacket& packet = window_.at(seqno);
            if (packet.state == State::sacked) {
                continue;
            }
            on_delivered(now, seqno, packet, ack.echo);
            packet.state = State::sacked;
            ++sacked_pkts_;
            ++newly;
        }
    }
    return newly;
}

/// Returns the last packet still in flight: its ack reveals which earlier ones are missing.
Seqno SendStream::begin_tail_probe(bool early) {
    Seqno seqno = window_.nxt() - 1;
    tail_probe_end_ = seqno;
    tail_probe_unanswered_ = false;
    tail_probe_was_early_ = early && !mutated("r9_early_probe_is_last");
    ++counters_.tail_probes;
    while (window_.at(seqno).state != State::in_flight) {
        BOWLINE_CHECK(seqno != window_.una());
        seqno = seqno - 1;
    }
    return seqno;
}

/// A peer repeats a packet when it misses our ack. If the ack of our own last packet is overdue as well, that packet
/// was probably lost with our ack in it, and one retransmission replaces both.
std::optional<Seqno> SendStream::take_early_probe(Time now, bool all_read) {
    peer_repeats_ = false;
    // The network duplicates packets too, so the duplicate alone is no reason to cut the peer's ack delay short.
    const Duration ack_delay = mutated("r9_probe_before_ack_is_due") ? Duration() : peer_ack_delay_;
    const bool is_overdue = now - last_sent_ >= rtt_.path() + ack_delay;
    const bool may_probe =
        open_ && !tail_probe_end_.has_value() && !tail_probe_deadline().is_never() && !mutated("r9_no_timeout");
    if (!may_probe || !all_read || !is_overdue || mutated("r9_reply_waits_for_timer")) {
        return std::nullopt;
    }
    return begin_tail_probe(true);
}

/// A packet that ends a silence suggests that the path is back. A peer that keeps sending shows nothing new, so it must
/// not draw a retransmission with each packet: the path to it may be cut, or only slow.
bool SendStream::on_peer_heard(Time now, Time heard_before) {
    if (!open_ || rtt_.backoff() == 0 || loss_.in_flight_pkts() == 0) {
        return false;
    }
    const Duration base = rtt_.base_rto(peer_ack_delay_);
    // While the timeouts are short, so is an eighth of them.
    const Duration silence = rtt_.is_backoff_cut_short() ? kBackoffWhileHeardMax / 2 : rto() / 8;
    const bool ends_silence = heard_before <= now - std::max(base, silence);
    const bool is_overdue = now - last_sent_ >= (ends_silence ? base : std::max(base, kBackoffWhileHeardMax));
    if (is_overdue && !mutated("r9_backoff_outlasts_outage")) {
        rtt_.cut_backoff_short();
    }
    return true;
}

/// RFC 8985 §7.4.2: a probe that repairs the only loss leaves no gap for RACK to find, yet congestion control must hear
/// of it. The echo stands in for the RFC's DSACK as proof that the original arrived.
void SendStream::follow_tail_probe(Time now, const AckInfo& ack) {
    const Seqno probed = Seqno::expand(tail_probe_seqno_, window_.una());
    if (tail_probe_unanswered_ && (probed.before(window_.una()) || window_.at(probed).state == State::sacked)) {
        tail_probe_unanswered_ = false;
        const bool original_arrived = ack.echo.has_value() ? timestamp_before(*ack.echo, tail_probe_timestamp_)
                                                           : elapsed_since(tail_probe_timestamp_, now) < rtt_.min_rtt();
        original_arrived ? rtt_.on_probe_needless(elapsed_since(tail_probe_timestamp_, now)) : rtt_.on_probe_needed();
        if (!original_arrived && !mutated("r9_probe_hides_loss")) {
            ++counters_.lost;
            congestion_word_ = congestion_.on_lost(congestion_view(now), loss_of(*this, loss_, 1));
        }
    }
    if (window_.una().after(*tail_probe_end_)) {
        tail_probe_end_.reset();
    }
}

/// A process on the way that has stood still, be it the peer or a forwarder, looks like the loss of a whole flight. The
/// first ack tells them apart: its echo shows that an original arrived and not the retransmission (RFC 3522), so the
/// rest of the flight follows. To repeat it would only put copies behind the originals (RFC 4015 §3.2).
void SendStream::follow_timeout(Time now, const AckInfo& ack) {
    const bool may_revive = timeout_unanswered_ && ack.echo.has_value() && !mutated("r9_timeout_is_final");
    const bool was_early = may_revive && loss_.revive(window_) != 0;
    // On a slow link the timer often finds a single loss before the next packet's ack does.
    const bool original_arrived = !resent_since_timeout_ || loss_.spurious() != counters_.spurious;
    if (timeout_unanswered_ && !original_arrived && !mutated("loss_hides_in_timeout")) {
        CongestionLoss loss = loss_of(*this, loss_, loss_.lost_pkts() + 1);
        loss.by_timeout = true;
        congestion_word_ = congestion_.on_lost(congestion_view(now), loss);
    }
    timeout_unanswered_ = false;
    if (was_early || !window_.una().before(*timeout_end_)) {
        timeout_end_.reset();
        congestion_word_ = congestion_.on_recovered(congestion_view(now));
    }
}

void SendStream::tell_congestion(Time now, std::uint32_t newly, std::optional<Duration> sample, Duration ack_delay) {
    congestion_word_ = congestion_.on_acked(congestion_view(now), {.pkts = newly, .rtt = sample, .delay = ack_delay});
}

void SendStream::detect_losses(Time now) {
    if (const std::uint32_t found = loss_.detect(now, window_, rtt_, sacked_pkts_); found > 0) {
        counters_.lost += found;
        congestion_word_ = congestion_.on_lost(congestion_view(now), loss_of(*this, loss_, found));
    }
}

bool SendStream::window_closed() {
    // Data is waiting, and nothing is in flight to elicit an ack that could open the window.
    return open_ && loss_.in_flight_pkts() == 0 && window_.size() > 0 && congestion_word_.cwnd_pkts > 0 &&
           !may_send_new() && !next_to_resend().has_value();
}

Time SendStream::window_probe_deadline() const {
    // Back off exponentially from the peer's last ack (RFC 9293 §3.8.6.1), but stay well within the give-up time.
    const Duration rto = rtt_.rto(peer_ack_delay_);
    const Duration ceiling = std::max(rto, rtt_.rto_max());
    const std::uint32_t doublings = std::min(window_probe_backoff_, 30U);
    const Duration wait = rto.ns() > (ceiling.ns() >> doublings) ? ceiling : Duration::ns(rto.ns() << doublings);
    return std::max(window_probe_sent_, last_progress_) + wait;
}

SendStream::Due SendStream::on_deadline(Time now) {
    Due due;
    if (window_.size() == 0) {
        return due;
    }
    if (give_up_deadline() <= now) {
        due.gave_up = true;
        return due;
    }
    if (!open_ || is_on_log_ || mutated("r9_no_timeout")) {
        return due;
    }
    if (congestion_word_.cwnd_pkts == 0) [[unlikely]] {
        congestion_word_ = congestion_.on_release(congestion_view(now));
    }
    if (loss_.in_flight_pkts() > 0) {
        if (loss_.reorder_deadline() <= now) {
            detect_losses(now);
        }
        if (loss_.oldest_in_flight(window_) + rtt_.rto(peer_ack_delay_) <= now) {
            // Backoff only decides when to retry. Every packet older than the base RTO is lost.
            counters_.lost += loss_.expire(now, window_, rtt_.base_rto(peer_ack_delay_));
            ++counters_.timeouts;
            rtt_.back_off();
            congestion_word_ = congestion_.on_timeout(congestion_view(now));
            timeout_end_ = window_.nxt();
            timeout_unanswered_ = true;
            resent_since_timeout_ = false;
            tail_probe_end_.reset();
            // A peer short of buffers drops packets beyond its latest window, and would drop their retransmissions too.
            limit_ = later(latest_limit_, window_.una() + 1);
        } else if (tail_probe_deadline() <= now) {
            due.tail_probe = begin_tail_probe(false);
        }
    } else if (window_closed() && window_probe_deadline() <= now) {
        due.window_probe = true;
        window_probe_sent_ = now;
        ++window_probe_backoff_;
        ++counters_.window_probes;
    }
    return due;
}

void SendStream::check_invariants() const {
    if (!is_on_log_) {
        loss_.check_invariants(window_);
    }
    congestion_.check_invariants();
    BOWLINE_CHECK(congestion_word_ == congestion_.word());
    std::uint64_t sacked = 0;
    std::uint64_t next_message = acknowledged_message_ + 1;
    for (Seqno seqno = window_.una(); seqno.before(window_.end()); ++seqno) {
        const SentPacket& packet = window_.at(seqno);
        const bool has_state = !is_on_log_ || !seqno.before(window_.nxt());
        sacked += has_state && packet.state == State::sacked ? 1 : 0;
        BOWLINE_CHECK(packet.packet != nullptr);
        BOWLINE_CHECK(packet.next_message >= next_message);
        BOWLINE_CHECK(!has_state || seqno.before(window_.nxt()) == (packet.state != State::queued));
        next_message = packet.next_message;
    }
    BOWLINE_CHECK(sacked == sacked_pkts_);
    BOWLINE_CHECK(window_.size() <= window_.capacity());
    BOWLINE_CHECK(!opening_ || open_);
    BOWLINE_CHECK(!is_on_log_ || (open_ && loss_.in_flight_pkts() == 0 && loss_.lost_pkts() == 0));
    BOWLINE_CHECK(handled_message_ <= acknowledged_message_);
}

}  // namespace bowline::protocol
