#pragma once

#include <algorithm>
#include <atomic>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <utility>

#include "dataplane/log/channel.hpp"
#include "dataplane/worker/connections.hpp"
#include "dataplane/worker/core.hpp"
#include "dataplane/worker/transmitter.hpp"
#include "processor/processor.hpp"

namespace bowline::dataplane {

inline constexpr protocol::Duration kBusyLook = protocol::Duration::ms(1);

/// The writing end of the shared-memory links to neighbours (§11 of docs/PROTOCOL.md). It writes messages into a log,
/// publishes the record, and looks at the reader's cursor now and then.
///
/// Only first transmissions go into a log (R14). A reader passes over what it cannot admit, and never answers. A writer
/// that sees this, or loses the link, rotates and sends what is unacknowledged as packets, for which the protocol has
/// all the answers. Once those are acknowledged, it rotates onto the log again.
template <Port P>
class LogSender {
public:
    LogSender(WorkerCore<P>& core, Transmitter<P>& transmitter, Connections<P>& connections)
        : transmitter_(transmitter), connections_(connections), core_(core) {}

    [[nodiscard]] bool has_retired_logs() const { return retired_logs_ != nullptr; }

    void begin_log(Peer& peer, LogChannel& log) {
        log.peer = &peer;
        log.first_slot = peer.ring.published();
        log.is_pinned.store(true, std::memory_order_relaxed);
        peer.log = &log;
        core_.pending.mark_dirty(peer);
    }

    /// The neighbour's log has been read to its end.
    [[gnu::noinline]] void end_log(protocol::Time now, Peer& peer) {
        LogChannel& log = *peer.log;
        take_cursor(now, peer);
        const bool is_dead = log.reader_is_dead.load() || protocol::mutated("log_any_end_is_death");
        if (is_dead && log.reader_incarnation == peer.association.peer_incarnation && has_exact_cursor(peer)) {
            peer.never_saw_unacked = true;
        }
        log.out.leave(log_budget_);
        log.end_slot = peer.ring.published();
        log.end_seqno = peer.send.window().nxt();
        log.next_retired = std::exchange(retired_logs_, &log);
        peer.log = nullptr;
        if (peer.send.is_on_log()) {
            peer.send.suspend();  // whatever is left opens the next connection
        }
        core_.pending.mark_dirty(peer);
        unpin_logs();
    }

    /// Lets go of the logs of ended links, once nothing points into them.
    [[gnu::noinline]] void unpin_logs() {
        for (LogChannel** at = &retired_logs_; *at != nullptr;) {
            LogChannel& log = **at;
            const bool is_needed =
                log.peer->ring.reclaimed() < log.end_slot || log.peer->send.window().una().before(log.end_seqno);
            if (is_needed && !protocol::mutated("log_unmapped_early")) {
                at = &log.next_retired;
            } else {
                *at = log.next_retired;
                log.is_pinned.store(false, std::memory_order_release);
            }
        }
    }

    /// One of the two logs has rubbish in it. Both ends then make a new link.
    [[gnu::noinline]] void break_log(Peer& peer) {
        if constexpr (P::kTraits.has_logs) {
            peer.log->in.close();
            port_.break_link(peer.index);
        }
    }

    /// The connection sends packets, and is to be replaced by one on the log.
    [[nodiscard]] static bool awaits_log(const Peer& peer) {
        return log_of<P>(peer) != nullptr && peer.headers.stays_on_host() && !peer.send.is_on_log();
    }

    /// The log's part of serving a peer, before anything is sent.
    [[gnu::noinline]] void tend_log(protocol::Time now, Peer& peer) {
        end_record(now, peer);
        const bool is_refused = std::exchange(peer.log->is_look_due, false) && !take_cursor(now, peer);
        if (is_refused && !protocol::mutated("log_refusal_unseen")) {
            ++core_.counters.log_refusals;
            core_.recorder.note(LogKind::rotated, &peer, peer.send.conn_id());
            connections_.open_connection(now, peer);
        } else if (peer.send.is_open() && awaits_log(peer) && peer.send.window().unacked_pkts() == 0) {
            connections_.open_connection(now, peer);
        }
        LogChannel& log = *peer.log;
        if (log.look_pause > kBusyLook && log.is_timed && log.looked_at_message != peer.send.handled_message())
            [[unlikely]] {
            log.is_timed = false;  // a reader that had stalled is moving again
            await_cursor(now, peer);
        }
    }

