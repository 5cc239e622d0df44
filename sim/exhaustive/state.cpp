#include "sim/exhaustive/state.hpp"

#include <cstring>

#include "protocol/check.hpp"
#include "protocol/inspector.hpp"
#include "protocol/mutant.hpp"
#include "protocol/wire/bytes.hpp"
#include "protocol/wire_clock.hpp"

namespace bowline {

namespace wire = protocol::wire;

/// Walks a node's internal state. docs/internals/SIMULATION.md lists what it omits.
struct Inspector {
    using StateHash = sim::StateHash;
    using SentPacket = protocol::SentPacket;
    using Duration = protocol::Duration;
    using Time = protocol::Time;

    /// Longer than two consecutive losses can delay a new connection.
    static constexpr Duration kGetsOnWithin = sim::kTick * 8;

    static void hold_still(sim::Node& node, sim::NodeId other) {
        if (!node.alive()) {
            return;
        }
        const dataplane::PeerIndex index = node.peer_of(other);
        protocol::SendStream& send = node.process_->worker.peer(index).send;
        protocol::Rtt rtt(node.config_.settings.rto_min, node.config_.settings.rto_max);
        rtt.sample(sim::kTick);
        for (std::uint32_t i = 0; i < send.rtt_.backoff(); ++i) {
            rtt.back_off();
        }
        send.rtt_ = rtt;
        // Or the length of each silence would be part of the state, since it decides whether a backoff is cut short.
        node.process_->worker.core_.peers.tags.set_watched(node.process_->worker.peer(index).association.local_slot,
                                                           false);
        if (!send.opened_at_.is_never()) {
            forget_attempts(send, node.config_.settings.give_up);
        }
        send.opened_at_ = Time::never();  // packets sent before this time are not measured
        control::Controller& controller = node.process_->controller;
        protocol::Handshake& handshake = controller.peers_[index].handshake;
        handshake.rtt_ = sim::kTick;
        controller.random_ = protocol::Random(std::uint64_t{node.id()} << 32U | handshake.nonce_count_);
    }

    /// For a stream just reopened, clears the packets' transmit counts and the time since the last progress. Both
    /// affect only giving up, and with the losses possible here a connection makes progress long before that.
    static void forget_attempts(protocol::SendStream& send, Duration give_up) {
        if (send.opened_at_ + kGetsOnWithin < send.last_progress_ + give_up) {
            send.last_progress_ = send.opened_at_;
        }
        for (protocol::Seqno seqno = send.window_.una(); seqno.before(send.window_.nxt()); ++seqno) {
            SentPacket& packet = send.window_.at(seqno);
            packet.transmissions =
                std::min<std::uint16_t>(packet.transmissions, packet.sent_at < send.opened_at_ ? 1 : 2);
        }
        auto& resent = send.loss_.resent_;
        for (std::uint64_t left = resent.size(); left > 0; --left) {
            auto entry = resent.front();
            resent.pop();
            entry.transmissions = send.window_.at(entry.seqno).transmissions;
            resent.push(entry);
        }
    }

    /// Hashes a clock reading from `of`, which sends to `to`. It is only ever compared with send times, so only the
    /// number of unacknowledged packets sent after it matters.
    static void add_reading(StateHash& hash, const sim::Node& of, sim::NodeId to, std::uint32_t reading) {
        if (!hash.with_times()) {
            return;
        }
        const protocol::SendWindow& window = of.worker().peer(of.peer_of(to)).send.window();
        std::uint64_t later = protocol::timestamp_before(reading, protocol::wire_timestamp(hash.now())) ? 1 : 0;
        for (protocol::Seqno seqno = window.una(); seqno.before(window.nxt()); ++seqno) {
            later += protocol::timestamp_before(reading, protocol::wire_timestamp(window.at(seqno).sent_at)) ? 1U : 0U;
        }
        hash.add(later);
    }

