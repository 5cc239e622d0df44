#pragma once

#include <array>
#include <atomic>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <utility>

#include "dataplane/topics/scheduler.hpp"
#include "dataplane/topics/topic_stream.hpp"
#include "dataplane/worker/core.hpp"
#include "dataplane/worker/device_wait.hpp"
#include "dataplane/worker/packer.hpp"
#include "dataplane/worker/transmitter.hpp"
#include "protocol/wire/header.hpp"
#include "protocol/wire/plain_packet.hpp"

namespace bowline::dataplane {

/// Moves the packets of topics and multicast. What they carry is decided in dataplane/topics/ and dataplane/multicast/.
template <Port P>
class TopicStreams {
public:
    TopicStreams(WorkerCore<P>& core, Transmitter<P>& transmitter, Packer<P>& packer)
        : core_(core), transmitter_(transmitter), packer_(packer) {}

    void attach_topics(topics::TopicScheduler& scheduler) {
        core_.buffers.share_packets(core_.peers.own_count());
        core_.timers.use_for_topics(scheduler.resources.wheel);
        if (!core_.has_application_thread) {
            scheduler.run_inline(core_.config.short_cuts);
        }
        for (const Peer* const peer : core_.peers.own()) {
            core_.notify_topics(*peer);
        }
        if (own_mac_) {
            note_own_mac(*own_mac_);
        }
        if constexpr (requires { &P::steer_groups_by; }) {
            if (scheduler.multicast_endpoint() != nullptr) {
                core_.port.steer_groups_by(scheduler.multicast_endpoint()->context.sources);
            }
        }
    }

    /// The first worker sends to groups, and may have no peer of its own that would tell it.
    [[gnu::noinline]] void note_own_mac(wire::MacAddress mac) {
        own_mac_ = mac;
        if (core_.topics != nullptr && core_.topics->multicast_endpoint() != nullptr) {
            std::array<std::byte, 8> bytes{};
            mac.store(bytes.data());
            core_.topics->multicast_endpoint()->context.own_mac.store(std::bit_cast<std::uint64_t>(bytes),
                                                                      std::memory_order_relaxed);
        }
    }

    [[gnu::noinline]] void follow_peers(protocol::Time now) {
        while (core_.topics->has_changed()) {
            Peer& changed = core_.peers[core_.topics->take_changed()];
            topics::TopicStream* const stream = core_.topics->stream_of(changed.index);
            if (stream != nullptr && !stream->has_association_of(changed)) {
                core_.expected_topics = {};
                core_.pending.leave_fast_path(*stream);
                core_.buffers.drop_packets(*stream, false);
            }
            core_.topics->follow(now, changed);
            if (!changed.associated && changed.in_view() && changed.addressee() != 0) {
                // It has been forgotten, and there may be no message to make it wanted.
                core_.ask_for_greeting(changed);
            } else if (stream != nullptr && stream->needs_new_association(changed) &&
                       !protocol::mutated("r50_not_replaced")) {
                core_.ask_for_greeting(changed, changed.association.local_tag);
            }
        }
    }

    [[gnu::noinline]] void end_topics(Peer& peer) {
        protocol::topics::TopicId next = 0;
        while (Packet* const packet = peer.headers.size() != 0 ? core_.port.alloc() : nullptr) {
            std::byte* const bowline = core_.port.payload(packet) - wire::kHeaderBytes;
            const std::size_t bytes = core_.topics->write_farewell(peer.index, next, bowline);
            if (bytes == 0) {
                return core_.port.free(packet);
            }
            transmitter_.send_once(peer, packet, bowline, bytes);
        }
    }

    /// It needs no window and changes no stream, since the acknowledgements may not be read for a while.
    [[gnu::noinline]] void send_busy() {
        for (Peer* const peer : core_.peers.own()) {
            const bool is_reached = peer->associated && peer->takes_topics && peer->headers.size() != 0;
            if (Packet* const packet = is_reached ? core_.buffers.alloc() : nullptr) {
                std::byte* const bowline = core_.port.payload(packet) - wire::kHeaderBytes;
                wire::encode({.type = wire::Type::topic_data,
                              .slot = peer->association.remote_slot,
                              .tag = peer->association.remote_tag},
                             bowline);
                const std::size_t bytes = protocol::topics::encode_frame_header(protocol::topics::BusyFrame::header(),
                                                                                0, bowline + wire::kHeaderBytes);
                transmitter_.send_once(*peer, packet, bowline, wire::kHeaderBytes + bytes);
                transmitter_.batch().drain();
            }
        }
    }