    /// open_record() for a peer with credit, which has passed all checks at the end of its last turn. `may_be_last`:
    /// there is no sign that more messages follow.
    static bool open_record_at_once(WorkerCore<P>& core, protocol::Time now, Peer& peer, std::size_t size,
                                    bool may_be_last) {
        if (peer.log_credit == 0 || size >= peer.log_below || !peer.log->out.fits(kClaimOverhead + size)) {
            return false;
        }
        begin_record(now, peer, may_be_last && fits_draft(kClaimOverhead + size));
        core.pending.enlist(peer);
        return peer.takes_unchecked(size);
    }

    /// Gives the open record its whole room, if it is a draft. Returns whether it was. This ends a claim.
    static bool move_draft_to_log(Peer& peer) {
        OpenPacket& open = peer.open;
        if (!P::kTraits.has_logs || !is_record(open.packet) || !is_draft(peer)) {
            return false;
        }
        const OpenPacket draft = open;
        begin_record(open.begun_at, peer, false);
        open.boundary = draft.boundary;
        open.at = std::copy(draft.begin, draft.at, open.begin);
        if (draft.unchecked_end != 0) {
            open.allow_unchecked(std::min<std::size_t>(open.room(), peer.whole_frame_max()));
        }
        return true;
    }

    /// Opens a record with room for `bytes` of frames. False if they have to wait in the queue.
    [[gnu::noinline]] bool open_record(protocol::Time now, Peer& peer, std::size_t bytes) {
        if (peer.withdrawing || peer.send.window().queued_pkts() != 0 || !make_record_room(now, peer, bytes)) {
            return false;
        }
        begin_record(now, peer, false);
        return true;
    }

    /// Sees to it that the next record is within the reader's window and has room for `bytes`.
    bool make_log_room(protocol::Time now, Peer& peer, std::size_t bytes) {
        LogChannel& log = *peer.log;
        if (log.out_conn_id != peer.send.conn_id() && !write_opening(now, peer)) [[unlikely]] {
            return false;
        }
        const auto is_granted = [&] { return peer.send.window().nxt().before(peer.send.limit()); };
        if (is_granted() && log.out.fits(bytes)) [[likely]] {
            return true;
        }
        // A segment that has been read is better than one more.
        take_cursor(now, peer);
        return is_granted() && (log.out.fits(bytes) || log.out.next_segment(log_budget_));
    }

    /// How many records the peer may get in its next turns without further questions.
    [[nodiscard]] std::uint16_t log_credit_of(const Peer& peer) const {
        if constexpr (P::kTraits.has_logs) {
            const bool is_plain = core_.short_cuts && !core_.stopping && peer.send.is_on_log() && !port_.has_tap() &&
                                  peer.log->out_conn_id == peer.send.conn_id() &&
                                  peer.send.window().queued_pkts() == 0 && !peer.withdrawing && !peer.large.active() &&
                                  !core_.has_application_thread &&
                                  (peer.open.packet == nullptr || is_record(peer.open.packet));
            return is_plain ? static_cast<std::uint16_t>(std::min<std::uint64_t>(peer.send.log_credit(), UINT16_MAX))
                            : 0;
        } else {
            return 0;
        }
    }

    /// Publishes the open record of a peer with credit. False, with nothing changed, if there is no such record.
    bool publish_at_once(Peer& peer) {
        if (peer.log_credit == 0 || !is_record(peer.open.packet) || !peer.open.has_frames()) {
            return false;
        }
        --peer.log_credit;
        publish_record(peer);
        return true;
    }