    static void add(StateHash& hash, const protocol::SendStream& send) {
        const protocol::SendWindow& window = send.window_;
        hash.add(window.una().value());
        hash.add(window.nxt().value());
        hash.add(window.end().value());
        hash.add(send.limit_.value());
        hash.add(send.latest_limit_.value());
        hash.add(std::uint64_t{send.conn_id_} << 2U | (send.open_ ? 2U : 0U) | (send.opening_ ? 1U : 0U));
        hash.add(send.handled_message_ << 32U | send.acknowledged_message_);
        if (send.has_unhandled()) {
            hash.add(send.given_up_seqno_);
            hash.add_future(send.retain_until_);
        }
        hash.add(send.given_up_last_ << 32U | send.given_up_first_);
        hash.add(send.first_seqno_.value() << 32U | send.first_message_);
        hash.add(std::uint64_t{send.rtt_.backoff()} << 1U | (send.rtt_.has_sample() ? 1U : 0U));
        hash.add(send.cwnd_pkts());  // the only state of `fixed`, which these nodes use
        // The width of the reordering window is irrelevant: it always rounds to one tick.
        hash.add((send.loss_.reordering_seen_ ? 1U : 0U) | (send.peer_repeats_ ? 2U : 0U));
        if (send.drained()) {
            return;  // the remaining state restarts with the next send
        }
        for (protocol::Seqno seqno = window.una(); seqno.before(window.end()); ++seqno) {
            const SentPacket& packet = window.at(seqno);
            hash.add(packet.next_message << 8U | static_cast<std::uint64_t>(packet.state) << 4U |
                     (packet.boundary ? 2U : 0U) | (packet.in_lost_queue ? 1U : 0U));
            hash.add(std::min(packet.transmissions, protocol::SendStream::kOften));
            if (packet.state != SentPacket::State::queued) {
                hash.add(packet.sent_at);
            }
        }
        hash.add_future(send.retain_until_);
        hash.add(send.last_progress_);
        hash.add(send.sacked_pkts_);
        if (send.loss_.in_flight_pkts() > 0) {
            hash.add(send.last_sent_);
        }
        hash.add(send.tail_probe_end_.has_value()
                     ? send.tail_probe_end_->value() << 1U | (send.tail_probe_was_early_ ? 1U : 0U)
                     : 0);
        const unsigned doubt = !send.timeout_unanswered_ ? 0U : send.resent_since_timeout_ ? 2U : 1U;
        hash.add(send.timeout_end_.has_value() ? send.timeout_end_->value() << 2U | doubt : 0);
        if (send.window_probe_backoff_ > 0) {
            hash.add(send.window_probe_backoff_);
            hash.add(send.window_probe_sent_);
        }
        add(hash, send.loss_, window);
    }

    static void add(StateHash& hash, const protocol::LossDetector& loss, const protocol::SendWindow& window) {
        // The newest delivered packet is compared with those in flight, so it is irrelevant if they are all newer.
        bool matters = false;
        for (protocol::Seqno seqno = window.una(); seqno.before(window.nxt()); ++seqno) {
            const Time sent_at = window.at(seqno).sent_at;
            matters = matters || sent_at < loss.newest_sent_at_ ||
                      (sent_at == loss.newest_sent_at_ && !loss.newest_.before(seqno));
        }
        if (matters) {
            hash.add(loss.newest_sent_at_);
            hash.add(loss.newest_.value());
            hash.add_length(loss.newest_rtt_);
        }
        hash.add(protocol::later(loss.originals_, window.una()).value());
        hash.add(protocol::later(loss.highest_delivered_, window.una() - 1).value());
        // A queue is a view of its storage, so this copy can be drained.
        for (auto resent = loss.resent_; !resent.empty(); resent.pop()) {
            if (!loss.is_stale(resent.front(), window)) {
                hash.add(resent.front().seqno.value());
            }
        }
        for (auto lost = loss.lost_; !lost.empty(); lost.pop()) {
            if (!lost.front().before(window.una())) {
                hash.add(lost.front().value());
            }
        }
        hash.add(loss.in_flight_pkts_ << 32U | loss.lost_pkts_);
        hash.add_future(loss.reorder_deadline_);
        hash.add(loss.resent_delivered_ ? 1U : 0U);
    }

