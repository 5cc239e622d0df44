#pragma once

// Part of Worker: construction, destruction and invariants.
#include "dataplane/worker/worker.hpp"

namespace bowline::dataplane {

template <Port P>
Worker<P>::Worker(P& port, const WorkerConfig& config, SpscRing<Command>& commands, SpscRing<Notice>& notices,
                  std::span<PeerActivity> activity, protocol::Random random, protocol::Time now,
                  std::unique_ptr<KeyTable> keys)
    : core_(port, config, notices, activity, random, now),
      envelopes_(core_, std::move(keys)),
      commands_(commands),
      own_windows_(settings_to_itself(config.settings), 1, 1, core_.counters) {
    BOWLINE_CHECK(notices.capacity() > std::size_t{kNoticesPerPeer} * config.peers);
    constexpr std::uint32_t longest_frame = wire::kFrameHeaderBytes + wire::kFrameLengthMax;
    if (core_.peers.find(self()) == nullptr) {
        return;
    }
    Peer& own = core_.peers[self()];
    own.set_membership(Membership::in);
    own.associated = true;
    own.frames_bytes_max = std::min(port.payload_capacity(), longest_frame);
    own_windows_.lend_sending(own);  // for good: the node itself has no deadline at which they would be reclaimed
    own_windows_.lend_receiving(own);
}

template <Port P>
Worker<P>::~Worker() {
    if (ingest::Inbox* const inbox = core_.ingest_inbox()) {
        inbox->release_all(core_.port);
    }
    for (Peer* const peer : core_.peers.own()) {
        core_.buffers.drop_packets(*peer, true);
        if (topics::TopicStream* const stream =
                core_.topics != nullptr ? core_.topics->stream_of(peer->index) : nullptr) {
            core_.buffers.drop_packets(*stream, true);
        }
        for (Packet* const packet : {peer->open.packet, peer->inbox != nullptr ? peer->inbox->blank() : nullptr,
                                     peer->log != nullptr ? peer->log->refuge : nullptr}) {
            if (packet != nullptr) {
                core_.buffers.release_data(packet);
            }
        }
    }
    while (Command* command = commands_.front()) {
        if (command->packet != nullptr) {
            core_.port.free(command->packet);
        }
        commands_.pop();
    }
    core_.port.free_bulk(burst_.data(), burst_count_);
}

/// What the fast path remembers is what the general way would compute.
template <Port P>
void Worker<P>::check_fast_path(const Peer& peer) const {
    if (peer.is_quiet()) {
        BOWLINE_CHECK(sender_.may_be_quiet(peer));
        BOWLINE_CHECK(peer.send.window().queued_pkts() == 0 || (peer.dirty && peer.open.has_frames()));
        BOWLINE_CHECK(peer.quiet_below == peer.whole_message_below());
        BOWLINE_CHECK(peer.quiet_header == transmitter_.quiet_header_of(peer));
    }
    BOWLINE_CHECK(peer.is_quiet() || !peer.timer_is_near);
    BOWLINE_CHECK(!peer.clear_to_send || (peer.is_quiet() && peer.send.may_send_at_once()));
    if (peer.open.unchecked_end != 0) {
        BOWLINE_CHECK(peer.dirty && peer.send.is_open() && !peer.large.active() && !core_.stopping);
        BOWLINE_CHECK(!peer.open.takes_unchecked(peer.open.room()));
    }
    core_.delivery.check_invariants(peer);
    BOWLINE_CHECK(peer.log_credit == 0 || peer.log_credit <= log_sender_.log_credit_of(peer));
    if (&peer == core_.peers.expected.peer) {
        BOWLINE_CHECK(core_.peers.expected.first_word >> 32U == peer.association.local_tag);
        BOWLINE_CHECK(peer.takes_in_order());
        BOWLINE_CHECK(core_.peers.tags.is_in_use(peer.association.local_slot, peer.association.local_tag));
    }
}

template <Port P>
void Worker<P>::check_invariants() const {
    const auto one_if_packet = [](const Packet* handle) { return handle != nullptr && !is_record(handle) ? 1U : 0U; };
    std::uint64_t data_packets = 0;
    std::uint64_t received_packets = 0;
    for (const Peer* const peer : core_.peers.own()) {
        peer->send.check_invariants();
        peer->receive.check_invariants();
        const protocol::SendWindow& window = peer->send.window();
        for (protocol::Seqno seqno = window.una(); seqno.before(window.end()); ++seqno) {
            data_packets += one_if_packet(window.at(seqno).packet);
        }
        data_packets +=
            one_if_packet(peer->open.packet) + (peer->inbox != nullptr ? one_if_packet(peer->inbox->blank()) : 0);
        if (peer->log != nullptr) {
            peer->log->out.check_invariants();
            data_packets += one_if_packet(peer->log->refuge);
        }
        BOWLINE_CHECK(!peer->send.is_on_log() || peer->log != nullptr);
        BOWLINE_CHECK(!is_record(peer->open.packet) ||
                      (peer->send.is_on_log() && peer->dirty && window.queued_pkts() == 0));
        BOWLINE_CHECK(peer->open.packet == nullptr || peer->open.at <= peer->open.end);
        BOWLINE_CHECK(peer->borrows == (peer->lent_sending != nullptr || peer->lent_receiving != nullptr));
        check_fast_path(*peer);
        received_packets += peer->receive.window().out_of_order_pkts();
        for (std::uint64_t position = peer->ring.reclaimed(); position != peer->ring.published(); ++position) {
            received_packets += one_if_packet(peer->ring.slot(position).packet);
        }
        BOWLINE_CHECK(peer->ring.published() == peer->receive.window().next_position());
        BOWLINE_CHECK(!peer->send.is_open() || (peer->associated && peer->in_view()));
        BOWLINE_CHECK(!peer->receive.is_open() || (peer->associated && peer->in_view()));
        BOWLINE_CHECK(peer->next_message > peer->send.acknowledged_message());
    }
    BOWLINE_CHECK(data_packets == core_.buffers.send_budget.used());
    BOWLINE_CHECK(received_packets == core_.buffers.receive_budget.used());
    core_.timers.wheel().check_invariants();
    if (const topics::TopicStream* const stream = core_.expected_topics.stream) {
        BOWLINE_CHECK(stream->up && stream->has_heard && stream->takes_in_order());
        BOWLINE_CHECK(core_.expected_topics.first_word >> 32U == stream->association.local_tag);
        BOWLINE_CHECK(core_.peers.tags.is_in_use(stream->association.local_slot, stream->association.local_tag));
    }
}

}  // namespace bowline::dataplane