    /// Publishes the open record of a peer with credit, and then prepares all that the next one of that size needs. Its
    /// only call is the last thing that it does, so it saves no registers.
    [[gnu::flatten, gnu::noinline, gnu::hot, gnu::aligned(64)]] void publish_and_reopen(Peer& peer) {
        LogChannel& log = *peer.log;
        OpenPacket& open = peer.open;
        const bool was_draft = is_draft(peer);
        store_record(peer, log);
        if (--peer.log_credit == 0 || !was_draft || !log.out.fits(LogWriter::kDraftBytes) || needs_announcing(log))
            [[unlikely]] {
            return announce_and_reopen(peer);
        }
        // A draft keeps its place and its room.
        open.packet = record_handle(std::bit_cast<std::uintptr_t>(log.out.content()));
        open.at = open.begin;
        open.unchecked_end = 0;
    }

    /// publish_and_reopen() for all peers that have been sent to. False if one of them needs a turn.
    [[nodiscard, gnu::always_inline]] bool publish_records(WorkerCore<P>& core) {
        for (Peer* const peer : core.pending.dirty) {
            if (peer->log_credit == 0) [[unlikely]] {
                return false;
            }
            if (peer->open.has_frames()) {
                publish_and_reopen(*peer);
            }
        }
        return true;
    }
    /// The same for a caller that rarely needs it, and should save no registers for it.
    [[nodiscard, gnu::noinline]] bool publish_all_records() { return publish_records(core_); }

    /// Ends the open record, if there is one. The peer is then left without an open packet, or with an ordinary one.
    [[gnu::noinline]] void end_record(protocol::Time now, Peer& peer) {
        if (!is_record(peer.open.packet)) {
            return;
        }
        peer.log_credit = 0;
        if (peer.log->refuge != nullptr) [[unlikely]] {
            return move_to_refuge(peer);
        }
        if (!peer.open.has_frames()) {
            peer.open = {};  // an abandoned claim
            return;
        }
        const protocol::Time begun_at = peer.open.begun_at;
        publish_record(peer);
        record_logged(now, peer, begun_at);
    }

    [[gnu::noinline]] void end_records(protocol::Time now) {
        for (Peer* const peer : core_.pending.dirty) {
            end_record(now, *peer);
        }
    }

    /// Makes a record of the first queued packet, which had to wait.
    [[gnu::noinline]] void copy_queued(protocol::Time now, Peer& peer) {
        LogChannel& log = *peer.log;
        const protocol::SentPacket& queued = peer.send.first_queued();
        const std::uint32_t bytes = queued.payload_bytes;
        const std::byte* const frames = port_.payload(queued.packet);
        std::byte* const content = log.out.content();
        std::memcpy(content, frames, bytes);
        log.out.publish(RecordKind::data, bytes);
        count_written();
        core_.buffers.release_data(peer.send.on_queued_logged(record_handle(std::bit_cast<std::uintptr_t>(content))));
        record_logged(now, peer, queued.sent_at);
    }

    void announce(protocol::Time now, Peer& peer) {
        const LogChannel& log = *peer.log;
        if (processor::load_request(*log.their_requests) != 0) [[unlikely]] {
            notify_reader(peer);
        }
        if (!log.is_timed) [[unlikely]] {
            await_cursor(now, peer);
        }
    }

    /// A message in the open record is being withdrawn, so the record must not be published. It cannot be moved yet
    /// either, since the application may hold a claim in it. False if there is no packet to move it to.
    [[gnu::noinline]] bool find_refuge(Peer& peer) {
        if (!is_record(peer.open.packet) || peer.log->refuge != nullptr || protocol::mutated("log_withdrawn_leaves")) {
            return true;
        }
        peer.log->refuge = core_.buffers.alloc();
        if (peer.log->refuge == nullptr) {
            return false;
        }
        core_.buffers.send_budget.take();
        core_.pending.leave_fast_path(peer);
        return true;
    }

    /// The log or the window is full. The reader sends an ack when it is halfway through, which also wakes a sleeper.
    void wish_for_room(protocol::Time now, Peer& peer) {
        LogChannel& log = *peer.log;
        log.is_full = true;
        await_cursor(now, peer);
        const std::uint32_t standing = log.our_wish->load(std::memory_order_relaxed);
        if (!log.out.holds(standing + 1) || standing + 1 == log.out.tail()) {
            const std::uint32_t half = (log.out.backlog_bytes() / 2 + kRecordAlignment - 1) & ~(kRecordAlignment - 1);
            if (const std::uint32_t wish = log.out.tail() + half - 1; wish != standing) {
                publish_wish(now, peer, wish);
            }
        }
        notify_reader(peer);  // of a jump or an opening
    }

