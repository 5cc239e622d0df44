#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>

#include "dataplane/log/channel.hpp"
#include "dataplane/peer_list.hpp"
#include "dataplane/port.hpp"
#include "dataplane/worker/context.hpp"
#include "dataplane/worker/device_wait.hpp"
#include "dataplane/worker/packet_buffers.hpp"
#include "dataplane/worker/peer_table.hpp"
#include "protocol/wire/header.hpp"
#include "protocol/wire/plain_packet.hpp"

namespace bowline::dataplane {

/// The peers that the next send() has to serve, and the received ack that waits until then. Applies all received acks.
template <Port P>
class PendingWork {
public:
    PendingWork(P& port, WorkerContext& context, PacketBuffers<P>& buffers)
        : dirty(context.config.peers + std::size_t{1}), port_(port), context_(context), buffers_(buffers) {}

    /// settle_ack() without a call, at the end of a peer's turn.
    void apply_deferred_ack(protocol::Time now) {
        if (Peer* const acknowledged = take_deferred_ack()) {
            apply_plain_ack(now, *acknowledged, deferred_ack_);
        }
    }

    /// Has the next send() serve the peer.
    void enlist(Peer& peer) {
        if (!peer.dirty) {
            peer.dirty = true;
            dirty.push(&peer);
        }
    }

    /// Has the next send() serve the peer the general way. Whatever may change may_be_quiet() must call this.
    template <typename S>
    void mark_dirty(S& stream) {
        leave_fast_path(stream);
        if constexpr (S::kIsTopics) {
            context_.topics->enlist(stream);
        } else {
            enlist(stream);
        }
    }

    /// The one door to the general way, which knows nothing of deferred acks or cached conditions.
    template <typename S>
    void leave_fast_path(S& stream) {
        if constexpr (S::kIsTopics) {
            settle_ack(stream);
        } else {
            settle_ack();
            stream.log_credit = 0;
            stream.open.unchecked_end = 0;
        }
        stream.quiet_below = 0;
        stream.clear_to_send = stream.timer_is_near = false;
    }

    /// The ack in a turn's last packet waits, so that the application's reply leaves first.
    void defer_ack(protocol::Time now, Peer& peer, Packet* packet, wire::PlainAck ack) {
        peer.activity->last_heard_ns.store(now.ns(), std::memory_order_relaxed);
        enlist(peer);
        if (const protocol::Duration waited = device_wait(port_, packet); waited.ns() != 0 && ack.is_present()) {
            peer.clear_to_send = false;
            return apply_ack(now, peer, ack, waited);
        }
        deferred_ack_ = ack;
        ack_deferred_of_ = &peer;
    }

    void settle_ack() {
        if (Peer* const peer = take_deferred_ack()) {
            settle_ack_of(*peer);
        }
    }
    void settle_ack(topics::TopicStream& stream) {
        if (stream.deferred_ack.is_present()) {
            stream.clear_to_send = false;  // an ack may shrink the congestion window
            apply_plain_ack(stream.deferred_at, stream, std::exchange(stream.deferred_ack, {}));
        }
    }

    template <typename S>
    void apply_plain_ack(protocol::Time now, S& stream, const wire::PlainAck& ack) {
        if ((!stream.is_quiet() && !stream.send.is_lossless()) || !stream.send.expects(ack.conn_id(), ack.cum_ack()))
            [[unlikely]] {
            return apply_ack(now, stream, ack);
        }
        context_.recorder.record_rtt(stream, stream.send.on_lossless_ack(now, ack, buffers_.releaser(stream)));
    }

    template <typename S>
    void on_ack(protocol::Time now, S& stream, const wire::Segment& segment, protocol::Duration waited) {
        const wire::Header& header = segment.header;
        const protocol::AckInfo ack{
            .conn_id = header.ack_conn_id,
            .cum_ack = header.cum_ack,
            .window_pkts = header.window,
            .echo = header.has(wire::kFlagEcho) ? std::optional(header.echo) : std::nullopt,
            .delay = protocol::Duration::ns(wire::decode_ack_delay(header.ack_delay)) + waited,
            .sack = segment.sack,
            .leaves_unhandled = header.has(wire::kFlagUnhandled),
        };
        apply_ack(now, stream, ack);
    }

    template <typename S>
    [[gnu::noinline]] void apply_ack(protocol::Time now, S& stream, const wire::PlainAck& ack,
                                     protocol::Duration waited = {}) {
        apply_ack(now, stream,
                  {.conn_id = ack.conn_id(),
                   .cum_ack = ack.cum_ack(),
                   .window_pkts = ack.window(),
                   .echo = ack.echo(),
                   .delay = protocol::Duration::ns(ack.delay_ns()) + waited,
                   .sack = {},
                   .leaves_unhandled = ack.leaves_unhandled()});
    }

    template <typename S>
    [[gnu::flatten, gnu::noinline]] void apply_ack(protocol::Time now, S& stream, const protocol::AckInfo& ack) {
        if (LogChannel* const log = log_of<P>(stream)) [[unlikely]] {
            log->is_look_due = true;
        }
        const std::uint64_t lost = stream.send.counters().lost;
        const auto result = stream.send.on_ack(now, ack, buffers_.releaser(stream));
        context_.recorder.record_rtt(stream, stream.send.take_measured_rtt());
        const bool is_stale = result == protocol::SendStream::AckResult::stale;
        if (is_stale || stream.send.counters().lost != lost) [[unlikely]] {
            context_.recorder.note_ack(stream, ack, is_stale, lost);
        }
    }

    PeerList<Peer*> dirty;  ///< only enlist() adds a peer, and only Worker removes one

private:
    /// The peer whose ack has waited, if any.
    Peer* take_deferred_ack() {
        if (ack_deferred_of_ == nullptr) {
            return nullptr;
        }
        Peer* const peer = std::exchange(ack_deferred_of_, nullptr);
        return deferred_ack_.is_present() ? peer : nullptr;
    }

    [[gnu::flatten, gnu::noinline]] void settle_ack_of(Peer& peer) {
        peer.clear_to_send = false;  // an ack may shrink the congestion window
        apply_plain_ack(context_.turn_at, peer, deferred_ack_);
    }

    P& port_;
    WorkerContext& context_;
    PacketBuffers<P>& buffers_;
    Peer* ack_deferred_of_ = nullptr;  ///< whose ack waits for settle_ack(); at most until send()
    wire::PlainAck deferred_ack_;
};

}  // namespace bowline::dataplane
