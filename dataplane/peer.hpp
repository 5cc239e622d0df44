#pragma once

#include <algorithm>
#include <array>
#include <atomic>
#include <cstdint>
#include <memory>
#include <span>

#include "dataplane/control_messages.hpp"
#include "dataplane/copy_message.hpp"
#include "dataplane/event_ring.hpp"
#include "dataplane/inbox.hpp"
#include "dataplane/message_buffer.hpp"
#include "dataplane/message_reader.hpp"
#include "dataplane/receive_ring.hpp"
#include "dataplane/send_hold.hpp"
#include "dataplane/stream.hpp"
#include "dataplane/window_pool.hpp"
#include "processor/processor.hpp"
#include "protocol/handled_report.hpp"
#include "protocol/inspector.hpp"
#include "protocol/mutant.hpp"
#include "protocol/number_set.hpp"
#include "protocol/receive_stream.hpp"
#include "protocol/send_stream.hpp"
#include "protocol/settings.hpp"
#include "protocol/wire/header.hpp"

namespace bowline::dataplane {

class Doorbells;
struct LogChannel;

/// A peer's built-in windows: a few packets each way, enough for most exchanges. The worker lends it full windows when
/// it needs more (WindowPool).
struct SmallWindows {
    static constexpr std::size_t kSentPkts = 4;  ///< sent and queued
    static constexpr std::size_t kReceivedPkts = 8;

    [[nodiscard]] protocol::SendStream::Storage sending(const protocol::Settings& settings);
    [[nodiscard]] std::span<ReceiveRing::Slot> receiving(const protocol::Settings& settings) {
        return std::span(slots).first(std::min<std::size_t>(kReceivedPkts, settings.window_pkts));
    }

    std::array<ReceiveRing::Slot, kReceivedPkts> slots;
    std::array<protocol::SentPacket, kSentPkts> sent;
    std::array<protocol::LossDetector::Resent, 2 * kSentPkts> resent;
    std::array<protocol::Seqno, 2 * kSentPkts> lost;
    std::array<std::uint64_t, 1> bits{};
};

/// Address space for one peer's large messages.
struct LargeBuffers {
    LargeBuffers(std::uint32_t message_max, bool is_deferred)
        : assembly(message_max, is_deferred), outgoing(message_max, is_deferred) {}

    MessageBuffer assembly;  ///< reassembles a received message
    MessageBuffer outgoing;  ///< holds a message larger than the send queue
};

/// A message too large to queue at once. It is fragmented as packets leave the queue.
struct OutgoingLarge {
    const std::byte* bytes = nullptr;
    std::uint32_t total = 0;        ///< 0: none
    std::uint32_t cut = 0;          ///< bytes fragmented so far
    bool from_application = false;  ///< it lies in the inbox's large buffer
    [[nodiscard]] bool active() const { return total != 0; }
};

/// Rate-limits a repeated request: the first goes out immediately, repeats back off.
class AskLimiter {
public:
    /// `about` identifies the request; a new value resets the backoff.
    [[nodiscard]] bool try_ask(protocol::Time now, std::uint64_t about) {
        if (about != about_) {
            about_ = about;
            next_ = now;
            interval_ = kFirst;
        }
        if (now < next_) {
            return false;
        }
        next_ = now + interval_;
        interval_ = std::min(interval_ * 2, kMost);
        return true;
    }
    void reset() { about_ = 0; }

private:
    friend struct bowline::Inspector;
    static constexpr protocol::Duration kFirst = protocol::Duration::us(500);
    static constexpr protocol::Duration kMost = protocol::Duration::ms(100);
    std::uint64_t about_ = 0;
    protocol::Time next_;
    protocol::Duration interval_;
};

/// Whether messages flow to and from a peer.
enum class Membership : std::uint8_t {
    out,
    entering,  ///< admitted by control, but the event ring has no room yet to tell the application
    in,
};

/// The part of a Peer that precedes its stream: the built-in windows, and what the worker seldom needs.
struct PeerBase {
    PeerBase(std::uint32_t longest_message, bool defers_buffers) : buffers(longest_message, defers_buffers) {}

