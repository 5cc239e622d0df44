#pragma once

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <utility>

#include "dataplane/log/channel.hpp"
#include "dataplane/worker/associations.hpp"
#include "dataplane/worker/core.hpp"
#include "dataplane/worker/log_sender.hpp"
#include "processor/processor.hpp"
#include "protocol/wire/bytes.hpp"
#include "protocol/wire/frame.hpp"
#include "protocol/wire/header.hpp"
#include "protocol/wire_clock.hpp"

namespace bowline::dataplane {

/// The reading end of the shared-memory links to neighbours; see LogSender. It admits records, which the application
/// reads in place, and then moves the cursor past them.
template <Port P>
class LogReceiver {
public:
    LogReceiver(WorkerCore<P>& core, LogSender<P>& log_sender, Associations<P>& associations)
        : log_sender_(log_sender), associations_(associations), core_(core) {}

    [[gnu::noinline]] void read_logs(protocol::Time now) {
        if constexpr (P::kTraits.has_logs) {
            port_.take_log_changes(
                [&](PeerIndex peer, LogChannel& log) { log_sender_.begin_log(core_.peers[peer], log); },
                [&](LogChannel& log) { log_sender_.end_log(now, *log.peer); });
            port_.for_each_log([&](LogChannel& log) {
                if (log.has_input() && log.peer != nullptr && !is_reading_on(*log.peer)) {
                    read_log(now, *log.peer, kBurst, kLogTurnBytes);
                }
            });
        }
    }

    /// Takes records until `records` or `bytes` are reached.
    [[gnu::flatten, gnu::noinline]] void read_log(protocol::Time now, Peer& peer, std::size_t records,
                                                  std::size_t bytes) {
        LogChannel& log = *peer.log;
        const LogPosition from = log.in.position();
        for (; records > 0 && log.in.position() - from < bytes; --records) {
            const RecordWord word = log.in.peek();
            if (!log.in.is_next(word)) {
                break;
            }
            if (word.kind() != RecordKind::data || !log.in.fits(word)) [[unlikely]] {
                take_other_record(peer, word);
            } else if (!is_following(peer) && !open_from_log(now, peer)) [[unlikely]] {
                log.in.pass(word);  // its writer will notice, and ask with a packet
            } else if (!admit_record(peer, word)) {
                break;
            }
        }
        peer.activity->last_heard_ns.store(now.ns(), std::memory_order_relaxed);
        if (core_.has_application_thread) {
            log.is_look_due = true;  // whoever sees an answer expects the question to be acknowledged
            core_.pending.mark_dirty(peer);
        } else if (!peer.ready) {
            tell_consumed(peer);  // no batch will end for what has been passed over
        }
    }

    /// Moves our cursor behind what the application has read.
    [[gnu::noinline]] void tell_consumed(Peer& peer) {
        if (peer.is_unread && !protocol::mutated("log_leftovers_count")) [[unlikely]] {
            return;  // a stop without a handler reads on to find its reports, which must not count as handled
        }
        LogChannel& log = *peer.log;
        const std::uint64_t oldest = peer.ring.reclaimed();
        const auto unread = static_cast<std::uint32_t>(peer.ring.published() - oldest);
        if (unread == 0 || log.copies || protocol::mutated("log_consumed_unread")) {
            log.consumed = log.in.position();
        } else if (const Packet* const handle = peer.ring.slot(oldest).packet;
                   oldest >= log.first_slot && is_record(handle)) {
            log.consumed = static_cast<LogPosition>(behind_handle(handle));
        }
        if (!protocol::mutated("log_admits_unsaid") || unread == 0) {
            log.our_cursor->admit(log.in_conn_id, log.in_rcv_nxt);  // again, which mends a stray write
        }
        log.our_cursor->consume(log.consumed, log.in_rcv_nxt + core_.config.settings.window_pkts - unread);
        log.our_cursor->handle(log.in_conn_id != 0 ? core_.delivery.handled_of(peer) : 0);
        if (log.their_wish->load(std::memory_order_relaxed) != log.wish_granted) [[unlikely]] {
            grant_wish(peer);
        }
        if (log.waits_for_application && peer.receive.window().free_pkts(oldest) != 0) [[unlikely]] {
            resume_log(peer);
        }
    }

