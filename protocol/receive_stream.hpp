#pragma once

#include <cstdint>
#include <span>

#include "protocol/inspector.hpp"
#include "protocol/mutant.hpp"
#include "protocol/receive_window.hpp"
#include "protocol/settings.hpp"
#include "protocol/time.hpp"
#include "protocol/wire/header.hpp"
#include "protocol/wire_clock.hpp"

namespace bowline::protocol {

/// A receiver's memory of a stream, as carried in the handshake (§4 of docs/PROTOCOL.md). It belongs to the pair
/// (sender's incarnation, stream), not to the association.
struct StreamMemory {
    bool known = false;
    std::uint64_t incarnation = 0;
    std::uint64_t stream_id = 0;
    std::uint64_t rcv_nxt = 0;
};

/// Receive counters for one peer. The per-packet counters come first, next to the other hot fields.
struct ReceiveCounters {
    std::uint64_t packets = 0;    ///< admitted
    std::uint64_t acks_sent = 0;  ///< packets of type ACK
    std::uint64_t duplicates = 0;
    std::uint64_t out_of_order = 0;
    std::uint64_t beyond_window = 0;
    std::uint64_t stale = 0;      ///< from an earlier connection
    std::uint64_t no_window = 0;  ///< for a connection not yet opened
    std::uint64_t too_old = 0;    ///< rejected by timestamp (PAWS)
};

/// The receive side of a peer: decides which packets are admitted, where they go, and when to acknowledge. Implements
/// R1-R3 and R5.
///
/// Owner: the worker. Sans-IO: returns the ring position of an admitted packet, and the caller stores the packet there
/// before anything is acknowledged.
class ReceiveStream {
public:
    ReceiveStream(const Settings& settings, std::span<std::uint64_t> window_bits)
        : ReceiveStream(settings, window_bits, settings.window_pkts) {}
    /// Starts with a smaller window. See ReceiveWindow for `window_bits` and `capacity`.
    ReceiveStream(const Settings& settings, std::span<std::uint64_t> window_bits, std::uint32_t capacity);
    void move_to(std::span<std::uint64_t> window_bits, std::uint32_t capacity) {
        window_.move_to(window_bits, capacity);
    }

    /// Binds to the peer's stream under a new association. Keeps the memory if the stream is the same. Otherwise
    /// forgets the old stream: `drop` receives the positions of out-of-order packets, and acknowledged packets stay in
    /// the ring.
    template <typename Drop>
    void bind(std::uint64_t incarnation, std::uint64_t stream_id, Drop&& drop);
    /// Closes the connection: drops out-of-order packets and stops acknowledging. Keeps the stream's memory (the
    /// tombstone), so that the next connection resumes where this one ended (R5).
    template <typename Drop>
    void close(Drop&& drop) {
        window_.drop_out_of_order(drop);
        open_ = false;
        ack_now_ = false;
        sack_due_ = false;
        unacked_pkts_ = 0;
        ack_deadline_ = Time::never();
        if (mutated("r5_no_tombstone")) {
            known_ = false;
            conn_id_ = 0;
        }
    }
    /// Like close(), but also drops the memory. Acknowledged packets stay in the ring.
    template <typename Drop>
    void forget(Drop&& drop) {
        close(drop);
        known_ = false;
        conn_id_ = 0;
        incarnation_ = 0;
        stream_id_ = 0;
        drained_ = false;
        newest_at_ = Time::at_ns(INT64_MIN / 2);
    }
    /// After forget(): takes up the memory() and conn_id() of a stream that was closed in another slot (R47).
    void restore(const StreamMemory& memory, std::uint32_t conn_id, bool is_clean) {
        window_.jump(Seqno(memory.rcv_nxt));
        known_ = memory.known;
        incarnation_ = memory.incarnation;
        stream_id_ = memory.stream_id;
        conn_id_ = conn_id;
        drained_ = is_clean && known_;
        drained_at_ = granted_ = window_.rcv_nxt();
    }
    /// Opens a new or forgotten stream that has no connections. Its conn-id is 0.
    void open_unnumbered(Seqno first) {
        window_.jump(first);
        known_ = open_ = true;
        granted_ = first + 1;
    }
    /// The sender reports that it has nothing unacknowledged before `snd_una`.
    void on_drained(std::uint32_t snd_una) {
        drained_at_ = Seqno::expand(snd_una, window_.rcv_nxt());
        drained_ = true;
    }
    /// True if the memory can be dropped safely: there is none, or the sender has seen acks for everything admitted, so
    /// nothing it sends from now on can already have been delivered (R5).
    [[nodiscard]] bool is_clean() const {
        return !known_ || (drained_ && drained_at_ == window_.rcv_nxt() && window_.out_of_order_pkts() == 0);
    }
    [[nodiscard]] bool is_known() const { return known_; }
    [[nodiscard]] StreamMemory memory() const {
        return {.known = known_,
                .incarnation = incarnation_,
                .stream_id = stream_id_,
                .rcv_nxt = window_.rcv_nxt().value()};
    }

