#include "sim/needless_wait.hpp"

#include <cstdint>

#include "dataplane/multicast/endpoint.hpp"
#include "sim/topics/topic_end.hpp"

namespace bowline::sim {

namespace {

const dataplane::Peer& peer_in(const Node& node, const Node& other) {
    return node.worker().peer(node.peer_of(other.id()));
}

/// Whether accepted messages are in no queued packet yet.
bool has_unqueued_messages(const dataplane::Peer& peer) {
    return peer.open.has_frames() || peer.large.active() || (peer.inbox != nullptr && !peer.inbox->ring().empty());
}

/// Expired messages are reported first, and the application may have left no room for that.
bool waits_to_report(const Node& node, const dataplane::Peer& peer) {
    const dataplane::MessageAges* const ages = node.worker().ages_of(peer.index);
    return ages != nullptr && ages->reported < ages->expired && peer.events.free() <= dataplane::kEventsPerAssociation;
}

bool is_at_withdrawn(const Node& node, const dataplane::Peer& peer) {
    const dataplane::MessageAges* const ages = node.worker().ages_of(peer.index);
    const std::uint64_t unsent = peer.send.first_unsent_message();
    return (ages != nullptr && ages->expired >= unsent) ||
           (peer.withdrawn != nullptr && peer.withdrawn->first_from(unsent).first == unsent);
}

/// Whether the stream needs an ack, although its windows may have room. A new connection, behind a withdrawn message or
/// on a log, begins only when the old one's packets are acknowledged. To split a packet at a withdrawn message, the
/// window needs a free entry.
bool waits_for_ack(const Node& node, const dataplane::Peer& peer) {
    const bool moves_to_log = peer.log != nullptr && !peer.send.is_on_log();
    return peer.send.window().unacked_pkts() != 0 &&
           (is_at_withdrawn(node, peer) || moves_to_log || (peer.withdrawing && peer.send.window().full()));
}

// — packets —

/// Whether a stream leaves data unsent that both windows have room for, or for which neither an ack nor a timer will
/// come. `has_unqueued`: it has messages that are in no queued packet yet. `can_pack`: those need nothing but room.
bool stream_waits(const dataplane::StreamHead& stream, bool has_unqueued, bool can_pack) {
    const protocol::SendStream& send = stream.send;
    if (stream.dirty || !send.is_open()) {
        return false;  // the next turn serves it, or it needs a handshake
    }
    if (send.window().size() == 0) {
        return has_unqueued;
    }
    const bool has_room = send.window().nxt().before(send.limit()) && send.in_flight_pkts() < send.cwnd_pkts();
    const bool has_lost_all = send.lost_pkts() != 0 && send.in_flight_pkts() == 0;
    return has_room && (can_pack || send.window().queued_pkts() != 0 || has_lost_all);
}

// — logs —

/// Whether messages wait for the log, and neither a turn nor a look at the cursor is due.
bool has_stopped_writing(const Node& node, const dataplane::Peer& peer) {
    return peer.send.is_on_log() && !peer.dirty && peer.log->look_at != Time() && !waits_to_report(node, peer) &&
           (has_unqueued_messages(peer) || peer.send.window().queued_pkts() != 0);
}

/// Whether the next record could be written without another look at the cursor.
bool has_known_log_room(const dataplane::Peer& peer) {
    const protocol::SendWindow& window = peer.send.window();
    if (window.queued_pkts() == 0) {
        return !window.full();
    }
    return window.nxt().before(peer.send.limit()) && peer.log->out_conn_id == peer.send.conn_id() &&
           peer.log->out.fits(window.at(window.nxt()).payload_bytes);
}

/// A stream passes a withdrawn message only while the reader's window is open.
bool awaits_window_at_withdrawn(const Node& node, const dataplane::Peer& peer) {
    return is_at_withdrawn(node, peer) && !peer.send.window().una().before(peer.send.limit());
}

bool has_sound_logs(const Node& node, const dataplane::Peer& peer) {
    return peer.log != nullptr && peer.log == node.host()->sound_logs(peer.index);
}

bool message_waits(const Node& sender, const Node& receiver) {
    const dataplane::Peer& peer = peer_in(sender, receiver);
    if (!peer.send.is_on_log()) {
        const bool has_unqueued = has_unqueued_messages(peer);
        const bool can_pack = peer.open.has_frames() || (has_unqueued && !peer.send.window().full());
        return stream_waits(peer, has_unqueued, can_pack) && !waits_to_report(sender, peer) &&
               !waits_for_ack(sender, peer);
    }
    if (!has_stopped_writing(sender, peer)) {
        return false;
    }
    const bool has_reason =
        !has_known_log_room(peer) || waits_for_ack(sender, peer) || awaits_window_at_withdrawn(sender, peer);
    return !(peer.log->is_full && has_reason) || waits_for_finished_reader(sender, receiver);
}

// — multicast —

/// Whether a subscriber that holds the publisher has no room for the channel's next packet.
bool is_channel_held(const dataplane::multicast::MulticastContext& context,
                     const dataplane::multicast::MulticastChannel& channel) {
    for (dataplane::PeerIndex peer = 0; peer < context.spread.peers(); ++peer) {
        const auto* const remote = context.peer_state(peer);
        const auto* const subscriber = remote != nullptr ? remote->subscribers.find(channel.topic) : nullptr;
        if (subscriber != nullptr && subscriber->state.holds && subscriber->state.limit != 0 &&
            subscriber->state.limit <= channel.next()) {
            return true;
        }
    }
    return false;
}

/// Whether a channel has messages that `peer` has reported room for, and waits for more than `multicast_rate`.
bool channel_waits(const dataplane::multicast::MulticastEndpoint& endpoint, dataplane::PeerIndex peer) {
    const auto* const remote = endpoint.context.peer_state(peer);
    if (remote == nullptr || endpoint.deadline() == Time()) {
        return false;
    }
    bool waits = false;
    remote->subscribers.for_each([&](const dataplane::multicast::Subscriber& subscriber) {
        const dataplane::multicast::MulticastChannel& channel = subscriber.channel;
        const bool is_wanted =
            subscriber.state.way == dataplane::multicast::Way::multicast && channel.next() < subscriber.state.limit;
        const bool is_planned = channel.ready.is_queued || channel.watched.is_queued;
        waits = waits || (is_wanted && !is_planned && !channel.is_restricted && channel.sending.cursor.has_more() &&
                          !is_channel_held(endpoint.context, channel));
    });
    return waits;
}

/// Whether `peer` has asked for a packet, has no repair under way, and waits for more than the budgets of repairs.
bool repair_waits(const dataplane::multicast::MulticastEndpoint& endpoint, dataplane::PeerIndex peer) {
    const auto* const remote = endpoint.context.peer_state(peer);
    bool waits = false;
    if (remote != nullptr) {
        remote->subscribers.for_each([&](dataplane::multicast::Subscriber& subscriber) {
            dataplane::multicast::RepairRequests& requests = subscriber.state.repairs.requests;
            const bool is_planned = subscriber.in_repairs.is_queued && !endpoint.tracker.deadline().is_never();
            waits = waits || (!is_planned && requests.in_flight() == 0 && requests.next());
        });
    }
    return waits;
}

}  // namespace

const char* find_needless_wait(const Node& sender, const Node& receiver) {
    if (message_waits(sender, receiver)) {
        return "a message";
    }
    if (sender.topics() == nullptr) {
        return nullptr;
    }
    const dataplane::PeerIndex peer = sender.peer_of(receiver.id());
    const dataplane::topics::TopicScheduler& scheduler = sender.topics()->scheduler();
    const dataplane::topics::TopicStream* const stream = scheduler.stream_of(peer);
    if (stream != nullptr && stream->is_flowing() &&
        stream_waits(*stream, stream->first_waiting != nullptr, stream->open.has_frames())) {
        return "a topic's message";
    }
    // During a stop, the log of a synced topic can grow after the last flush of a step.
    const bool awaits_next_turn = sender.topics()->is_stopping() && sender.topics()->has_multicast_news();
    if (scheduler.multicast_endpoint() != nullptr && !awaits_next_turn &&
        channel_waits(*scheduler.multicast_endpoint(), peer)) {
        return "a multicast message";
    }
    if (scheduler.multicast_endpoint() != nullptr && repair_waits(*scheduler.multicast_endpoint(), peer)) {
        return "a repair of a multicast packet";
    }
    return nullptr;
}

bool waits_for_finished_reader(const Node& writer, const Node& reader) {
    if (writer.host() == nullptr || reader.host() == nullptr) {
        return false;
    }
    const dataplane::Peer& out = peer_in(writer, reader);
    const dataplane::Peer& in = peer_in(reader, writer);
    if (!has_stopped_writing(writer, out) || !has_sound_logs(writer, out) || !has_sound_logs(reader, in)) {
        return false;
    }
    const dataplane::LogCursor::View cursor = out.log->their_cursor->load();
    const bool has_finished =
        cursor.conn_id == out.send.conn_id() && cursor.rcv_nxt == out.send.window().nxt().wire() &&
        cursor.consumed == out.log->out.head().position && in.ring.reclaimed() == in.ring.published();
    const bool can_answer =
        in.associated && in.association.local_tag == out.association.remote_tag && in.receive.can_acknowledge();
    const bool may_be_answering = reader.worker().has_to_send() || writer.host()->has_input();
    return has_finished && can_answer && !may_be_answering;
}

}  // namespace bowline::sim
