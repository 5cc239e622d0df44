// Part of Node: what the oracle and a run ask of it.
#include <algorithm>

#include "sim/node.hpp"
#include "sim/topics/topic_end.hpp"

namespace bowline::sim {

bool Node::settled_with(NodeId node) const {
    const protocol::Handshake& handshake = process_->controller.handshake(peer_of(node));
    const dataplane::Peer& peer = process_->worker.peer(peer_of(node));
    const bool is_static = config_.settings.views == protocol::ViewSource::fixed;
    return handshake.in_use() && !handshake.greeting() && !handshake.half_open() && peer.associated &&
           (peer.in_view() || !is_static);
}

const char* Node::busy_with() const {
    if (application_.stalled() || paused_) {
        return "a stall";
    }
    if (!application_.idle() || process_->poller.batch.phase != polling::Phase::idle) {
        return "unsent or held application messages";
    }
    if (has_received() || !process_->commands.empty() || !process_->notices.empty()) {
        return "unprocessed input";
    }
    if (!process_->worker.drained()) {
        return "what is queued or not acknowledged";
    }
    for (dataplane::PeerIndex peer = 0; peer < peers_.size(); ++peer) {
        const dataplane::Peer& it = process_->worker.peer(peer);
        if (!it.send.drained()) {
            return "data waiting for a peer";
        }
        if (it.reader.has_work()) {
            return "unread messages";
        }
        if (it.answer_probe) {
            return "a probe to answer";
        }
        if (!it.handled_report.deadline().is_never()) {
            return "progress to tell";
        }
    }
    return nullptr;
}

bool Node::greets(NodeId node) const {
    const protocol::Handshake& handshake = process_->controller.handshake(peer_of(node));
    return handshake.greeting() || handshake.half_open();
}

const char* Node::owes() const {
    if (!paused_) {
        if (!orders_.empty() || orders_under_way_ || has_received() || !process_->commands.empty() ||
            !process_->notices.empty()) {
            return "unprocessed input";
        }
        if (process_->worker.has_to_send()) {
            return "pending output";
        }
        if (process_->stop.has_begun()) {
            return "its stop";
        }
        if (topics_ != nullptr && polls_topics() && topics_->is_busy()) {
            return "its topics";
        }
    }
    if (!application_.idle() || process_->poller.batch.phase != polling::Phase::idle) {
        return "unsent or held application messages";
    }
    for (dataplane::PeerIndex peer = 0; peer < process_->worker.peer_count(); ++peer) {
        const dataplane::Peer& it = process_->worker.peer(peer);
        if (!it.send.drained() || it.open.has_frames() || it.large.active()) {
            return "what is queued or not acknowledged";
        }
        if (!application_.stalled() && !paused_ && it.reader.has_work()) {
            return "unread messages";
        }
        if (!paused_ && it.associated &&
            (it.answer_probe || !earlier(it.receive.ack_deadline(), it.handled_report.deadline()).is_never())) {
            return "an acknowledgement to send";
        }
        if (!paused_ && it.log != nullptr && it.send.has_unhandled() && it.log->is_timed &&
            it.log->their_cursor->load().handled == it.send.acknowledged_message()) {
            return "a cursor to look at";
        }
    }
    return nullptr;
}

SenderView Node::sender_view(NodeId to) const {
    dataplane::Peer& peer = process_->worker.peer(peer_of(to));
    dataplane::SendProgress shown(peer.send);
    peer.show(shown);
    return {.una = peer.send.window().una().value(),
            .acknowledged_message = peer.send.acknowledged_message(),
            .given_up_first = peer.send.given_up_first(),
            .given_up_last = peer.send.given_up_last(),
            .peer_incarnation = peer.addressee(),
            .handled_shown = shown.handled};
}

std::optional<Unseen> Node::unseen_by(const Node& reader) const {
    const dataplane::Peer& peer = process_->worker.peer(peer_of(reader.id()));
    const ReceiverView view = reader.receiver_view(id_);
    const protocol::SendWindow& window = peer.send.window();
    const protocol::Seqno next(view.rcv_nxt);
    if (!peer.send.is_on_log() || peer.log != host_->sound_logs(peer.index) || !settled_with(reader.id()) ||
        peer.addressee() != reader.incarnation() || peer.may_have_unacked || !view.known ||
        view.incarnation != incarnation() || next.before(window.una()) || next.after(window.nxt())) {
        return std::nullopt;
    }
    const std::uint64_t first =
        next == window.una() ? peer.send.acknowledged_message() + 1 : window.at(next - 1).next_message;
    return Unseen{peer.log, peer.send.conn_id(), {first, oracle_.last_accepted(id_, reader.id())}};
}

ReceiverView Node::receiver_view(NodeId from) const {
    const protocol::StreamMemory memory = process_->worker.peer(peer_of(from)).receive.memory();
    return {.known = memory.known, .incarnation = memory.incarnation, .rcv_nxt = memory.rcv_nxt};
}

}  // namespace bowline::sim