    enum class Verdict : std::uint8_t {
        in_order,      ///< store at `position`, then call advance()
        out_of_order,  ///< store at `position`, then call hold()
        duplicate,
        beyond,     ///< no room: the sender overran the window
        stale,      ///< from a connection that has ended
        no_window,  ///< connection not open: ask for its first seqno (R6)
        too_old,    ///< from before the wire seqno wrapped
    };
    struct Admission {
        Verdict verdict;
        std::uint64_t position;
        Seqno seqno;
        /// This packet opened the connection at a point the consumer does not expect: tell it that message numbers
        /// restart from first_message at next_position().
        bool opened;
    };
    /// The window size, in packets from the next expected one, that admit() needs to accept this packet. Less than 1
    /// means a duplicate. No side effects.
    [[nodiscard]] std::int64_t reach_of(const wire::Segment& segment) const {
        const bool opens = (!open_ || segment.header.conn_id != conn_id_) && segment.header.has(wire::kFlagFirst);
        const Seqno first(segment.first.first_seqno);
        const Seqno next = opens && (!known_ || first.after(window_.rcv_nxt())) ? first : window_.rcv_nxt();
        return Seqno::expand(segment.header.seqno, next).distance_from(next) + 1;
    }
    /// Decides where a data packet goes. The application has consumed everything before ring position `consumed`.
    /// `drop` receives the positions of out-of-order packets discarded because a connection opens past them.
    template <typename Drop>
    Admission admit(Time now, const wire::Segment& segment, std::uint64_t consumed, Drop&& drop) {
        if (segment.header.conn_id == conn_id_ && open_) [[likely]] {
            return place(now, segment.header, consumed);
        }
        bool opened = false;
        if (const Verdict verdict = open_for(segment, opened, drop); verdict != Verdict::in_order) {
            return {.verdict = verdict, .position = 0, .seqno = {}, .opened = false};
        }
        Admission admission = place(now, segment.header, consumed);
        admission.opened = opened;
        return admission;
    }
    /// Call once the admitted packet is in the ring; only then may it be acknowledged (R1).
    void advance(Time now, std::uint64_t consumed);
    void hold(Time now, Seqno seqno);
    /// Like advance(), for a packet the node sends to itself, which needs no ack.
    void advance_own() {
        ++counters_.packets;
        window_.advance();
    }

    /// A connection is open and has no gap. Packets that are taken with take_next() keep it so.
    [[nodiscard]] bool is_in_order() const { return open_ && window_.out_of_order_pkts() == 0; }
    /// For a stream that is_in_order(): true if the packet is its next, has room, and is not older than the newest.
    [[nodiscard]] bool is_next(std::uint32_t conn_id, std::uint32_t seqno, std::uint32_t timestamp,
                               std::uint64_t consumed) const {
        // Up to a quarter of the timestamps' range ahead, it does not matter to place() whether they are comparable.
        constexpr std::uint32_t kQuarter = 1U << 30U;
        BOWLINE_DCHECK(is_in_order());
        return conn_id == conn_id_ && seqno == window_.rcv_nxt().wire() && window_.free_pkts(consumed) != 0 &&
               timestamp - newest_timestamp_ < kQuarter;
    }
    /// admit() plus advance() for a packet that is_next(). Its position is window().next_position() before the call.
    void take_next(Time now, std::uint32_t timestamp, std::uint64_t consumed) {
        newest_timestamp_ = timestamp;
        newest_at_ = now;
        ++counters_.packets;
        window_.step();
        count_towards_ack(now, consumed);
    }

    // — a connection on a log, whose records arrive in order and are acknowledged by a cursor —

