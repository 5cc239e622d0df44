#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <utility>

#include "protocol/congestion/congestion.hpp"
#include "protocol/inspector.hpp"
#include "protocol/loss_detector.hpp"
#include "protocol/mutant.hpp"
#include "protocol/rtt.hpp"
#include "protocol/send_window.hpp"
#include "protocol/settings.hpp"
#include "protocol/time.hpp"
#include "protocol/wire/plain_packet.hpp"
#include "protocol/wire/sack.hpp"

namespace bowline::protocol {

/// A received ack, already matched by tag to the peer's current association (R4).
struct AckInfo {
    std::uint32_t conn_id = 0;
    std::uint32_t cum_ack = 0;
    std::uint32_t window_pkts = 0;
    std::optional<std::uint32_t> echo;
    Duration delay;  ///< ack delay that the peer reports for the echoed packet, plus any wait in our own device
    wire::SackView sack;
    bool leaves_unhandled = false;  ///< the peer's application has not had all that this acknowledges
};

/// Send counters for one peer.
struct SendCounters {
    std::uint64_t retransmits = 0;
    std::uint64_t tail_probes = 0;
    std::uint64_t timeouts = 0;
    std::uint64_t window_probes = 0;
    std::uint64_t stale_acks = 0;
    std::uint64_t lost = 0;
    std::uint64_t spurious = 0;
    std::uint64_t packets = 0;  ///< data packets sent, including retransmissions
    std::uint64_t acks = 0;
};

/// Ranges of abandoned message numbers. A range is empty if last < first.
struct Abandoned {
    std::uint64_t uncertain_first = 0, uncertain_last = 0;  ///< sent, and possibly delivered
    std::uint64_t unsent_first = 0, unsent_last = 0;        ///< never sent
};

/// The send side of a peer: stream, connection, window and loss recovery. Coordinates SendWindow, LossDetector, Rtt and
/// congestion control, which do the computing.
///
/// The stream (its id, seqnos and message numbers) lasts as long as this node's incarnation; a connection is one period
/// of the stream (§4 of docs/PROTOCOL.md). Owner: the worker. Sans-IO: packets are handles, `now` is passed in, and the
/// caller polls `next_to_resend()`, `may_send_new()` and `next_deadline()`.
class SendStream {
public:
    struct Storage {
        std::span<SentPacket> window;
        std::span<LossDetector::Resent> resent;
        std::span<Seqno> lost;
    };

    /// Where a stream stands whose messages have all been handled or reported.
    struct Position {
        std::uint64_t seqno = 0;
        std::uint64_t last_message = 0;
        std::uint32_t conn_id = 0;
    };

    /// `from`: where the stream goes on (R47); nullptr for a new one.
    SendStream(const Settings& settings, std::uint64_t stream_id, const Storage& storage,
               const Position* from = nullptr);
    /// Moves to larger or smaller storage, which must fit all unacknowledged and queued packets.
    void move_to(const Storage& storage) {
        loss_.move_to(storage.resent, storage.lost, window_);
        window_.move_to(storage.window);
        fit_queue();
    }

    // — connection —

    /// Applies the peer's parameters from a new handshake. open() follows, now or later.
    void grant(Time now, std::uint32_t peer_window_pkts, Duration peer_ack_delay);
    /// Opens a new connection: conn-id + 1, first seqno = una, and everything unacknowledged is retransmitted under the
    /// new id (R7). Acks for the previous connection are ignored. One packet is sent even if the peer has no room,
    /// because only data opens its window and it cannot answer probes until then. The give-up timer keeps running
    /// unless the peer was out of view, since connections can come and go without making progress.
    void open(Time now);
    /// open() for a stream without connections, whose conn-id is 0 and whose first seqno both ends know.
    void open_unnumbered(Time now) {
        open(now);
        conn_id_ = 0;
        opening_ = false;
    }
    /// Ends the connection. Nothing is sent, and only the give-up timer runs.
    void suspend();
    /// Like suspend(), for a peer that is out of view: unacknowledged data is kept until `retain_until`, regardless of
    /// the give-up time.
    void retain(Time retain_until);
    /// Restarts the give-up timer for a peer that is back in view but not yet associated.
    void expect_again(Time now);
    /// This node has stood still for `pause`, which does not count towards giving up (R9). A stream without connections
    /// never gives up. For that, a pause above the timeout does not count as a round trip (R57).
    void discount(Time now, Duration pause);
    /// Treats the `rcv_nxt` from the peer's handshake as a cumulative ack for this stream.
    template <typename Release>
    void acknowledge_up_to(Time now, Seqno rcv_nxt, Release&& release);
    /// Abandons all unacknowledged and queued packets, and any other message numbered before `next_message`. The
    /// connection must be reopened before sending.
    template <typename Release>
    Abandoned abandon(std::uint64_t next_message, Release&& release);
    /// Abandons only the packets before `end`, which must be a next_boundary(), so that a peer with no memory of our
    /// stream can resume there.
    template <typename Release>
    Abandoned abandon_before(Seqno end, Release&& release);
    /// The first packet at or after `from` that starts on a message boundary; window().end() if there is none.
    [[nodiscard]] Seqno next_boundary(Seqno from) const;

