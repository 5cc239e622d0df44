#include "engine/observe/stall.hpp"

namespace bowline::engine {

namespace {

Stall why_stream_waits(const Reachability& peer, const dataplane::ConnectionSnapshot::Send& send) {
    const bool is_unanswered = send.backoff > 0 && send.una != send.nxt;
    // Shared memory neither loses nor delays: what is not acknowledged lies there because the peer does not fetch it.
    if (send.on_log) {
        return send.is_unfetched || send.waits ? Stall::peer_not_reading : Stall::none;
    }
    if (peer.on_host && (is_unanswered || (send.waits && send.open && send.nxt >= send.limit))) {
        return Stall::peer_not_reading;
    }
    // With no free packets, no reply can be received even if the peer sends one.
    if (is_unanswered && !send.lacks_packets) {
        return Stall::no_answer;
    }
    if (!is_unanswered && (!send.waits || !send.open)) {
        return Stall::none;
    }
    if (send.device_full) {
        return Stall::device_full;
    }
    if (send.lacks_packets) {
        return Stall::pool_empty;
    }
    if (send.nxt >= send.limit) {
        return send.una >= send.limit ? Stall::peer_not_reading : Stall::window;
    }
    if (send.in_flight_pkts >= send.cwnd_pkts) {
        const bool is_congested = peer.congestion_controlled || send.is_slowed;
        return is_congested ? Stall::congestion : peer.on_host ? Stall::peer_not_reading : Stall::window;
    }
    return Stall::none;
}

}  // namespace

Stall why_not_sending(const Reachability& peer, const dataplane::ConnectionSnapshot& connection) {
    // A static view includes every peer that responds, so there the useful reason is why it does not respond.
    if (peer.external_views && !peer.in_view) {
        return Stall::no_view;
    }
    if (!peer.associated) {
        return peer.neighbour_known ? Stall::no_association : Stall::neighbour;
    }
    if (!connection.in_view) {
        return Stall::no_view;
    }
    const Stall of_messages = why_stream_waits(peer, connection.send);
    return of_messages != Stall::none ? of_messages : why_stream_waits(peer, connection.topic_send);
}

Stall why_not_receiving(const dataplane::ConnectionSnapshot& connection) {
    const auto is_full = [](const dataplane::ConnectionSnapshot::Receive& ring) {
        return ring.open && ring.free_pkts == 0;
    };
    return is_full(connection.receive) || is_full(connection.topic_receive) ? Stall::not_reading : Stall::none;
}

}  // namespace bowline::engine