    /// Whether the log's next data record is what the receiving direction expects.
    [[nodiscard]] bool is_following(const Peer& peer) const {
        const LogChannel& log = *peer.log;
        return log.reading == LogChannel::Reading::following && peer.receive.is_in_order() && !peer.stopping &&
               peer.receive.conn_id() == log.in_conn_id && peer.receive.window().rcv_nxt().wire() == log.in_rcv_nxt &&
               (core_.peers.tags.is_in_use(log.opening.slot, log.opening.tag) || protocol::mutated("log_any_tag"));
    }

    /// Decides which logs a glance may read. Call after a turn.
    void prepare_glances() {
        awaited_ = this;
        port_.for_each_log([&](LogChannel& log) {
            log.may_glance = log.peer != nullptr && !log.copies && is_following(*log.peer);
            awaited_ = log.may_glance ? log.in.content() : awaited_;
        });
    }
    /// Starts to fetch the likeliest next record, so that it does not wait for the poll to get to glance().
    void prefetch_awaited() const { processor::prefetch_record(awaited_); }
    [[nodiscard]] bool has_glanced_at_message() const { return glanced_ != nullptr; }

    /// Delivers a lone message without the receive ring. False if a turn has to read the logs.
    template <typename OnMessage>
    [[nodiscard, gnu::always_inline]] bool glance(OnMessage&& on_message) {
        LogChannel* log = nullptr;
        RecordWord word{0};
        if (!port_.find_lone_record(log, word)) [[unlikely]] {
            return false;
        }
        if (log != nullptr && word.kind() != RecordKind::data) [[unlikely]] {
            if (word.kind() != RecordKind::jump || !log->may_glance || !pass_jump(*log, word)) {
                return false;
            }
            if (word = log->in.peek(); !log->in.is_next(word)) {
                log = nullptr;
            } else if (word.kind() != RecordKind::data) {
                return false;
            }
        }
        if (log == nullptr) {
            was_idle_ = true;
            return true;
        }
        const std::byte* const frame = log->in.content();
        const std::uint32_t size = word.length() - std::uint32_t{wire::kFrameHeaderBytes};
        if (!log->may_glance || size >= glance_below_ || wire::load_le16(frame) != size || !log->in.fits(word))
            [[unlikely]] {
            return false;
        }
        log->in.prefetch(word);
        // A backlog is read faster in a turn. One that has only just begun is left for the next glance to find.
        if (was_idle_) {
            was_idle_ = false;
        } else if (!log->in.is_last(word)) [[unlikely]] {
            return false;
        }
        log->in.pass(word);
        awaited_ = log->in.content();
        log->our_cursor->admit(log->in_conn_id, ++log->in_rcv_nxt);
        glanced_ = log;
        on_message(log->peer->index, frame + wire::kFrameHeaderBytes, size, log->peer->reader.pass_direct(),
                   record_handle(0));
        return true;
    }

    /// Publishes the answers to the message that glance() has delivered, and then moves the cursor past it. False if
    /// more has to be sent.
    [[nodiscard, gnu::flatten, gnu::noinline, gnu::hot]] bool end_glance(WorkerCore<P>& core) {
        LogChannel* const log = glanced_;
        Peer& peer = *log->peer;
        log->our_cursor->handle(peer.reader.next_message() - 1);  // whoever sees an answer expects this
        const bool is_published = log_sender_.publish_records(core);
        glanced_ = nullptr;
        log->consumed = log->in.position();
        log->our_cursor->consume(log->consumed, log->in_rcv_nxt + core.config.settings.window_pkts);
        peer.receive.pass_record();
        count_admitted(core);
        if (log->their_wish->load(std::memory_order_relaxed) != log->wish_granted) [[unlikely]] {
            grant_wish(peer);
            return false;
        }
        return is_published;
    }

private:
    /// Follows a jump without a turn. False if it leads out of the log.
    [[gnu::noinline]] bool pass_jump(LogChannel& log, RecordWord word) {
        if (!log.in.jump(word)) {
            return false;
        }
        awaited_ = log.in.content();
        tell_consumed(*log.peer);
        return true;
    }

    /// An inline application is still at work on what has been admitted. Leaving the rest in the log keeps the ring in
    /// the cache, and the cursor close to what the application has really seen.
    bool is_reading_on(Peer& peer) {
        if (core_.has_application_thread) {
            return false;  // the reader is that thread's
        }
        const std::uint64_t next = peer.reader.next_message();
        return std::exchange(peer.log->reader_was_at, next) != next && peer.reader.has_packets();
    }