    // — the peer's application (R12) —

    /// The peer's application has had every message up to `message`.
    void on_handled(std::uint64_t message);
    /// The same for all that is acknowledged.
    void on_all_handled() { handled_message_ = acknowledged_message_; }
    /// Every message up to this one has been handled, or given up.
    [[nodiscard]] std::uint64_t handled_message() const { return handled_message_; }
    [[nodiscard]] bool has_unhandled() const { return handled_message_ != acknowledged_message_; }
    /// When to give up on what is acknowledged and not handled, if the peer stays silent for `patience` after `heard`.
    [[nodiscard]] Time unhandled_deadline(Time heard, Duration patience) const {
        return retain_until_.is_never() ? std::max(last_progress_, heard) + patience : retain_until_;
    }

    // — withdrawing (R13) —

    /// The first message whose last byte has not left.
    [[nodiscard]] std::uint64_t first_unsent_message() const {
        return window_.unacked_pkts() > 0 ? window_.at(window_.nxt() - 1).next_message : acknowledged_message_ + 1;
    }
    /// The first queued packet, for cutting messages out of it.
    [[nodiscard]] SentPacket& first_queued() { return window_.at(window_.nxt()); }
    /// Queues `rest` directly behind the first queued packet. The window must not be full.
    void split_first_queued(const SentPacket& rest) { window_.insert(window_.nxt() + 1, rest); }
    /// Goes on behind message `last`, which the caller has cut from the queue with all before it. The first `pkts`
    /// queued packets held nothing else. The connection must be reopened before sending.
    void skip(std::uint64_t last, std::uint64_t pkts);

    // — sending —

    /// Queues a sealed packet for sending. Returns false if the queue is full.
    [[nodiscard]] bool queue(Time now, const SentPacket& packet) {
        if (window_.size() == 0) {
            last_progress_ = now;
        }
        return window_.push(packet);
    }
    [[nodiscard]] bool queue_full() const { return window_.full() || window_.queued_pkts() >= queue_pkts_max(); }
    [[nodiscard]] std::uint64_t queue_free_pkts() const {
        return std::min(queue_pkts_max() - std::min(queue_pkts_max(), window_.queued_pkts()),
                        window_.capacity() - window_.size());
    }
    /// Queued packets never fill the storage, so that there is room to split one once nothing is in flight.
    [[nodiscard]] std::uint64_t queue_pkts_max() const { return queue_pkts_max_; }

    /// True if the first queued packet may be sent.
    [[nodiscard]] bool may_send_new() const {
        return window_.nxt().before(window_.end()) && window_.nxt().before(limit_) && may_fly();
    }
    /// How many queued packets may be sent, one after the other.
    [[nodiscard]] std::uint64_t sendable_pkts() const {
        return may_send_new() ? std::min({window_.queued_pkts(), limit_.value() - window_.nxt().value(),
                                          congestion_word_.cwnd_pkts - loss_.in_flight_pkts()})
                              : 0;
    }
    /// True if a new packet could be sent immediately: the queue is empty and the window is open.
    [[nodiscard]] bool open_for_new() const {
        return window_.nxt() == window_.end() && window_.nxt().before(limit_) && may_fly();
    }
    /// A lost packet that may be retransmitted now.
    [[nodiscard]] std::optional<Seqno> next_to_resend() {
        if (lost_pkts() == 0 || !may_fly() || doubts_timeout()) [[likely]] {
            return std::nullopt;
        }
        const std::optional<Seqno> seqno = loss_.next_lost(window_);
        return seqno.has_value() && seqno->before(limit_) ? seqno : std::nullopt;
    }
    /// Call once the device has the packet: the first queued one, or the one next_to_resend() returned.
    void on_sent_new(Time now) {
        const Seqno seqno = window_.nxt();
        SentPacket& packet = window_.at(seqno);
        packet.state = SentPacket::State::in_flight;
        packet.sent_at = now;
        packet.transmissions = 1;
        window_.sent_one();
        loss_.on_sent(seqno, packet, window_);
        last_sent_ = now;
        ++counters_.packets;
    }
    void on_resent(Time now, Seqno seqno);