    static void add(StateHash& hash, const protocol::ReceiveStream& receive, std::uint64_t consumed) {
        const protocol::ReceiveWindow& window = receive.window_;
        hash.add(window.rcv_nxt().value());
        hash.add(std::uint64_t{receive.conn_id_} << 8U | (receive.open_ ? 1U : 0U) | (receive.known_ ? 2U : 0U) |
                 (receive.drained_ ? 4U : 0U) | (receive.ack_now_ ? 8U : 0U) | (receive.sack_due_ ? 16U : 0U));
        hash.add(receive.drained_at_.value());
        hash.add(receive.incarnation_ ^ receive.stream_id_);
        hash.add(window.next_position() - consumed);
        for (std::uint64_t i = 0; i < window.capacity(); ++i) {
            if (window.test(window.next_position() + i)) {
                hash.add(i);
            }
        }
        hash.add(receive.unacked_pkts_);
        hash.add_future(receive.ack_deadline_);
        hash.add(receive.granted_.value());
    }

    static void add(StateHash& hash, const dataplane::Peer& peer, const sim::Node& other, sim::NodeId self) {
        std::uint64_t flags = 0;
        for (const bool flag : {peer.associated,
                                peer.up,
                                peer.in_view(),
                                peer.membership != dataplane::Membership::out,
                                peer.stopping,
                                peer.dirty,
                                peer.ready,
                                peer.answer_probe,
                                peer.wanted_said,
                                peer.heard_said,
                                peer.dropped_dirty,
                                peer.expected,
                                peer.may_have_unacked,
                                peer.has_timestamp,
                                peer.open.has_frames(),
                                peer.reader.at_.known,
                                peer.reader.at_.forgotten,
                                peer.reader.at_.assembling,
                                peer.reader.has_work(),
                                peer.handled_report.is_owed(),
                                peer.withdrawing,
                                peer.said_where_it_stopped}) {
            flags = flags << 1U | (flag ? 1U : 0U);
        }
        hash.add(flags);
        hash.add(std::uint64_t{peer.probe_conn_id} << 32U | peer.rotation_asked);
        if (peer.has_timestamp) {
            add_reading(hash, other, self, peer.newest_timestamp);
        }
        hash.add(peer.next_message << 32U | static_cast<std::uint64_t>(peer.open.at - peer.open.begin));
        for (protocol::NumberSet::Range range{0, 0}; peer.withdrawn != nullptr;) {
            range = peer.withdrawn->first_from(range.last + 1);
            if (range.first == 0) {
                break;
            }
            hash.add(range.first << 32U | range.last);
        }
        hash.add(peer.reader.at_.next_message);
        hash.add_future(peer.handled_report.deadline());
        for (std::uint32_t index = peer.events.popped(); index != peer.events.pushed(); ++index) {
            const dataplane::PeerEvent event = peer.events.at(index);
            hash.add(event.first << 32U | event.last << 8U | static_cast<std::uint64_t>(event.kind) << 2U |
                     (event.certain ? 2U : 0U) | (peer.events.is_due(index, peer.reader.position()) ? 1U : 0U));
        }
        hash.add(peer.addressee());
        hash.add(std::uint64_t{peer.association.local_tag} << 32U | peer.association.remote_tag);
        hash.add(peer.expected ? peer.candidate.local_tag : 0);
        hash.add(peer.asks.about_);
        if (peer.asks.about_ != 0) {
            hash.add_limit(peer.asks.next_);
            hash.add_length(peer.asks.interval_);
        }
        add(hash, peer.send);
        add(hash, peer.receive, peer.ring.reclaimed());
    }

    static void add(StateHash& hash, const protocol::Handshake& handshake) {
        hash.add(handshake.live_.has_value() ? handshake.live_->local_nonce : 0);
        hash.add(handshake.live_.has_value() ? handshake.live_->peer.nonce : 0);
        hash.add(handshake.verified_nonce_);
        hash.add(handshake.nonce_count_);
        hash.add(handshake.superseded_.has_value() ? handshake.superseded_->local_nonce : 0);
        const auto& greeting = handshake.greeting_;
        hash.add((greeting.active ? 1U : 0U) | (greeting.renew ? 2U : 0U));
        if (greeting.active) {
            hash.add(greeting.nonce);
            hash.add(greeting.sent);
            if (greeting.sent > 0) {
                hash.add_limit(greeting.last_sent + protocol::Handshake::kHastenAfter);
            }
            hash.add_future(greeting.next_at);
        }
        if (handshake.candidate_.has_value()) {
            hash.add(handshake.candidate_->agreement.peer.nonce);
            hash.add(handshake.candidate_->agreement.local_nonce);
            hash.add(handshake.candidate_->sent);
            hash.add_limit(handshake.candidate_->begun + protocol::Handshake::kHold);
            hash.add_future(handshake.candidate_->next_at);
            hash.add_future(handshake.candidate_->expires);
        }
    }