    /// Nobody signals that a cursor has moved, so the writer looks: soon at first, and then less and less often.
    [[gnu::noinline, gnu::hot, gnu::aligned(64)]] void await_cursor(protocol::Time now, Peer& peer) {
        LogChannel& log = *peer.log;
        if (std::exchange(log.is_timed, true)) {
            return;
        }
        log.look_pause = kFirstLook;
        log.look_at = now + kFirstLook;
        peer.send.on_progress(now);
        core_.timers.bring_forward(peer.index, log.look_at);
    }

    [[gnu::noinline]] void look_at_cursor(protocol::Time now, Peer& peer) {
        LogChannel& log = *peer.log;
        log.is_look_due = !take_cursor(now, peer);
        if (peer.send.is_on_log()) {
            // A reader that is heard will get to its log when its application lets it, so only silence counts (R9).
            peer.send.on_progress(protocol::Time::at_ns(peer.activity->last_heard_ns.load(std::memory_order_relaxed)));
        }
        const bool has_start =
            log.out_conn_id == 0 || log.our_start->load(std::memory_order_relaxed) == kLogStart.value;
        if (!(has_start && log.out.is_sound()) && !protocol::mutated("log_rubbish_stays")) {
            break_log(peer);
        }
        if (log.trim_at <= now) {
            log.trim_at = now + kTrimEvery;
            log.out.trim(log_budget_);
        }
        const bool has_moved =
            std::exchange(log.looked_at_message, peer.send.handled_message()) != peer.send.handled_message();
        log.look_pause = std::min(log.look_pause * 2, has_moved ? kBusyLook : kLongestLook);
        log.is_timed = log.out.backlog_bytes() != 0 || !peer.send.drained() || peer.send.has_unhandled();
        log.look_at = log.is_timed                  ? now + log.look_pause
                      : log.out.kept_segments() > 1 ? log.trim_at
                                                    : protocol::Time::never();
    }

    /// Acknowledges and reclaims what the cursor has passed. False if the reader has passed over a record that it did
    /// not admit. Leaves the open record alone, so the application may hold a claim.
    [[gnu::noinline]] bool take_cursor(protocol::Time now, Peer& peer) {
        LogChannel& log = *peer.log;
        protocol::SendStream& send = peer.send;
        const LogCursor::View cursor = log.their_cursor->load();
        const bool is_present = cursor.conn_id == send.conn_id() || protocol::mutated("log_any_conn_cursor");
        if (const protocol::Seqno una = send.window().una(); is_present && log.out_conn_id == send.conn_id()) {
            if (!send.is_on_log()) {
                connections_.acknowledge_up_to(now, peer, protocol::Seqno::expand(cursor.rcv_nxt, una));
            } else if (send.on_cursor(cursor.rcv_nxt, cursor.limit)) {
                log.reader_incarnation = peer.association.peer_incarnation;
            }
            if (send.window().una() != una) {
                send.on_progress(now);
            }
        }
        if (cursor.conn_id - 1 < log.out_conn_id && cursor.handled <= send.acknowledged_message()) {
            send.on_handled(cursor.handled);
        }
        if (!log.out.holds(cursor.consumed) || may_be_unwritten(log, cursor)) {
            return true;
        }
        if (send.window().unacked_pkts() == 0 || protocol::mutated("log_reclaims_refused")) {
            log.out.reclaim(cursor.consumed);
        } else if (send.is_on_log()) {
            const LogPosition oldest = log.out.position_of(frames_of(send.packet(send.window().una())));
            if (cursor.consumed - log.out.tail() > oldest - log.out.tail()) {
                return false;
            }
            log.out.reclaim(cursor.consumed);
        }
        return true;
    }

private:
    /// The reader tests the wish when it moves its cursor, and may have done that for the last time since our look. So
    /// the cursor is read again. The reader uses no fence, so the two can still miss each other: a look follows soon.
    [[gnu::noinline]] void publish_wish(protocol::Time now, Peer& peer, std::uint32_t wish) {
        LogChannel& log = *peer.log;
        log.our_wish->store(wish);
        const LogCursor::View cursor = log.their_cursor->load();
        const bool is_passed = cursor.conn_id != 0 && static_cast<std::int32_t>(cursor.consumed - wish) > 0;
        if (!protocol::mutated("log_late_wish_waits")) {
            log.look_at = is_passed ? protocol::Time() : earlier(log.look_at, now + kBusyLook);
            core_.timers.bring_forward(peer.index, std::max(log.look_at, now));
        }
    }