    /// take_plain() for a packet with a valid tag that is not for the stream of messages.
    [[gnu::flatten, gnu::noinline]] static bool take_plain_topic(WorkerCore<P>& core, protocol::Time now,
                                                                 Packet* packet, const std::byte* content,
                                                                 std::uint32_t bytes) {
        const wire::PlainPacket plain(content, content, bytes);
        topics::TopicStream* const stream = core.topics->stream_of(peer_of_slot(plain.slot()));
        if (stream == nullptr || core.topics->has_changed() || !stream->up || !stream->has_heard) [[unlikely]] {
            return false;
        }
        if (!plain.is_topic_data() || !stream->takes_in_order()) {
            return plain.is_topic_ack() && take_bare_ack(core, now, packet, content, *stream);
        }
        core.expected_topics = {plain.first_word(), stream};
        return take_expected(core, now, packet, content, bytes);
    }
    /// The same for a packet that has the first word of `expected_topics`. It makes no call but a tail call, so that it
    /// saves few registers.
    [[gnu::flatten, gnu::noinline]] static bool take_expected(WorkerCore<P>& core, protocol::Time now, Packet* packet,
                                                              const std::byte* content, std::uint32_t bytes) {
        const wire::PlainPacket plain(content, content, bytes);
        topics::TopicStream& stream = *core.expected_topics.stream;
        const ReceiveRing::Slot* slot = nullptr;
        if (!plain.holds_as_topic_data() ||
            !core.buffers.take_next(now, stream, packet, plain, stream.generation, slot)) [[unlikely]] {
            return false;
        }
        topics::TopicScheduler& scheduler = *core.topics;
        on_plain_packet(scheduler, now, stream);
        if (stream.deferred_ack.is_present() || stream.caller == nullptr || measures_waits(core.port)) [[unlikely]] {
            return finish_data(core, now, packet, content, stream);
        }
        stream.defer(now, plain.ack());
        scheduler.add_caller(*stream.caller);
        return true;
    }

    /// The general way for a packet of topics or multicast. Returns true if the ring has kept it.
    [[gnu::noinline]] bool on_topic_packet(protocol::Time now, Peer& peer, Packet* packet,
                                           const wire::Segment& segment) {
        const wire::Type type = segment.header.type;
        if (core_.topics == nullptr) [[unlikely]] {
            // An ack that acknowledges nothing says that this node uses no topics.
            if (Packet* const answer =
                    type != wire::Type::topic_ack && peer.headers.size() != 0 ? core_.port.alloc() : nullptr) {
                std::byte* const bowline = core_.port.payload(answer) - wire::kHeaderBytes;
                wire::encode({.type = wire::Type::topic_ack,
                              .slot = peer.association.remote_slot,
                              .tag = peer.association.remote_tag},
                             bowline);
                transmitter_.send_once(peer, answer, bowline, wire::kHeaderBytes);
            }
            return false;
        }
        follow_peers(now);
        if (type == wire::Type::cast_repair) [[unlikely]] {
            pass_on_arrival(peer, packet);
        }
        topics::TopicStream* const stream = core_.topics->receive(now, peer.index, segment);
        if (stream == nullptr) {
            return false;
        }
        core_.pending.mark_dirty(*stream);
        core_.buffers.take_back(*stream);
        core_.pending.on_ack(now, *stream, segment, device_wait(core_.port, packet));
        if (type == wire::Type::topic_probe) {
            stream->receive.ask_for_ack();
        }
        if (type != wire::Type::topic_data || segment.header.conn_id != 0 ||
            !core_.buffers.has_room_for(*stream, segment)) {
            return false;
        }
        const auto admission =
            stream->receive.admit(now, segment, stream->ring.reclaimed(), core_.buffers.dropper(*stream));
        const bool is_kept = core_.buffers.keep_admitted(now, *stream, packet, segment, admission, stream->generation);
        if (admission.verdict == protocol::ReceiveStream::Verdict::in_order) {
            core_.topics->on_readable(now, *stream);
        }
        return is_kept;
    }

