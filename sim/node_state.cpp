// Part of Node: what the oracle and a run ask of it.
#include <algorithm>

#include "sim/node.hpp"
#include "sim/topics/topic_end.hpp"

namespace bowline::sim {

namespace {

/// Whether a stream leaves data unsent that both windows have room for, or for which neither an ack nor a timer will
/// come. `has_unqueued`: it has messages that are in no queued packet yet. This uses only the windows' numbers, and not
/// the conditions by which the worker decides.
bool waits_needlessly(const dataplane::StreamHead& stream, bool has_unqueued) {
    const protocol::SendStream& send = stream.send;
    if (stream.dirty || !send.is_open()) {
        return false;  // the next turn serves it, or it needs a handshake
    }
    if (send.window().size() == 0) {
        return has_unqueued;
    }
    const bool has_room = send.window().nxt().before(send.limit()) && send.in_flight_pkts() < send.cwnd_pkts();
    const bool has_lost_all = send.lost_pkts() != 0 && send.in_flight_pkts() == 0;
    return has_room && (stream.open.has_frames() || send.window().queued_pkts() != 0 || has_lost_all);
}

/// `ages` is null if messages do not expire.
bool message_waits_needlessly(const dataplane::Peer& peer, const dataplane::MessageAges* ages) {
    const bool has_unqueued = peer.open.has_frames() || peer.large.active();
    const std::uint64_t unsent = peer.send.first_unsent_message();
    if (ages != nullptr && ages->reported < ages->expired && peer.events.free() <= dataplane::kEventsPerAssociation) {
        return false;  // expired messages are reported first, and the application has left no room for that
    }
    if (peer.send.is_on_log()) {
        return !peer.dirty && !peer.log->is_full && (has_unqueued || peer.send.window().queued_pkts() != 0);
    }
    // A new connection, behind a withdrawn message or on a log, begins only when the old one's packets are
    // acknowledged. To split a packet at a withdrawn message, the window needs a free entry.
    const bool is_withdrawn = (ages != nullptr && ages->expired >= unsent) ||
                              (peer.withdrawn != nullptr && peer.withdrawn->first_from(unsent).first == unsent);
    const bool needs_ack = is_withdrawn || peer.log != nullptr || (peer.withdrawing && peer.send.window().full());
    return !(needs_ack && peer.send.window().unacked_pkts() != 0) && waits_needlessly(peer, has_unqueued);
}

const char* find_needless_wait(const dataplane::Peer& peer, const dataplane::MessageAges* ages,
                               const TopicEnd* topics) {
    if (message_waits_needlessly(peer, ages)) {
        return "a message";
    }
    const dataplane::topics::TopicStream* const stream =
        topics != nullptr ? topics->scheduler().stream_of(peer.index) : nullptr;
    if (stream != nullptr && stream->is_flowing() && waits_needlessly(*stream, stream->first_waiting != nullptr)) {
        return "a topic's message";
    }
    return nullptr;
}

}  // namespace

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
            .handled_shown = shown.handled,
            .needless_wait = find_needless_wait(peer, process_->worker.ages_of(peer.index), topics_.get())};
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