    SmallWindows windows;  ///< first, so that its slots begin a line
    Association candidate;
    AskLimiter asks;                         ///< NEED_FIRST, and CLOSE to a peer that is out of view
    protocol::Time answered_at;              ///< time of the last HELLO_ACK offering `candidate`
    std::uint32_t answers_sent = 0;          ///< number of those HELLO_ACKs
    std::uint32_t rotation_asked = 0;        ///< conn-id of the NEED_FIRST reported to control
    std::uint32_t probe_conn_id = 0;         ///< conn-id of the latest PROBE
    std::uint32_t longest_unagreed = 0;      ///< longest message accepted without an association, in bytes
    bool said_where_it_stopped : 1 = false;  ///< its farewell has named the last message that its application gets
    bool is_unread : 1 = false;              ///< our application will read no more of its messages
    bool has_given_up : 1 = false;           ///< on any message, ever
    bool never_saw_unacked : 1 = false;      ///< it is dead, and its cursor has said so
    bool takes_topics : 1 = false;           ///< as its greeting has said
    bool has_stopped = false;                ///< the incarnation of `association` has said farewell
    bool may_have_unacked = false;           ///< it may have delivered more than its farewell acknowledges
    bool wanted_said = false;
    bool heard_said = false;     ///< control knows the peer is alive though out of view
    bool dropped_dirty = false;  ///< the remembered state of its stream is lost (R5)
    bool expected = false;       ///< `candidate` awaits its first packet
    LargeBuffers buffers;
};

/// The kind of Stream that carries a peer's messages.
struct MessageKind {
    static constexpr bool kIsTopics = false;
    static constexpr protocol::wire::Type kData = protocol::wire::Type::data;
    static constexpr protocol::wire::Type kAck = protocol::wire::Type::ack;
    static constexpr protocol::wire::Type kProbe = protocol::wire::Type::probe;

    bool associated = false;                 ///< our packets have a tag to carry
    Membership membership = Membership::in;  ///< written by set_membership() only
    bool stopping = false;                   ///< we are stopping: admit nothing more from the peer
    bool ready = false;                      ///< in the worker's list of peers with something to read
    bool loan_is_timed = false;              ///< the timer has been set to take back its lent windows
    bool inbox_waiting = false;              ///< there may be something in the inbox
    bool has_read = false;                   ///< the application on another thread may have read something
    bool withdrawing = false;                ///< a withdrawn message may be among those that have not left
    LogChannel* log = nullptr;               ///< while it is a neighbour with logs
    [[no_unique_address]] protocol::HandledReport handled_report;  ///< the next fields lie in its padding
    /// Records that may be published without further questions, with messages shorter than `log_below`. Set and cleared
    /// like `quiet_below`.
    std::uint16_t log_credit = 0;
    std::uint16_t log_below = 0;
};

/// A worker's state for one peer, with the stream of its messages.
///
/// With many active peers, every message misses the cache here. What a quiet peer needs therefore lies in two runs of
/// whole lines, which are prefetched (worker/peer_table.hpp): from the end of `send` to the start of `receive`, and
/// `ring` with `reader`.
struct Peer : PeerBase, Stream<MessageKind> {
    /// With `defers_buffers`, reserve_buffers() comes before the first message.
    Peer(PeerIndex number, const protocol::Settings& settings, std::uint64_t stream_id, bool defers_buffers = false)
        : PeerBase(settings.message_max, defers_buffers),
          Stream(number, {settings, stream_id, windows.sending(settings)},
                 {settings, windows.bits, static_cast<std::uint32_t>(windows.receiving(settings).size())}) {
        BOWLINE_CHECK(settings.window_pkts < EventRing::kReachPkts);
        ring.attach(windows.receiving(settings));
        reader.attach(ring, events, buffers.assembly);
    }

    /// Any thread, while no peer has the slot. False if address space has run out.
    [[nodiscard]] bool reserve_buffers();
    /// Forgets the peer's association, and all that was asked, told or reported under it.
    void forget_exchanges();

    [[nodiscard]] bool in_view() const { return membership == Membership::in; }
    void set_membership(Membership next) {
        membership = next;
        shared.in_view.store(in_view(), std::memory_order_relaxed);
    }
    /// The fast path may admit its DATA. Only commands and packets on the general way change this.
    [[nodiscard]] bool takes_in_order() const { return receive.is_in_order() && has_timestamp && !stopping; }
    /// The longest frame of a whole message that the peer takes.
    [[nodiscard]] std::uint32_t whole_frame_max() const {
        return std::min(message_max + std::uint32_t{protocol::wire::kFrameHeaderBytes}, frames_bytes_max);
    }
    [[nodiscard]] std::uint32_t whole_message_below() const {
        return whole_frame_max() - std::uint32_t{protocol::wire::kFrameHeaderBytes} + 1;
    }
    /// An ack may have to say that the application lags behind it (R12).
    [[nodiscard]] bool may_lag() const { return ready || handled_report.is_watched(); }
    [[nodiscard]] bool awaits_application() const { return handled_report.is_owed() || send.has_unhandled(); }
    /// While it is quiet, its timer stands only for its packets in flight and its delayed ack.
    [[nodiscard]] bool has_plain_timer() const { return !borrows && !awaits_application(); }
    /// The incarnation that accepted messages are meant for; 0: whichever comes next.
    [[nodiscard]] std::uint64_t addressee() const { return has_stopped ? 0 : association.peer_incarnation; }