    /// Sends what goes before the streams: earlier packets, and multicast. False if the device takes nothing more.
    [[gnu::noinline]] bool send_first(protocol::Time now) {
        if (core_.topics->has_changed()) [[unlikely]] {
            follow_peers(now);
        }
        if (!transmitter_.batch().drain()) [[unlikely]] {
            return false;
        }
        if (multicast_endpoint() != nullptr && multicast_endpoint()->deadline() <= now) {
            send_multicast(now);
        }
        return true;
    }

    /// Sends the stream's next packet, and returns whether it had one. The first of a turn leaves at once, unless it
    /// can share a system call with the next.
    bool send_next(WorkerCore<P>& core, Transmitter<P>& transmitter, protocol::Time now, topics::TopicStream& stream,
                   bool is_first) {
        if (!stream.is_flowing()) [[unlikely]] {
            return false;
        }
        if ((!stream.clear_to_send || has_overdue_ack(now, stream)) && !find_clear_to_send(now, stream)) [[unlikely]] {
            return send_topic_checked(now, stream);
        }
        return pack_topics(core, now, stream) &&
               transmitter.send_open(core, now, stream,
                                     is_first && transmitter.batch().empty() &&
                                         !(P::kTraits.calls_kernel && core.topics->has_next_packet()));
    }

    /// Follows send_next(). `finish()` is Worker::finish_turn(). Returns whether the stream has more to send.
    template <typename Finish>
    bool end_turn(WorkerCore<P>& core, topics::TopicStream& stream, const Finish& finish) {
        if (!stream.is_flowing()) [[unlikely]] {
            rest(stream);
            return false;
        }
        if (stream.deferred_ack.is_present() || stream.ring.consumed() != stream.ring.reclaimed()) {
            settle(core, stream);
        }
        const bool has_more = finish();
        stream.clear_to_send = stream.is_quiet() && stream.send.may_send_at_once();  // for the next message
        constexpr std::uint32_t kTrainPackets = 16;  // packets for one peer can pass the kernel together
        return core.topics->end_turn(stream, has_more, P::kTraits.calls_kernel ? kTrainPackets : 1);
    }

private:
    static void on_plain_packet(topics::TopicScheduler& scheduler, protocol::Time now, topics::TopicStream& stream) {
        scheduler.enlist(stream);
        stream.counters.on_received();
        stream.activity->last_heard_ns.store(now.ns(), std::memory_order_relaxed);
    }

    /// Applies the ack that has waited, and frees the packets that the application has read.
    [[gnu::flatten, gnu::noinline]] static void settle(WorkerCore<P>& core, topics::TopicStream& stream) {
        core.pending.settle_ack(stream);
        core.buffers.take_back(stream);
    }

    /// Ends the turn of a stream that does not flow.
    [[gnu::noinline]] void rest(topics::TopicStream& stream) {
        core_.pending.leave_fast_path(stream);
        core_.buffers.take_back(stream);
        publish_progress(stream, true);
        stream.rest();
    }

    /// A reply's timer must not count from before a slow handler.
    [[nodiscard]] static bool has_overdue_ack(protocol::Time now, const topics::TopicStream& stream) {
        constexpr protocol::Duration kDeferralMax = protocol::Duration::us(5);
        return now - stream.deferred_at > kDeferralMax && stream.deferred_ack.is_present();
    }
    [[gnu::flatten, gnu::noinline]] bool find_clear_to_send(protocol::Time now, topics::TopicStream& stream) {
        if (has_overdue_ack(now, stream)) {
            core_.pending.settle_ack(stream);
        }
        stream.clear_to_send = stream.is_quiet() && stream.send.may_send_at_once();
        return stream.clear_to_send;
    }

    /// Opens a packet and lets the cursors fill it. False, with no packet open, if there is nothing to send.
    static bool pack_topics(WorkerCore<P>& core, protocol::Time now, topics::TopicStream& stream) {
        if (!stream.has_frames_to_pack() || !core.buffers.open_packet(now, stream)) {
            return false;
        }
        core.topics->fill(now, stream);
        if (!stream.open.has_frames()) [[unlikely]] {
            drop_open(core, stream);
            return false;
        }
        return true;
    }