    /// What admit() does for a packet with FIRST. False if the connection does not open (R2).
    template <typename Drop>
    bool open_on_log(std::uint32_t conn_id, const wire::First& first, bool& opened, Drop&& drop) {
        wire::Segment segment;
        segment.header.conn_id = conn_id;
        segment.header.seqno = Seqno(first.first_seqno).wire();
        segment.header.flags = wire::kFlagFirst;
        segment.first = first;
        return open_for(segment, opened, drop) == Verdict::in_order;
    }
    /// The next record is in the ring, at window().next_position() before the call.
    void take_record() {
        ++counters_.packets;
        window_.step();
        granted_ = window_.rcv_nxt() + window_.capacity();  // the cursor grants, so no window update is due
    }
    /// The application gets the next record without the ring, which is empty.
    void pass_record() {
        ++counters_.packets;
        window_.step_beside_ring();
    }

    // — acknowledging —

    /// True if an ack should be sent this turn.
    [[nodiscard]] bool ack_due(Time now) const { return ack_now_ || ack_deadline_ <= now; }
    /// True if an ack, even one not yet due, can be piggybacked on outgoing data.
    [[nodiscard]] bool can_acknowledge() const { return open_; }
    /// True if gaps must be reported, which takes a standalone ACK packet.
    [[nodiscard]] bool needs_sack() const { return sack_due_; }
    [[nodiscard]] Time ack_deadline() const { return ack_now_ ? Time() : ack_deadline_; }
    /// How long the newest packet has waited for an ack sent now. Returns 0 for an immediate ack: any wait then means
    /// this end was busy, which the sender may count as path delay.
    [[nodiscard]] Duration ack_delay(Time now) const {
        return ack_now_ || ack_deadline_.is_never() ? Duration() : now - (sack_due_ ? held_at_ : newest_at_);
    }
    void ask_for_ack() {
        ack_now_ = open_;
        sack_due_ = window_.out_of_order_pkts() > 0;
    }
    /// The application has consumed packets up to `consumed`. Schedules a window update if the sender may be blocked,
    /// and returns whether it has.
    bool on_consumed(std::uint64_t consumed);

    [[nodiscard]] std::uint32_t ack_conn_id() const { return conn_id_; }
    [[nodiscard]] std::uint32_t cum_ack() const {
        if (mutated("r1_ack_over_gap") && window_.out_of_order_pkts() > 0) {
            return (window_.last_held() + 1).wire();
        }
        return window_.rcv_nxt().wire();
    }
    [[nodiscard]] std::uint16_t window_pkts(std::uint64_t consumed) const {
        const std::uint32_t free = window_.free_pkts(consumed);
        return static_cast<std::uint16_t>(free < 0xFFFF ? free : 0xFFFF);
    }
    std::size_t sack_words(std::span<std::uint64_t> out) const { return window_.sack_words(out); }
    /// Records that an ack advertising this window was sent. If a SACK is needed and was not included, the ack stays
    /// due.
    void on_ack_sent(std::uint32_t said_window_pkts, bool with_sack) {
        granted_ = window_.rcv_nxt() + said_window_pkts;
        if (sack_due_ && !with_sack) {
            return;
        }
        ack_now_ = false;
        sack_due_ = false;
        unacked_pkts_ = 0;
        ack_deadline_ = Time::never();
    }

    /// Packets have been admitted since the last ack.
    [[nodiscard]] bool has_unacked() const { return unacked_pkts_ > 0; }
    [[nodiscard]] bool is_open() const { return open_; }
    [[nodiscard]] std::uint32_t conn_id() const { return conn_id_; }
    [[nodiscard]] const ReceiveWindow& window() const { return window_; }
    ReceiveCounters& counters() { return counters_; }
    [[nodiscard]] const ReceiveCounters& counters() const { return counters_; }
    /// End of the fields that a stream without gaps touches; they begin with the object.
    [[nodiscard]] const void* busy_end() const { return &counters_.duplicates; }

    void check_invariants() const;

private:
    friend struct bowline::Inspector;
    template <typename Drop>
    Verdict open_for(const wire::Segment& segment, bool& opened, Drop&& drop);
    Admission place(Time now, const wire::Header& header, std::uint64_t consumed);
    void count_towards_ack(Time now, std::uint64_t consumed) {
        ++unacked_pkts_;
        // The sender stalls at the edge of the advertised window, even if the ring has room.
        if (unacked_pkts_ >= ack_every_pkts_ || window_.free_pkts(consumed) == 0 || !window_.rcv_nxt().before(granted_))
            [[unlikely]] {
            ack_now_ = true;
        } else if (unacked_pkts_ == 1) [[likely]] {
            ack_deadline_ = Time::at_ns(now.ns() + ack_delay_.ns());  // too short to overflow
        }
    }

    /// So many packets behind a gap make the sender repair it without waiting (RFC 8985 §6.2 step 4).
    static constexpr std::uint32_t kPromptSacks = 3;