    static void add(StateHash& hash, const sim::Node& node, const sim::Node& other) {
        BOWLINE_CHECK(node.alive());
        const control::Controller& controller = node.controller();
        const dataplane::PeerIndex index = node.peer_of(other.id());
        add(hash, node.worker().peer(index), other, node.id());
        const control::Controller::Peer& peer = controller.peers_[index];
        add(hash, peer.handshake);
        std::uint64_t flags = 0;
        for (const bool flag :
             {peer.endpoints_due, peer.close_due, peer.in_view, peer.worker_has_in_view, peer.close_connections_due,
              peer.rotate_due, peer.forget_due, !node.process_->commands.empty(), !node.process_->notices.empty(),
              !node.orders_.empty(), node.orders_under_way_, node.application_.stalled_}) {
            flags = flags << 1U | (flag ? 1U : 0U);
        }
        hash.add(flags);
        hash.add(node.application_.jobs_.size() << 32U | node.application_.withdrawals_.size());
        for (const auto& job : node.application_.jobs_) {
            hash.add(job.count);
        }
        for (const auto& withdrawal : node.application_.withdrawals_) {
            hash.add(withdrawal.number);
        }
        hash.add(peer.incarnation.value_or(0));
        hash.add_future(controller.due_.next());
    }

    /// Hashes a packet by its possible effects. For a stale packet these do not depend on its contents: conn-ids, una
    /// and rcv_nxt never decrease while its tag is known, and an unknown tag never becomes known.
    static void add(StateHash& hash, std::span<const std::byte> packet, const sim::Node& from, const sim::Node& to) {
        BOWLINE_CHECK(packet.size() >= wire::kHeaderBytes);
        const wire::Header header = wire::load_header(packet.data());
        const std::span<const std::byte> rest = packet.subspan(wire::kHeaderBytes);
        const dataplane::Peer& at = to.worker().peer(to.peer_of(from.id()));
        const bool is_present = at.associated && header.tag == at.association.local_tag;
        const bool is_known =
            is_present || (at.expected && header.tag == at.candidate.local_tag) || !nothing_old_has_effects();
        hash.add(std::uint64_t{header.tag} << 32U | header.slot);
        const bool is_for_control = header.type == wire::Type::hello || header.type == wire::Type::hello_ack ||
                                    header.type == wire::Type::reset;
        if (!is_for_control && !is_known) {
            return;
        }
        const bool is_drained = header.has(wire::kFlagDrained);
        hash.add(static_cast<std::uint64_t>(header.type) << 1U | (is_drained ? 1U : 0U));
        if (header.type != wire::Type::data && header.type != wire::Type::ack) {
            hash.add(std::uint64_t{header.conn_id} << 32U | header.seqno);
            hash.add(header.flags);
            hash.add(rest);
            return add_ack(hash, header, to, from.id());
        }
        const bool may_be_old = is_present && nothing_old_has_effects();
        if (!may_be_old || !is_old_ack(header, at.send)) {
            add_ack(hash, header, to, from.id());
            hash.add(header.type == wire::Type::ack ? rest : rest.first(0));
        } else if (may_tell_of_handling(header, at.send)) {
            hash.add(header.cum_ack);
        }
        if (header.has(wire::kFlagHandled)) {
            hash.add(rest);
        }
        if (is_drained) {
            hash.add(header.seqno);
        }
        if (header.type == wire::Type::data) {
            const bool is_over = may_be_old && header.conn_id < at.receive.conn_id();
            const bool is_old = is_over || (may_be_old && header.conn_id == at.receive.conn_id() &&
                                            is_before(header.seqno, at.receive.window().rcv_nxt()));
            hash.add((is_over ? 1U : 0U) | (is_old ? 2U : 0U));
            if (!is_over) {
                add_reading(hash, from, to.id(), header.timestamp);
            }
            if (!is_old) {
                hash.add(std::uint64_t{header.conn_id} << 32U | header.seqno);
                hash.add(header.flags);
                hash.add(rest);
            }
        }
    }
    /// Protocol rules make stale packets harmless, unless a mutant deliberately breaks one.
    static bool nothing_old_has_effects() {
#ifdef BOWLINE_MUTANTS
        return !protocol::any_mutant();
#else
        return true;
#endif
    }
    static bool is_before(std::uint32_t number, protocol::Seqno of) {
        return protocol::Seqno::expand(number, of).before(of);
    }
    static bool is_old_ack(const wire::Header& header, const protocol::SendStream& send) {
        return !header.has(wire::kFlagAck) || header.ack_conn_id < send.conn_id() ||
               (header.ack_conn_id == send.conn_id() && is_before(header.cum_ack, send.window().una()));
    }
    /// An ack of an earlier connection can still say that all is handled.
    static bool may_tell_of_handling(const wire::Header& header, const protocol::SendStream& send) {
        return header.has(wire::kFlagAck) && !header.has(wire::kFlagUnhandled) &&
               (!is_before(header.cum_ack, send.window().una()) || header.cum_ack == send.given_up_seqno_);
    }
    /// Omits ack_delay, which only delay-based congestion control reads; these nodes use `fixed`.
    static void add_ack(StateHash& hash, const wire::Header& header, const sim::Node& to, sim::NodeId from) {
        hash.add(std::uint64_t{header.ack_conn_id} << 32U | header.cum_ack);
        hash.add(std::uint64_t{header.window} << 1U | (header.has(wire::kFlagUnhandled) ? 1U : 0U));
        if (header.has(wire::kFlagEcho)) {
            add_reading(hash, to, from, header.echo);
        }
    }

