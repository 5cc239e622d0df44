#pragma once

// Part of TopicScheduler: what it keeps for each peer.
#include <atomic>
#include <bitset>
#include <cstddef>
#include <cstdint>
#include <span>
#include <type_traits>
#include <utility>

#include "dataplane/multicast/subscriber.hpp"
#include "dataplane/peer.hpp"
#include "dataplane/stream.hpp"
#include "dataplane/topics/bulk_gate.hpp"
#include "dataplane/topics/cursor.hpp"
#include "dataplane/topics/mailbox.hpp"
#include "dataplane/topics/shared_state.hpp"
#include "protocol/wire/header.hpp"
#include "protocol/wire/plain_packet.hpp"

namespace bowline::dataplane::topics {

struct TopicStream;

/// The packets of all streams of topics of one worker. That worker writes, and any thread reads.
struct StreamCounters {
    void on_sent(std::size_t bytes, bool is_repeat = false) {
        add(tx_packets, 1);
        add(tx_bytes, bytes);
        if (is_repeat) {
            add(retransmits, 1);
        }
    }
    void on_received() { add(rx_packets, 1); }
    static void add(std::atomic<std::uint64_t>& counter, std::uint64_t more) {
        counter.store(counter.load(std::memory_order_relaxed) + more, std::memory_order_relaxed);
    }

    std::atomic<std::uint64_t> tx_packets{0};
    std::atomic<std::uint64_t> tx_bytes{0};
    std::atomic<std::uint64_t> rx_packets{0};
    std::atomic<std::uint64_t> retransmits{0};
};

/// A peer's cursor in one topic.
struct PeerReader {
    TopicCursor cursor;
    TopicStream* stream;
    TopicId topic;
    PeerReader* next_in_topic;
    PeerReader* next_waiting;
    PeerReader* next_starved;
    multicast::Subscriber* tracked;  ///< if it may give way to the topic's channel
    bool is_linked;                  ///< in its topic's list: it is running, and has not given way
    bool is_starved;                 ///< in its stream's list of those that wait for the journal
    bool is_running;
    bool is_waiting;              ///< in its stream's queue, running or not
    bool is_catching_up = false;  ///< it has begun behind or has replayed, and has not reached the log's end since
    bool is_urgent = false;       ///< as in its Reading
    std::uint64_t recalled_before = 0;  ///< its records in the packets before this one are not to be sent
    std::uint64_t least_lag = 0;        ///< in messages, since it began to catch up
};

/// The kind of Stream that carries topics. It never gives up, has no connections, and says nothing of the application:
/// a subscriber knows its place, so the next association simply begins a new stream.
struct TopicKind {
    static constexpr bool kIsTopics = true;
    static constexpr protocol::wire::Type kData = protocol::wire::Type::topic_data;
    static constexpr protocol::wire::Type kAck = protocol::wire::Type::topic_ack;
    static constexpr protocol::wire::Type kProbe = protocol::wire::Type::topic_probe;

    [[nodiscard]] static constexpr bool may_lag() { return false; }
    [[nodiscard]] static constexpr bool has_plain_timer() { return true; }

    std::uint32_t generation = 0;
    bool has_heard = false;    ///< a packet of this generation has come
    bool is_unwanted = false;  ///< the peer has said that it uses no topics; nothing is sent until it does
    // Bit fields, so that the end of a turn tests both at once.
    bool has_unsettled_commands : 1 = false;
    bool has_bulk : 1 = false;  ///< in flight or waiting; see BulkGate
};

/// A peer's stream of topics, and the cursors that fill it. It lies in the memory of the peer's Mailbox, followed by
/// its readers and its windows. So it has full windows of its own, and a stopped subscriber keeps none from another.
struct alignas(kCacheLine) TopicStream : Stream<TopicKind> {
    TopicStream(const Stream& base, Mailbox& shared, StreamCounters& sums, const protocol::SendStream::Storage& sending)
        : Stream(base), mailbox(shared), ring(shared.ring), counters(sums), storage(sending) {}

