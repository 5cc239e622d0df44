// Untrusted input from the network: each frame is parsed, then either dispatched or rejected and counted.

#include <fmt/format.h>

#include "control/control_frame.hpp"
#include "control/controller.hpp"
#include "protocol/check.hpp"
#include "protocol/mutant.hpp"

namespace bowline::control {

namespace wire = protocol::wire;
using dataplane::DownReason;
using dataplane::Notice;
using dataplane::PeerIndex;
using protocol::Duration;
using protocol::HandshakeRefusal;
using protocol::Time;
using wire::FrameClass;
using wire::ParsedFrame;

namespace {

/// A stopping peer is unlikely to answer right away. If it comes back, it sends its own HELLO.
constexpr Duration kGreetAfterStop = Duration::ms(100);

}  // namespace

/// Returns false, and counts the frame, if it is not for us.
bool Controller::parse_ours(const Notice& notice, ParsedFrame& frame) {
    // The worker may have relied on checksum offload; this thread has time to verify in software.
    const bool is_opened = is_secured() && notice.kind != Notice::Kind::unproven;  // in place, if it is UDP
    const wire::Verify verify = {.ip_checksum = true, .udp_checksum = !is_opened, .demand_udp_checksum = false};
    frame = wire::parse_frame({notice.bytes, notice.number}, verify);
    if (frame.kind == FrameClass::stray) {
        counters_.add(frame.stray);
        return false;
    }
    // VLAN 0 means no VLAN: the tag carries only a priority (IEEE 802.1Q §6.9).
    const std::uint16_t vlan = frame.vlan == 0 ? wire::kNoVlan : frame.vlan;
    if (vlan != local_.vlan) {
        counters_.add(Counter::wrong_vlan);
        return false;
    }
    if (frame.kind == FrameClass::arp || frame.kind == FrameClass::listener_query) return true;
    const bool ours =
        local_.address.has(frame.dst_ip) && (frame.kind != FrameClass::udp || frame.dst_port == local_.udp_port);
    if (!ours || probe_) {
        counters_.add(Counter::not_for_us);
        return false;
    }
    if (frame.src_mac == local_.address.mac || local_.address.has(frame.src_ip)) {
        counters_.add(Counter::own_frame);
        return false;
    }
    // Replies go to the source address, so it must be unicast.
    if (frame.src_mac.is_zero() || frame.src_mac.is_multicast() || frame.src_ip.is_multicast()) {
        counters_.add(Counter::bad_source_mac);
        return false;
    }
    return !is_opened || frame.kind != FrameClass::udp || attribute(frame);
}

/// Returns false, and counts the frame, if it is not a Bowline packet for us.
bool Controller::parse_datagram(const Notice& notice, ParsedFrame& frame, wire::Segment& segment) {
    if (!parse_ours(notice, frame)) return false;
    if (frame.kind != FrameClass::udp) {
        counters_.add(Counter::unexpected_type);
        return false;
    }
    const wire::Decoded<wire::Segment> decoded = wire::decode(frame.payload);
    if (!decoded) {
        counters_.add(decoded.error());
        return false;
    }
    segment = *decoded;
    return true;
}

Controller::ReplyBytes Controller::on_frame(Time now, const Notice& notice) {
    ParsedFrame frame;
    if (!parse_ours(notice, frame)) return 0;
    switch (frame.kind) {
        case FrameClass::arp:
            on_arp(now, frame);
            break;
        case FrameClass::icmp_echo_request:
            return on_echo_request(now, notice);
        case FrameClass::listener_query:
            on_listener_query(now, frame);
            break;
        case FrameClass::udp:
            on_greeting(now, frame);
            break;
        case FrameClass::stray:
            break;
    }
    return 0;
}

Controller::ReplyBytes Controller::on_echo_request(Time now, const Notice& notice) {
    if (!echoes_.try_take(now)) {
        counters_.add(Counter::echo_rate_limited);
        return 0;
    }
    counters_.add(Counter::echo_replies_sent);
    const std::size_t bytes = wire::turn_into_echo_reply({notice.bytes, notice.number}, local_.address.mac);
    return static_cast<ReplyBytes>(bytes);
}

void Controller::on_arp(Time now, const ParsedFrame& frame) {
    const std::optional<wire::Arp> arp = wire::parse_arp(frame);
    if (!arp) return counters_.add(wire::Stray::bad_arp);
    if (probe_) return on_arp_while_probing(now, *arp);
    const NextHops::Outcome outcome = next_hops_.on_arp(now, *arp);
    if (outcome.conflict || (outcome.reply && arp->is_probe())) defend_address(now, *arp);
    if (outcome.changed != NextHops::kNoHop) on_hop_changed(now, outcome.changed);
    if (!outcome.reply) return;
    if (!arp_replies_.try_take(now)) return counters_.add(Counter::arp_rate_limited);
    counters_.add(Counter::arp_replies_sent);
    transmit(make_arp_frame(*outcome.reply, outcome.reply->target_mac, local_.vlan));
}

/// Handles a datagram that the worker cannot match by tag. Only handshake packets are accepted.
void Controller::on_greeting(Time now, const ParsedFrame& frame) {
    if (mutated(protocol::Mutant::greeted_in_one_family) && frame.dst_ip != local_.address.subnets.front().ip) return;
    const wire::Decoded<wire::Segment> segment = wire::decode(frame.payload);
    if (!segment) return counters_.add(segment.error());
    const wire::Type type = segment->header.type;
    const bool has_hello = type == wire::Type::hello || type == wire::Type::hello_ack;
    if (!has_hello && type != wire::Type::hello_done) return counters_.add(Counter::unexpected_type);

    const PeerIndex index = find_peer(frame.src_ip);
    if (!has_hello) {
        if (index == dataplane::kNoPeer) return counters_.add(Counter::hello_unknown_address);
        return on_hello_done(now, index, frame, *segment);
    }
    const wire::Decoded<wire::Hello> hello = wire::decode_hello(type, segment->content);
    if (!hello) return counters_.add(hello.error());
    if (index == dataplane::kNoPeer) {
        counters_.add(Counter::hello_unknown_address);
        if (discovers_) return;
        return warn(now, fmt::format("'{}' greets from {}, which is the address of no configured peer; it is not "
                                     "answered. To accept it, add a peer with that name and address",
                                     hello->from.view(), frame.src_ip.to_string()));
    }
    if (type == wire::Type::hello) {
        on_hello(now, index, frame, *hello);
    } else {
        on_hello_ack(now, index, frame, *hello);
    }
}

void Controller::on_hello(Time now, PeerIndex index, const ParsedFrame& frame, const wire::Hello& hello) {
    Peer& peer = peers_[index];
    const HandshakeRefusal refusal = peer.handshake.on_hello(now, hello);
    if (refusal != HandshakeRefusal::none) refuse(now, refusal, peer, hello);
    if (refusal != HandshakeRefusal::none && refusal != HandshakeRefusal::simultaneous) return;
    if (is_own_hop(index)) {
        peer.greeted_from = frame.src_mac;
        const NextHops::Hop hop = next_hops_.hop_of(index);
        if (next_hops_.on_heard(now, hop, frame.src_mac)) on_hop_changed(now, hop);
    }
    service(now, index);
}

void Controller::on_hello_ack(Time now, PeerIndex index, const ParsedFrame& frame, const wire::Hello& hello) {
    Peer& peer = peers_[index];
    const HandshakeRefusal refusal = peer.handshake.on_hello_ack(now, hello);
    if (refusal == HandshakeRefusal::none) {
        on_reachable(now, index, frame.src_mac);
        return on_associated(now, index);
    }
    refuse(now, refusal, peer, hello);
    // The peer may be waiting for another HELLO_DONE.
    if (refusal == HandshakeRefusal::duplicate) service(now, index);
}

void Controller::on_hello_done(Time now, PeerIndex index, const ParsedFrame& frame, const wire::Segment& segment) {
    const wire::Decoded<wire::HelloDone> done = wire::decode_hello_done(segment.content);
    if (!done) return counters_.add(done.error());
    const HandshakeRefusal refusal = peers_[index].handshake.on_hello_done(now, segment.header.tag, *done);
    // Duplicates are normal: the worker usually reports the tag first. The fresh nonces still verify the peer's MAC
    // address.
    const bool is_first = refusal == HandshakeRefusal::none;
    if (!is_first && refusal != HandshakeRefusal::duplicate) return counters_.add(refusal);
    on_reachable(now, index, frame.src_mac);
    if (is_first) on_associated(now, index);
}

void Controller::refuse(Time now, HandshakeRefusal refusal, const Peer& peer, const wire::Hello& hello) {
    counters_.add(refusal);
    if (refusal == HandshakeRefusal::own_name) {
        warn(now, fmt::format("the node at {} is named '{}', like this node; rename one of them", peer.ip.to_string(),
                              hello.from.view()));
    } else if (refusal == HandshakeRefusal::wrong_name) {
        counters_.add(Counter::hello_name_mismatch);
        warn(now,
             fmt::format("{}: '{}' greets '{}', but this node is '{}' and its configuration has '{}' at that "
                         "address; names and addresses must agree on both sides",
                         peer.ip.to_string(), hello.from.view(), hello.to.view(), local_.name.view(), peer.name()));
    }
}

void Controller::on_unknown_tag(Time now, const Notice& notice) {
    ParsedFrame frame;
    wire::Segment segment;
    if (!parse_datagram(notice, frame, segment)) return;
    // Never answer a RESET with a RESET. HELLO and HELLO_ACK carry no tag we could know.
    const wire::Type type = segment.header.type;
    if (type == wire::Type::reset || type == wire::Type::hello || type == wire::Type::hello_ack) {
        return counters_.add(Counter::unexpected_type);
    }
    const PeerIndex index = find_peer(frame.src_ip);
    if (index == dataplane::kNoPeer) return counters_.add(Counter::reset_unknown_address);
    if (const NextHops::Hop hop = next_hops_.hop_of(index); is_secured() && hop != NextHops::kNoHop) {
        if (!reaches(index)) return next_hops_.want(now, hop);
        frame.src_mac = *next_hops_.mac_of(hop);
    }
    if (!peers_[index].resets.try_take(now)) return counters_.add(Counter::reset_rate_limited);
    counters_.add(Counter::resets_sent);
    transmit(make_reset_frame(segment.header.slot, segment.header.tag, endpoints_to(frame.src_ip, frame.src_mac),
                              is_secured() ? index : dataplane::kNoPeer, wire::trailer_bytes(security())));
}

void Controller::on_reset(Time now, const Notice& notice) {
    ParsedFrame frame;
    wire::Segment segment;
    if (!parse_datagram(notice, frame, segment)) return;
    if (segment.header.type != wire::Type::reset) return counters_.add(Counter::unexpected_type);
    const PeerIndex index = find_peer(frame.src_ip);
    if (index == dataplane::kNoPeer) return counters_.add(Counter::hello_unknown_address);
    protocol::Handshake& handshake = peers_[index].handshake;
    const bool is_in_use = handshake.in_use() && handshake.agreement().peer.tag == segment.header.tag &&
                           handshake.agreement().peer.slot == segment.header.slot;
    if (!is_in_use) return counters_.add(Counter::reset_stale);
    // A RESET proves nothing: keep the current association until a new handshake completes.
    counters_.add(Counter::reset_obeyed);
    handshake.on_reset(now);
    service(now, index);
}

void Controller::on_close(Time now, const Notice& notice) {
    BOWLINE_CHECK(notice.peer < peers_.size());
    ParsedFrame frame;
    wire::Segment segment;
    if (!parse_datagram(notice, frame, segment)) return;
    if (segment.header.type != wire::Type::close) return counters_.add(Counter::unexpected_type);
    const wire::Decoded<wire::Close> close = wire::decode_close(segment.content);
    if (!close) return counters_.add(close.error());
    const protocol::Handshake& handshake = peers_[notice.peer].handshake;
    if (!handshake.in_use() || handshake.agreement().local_tag != segment.header.tag) {
        return counters_.add(Counter::close_stale);
    }
    if (close->reason != wire::CloseReason::orderly_stop) return counters_.add(Counter::close_unsupported);
    counters_.add(Counter::peers_stopped);
    dissociate(now, notice.peer, DownReason::stopped, kGreetAfterStop);
}

}  // namespace bowline::control