    [[nodiscard]] const SentPacket& packet(Seqno seqno) const { return window_.at(seqno); }
    /// Substitutes a copy of the packet, made because the device still owns the old buffer.
    void replace_packet(Seqno seqno, Packet* packet) { window_.at(seqno).packet = packet; }

    // — hearing —

    enum class AckResult : std::uint8_t { advanced, duplicate, stale };
    template <typename Release>
    AckResult on_ack(Time now, const AckInfo& ack, Release&& release);
    /// A duplicate has come from the peer. Call take_early_probe() before the turn ends.
    void on_peer_repeats() { peer_repeats_ = true; }
    [[nodiscard]] bool peer_repeats() const { return peer_repeats_; }
    /// The tail probe, ahead of its timer, if that suggests that our last packet was lost. Retransmit it now,
    /// then call on_resent(). `all_read`: no ack can be waiting in the device.
    [[nodiscard]] std::optional<Seqno> take_early_probe(Time now, bool all_read);
    /// Any packet has come from the peer, the first since `heard_before`. Returns whether the timeout is backed off. If
    /// so, next_deadline() may have come forward (R9).
    bool on_peer_heard(Time now, Time heard_before);
    /// `bulk` gets every ack from now on, until this is called with nullptr.
    void report_acks_to(BulkWindow* bulk) { congestion_word_ = congestion_.report_acks_to(bulk); }

    // — time —

    /// The caller's work when a deadline expires.
    struct Due {
        std::optional<Seqno> tail_probe;  ///< retransmit this packet now, then call on_resent()
        bool window_probe = false;        ///< send a PROBE
        bool gave_up = false;             ///< no progress for the give-up time: call abandon()
    };
    Due on_deadline(Time now);
    /// Returns never() if nothing is pending.
    [[nodiscard]] Time next_deadline();

    // — short cuts for a stream that is_lossless(), in send_stream_lossless.hpp —

    /// Open and measured, and no recovery of any kind is under way: what is unacknowledged is in flight, sent once.
    [[nodiscard]] bool is_lossless() const;
    /// Whether the queue is empty and a new packet may leave, without the FIRST extension.
    [[nodiscard]] bool may_send_at_once() const;
    /// queue() plus on_sent_new(), for a packet that begins with a message.
    void on_sent_at_once(Time now, Packet* packet, std::uint64_t next_message, std::uint16_t payload_bytes);
    /// Whether such an ack is not stale (R4).
    [[nodiscard]] bool expects(std::uint32_t conn_id, std::uint32_t cum_ack) const;
    /// on_ack() for an ack that it expects(). Returns the RTT that was measured, or 0.
    template <typename Release>
    Duration on_lossless_ack(Time now, const wire::PlainAck& ack, Release&& release);
    /// next_deadline() with an empty queue.
    [[nodiscard]] Time lossless_deadline() const;
    /// No packet sent and no ack received from now on moves lossless_deadline() to before this.
    [[nodiscard]] Time soonest_lossless_deadline(Time now) const;

    // — a connection on a log, in send_stream_log.hpp —

    /// open() with nothing unacknowledged, for a connection whose packets are records. The next open() or suspend()
    /// takes those that are unacknowledged by then for lost.
    void open_on_log(Time now);
    [[nodiscard]] bool is_on_log() const { return is_on_log_; }
    /// How many more records the reader's window and ours have room for.
    [[nodiscard]] std::uint64_t log_credit() const;
    /// A record has been published, with nothing queued.
    void on_logged(Packet* record, std::uint64_t next_message, std::uint16_t bytes, bool boundary);
    /// The first queued packet, which this returns, has been copied into a record.
    [[nodiscard]] Packet* on_queued_logged(Packet* record);
    /// What the reader's cursor says of this connection. False if it names records that were never written (R4).
    bool on_cursor(std::uint32_t rcv_nxt, std::uint32_t limit);
    /// The give-up time counts from `at`, or later.
    void on_progress(Time at) { last_progress_ = std::max(last_progress_, at); }