    /// A cursor is all zero until the reader first moves it. Later it can have that value because both numbers wrap.
    [[nodiscard]] static bool may_be_unwritten(const LogChannel& log, const LogCursor::View& cursor) {
        return cursor.consumed == 0 && cursor.limit == 0 &&
               (log.out.tail() == kFirstLogPosition || protocol::mutated("log_zero_cursor_ignored"));
    }

    /// Whether the reader has admitted none of the unacknowledged packets, going by its cursor.
    [[nodiscard]] bool has_exact_cursor(const Peer& peer) const {
        const LogChannel& log = *peer.log;
        const protocol::SendWindow& window = peer.send.window();
        const LogCursor::View cursor = log.their_cursor->load();
        if (window.unacked_pkts() == 0) {
            return true;
        }
        if (log.out_conn_id != peer.send.conn_id()) {
            return false;  // they have left as packets
        }
        return cursor.conn_id == log.out_conn_id
                   ? cursor.rcv_nxt == window.una().wire()
                   : cursor.conn_id < log.out_conn_id && window.una() == peer.send.first_seqno();
    }

    [[gnu::noinline]] void notify_reader(const Peer& peer) {
        if constexpr (P::kTraits.has_logs) {
            port_.notify(peer.index);
        }
    }

    [[gnu::noinline]] bool write_opening(protocol::Time now, Peer& peer) {
        LogChannel& log = *peer.log;
        if (!log.out.fits(sizeof(LogOpening))) {
            take_cursor(now, peer);
            if (!log.out.next_segment(log_budget_)) {
                return false;
            }
        }
        const LogOpening opening{.first_seqno = peer.send.first_seqno().value(),
                                 .first_message = peer.send.first_message(),
                                 .conn_id = peer.send.conn_id(),
                                 .tag = peer.association.remote_tag,
                                 .slot = peer.association.remote_slot};
        std::memcpy(log.out.content(), &opening, sizeof opening);
        log.out.publish(RecordKind::open, sizeof opening);
        log.our_start->store(kLogStart.value, std::memory_order_release);
        log.out_conn_id = opening.conn_id;
        return true;
    }

    [[nodiscard]] static bool fits_draft(std::size_t bytes) { return bytes <= LogWriter::kDraftBytes; }
    /// Of the open record.
    [[nodiscard]] static bool is_draft(const Peer& peer) { return peer.open.begin == peer.log->out.draft(); }

    /// Makes the next record of the log the peer's open packet. Messages and claims go into the draft, or straight into
    /// the log.
    static void begin_record(protocol::Time now, Peer& peer, bool as_draft) {
        LogChannel& log = *peer.log;
        std::byte* const begin = as_draft ? log.out.draft() : log.out.content();
        const std::ptrdiff_t room = std::min<std::ptrdiff_t>(log.out.room(), peer.frames_bytes_max);
        peer.open = {.packet = record_handle(std::bit_cast<std::uintptr_t>(log.out.content())),
                     .begin = begin,
                     .at = begin,
                     .end = begin + (as_draft ? std::min<std::ptrdiff_t>(room, LogWriter::kDraftBytes) : room),
                     .begun_at = now,
                     .boundary = true};
    }

    /// make_log_room() for a record that also needs an entry in our window.
    bool make_record_room(protocol::Time now, Peer& peer, std::size_t bytes) {
        if (peer.send.window().full() && !core_.buffers.windows.lend_sending(peer)) {
            take_cursor(now, peer);
        }
        return !peer.send.window().full() && make_log_room(now, peer, bytes);
    }