    /// Puts the record into the receive ring. False if it has to wait for room, or the log has broken.
    bool admit_record(Peer& peer, RecordWord word) {
        LogChannel& log = *peer.log;
        if (peer.receive.window().free_pkts(peer.ring.reclaimed()) == 0 && !widen_for_log(peer)) [[unlikely]] {
            return false;
        }
        ReceiveRing::Slot slot{
            .packet = record_handle(log.in.position()), .content = log.in.content(), .bytes = word.length()};
        if (!core_.has_application_thread) {
            log.in.load_lines(word);
        }
        if (log.copies && !copy_record(peer, slot)) [[unlikely]] {
            return false;
        }
        slot.each = wire::equal_message_length({slot.content, slot.bytes});
        const std::uint32_t most = core_.config.settings.message_max;
        if (slot.each - 1 >= most && wire::validate_frames({slot.content, slot.bytes}, most) != wire::DecodeError::none)
            [[unlikely]] {
            core_.buffers.release_received(slot.packet);
            log_sender_.break_log(peer);
            return false;
        }
        if constexpr (P::kTraits.has_logs) {
            if (port_.inspects_received()) [[unlikely]] {
                stamp_copy(slot.packet);  // before the sender can see that the record has arrived
                show_admitted(peer, slot);
            }
        }
        log.in.pass(word);
        ++log.in_rcv_nxt;
        if (!protocol::mutated("log_admits_unsaid")) {
            log.our_cursor->admit(log.in_conn_id, log.in_rcv_nxt);
        }
        count_admitted(core_);
        const std::uint64_t position = peer.receive.window().next_position();
        peer.receive.take_record();
        core_.delivery.mark_ready(peer, &peer.ring.append(position, slot));
        return true;
    }

    /// A record that is not data, or does not fit its segment.
    [[gnu::noinline]] void take_other_record(Peer& peer, RecordWord word) {
        LogChannel& log = *peer.log;
        if (word.kind() == RecordKind::open && word.length() == sizeof(LogOpening) && log.in.fits(word)) {
            std::memcpy(&log.opening, log.in.content(), sizeof(LogOpening));
            log.reading = LogChannel::Reading::opening;
            log.in.pass(word);
        } else if (word.kind() != RecordKind::jump || !log.in.jump(word)) {
            log_sender_.break_log(peer);
        }
    }

    /// For a data record that the receiving direction does not expect: opens the connection if this is its first, as a
    /// packet with FIRST would (§5.1). Otherwise nothing of this connection is admitted any more.
    [[gnu::noinline]] bool open_from_log(protocol::Time now, Peer& peer) {
        LogChannel& log = *peer.log;
        const LogOpening& opening = log.opening;
        if (std::exchange(log.reading, LogChannel::Reading::passing) != LogChannel::Reading::opening ||
            peer_of_slot(opening.slot) != peer.index) {
            return false;
        }
        core_.peers.expected = {};
        core_.pending.mark_dirty(peer);
        const bool is_known = core_.peers.tags.is_known(opening.slot, opening.tag) || protocol::mutated("log_any_tag");
        if (!is_known ||
            (core_.peers.tags.is_expected(opening.slot) && !associations_.confirm(now, peer, opening.tag)) ||
            !peer.associated || peer.stopping || !peer.in_view() || peer.events.free() <= kEventsAtEnd) {
            return false;
        }
        bool opened = false;
        const wire::First first{.first_seqno = opening.first_seqno, .first_message = opening.first_message};
        if (!peer.receive.open_on_log(opening.conn_id, first, opened, core_.buffers.dropper(peer))) {
            return false;
        }
        if (opened) {
            core_.delivery.push_event(peer, {.first = opening.first_message, .kind = PeerEvent::Kind::opened});
        }
        core_.recorder.note(LogKind::peer_opened, &peer, opening.conn_id, opening.first_message);
        log.in_conn_id = opening.conn_id;
        log.in_rcv_nxt = protocol::Seqno(opening.first_seqno).wire();
        log.reading = LogChannel::Reading::following;
        if (has_consumed(log, log.wish_granted) && !protocol::mutated("log_wish_answered_once")) {
            log.wish_granted = 0;  // the answer may have ended with the last connection
        }
        core_.peers.set_latest(&peer);
        return is_following(peer);
    }

    /// The receive ring is full. False if it stays so.
    [[gnu::noinline]] bool widen_for_log(Peer& peer) {
        core_.buffers.windows.lend_receiving(peer);
        core_.pending.mark_dirty(peer);  // for the timer that takes the window back
        peer.log->waits_for_application = peer.receive.window().free_pkts(peer.ring.reclaimed()) == 0;
        return !peer.log->waits_for_application;
    }