    // — what is known —

    [[nodiscard]] std::uint64_t stream_id() const { return stream_id_; }
    [[nodiscard]] std::uint32_t conn_id() const { return conn_id_; }
    [[nodiscard]] bool is_open() const { return open_; }
    /// True until the connection's first ack; meanwhile every data packet carries the first seqno (R3).
    [[nodiscard]] bool opening() const { return opening_; }
    [[nodiscard]] Seqno first_seqno() const { return first_seqno_; }
    [[nodiscard]] std::uint64_t first_message() const { return first_message_; }
    [[nodiscard]] const SendWindow& window() const { return window_; }
    [[nodiscard]] bool drained() const { return window_.size() == 0; }
    /// Every message up to this one has been acknowledged or abandoned.
    [[nodiscard]] std::uint64_t acknowledged_message() const { return acknowledged_message_; }
    /// The latest run of messages that were given up or withdrawn; initially empty (last < first).
    [[nodiscard]] std::uint64_t given_up_first() const { return given_up_first_; }
    [[nodiscard]] std::uint64_t given_up_last() const { return given_up_last_; }
    [[nodiscard]] std::uint64_t in_flight_pkts() const { return loss_.in_flight_pkts(); }
    [[nodiscard]] std::uint64_t lost_pkts() const { return loss_.lost_pkts(); }
    [[nodiscard]] std::uint32_t cwnd_pkts() const { return congestion_word_.cwnd_pkts; }
    [[nodiscard]] Duration rto() const { return rtt_.rto(peer_ack_delay_); }
    [[nodiscard]] const Rtt& rtt() const { return rtt_; }
    void sample_rtt(Duration rtt) { rtt_.sample(rtt); }
    /// The latest RTT sample since the previous call; 0 if there is none.
    [[nodiscard]] Duration take_measured_rtt() { return std::exchange(measured_rtt_, Duration()); }
    /// True if the first unacknowledged packet has been retransmitted repeatedly. If the path carries only smaller
    /// packets, a peer with room can keep answering forever without receiving it. Until the stream is stuck any ack
    /// counts as progress, even if this process was paused for longer than the give-up time.
    [[nodiscard]] bool is_stuck() const {
        return window_.unacked_pkts() > 0 && !is_on_log_ && window_.at(window_.una()).transmissions >= kOften;
    }
    /// Start of the give-up timer.
    [[nodiscard]] Time last_progress() const { return last_progress_; }
    [[nodiscard]] const SendCounters& counters() const { return counters_; }
    /// The peer's ring has room for every packet before this seqno.
    [[nodiscard]] Seqno limit() const { return limit_; }

    /// Start of the fields that a lossless stream touches; they extend to the end of the object.
    [[nodiscard]] const void* busy_part() const { return loss_.busy_part(); }

    void check_invariants() const;

private:
    static constexpr std::uint16_t kOften = 5;  ///< transmissions after which a packet is_stuck()
    friend struct bowline::Inspector;
    [[nodiscard]] Time give_up_deadline() const {
        if (mutated("r9_never_give_up")) {
            return Time::never();
        }
        return retain_until_.is_never() ? last_progress_ + give_up_ : retain_until_;
    }
    [[nodiscard]] bool may_fly() const { return open_ && loss_.in_flight_pkts() < congestion_word_.cwnd_pkts; }
    /// The latest timeout has had its retransmission, and only an ack can say whether more is missing (RFC 5682 §2).
    [[nodiscard]] bool doubts_timeout() const {
        return timeout_end_.has_value() && timeout_unanswered_ && resent_since_timeout_ && loss_.in_flight_pkts() > 0 &&
               !mutated("r9_timeout_repeats_many");
    }
    void fit_queue() {
        queue_pkts_max_ = std::min(send_queue_pkts_, static_cast<std::uint32_t>(window_.capacity() - 1));
    }
    void pass_over(std::uint64_t last);
    void pass_records(Seqno cum);
    void leave_log();
    [[nodiscard]] bool window_closed();
    [[nodiscard]] Time window_probe_deadline() const;
    [[nodiscard]] Time tail_probe_deadline() const;
    Seqno begin_tail_probe(bool early);
    void on_delivered(Time now, Seqno seqno, SentPacket& packet, const std::optional<std::uint32_t>& echo);
    void accept_ack(Seqno limit);
    void tell_congestion(Time now, std::uint32_t newly, std::optional<Duration> sample, Duration ack_delay);
    std::uint32_t apply_sack(Time now, Seqno cum, const AckInfo& ack);
    template <typename Release>
    std::uint32_t pass(Time now, Seqno cum, const std::optional<std::uint32_t>& echo, Release&& release);
    void after_ack(Time now, const AckInfo& ack, std::uint32_t newly);
    void detect_losses(Time now);
    [[gnu::noinline]] void follow_tail_probe(Time now, const AckInfo& ack);
    [[gnu::noinline]] void follow_timeout(Time now, const AckInfo& ack);
    [[nodiscard]] CongestionView congestion_view(Time now) const {
        return {.now = now, .last_sent = last_sent_, .srtt = rtt_.srtt(), .in_flight_pkts = loss_.in_flight_pkts()};
    }

