#pragma once

// Part of Worker: statistics snapshots.
#include <algorithm>

#include "dataplane/counter_names.hpp"
#include "dataplane/topics/scheduler.hpp"
#include "dataplane/worker/worker.hpp"

namespace bowline::dataplane {

template <Port P>
void Worker<P>::copy_figures(WorkerSnapshot& out, std::size_t first, std::size_t count) const {
    if (first == 0) {
        for (const auto& counter : kWorkerCounterNames) {
            out.counters.*counter.value += core_.counters.*counter.value;
        }
        receiver_.add_counters(out);
        out.departed.add(core_.peers.departed());
    }
    const std::size_t end = std::min({first + count, core_.peers.size(), out.peers.size()});
    for (std::size_t i = first; i < end; ++i) {
        if (core_.peers.find(i) != nullptr) {
            copy_peer(core_.peers[i], out.peers[i]);
        }
    }
}

template <Port P>
void Worker<P>::copy_peer(const Peer& peer, ConnectionSnapshot& out) const {
    out.in_view = peer.in_view();
    out.up = peer.up;
    out.associated = peer.associated;
    copy_stream(peer,
                peer.open.has_frames() || peer.large.active() || (peer.inbox != nullptr && !peer.inbox->ring().empty()),
                out.send, out.receive);
    out.send.is_unfetched = out.send.on_log && out.send.una != out.send.nxt && peer.log->look_pause > kBusyLook * 4;
    out.receive.handled_message = core_.delivery.handled_of(peer);
    if (const topics::TopicStream* const stream =
            core_.topics != nullptr ? core_.topics->stream_of(peer.index) : nullptr) {
        copy_stream(*stream, stream->first_waiting != nullptr || stream->bulk_gate.has_waiting(), out.topic_send,
                    out.topic_receive);
        if (stream->is_unwanted) {
            out.topic_send = {};  // its packet is not waiting for anything
        }
        out.topic_send.open = stream->is_flowing();
        out.topic_send.opening = stream->is_flowing() && !stream->has_heard;
        out.topic_send.waits = out.topic_send.waits && stream->up;
        out.topic_send.counters = stream->sent_in_all();
        out.topic_receive.open = stream->up && stream->has_heard;
    }
}

/// `has_unpacked`: data waits that is not in the queue yet.
template <Port P>
template <typename S>
void Worker<P>::copy_stream(const S& stream, bool has_unpacked, ConnectionSnapshot::Send& sent,
                            ConnectionSnapshot::Receive& received) const {
    const protocol::SendStream& send = stream.send;
    sent = {.open = send.is_open(),
            .opening = send.opening(),
            .on_log = send.is_on_log(),
            .conn_id = send.conn_id(),
            .una = send.window().una().value(),
            .nxt = send.window().nxt().value(),
            .end = send.window().end().value(),
            .limit = send.limit().value(),
            .in_flight_pkts = send.is_on_log() ? send.window().unacked_pkts() : send.in_flight_pkts(),
            .lost_pkts = send.lost_pkts(),
            .queued_pkts = send.window().queued_pkts(),
            .acknowledged_message = send.acknowledged_message(),
            .handled_message = send.handled_message(),
            .next_message = stream.next_message,
            .srtt_ns = send.rtt().srtt().ns(),
            .rto_ns = send.rto().ns(),
            .cwnd_pkts = send.cwnd_pkts(),
            .backoff = send.rtt().backoff(),
            .is_slowed = send.cwnd_pkts() < core_.config.settings.window_pkts,
            .waits = send.lost_pkts() > 0 || send.window().queued_pkts() > 0 || has_unpacked,
            .device_full = transmitter_.batch().was_refused(),
            .counters = send.counters()};
    const protocol::ReceiveStream& receive = stream.receive;
    received = {.open = receive.is_open(),
                .known = receive.memory().known,
                .conn_id = receive.conn_id(),
                .rcv_nxt = receive.window().rcv_nxt().value(),
                .out_of_order_pkts = receive.window().out_of_order_pkts(),
                .free_pkts = core_.buffers.window_of(stream),
                .unread_pkts = stream.ring.published() - stream.ring.consumed(),
                .counters = receive.counters()};
    if (sent.waits || sent.una != sent.nxt) {
        const SendBudget& budget = S::kIsTopics ? core_.topics->resources.send_budget : core_.buffers.send_budget;
        sent.lacks_packets = budget.left_for(send.window().size()) == 0 || !has_packet(core_.port);
    }
}

}  // namespace bowline::dataplane