    void resume_log(Peer& peer) {
        if constexpr (P::kTraits.has_logs) {
            peer.log->waits_for_application = false;
            port_.watch(peer.index);
        }
    }

    /// Puts a private copy in the place of the record. False if that has to wait, or the log has broken.
    [[gnu::noinline]] bool copy_record(Peer& peer, ReceiveRing::Slot& slot) {
        if (slot.bytes > port_.payload_capacity()) {
            log_sender_.break_log(peer);
            return false;
        }
        const std::uint64_t taken = peer.ring.published() - peer.ring.reclaimed();
        if (core_.buffers.receive_budget.rationed() && !core_.buffers.receive_budget.admits(true, taken)) {
            ++core_.counters.rx_no_room;
            peer.log->waits_for_application = taken != 0;
            return false;
        }
        Packet* const packet = core_.buffers.alloc();
        if (packet == nullptr) {
            return false;
        }
        core_.buffers.receive_budget.take();
        std::memcpy(port_.payload(packet), slot.content, slot.bytes);
        slot.packet = packet;
        slot.content = port_.payload(packet);
        return true;
    }

    [[nodiscard]] static bool has_consumed(const LogChannel& log, std::uint32_t wish) {
        return static_cast<std::int32_t>(log.consumed - wish) > 0;
    }

    /// See wish_for_room().
    [[gnu::noinline]] void grant_wish(Peer& peer) {
        LogChannel& log = *peer.log;
        const std::uint32_t wish = log.their_wish->load(std::memory_order_relaxed);
        if (has_consumed(log, wish) && !protocol::mutated("log_wish_unanswered")) {
            log.wish_granted = wish;
            peer.receive.ask_for_ack();
            core_.pending.mark_dirty(peer);
        }
    }

    /// A record that is read in place has no room for a time of arrival.
    [[gnu::noinline]] void stamp_copy(Packet* handle) {
        if constexpr (P::kTraits.has_logs && P::kTraits.keeps_arrivals) {
            if (!is_record(handle)) {
                port_.stamp_arrivals({&handle, 1});
            }
        }
    }

    /// A capture shows a record as the DATA packet that it stands for.
    void show_admitted(const Peer& peer, const ReceiveRing::Slot& slot) {
        if constexpr (P::kTraits.has_logs) {
            const bool is_shown = port_.has_tap() && slot.bytes <= port_.payload_capacity();
            if (Packet* const packet = is_shown ? port_.alloc() : nullptr) [[unlikely]] {
                const LogOpening& opening = peer.log->opening;
                std::byte* const frames = port_.payload(packet);
                std::byte* const end = std::copy_n(slot.content, slot.bytes, frames);
                wire::Header header;
                header.type = wire::Type::data;
                header.slot = opening.slot;
                header.tag = opening.tag;
                header.conn_id = opening.conn_id;
                header.seqno = peer.receive.window().rcv_nxt().wire();
                header.timestamp = protocol::wire_timestamp(core_.turn_at);
                header.flags = wire::begins_with_boundary({frames, end}) ? wire::kFlagBoundary : 0;
                std::byte* bowline = frames - wire::kHeaderBytes;
                if (peer.receive.window().rcv_nxt().value() == opening.first_seqno) {
                    bowline -= wire::kFirstExtensionBytes;
                    header.flags |= wire::kFlagFirst;
                    wire::encode_first_extension(
                        {.first_seqno = opening.first_seqno, .first_message = opening.first_message},
                        bowline + wire::kHeaderBytes);
                }
                wire::encode(header, bowline);
                port_.show_received(peer.index, {bowline, end});
                port_.free(packet);
            }
        }
    }

    void count_admitted(WorkerCore<P>& core) {
        ++core.counters.rx_packets;
        if constexpr (P::kTraits.has_logs) {
            port_.host_counters().rx_packets.add();
        }
    }

    /// Of one log. With less, a flood from a far core does not keep enough lines on their way.
    static constexpr std::size_t kLogTurnBytes = 64U << 10U;

    LogSender<P>& log_sender_;
    Associations<P>& associations_;
    WorkerCore<P>& core_;
    P& port_ = core_.port;
    LogChannel* glanced_ = nullptr;  ///< whose message the application has
    const void* awaited_ = this;     ///< mapped during glances, or a prefetch would be slow
    bool was_idle_ = false;          ///< the last glance has found nothing
    std::uint32_t glance_below_ = std::min(core_.config.settings.message_max, wire::kFrameLengthMax) + 1;
};

}  // namespace bowline::dataplane