    // Hot fields, used for every packet: contiguous from the start of the object (see dataplane/peer.hpp).
    ReceiveWindow window_;
    std::uint32_t conn_id_ = 0;  ///< the highest seen (R2)
    bool open_ = false;
    bool known_ = false;    ///< rcv_nxt is valid
    bool drained_ = false;  ///< drained_at_ is valid
    bool ack_now_ = false;
    bool sack_due_ = false;
    std::uint32_t newest_timestamp_ = 0;  ///< among packets that advanced rcv_nxt
    std::uint32_t unacked_pkts_ = 0;
    std::uint32_t ack_every_pkts_;
    Time newest_at_ = Time::at_ns(INT64_MIN / 2);
    Time ack_deadline_ = Time::never();
    Duration ack_delay_;
    Seqno granted_;  ///< right edge of the advertised window
    ReceiveCounters counters_;

    // Cold fields.
    Time held_at_;      ///< when the latest packet came out of order
    Seqno drained_at_;  ///< the sender's snd_una when it last had nothing unacknowledged
    std::uint64_t incarnation_ = 0;
    std::uint64_t stream_id_ = 0;
};

template <typename Drop>
void ReceiveStream::bind(std::uint64_t incarnation, std::uint64_t stream_id, Drop&& drop) {
    if (known_ && incarnation == incarnation_ && stream_id == stream_id_ && !mutated("r5_memory_by_tag")) {
        return;
    }
    close(drop);
    incarnation_ = incarnation;
    stream_id_ = stream_id;
    known_ = false;
    drained_ = false;
    conn_id_ = 0;
    newest_at_ = Time::at_ns(INT64_MIN / 2);
}

template <typename Drop>
ReceiveStream::Verdict ReceiveStream::open_for(const wire::Segment& segment, bool& opened, Drop&& drop) {
    if (segment.header.conn_id < conn_id_ && !mutated("r2_take_lower_conn")) {
        ++counters_.stale;
        return Verdict::stale;
    }
    // R2: a conn-id opens a window only once. R3: the window opens at the sender's first seqno, not at whichever packet
    // arrives.
    const bool is_over = segment.header.conn_id == conn_id_ && !mutated("r2_reopen_same_conn");
    if ((is_over || !segment.header.has(wire::kFlagFirst)) && !mutated("r3_guess_first")) {
        ++counters_.no_window;
        return Verdict::no_window;
    }
    Seqno first(segment.first.first_seqno);
    if (mutated("r3_guess_first")) {
        first = Seqno::expand(segment.header.seqno, known_ ? window_.rcv_nxt() : Seqno(1));
    } else if (mutated("r1_ack_discarded") && segment.header.seqno != first.wire()) {
        return Verdict::no_window;  // only the first packet opens the window; the caller still acks this one
    } else if ((mutated("r2_reopen_same_conn") && segment.header.conn_id == conn_id_) ||
               (mutated("r2_take_lower_conn") && segment.header.conn_id < conn_id_)) {
        known_ = false;  // as if never opened
    }
    if (!known_ || first.after(window_.rcv_nxt())) {
        // Out-of-order packets are obsolete: the sender resumes past them, or they belong to no known stream.
        window_.drop_out_of_order(drop);
        window_.jump(first);
        opened = true;
    }
    known_ = true;
    open_ = true;
    conn_id_ = segment.header.conn_id;
    granted_ = window_.rcv_nxt();
    // The sender retransmits everything on a new connection; a SACK lets it skip the packets we hold.
    sack_due_ = window_.out_of_order_pkts() > 0;
    ack_now_ = ack_now_ || sack_due_;
    newest_at_ = Time::at_ns(INT64_MIN / 2);
    return Verdict::in_order;
}

// Inline, because they run for every packet or ack.

inline bool ReceiveStream::on_consumed(std::uint64_t consumed) {
    // Send a window update only if the sender may be blocked: less than a quarter of the ring remains advertised, and
    // another quarter has become free. Do not wait for more; the application may be holding the rest.
    const std::int64_t left = granted_.distance_from(window_.rcv_nxt());
    if (4 * left >= window_.capacity() || !open_) [[likely]] {
        return false;
    }
    const std::int64_t quarter = std::max(window_.capacity() / 4, 1U);
    const bool is_worth_telling = window_.free_pkts(consumed) - std::max<std::int64_t>(left, 0) >= quarter;
    ack_now_ = ack_now_ || is_worth_telling;
    return is_worth_telling;
}

}  // namespace bowline::protocol