    /// Sends one lost or new packet the general way, and returns whether it has.
    [[gnu::noinline]] bool send_topic_checked(protocol::Time now, topics::TopicStream& stream) {
        core_.pending.settle_ack(stream);
        const std::optional<protocol::Seqno> lost = stream.send.next_to_resend();
        if (!lost && stream.takes_packet() && pack_topics(core_, now, stream)) {
            core_.pending.leave_fast_path(stream);
            packer_.queue_open(now, stream);
            stream.open = {};
        }
        if ((!lost && !stream.send.may_send_new()) ||
            !transmitter_.send_data(now, stream, lost.value_or(stream.send.window().nxt()))) {
            return false;
        }
        lost ? stream.send.on_resent(now, *lost) : stream.send.on_sent_new(now);
        return true;
    }

    /// Sends a burst of packets to groups, reports and repairs. There are no envelopes with multicast.
    [[gnu::flatten, gnu::noinline]] void send_multicast(protocol::Time now) {
        constexpr std::size_t header = wire::kHeaderBytes;
        multicast::MulticastEndpoint& endpoint = *core_.topics->multicast_endpoint();
        for (std::size_t sent = 0; sent < kBurst; ++sent) {
            Packet* const packet = core_.buffers.alloc();
            if (packet == nullptr) [[unlikely]] {
                return;
            }
            std::byte* const bowline = core_.port.payload(packet) - header;
            const multicast::Outgoing next =
                endpoint.write_next(now, {bowline, header + core_.port.payload_capacity()});
            if (next.bytes == 0) {
                return core_.port.free(packet);
            }
            const auto& headers = next.peer == kNoPeer ? endpoint.sender->headers() : core_.peers[next.peer].headers;
            transmitter_.send_unprotected(headers, packet, bowline, next.bytes);
            if (sent == 0 && !transmitter_.batch().empty()) {
                transmitter_.batch().flush();  // a lone message does not wait for the look at what else there is
            }
        }
    }

    [[nodiscard]] multicast::MulticastEndpoint* multicast_endpoint() const {
        return core_.topics != nullptr ? core_.topics->multicast_endpoint() : nullptr;
    }
    [[gnu::noinline]] static void drop_open(WorkerCore<P>& core, topics::TopicStream& stream) {
        core.buffers.releaser(stream)(std::exchange(stream.open, {}).packet);
    }

    /// As in PendingWork::defer_ack(), a reply leaves first if it can.
    static void take_ack(WorkerCore<P>& core, protocol::Time now, Packet* packet, const std::byte* content,
                         topics::TopicStream& stream) {
        const wire::PlainAck ack(content - wire::kHeaderBytes);
        core.pending.settle_ack(stream);
        if (const protocol::Duration waited = device_wait(core.port, packet); waited.ns() != 0) {
            stream.clear_to_send = false;
            core.pending.apply_ack(now, stream, ack, waited);
        } else {
            stream.defer(now, ack);
        }
    }
    // These two return true, for a tail call.
    [[gnu::flatten, gnu::noinline]] static bool finish_data(WorkerCore<P>& core, protocol::Time now, Packet* packet,
                                                            const std::byte* content, topics::TopicStream& stream) {
        core.topics->on_readable(now, stream);
        take_ack(core, now, packet, content, stream);
        return true;
    }
    [[gnu::flatten, gnu::noinline]] static bool take_bare_ack(WorkerCore<P>& core, protocol::Time now, Packet* packet,
                                                              const std::byte* content, topics::TopicStream& stream) {
        on_plain_packet(*core.topics, now, stream);
        take_ack(core, now, packet, content, stream);
        core.pending.settle_ack(stream);
        core.port.free(packet);
        return true;
    }

    [[nodiscard]] std::int64_t arrival_ns(Packet* packet) const {
        if constexpr (P::kTraits.keeps_arrivals) {
            return core_.config.arrival_times ? P::arrival_ns(packet) : 0;
        } else {
            return 0;
        }
    }
    /// A repair is copied into the peer's multicast queue, and takes its packet's time along.
    [[gnu::noinline]] void pass_on_arrival(const Peer& peer, Packet* packet) {
        const multicast::MulticastEndpoint* const endpoint = multicast_endpoint();
        if (multicast::MulticastPeer* const remote =
                endpoint != nullptr ? endpoint->context.peer_state(peer.index) : nullptr) {
            remote->queue.set_arrival(arrival_ns(packet));
        }
    }

    WorkerCore<P>& core_;
    Transmitter<P>& transmitter_;
    Packer<P>& packer_;
    std::optional<wire::MacAddress> own_mac_;  ///< for packets to groups
};

}  // namespace bowline::dataplane