    /// Reads the cursor and changes segments now, so that the next message of this size need not wait for that.
    [[gnu::noinline]] bool renew_credit(protocol::Time now, Peer& peer, std::size_t bytes) {
        const bool has_room = make_record_room(now, peer, bytes);
        peer.log_credit = has_room ? log_credit_of(peer) : 0;
        return peer.log_credit != 0;
    }

    [[nodiscard]] static bool needs_announcing(const LogChannel& log) {
        return processor::load_request(*log.their_requests) != 0 || !log.is_timed;
    }

    /// Replaces the record that has just been stored with one for as many bytes, or with none.
    [[gnu::flatten, gnu::noinline]] void announce_and_reopen(Peer& peer) {
        const auto bytes = static_cast<std::size_t>(peer.open.at - peer.open.begin);
        const protocol::Time begun_at = std::exchange(peer.open, {}).begun_at;
        announce(begun_at, peer);
        if ((peer.log_credit != 0 && peer.log->out.fits(bytes)) || renew_credit(begun_at, peer, bytes)) {
            begin_record(begun_at, peer, fits_draft(bytes));
        }
    }

    /// Puts the open record, which has frames, into the peer's `log`. The caller announces and replaces it.
    void store_record(Peer& peer, LogChannel& log) {
        const auto bytes = static_cast<std::uint16_t>(peer.open.at - peer.open.begin);
        if (peer.open.begin == log.out.draft()) {
            log.out.copy_draft(bytes);
        }
        log.out.publish(RecordKind::data, bytes);
        count_written();
        peer.send.on_logged(peer.open.packet, peer.next_message, bytes, peer.open.boundary);
    }

    /// The open record, which has frames. The peer is left without an open packet.
    void publish_record(Peer& peer) {
        store_record(peer, *peer.log);
        announce(std::exchange(peer.open, {}).begun_at, peer);
    }

    void move_to_refuge(Peer& peer) {
        OpenPacket& open = peer.open;
        open.packet = std::exchange(peer.log->refuge, nullptr);
        std::byte* const begin = port_.payload(open.packet);
        open.at = std::copy(open.begin, open.at, begin);
        open.begin = begin;
        open.end = begin + peer.frames_bytes_max;
        open.unchecked_end = 0;
    }

    /// The latest record has been published. A capture shows it as the DATA packet that it stands for.
    [[gnu::noinline]] void record_logged(protocol::Time now, Peer& peer, protocol::Time begun_at) {
        core_.recorder.on_sent(now, std::min(begun_at, now));
        if constexpr (P::kTraits.has_logs) {
            if (Packet* const packet = port_.has_tap() ? port_.alloc() : nullptr) [[unlikely]] {
                const protocol::Seqno seqno = peer.send.window().nxt() - 1;
                const protocol::SentPacket& sent = peer.send.packet(seqno);
                std::byte* const end = std::copy_n(frames_of(sent), sent.payload_bytes, port_.payload(packet));
                std::byte* bowline = nullptr;
                transmitter_.write_data_header(now, peer, seqno, packet, bowline);
                port_.show_sent(peer.headers, {bowline, end});
                port_.free(packet);
            }
        }
    }

    /// A record counts as a packet, also among those that cross shared memory.
    void count_written() {
        ++core_.counters.tx_packets;
        if constexpr (P::kTraits.has_logs) {
            port_.host_counters().tx_packets.add();
        }
    }

    static constexpr protocol::Duration kFirstLook = protocol::Duration::us(100);  ///< at a cursor, after writing
    static constexpr protocol::Duration kLongestLook = protocol::Duration::ms(64);
    static constexpr protocol::Duration kTrimEvery = protocol::Duration::ms(500);

    Transmitter<P>& transmitter_;
    Connections<P>& connections_;
    WorkerCore<P>& core_;
    P& port_ = core_.port;
    LogChannel* retired_logs_ = nullptr;  ///< of ended links, a list
    std::uint32_t log_budget_ = core_.config.log_segments;
};

}  // namespace bowline::dataplane