    // Cold fields.
    std::uint32_t tail_probe_seqno_ = 0;      ///< of the latest tail probe, as on the wire
    std::uint32_t tail_probe_timestamp_ = 0;  ///< the same
    Congestion congestion_;
    std::uint64_t stream_id_;
    std::uint64_t given_up_first_ = 1;
    std::uint64_t given_up_last_ = 0;
    Time window_probe_sent_;
    Seqno first_seqno_;
    std::uint64_t first_message_ = 1;
    std::uint32_t send_queue_pkts_;
    std::uint32_t queue_pkts_max_ = 0;

    // Fields of the general way.
    std::uint64_t sacked_pkts_ = 0;
    Time retain_until_ = Time::never();   ///< for an out-of-view peer; never(): the give-up time applies
    std::optional<Duration> rtt_sample_;  ///< newest sample from the ack being applied
    Time rtt_sample_sent_at_;
    Duration measured_rtt_;                ///< for take_measured_rtt()
    std::optional<Seqno> tail_probe_end_;  ///< a tail probe is outstanding until this is acked (RFC 8985 §7.2)
    std::optional<Seqno> timeout_end_;     ///< timeout recovery ends when the ack reaches this
    LossDetector loss_;

    // All that a lossless stream touches: from the last field of loss_ to the end of the object (dataplane/peer.hpp).
    SendCounters counters_;
    SendWindow window_;
    Rtt rtt_;
    Congestion::Word congestion_word_;  ///< cached congestion_.word()
    Seqno limit_;                       ///< right edge of the peer's window
    Seqno latest_limit_;                ///< from the latest ack; lower if the peer gave room to others
    bool open_ = false;
    bool opening_ = false;
    bool peer_repeats_ = false;               ///< in this turn
    bool tail_probe_unanswered_ : 1 = false;  ///< valid while tail_probe_end_ is set
    bool tail_probe_was_early_ : 1 = false;   ///< the same
    bool is_on_log_ : 1 = false;
    bool timeout_unanswered_ : 1 = false;  ///< nothing has been newly acknowledged since; valid with timeout_end_
    bool resent_since_timeout_ : 1 = false;
    std::uint32_t conn_id_ = 0;
    std::uint32_t window_probe_backoff_ = 0;
    std::uint32_t given_up_seqno_ = 0;  ///< snd_una before given_up_first_, as on the wire; cold, but fills padding
    std::uint64_t acknowledged_message_ = 0;
    std::uint64_t handled_message_ = 0;
    Duration give_up_;
    Duration peer_ack_delay_;
    Time opened_at_;      ///< or when a pause ended; packets from before it give no RTT samples
    Time last_sent_;      ///< when the last data packet was sent
    Time last_progress_;  ///< see §6.6 of docs/PROTOCOL.md
};

template <typename Release>
std::uint32_t SendStream::pass(Time now, Seqno cum, const std::optional<std::uint32_t>& echo, Release&& release) {
    std::uint32_t newly = 0;
    for (Seqno seqno = window_.una(); seqno.before(cum); ++seqno) {
        SentPacket& packet = window_.at(seqno);
        if (packet.state == SentPacket::State::sacked) {
            --sacked_pkts_;
        } else {
            on_delivered(now, seqno, packet, echo);
            ++newly;
        }
        acknowledged_message_ = packet.next_message - 1;
        release(packet.packet);
    }
    window_.acknowledge(cum);
    return newly;
}

template <typename Release>
SendStream::AckResult SendStream::on_ack(Time now, const AckInfo& ack, Release&& release) {
    // R4: ignore acks for another connection or for packets never sent.
    const Seqno cum = Seqno::expand(ack.cum_ack, window_.una());
    const bool is_other_conn = ack.conn_id != conn_id_ && !mutated("r4_any_conn_ack");
    if (!open_ || is_other_conn || cum.before(window_.una()) || cum.after(window_.nxt()) || is_on_log_) [[unlikely]] {
        counters_.stale_acks += is_on_log_ ? 0U : 1U;  // there the cursor acknowledges, and knows more
        const bool covers_all =
            cum == window_.una() || (given_up_last_ == acknowledged_message_ && ack.cum_ack == given_up_seqno_);
        if (covers_all && !ack.leaves_unhandled) {
            on_all_handled();  // true of the stream, under whichever connection it is said
        }
        return is_on_log_ ? AckResult::duplicate : AckResult::stale;
    }
    accept_ack(cum + ack.window_pkts);

    const bool advanced = cum != window_.una();
    std::uint32_t newly = pass(now, cum, ack.echo, release);
    if (!ack.leaves_unhandled || mutated("r12_acked_is_handled")) {
        on_all_handled();
    }
    const bool sacked = ack.sack.count() != 0;
    if (sacked) [[unlikely]] {
        newly += apply_sack(now, cum, ack);
    }
    if (advanced || ack.window_pkts == 0 || !is_stuck() || mutated("r9_any_ack_is_progress")) [[likely]] {
        last_progress_ = now;
    }
    after_ack(now, ack, newly);
    return advanced || newly > 0 ? AckResult::advanced : AckResult::duplicate;
}

template <typename Release>
void SendStream::acknowledge_up_to(Time now, Seqno rcv_nxt, Release&& release) {
    if (rcv_nxt.before(window_.una()) || rcv_nxt.after(window_.nxt())) {
        return;
    }
    is_on_log_ ? pass_records(rcv_nxt) : void(pass(now, rcv_nxt, std::nullopt, release));
    rtt_sample_.reset();  // it measures the time to reconnect, not the RTT
    last_progress_ = now;
}

template <typename Release>
Abandoned SendStream::abandon_before(Seqno end, Release&& release) {
    Abandoned result;
    std::uint64_t next = acknowledged_message_ + 1;
    result.uncertain_first = next;
    result.uncertain_last = next - 1;
    for (Seqno seqno = window_.una(); seqno.before(end); ++seqno) {
        next = window_.at(seqno).next_message;
        if (seqno.before(window_.nxt())) {
            result.uncertain_last = next - 1;
        }
        release(window_.at(seqno).packet);
    }
    result.unsent_first = result.uncertain_last + 1;
    result.unsent_last = next - 1;
    pass_over(next - 1);
    window_.advance(end);
    loss_.restart(window_);
    sacked_pkts_ = 0;
    suspend();
    return result;
}

template <typename Release>
Abandoned SendStream::abandon(std::uint64_t next_message, Release&& release) {
    Abandoned result;
    std::uint64_t next = acknowledged_message_ + 1;
    result.uncertain_first = next;
    for (Seqno seqno = window_.una(); seqno.before(window_.nxt()); ++seqno) {
        next = window_.at(seqno).next_message;
        release(window_.at(seqno).packet);
    }
    // A partly sent message counts as unsent, not uncertain: it cannot have been delivered without its last fragment.
    result.uncertain_last = next - 1;
    result.unsent_first = next;
    for (Seqno seqno = window_.nxt(); seqno.before(window_.end()); ++seqno) {
        next = window_.at(seqno).next_message;
        release(window_.at(seqno).packet);
    }
    result.unsent_last = next_message - 1;
    pass_over(next_message - 1);
    window_.advance(window_.end());
    if (next < next_message) {
        // Some numbered messages never made it into a packet. Skip a seqno; otherwise a receiver that has every packet
        // could not detect the jump in message numbers.
        window_.jump(window_.end() + 1);
    }
    loss_.reset(window_.end());
    sacked_pkts_ = 0;
    suspend();
    return result;
}

// Inline, because they run for every packet or ack.

inline void SendStream::accept_ack(Seqno limit) {
    ++counters_.acks;
    opening_ = false;
    // The peer's ring only advances, so keep the furthest window edge even if acks are reordered. Only a timeout falls
    // back to the latest one (on_deadline).
    latest_limit_ = limit;
    if (latest_limit_.after(limit_)) {
        limit_ = latest_limit_;
        window_probe_backoff_ = 0;
    }
}

inline void SendStream::on_delivered(Time now, Seqno seqno, SentPacket& packet,
                                     const std::optional<std::uint32_t>& echo) {
    const LossDetector::Delivery delivery = loss_.on_delivered(now, seqno, packet, echo, rtt_);
    Time sent_at = packet.sent_at;
    if (delivery == LossDetector::Delivery::ambiguous) {
        return;
    }
    if (!echo.has_value() && rtt_.backoff() != 0) [[unlikely]] {
        return;  // the peer repeats an ack that was lost, so the sample would include the outage
    }
    if (delivery == LossDetector::Delivery::spurious) {
        // The timeout is too short for this path, and would stay so if retransmitted packets were never sampled. The
        // echoed timestamp identifies the transmission that arrived (RFC 7323 §4.1).
        if (!echo.has_value()) {
            return;
        }
        sent_at = now - elapsed_since(*echo, now);
    }
    if (sent_at < opened_at_) {
        return;  // the sample would include connection set-up
    }
    if (!rtt_sample_.has_value() || sent_at > rtt_sample_sent_at_) {
        rtt_sample_ = now - sent_at;
        rtt_sample_sent_at_ = sent_at;
    }
}

inline void SendStream::after_ack(Time now, const AckInfo& ack, std::uint32_t newly) {
    if (newly > 0) {
        const std::optional<Duration> sample = std::exchange(rtt_sample_, std::nullopt);
        if (sample.has_value()) {
            rtt_.sample(*sample, ack.delay);
            measured_rtt_ = *sample;
        }
        rtt_.end_backoff();
        if (!congestion_word_.ignores_acks) [[unlikely]] {
            tell_congestion(now, newly, sample, ack.delay);
        }
        if (tail_probe_end_.has_value()) [[unlikely]] {
            follow_tail_probe(now, ack);
        }
        if (timeout_end_.has_value()) [[unlikely]] {
            follow_timeout(now, ack);
        }
    }
    if (ack.sack.count() != 0 || sacked_pkts_ > 0 || loss_.resent_delivered() || !loss_.reorder_deadline().is_never())
        [[unlikely]] {
        detect_losses(now);
    }
    counters_.spurious = loss_.spurious();
}

inline Time SendStream::tail_probe_deadline() const {
    // Not armed during a probe, after a timeout, or when a retransmission is already pending (RFC 8985 §7.2). An early
    // probe does not count: whatever took the original may well have taken it too.
    const bool is_probing = tail_probe_end_.has_value() && !tail_probe_was_early_;
    if (loss_.in_flight_pkts() == 0 || loss_.lost_pkts() > 0 || is_probing || rtt_.backoff() > 0 ||
        !rtt_.has_sample()) {
        return Time::never();
    }
    return last_sent_ + rtt_.probe_timeout(peer_ack_delay_);
}

inline Time SendStream::next_deadline() {
    if (window_.size() == 0) [[likely]] {
        return Time::never();
    }
    Time deadline = give_up_deadline();
    if (!open_ || is_on_log_ || mutated("r9_no_timeout")) {
        return deadline;
    }
    if (loss_.in_flight_pkts() > 0) {
        deadline = earlier(deadline, loss_.oldest_in_flight(window_) + rtt_.rto(peer_ack_delay_));
        deadline = earlier(deadline, loss_.reorder_deadline());
        deadline = earlier(deadline, tail_probe_deadline());
    } else if (congestion_word_.cwnd_pkts == 0) {
        deadline = earlier(deadline, congestion_.release_at());
    } else if (window_closed()) {
        deadline = earlier(deadline, window_probe_deadline());
    }
    return deadline;
}

}  // namespace bowline::protocol

#include "protocol/send_stream_log.hpp"       // IWYU pragma: export
#include "protocol/send_stream_lossless.hpp"  // IWYU pragma: export