    [[nodiscard]] PeerReader& reader(TopicId topic) {
        return static_cast<PeerReader*>(static_cast<void*>(this + 1))[topic];
    }
    void queue(PeerReader& reader) {
        if (!std::exchange(reader.is_waiting, true)) {
            reader.next_waiting = nullptr;
            (first_waiting == nullptr ? first_waiting : last_waiting->next_waiting) = &reader;
            last_waiting = &reader;
        }
    }
    PeerReader& take_waiting() {
        PeerReader& reader = *std::exchange(first_waiting, first_waiting->next_waiting);
        reader.is_waiting = false;
        return reader;
    }
    [[nodiscard]] bool is_flowing() const { return up && !is_unwanted; }
    [[nodiscard]] bool takes_in_order() const { return receive.is_in_order() && has_timestamp; }
    [[nodiscard]] std::uint32_t whole_message_below() const { return frames_bytes_max; }
    [[nodiscard]] bool has_frames_to_pack() const { return first_waiting != nullptr || mailbox.commands.has_any(); }
    /// While the window is closed one packet waits in the queue, so that there is a timer to ask for room.
    [[nodiscard]] bool takes_packet() const { return !send.queue_full() && (send.open_for_new() || send.drained()); }
    /// Packets are numbered from 1.
    [[nodiscard]] std::uint64_t next_packet() const { return send.window().end().value(); }
    [[nodiscard]] bool is_acknowledged(std::uint64_t packet) const { return packet < send.window().una().value(); }
    /// The peer's. All zeros if it has none, if it is too old for topics, or if that association's stream is abandoned.
    [[nodiscard]] AssociationInUse association_with(const Peer& peer) const;
    [[nodiscard]] bool has_association_of(const Peer& peer) const;
    /// Whether the peer still has the association whose stream is abandoned (R50).
    [[nodiscard]] bool needs_new_association(const Peer& peer) const {
        return peer.associated && peer.association.local_tag == abandoned_tag;
    }
    /// The sum over all generations.
    [[nodiscard]] protocol::SendCounters sent_in_all() const;
    /// Applies the application's latest recalls to all that has been packed (R42). No open packet may have records.
    void notice_recalls() {
        if (mailbox.has_recalls()) [[unlikely]] {
            take_recalls();
        }
    }
    void take_recalls();
    /// Turns the packet's recalled frames into FrameKind::recalled. Nobody else may hold its buffer.
    void erase_recalled(std::uint64_t packet, std::span<std::byte> frames);
    void add_bulk(Bulk& bulk);
    /// The turn of a reader that is not running, which packs nothing unless it is `bulks.turn`. Returns the bytes.
    std::size_t pack_bulk(const PeerReader& waiting, std::span<std::byte> room);
    void defer(protocol::Time now, protocol::wire::PlainAck ack) {
        deferred_ack = ack;
        deferred_at = now;
    }
    /// Ends the turn of a stream that does not flow. Nobody waits for its commands.
    void rest() {
        dirty = false;
        has_unsettled_commands = true;
        mailbox.settle(mailbox.commands.pushed());
    }
    /// Needs `settling` to be acknowledged. So commands are settled even if later ones are always on their way.
    void settle_commands() {
        has_unsettled_commands = !is_acknowledged(last_command);
        const std::uint64_t popped = mailbox.commands.popped();
        const protocol::SendCounters& sent = send.counters();
        mailbox.set_losses({static_cast<std::uint32_t>(sent.packets),
                            static_cast<std::uint32_t>(sent.retransmits - sent.spurious - sent.timeouts)});
        if (!has_unsettled_commands || !protocol::mutated("r53_busy_stream_is_late")) {
            mailbox.settle(has_unsettled_commands ? settling.commands : popped);
        }
        settling = {last_command, popped};
    }

    Mailbox& mailbox;
    ReceiveRing& ring;
    StreamCounters& counters;
    PeerReader* first_waiting = nullptr;
    PeerReader* last_waiting = nullptr;
    PeerReader* first_starved = nullptr;
    TopicStream* next_busy = nullptr;
    /// Its peer's, if a packet needs nothing else: the worker is inline, and has no multicast.
    SharedState::Caller* caller = nullptr;
    protocol::wire::PlainAck deferred_ack;  ///< present only while the stream is enlisted
    protocol::Time deferred_at;
    std::uint64_t last_command = 0;  ///< the packet with the latest command's frame
    /// The first so many commands are settled once that packet is acknowledged.
    struct {
        std::uint64_t packet = 0;
        std::uint64_t commands = 0;
    } settling;
    std::uint64_t waited_in_turn = 0;   ///< the worker's turn in which its timer last waited for a backlog
    std::uint64_t recalled_before = 0;  ///< the highest of its readers'
    std::bitset<protocol::topics::kTopicsMax> is_made;  ///< its reader, whose page is left alone until then
    const protocol::SendStream::Storage storage;
    protocol::SendCounters sent_before;  ///< in earlier generations
    std::uint32_t abandoned_tag = 0;     ///< our tag of the association whose stream is abandoned, or 0
    struct {
        Bulk* first = nullptr;
        PeerReader turn{};  ///< stands for those in the queue of waiting readers
    } bulks;
    BulkGate bulk_gate;
};
static_assert(std::is_trivially_destructible_v<TopicStream>);

}  // namespace bowline::dataplane::topics