    static void add(StateHash& hash, const sim::Oracle& oracle) {
        for (const auto& stream : oracle.streams_) {
            hash.add(stream->settled << 32U | stream->handled);
            hash.add(stream->twice_through << 32U | stream->repeats);
            for (const auto& message : stream->messages) {
                hash.add(message.fate);
            }
            for (const auto& range : stream->acknowledged) {
                hash.add(range.first << 32U | range.last);
            }
        }
        for (const auto& node : oracle.nodes_) {
            for (const auto& in : node.in) {
                hash.add(in.next << 1U | (in.up ? 1U : 0U));
            }
        }
    }

    static std::uint64_t outcome(const sim::Oracle& oracle) {
        StateHash hash(sim::Time(), false);
        for (const auto& stream : oracle.streams_) {
            for (const auto& message : stream->messages) {
                hash.add(message.fate);
            }
        }
        return hash.value();
    }
};

}  // namespace bowline

namespace bowline::sim {

void StateHash::add(std::span<const std::byte> bytes) {
    std::size_t at = 0;
    for (; at + 8 <= bytes.size(); at += 8) {
        add(wire::load_le64(bytes.data() + at));
    }
    std::uint64_t rest = bytes.size();
    for (; at < bytes.size(); ++at) {
        rest = rest << 8U | std::to_integer<std::uint64_t>(bytes[at]);
    }
    add(rest);
}

void hold_still(Node& node, NodeId peer) { Inspector::hold_still(node, peer); }
void add_node(StateHash& hash, const Node& node, const Node& other) { Inspector::add(hash, node, other); }
void add_oracle(StateHash& hash, const Oracle& oracle) { Inspector::add(hash, oracle); }
std::uint64_t outcome_of(const Oracle& oracle) { return Inspector::outcome(oracle); }

void add_frame(StateHash& hash, std::span<const std::byte> frame, const Node& from, const Node& to) {
    Inspector::add(hash, frame.subspan(bowline_at(frame)), from, to);
}

}  // namespace bowline::sim