    /// The application's thread: holds the watermarks back before any message whose report it has not had (R12).
    /// `progress` must have been read before this call. `has_had_batch`: see MessageReader::first_unreported().
    void show(SendProgress& progress, bool has_had_batch = false) {
        const std::uint64_t most = reader.first_unreported(has_had_batch) - 1;
        progress.acknowledged = acknowledged_shown =
            std::max(acknowledged_shown, std::min(progress.acknowledged, most));
        progress.handled = handled_shown = std::max(handled_shown, std::min(progress.handled, most));
    }

    /// The application's thread: with `on_undelivered = hold`, call before offering a message. False until a finished
    /// batch has had the reports of all accepted messages (R12).
    [[nodiscard]] bool try_end_hold() {
        return shared.hold.try_end([this] {
            return ((inbox == nullptr || inbox->ring().empty()) && reader.first_unreported(false) == UINT64_MAX) ||
                   protocol::mutated("r12_send_overtakes_report");
        });
    }

    /// Accepts a message that fits the open packet, and returns its number.
    std::uint64_t append(const std::byte* bytes, std::size_t size) {
        const std::uint64_t number = next_message++;
        copy_message(open.append(size), bytes, size);
        return number;
    }
    /// Whether the open packet or record takes the message without further checks. A record's first message also starts
    /// to fetch the record's cache lines, which are needed when it is published.
    [[nodiscard]] bool takes_unchecked(std::size_t size) {
        if (open.takes_unchecked(size)) [[likely]] {
            return true;
        }
        if (log_credit == 0 || open.has_frames() || size >= log_below ||
            protocol::wire::kFrameHeaderBytes + size > open.room()) {
            return false;
        }
        processor::prefetch_record_for_writing(open.packet);
        open.allow_unchecked(std::min(open.room(), log_below + (protocol::wire::kFrameHeaderBytes - std::size_t{1})));
        return true;
    }
    /// The start of Worker::offer(): adds a short message to the open packet, without a call. False, with nothing
    /// changed, otherwise. `kBeginsRecords`: it also takes a record's first message, which offer() would take later.
    template <bool kBeginsRecords = false>
    bool try_append(const std::byte* bytes, std::size_t size, std::uint64_t& number) {
        const auto append_if_room = [&] {
            if (!(kBeginsRecords ? takes_unchecked(size) : open.takes_unchecked(size))) {
                return false;
            }
            number = append(bytes, size);
            return true;
        };
        // The ranges of copy_message(), so that each is compiled with its own copy and tested only once.
        if (size >= 32 && size <= 64) [[likely]] {
            return append_if_room();
        }
        return size > 64 && size <= 128 && append_if_room();
    }

    // — owner: worker; needed on the general way —

    [[no_unique_address]] OutgoingLarge large;
    std::uint32_t message_max = 0;
    SendingWindow* lent_sending = nullptr;      ///< nullptr: the small window is in use
    ReceivingWindow* lent_receiving = nullptr;  ///< nullptr: the small window is in use

    // — shared: worker and application —

    [[no_unique_address]] ReceiveRing ring;  ///< the reader begins in the rest of the line that it writes

    // — owner: application —

    MessageReader reader;
    std::atomic<std::uint64_t> next_offered{1};  ///< number of the next message offered from another thread

    // — shared: worker and application; seldom written —

    EventRing events;
    /// State that an application on another thread (dedicated mode) checks before offering a message. Written by the
    /// worker.
    struct Shared {
        std::atomic<bool> in_view{true};
        SendHold hold;  ///< in either mode, and the application ends it
        std::atomic<std::uint32_t> message_max{0};
    };
    Shared shared;
    std::unique_ptr<Inbox> inbox;  ///< messages from another thread (dedicated mode), or nullptr
    /// The bells of the thread that has this peer (dedicated mode). Only the worker reads it; here it fills padding.
    Doorbells* application = nullptr;
    /// The worker's: the messages that a call has withdrawn, until the stream has passed them; nullptr before the
    /// first.
    std::unique_ptr<protocol::NumberSet> withdrawn;
    /// The application's: the watermarks that it has been shown, which must not go back.
    std::uint64_t acknowledged_shown = 0;
    std::uint64_t handled_shown = 0;
};

}  // namespace bowline::dataplane
