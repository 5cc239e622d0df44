// Untrusted input from the network: each frame is parsed, then either dispatched or rejected and counted.

#include <algorithm>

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

namespace {

/// A stopping peer is unlikely to answer right away. If it comes back, it sends its own HELLO.
constexpr Duration kGreetAfterStop = Duration::ms(100);

}  // namespace

/// Returns false, and counts the frame, if it is not for us.
bool Controller::parse_ours(const Notice& notice, Frame& frame) {
    // The worker may have relied on checksum offload; this thread has time to verify in software.
    const bool is_opened = is_secured() && notice.kind != Notice::Kind::unproven;  // in place, if it is UDP
    const bool has_checksums = local_.routing == dataplane::Routing::ethernet;
    const wire::Verify verify = {.ip_checksum = has_checksums, .udp_checksum = has_checksums && !is_opened};
    frame = {wire::parse_frame({notice.bytes, notice.number}, verify)};
    if (frame.kind == FrameClass::stray) {
        counters_.add(frame.stray);
        return false;
    }
    // Groups may be on other VLANs.
    if (frame.kind == FrameClass::listener_query || frame.kind == FrameClass::listener_report) return true;
    // VLAN 0 means no VLAN: the tag carries only a priority (IEEE 802.1Q §6.9).
    const std::uint16_t vlan = frame.vlan == 0 ? wire::kNoVlan : frame.vlan;
    if (vlan != local_.vlan) {
        counters_.add(Counter::wrong_vlan);
        return false;
    }
    if (frame.kind == FrameClass::arp) return true;
    const bool is_udp = frame.kind == FrameClass::udp;
    const bool ours = local_.address.takes(frame.dst_ip) && (!is_udp || frame.dst_port == local_.udp_port);
    if (!ours || link_->is_probing()) {
        counters_.add(Counter::not_for_us);
        return false;
    }
    const bool is_from_here = local_.address.is_at(frame.src_ip);
    if (frame.src_mac == local_.address.mac || (is_from_here && (!is_udp || frame.src_port == local_.udp_port))) {
        counters_.add(Counter::own_frame);
        return false;
    }
    // Replies go to the source address, so it must be unicast.
    if (frame.src_mac.is_zero() || frame.src_mac.is_multicast() || frame.src_ip.is_multicast()) {
        counters_.add(Counter::bad_source_mac);
        return false;
    }
    if (is_udp && is_opened) return attribute(frame);
    // A peer that shares our IP address is not alone at it.
    const wire::UdpAddress source{frame.src_ip, frame.src_port};
    frame.sender = is_from_here ? addresses_.holder_of(source) : addresses_.sender_of(source);
    return true;
}

/// Returns false, and counts the frame, if it is not a Bowline packet for us.
bool Controller::parse_datagram(const Notice& notice, Frame& frame, wire::Segment& segment) {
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
    Frame frame;
    if (!parse_ours(notice, frame)) return 0;
    if (frame.kind != FrameClass::udp) {
        return static_cast<ReplyBytes>(link_->on_frame(now, frame, {notice.bytes, notice.number}));
    }
    on_greeting(now, frame);
    return 0;
}

/// Handles a datagram that the worker cannot match by tag. Only handshake packets are accepted.
void Controller::on_greeting(Time now, Frame frame) {
    if (protocol::mutated("greeted_in_one_family") && frame.dst_ip.is_v6() != local_.address.subnets.front().ip.is_v6())
        return;
    const wire::Decoded<wire::Segment> segment = wire::decode(frame.payload);
    if (!segment) return counters_.add(segment.error());
    const wire::Type type = segment->header.type;
    const bool has_hello = type == wire::Type::hello || type == wire::Type::hello_ack;
    if (!has_hello && type != wire::Type::hello_done) return counters_.add(Counter::unexpected_type);

    if (!has_hello) {
        if (!is_secured()) find_sender_by_number(now, frame, dataplane::peer_of_slot(segment->header.slot));
        if (frame.sender == dataplane::kNoPeer) return counters_.add(Counter::hello_unknown_address);
        return on_hello_done(now, frame.sender, frame, *segment);
    }
    const wire::Decoded<wire::Hello> hello = wire::decode_hello(type, segment->content);
    if (!hello) return counters_.add(hello.error());
    if (!is_secured()) find_sender_by_name(now, frame, *hello);
    const PeerIndex index = frame.sender;
    if (index == dataplane::kNoPeer) {
        counters_.add(Counter::hello_unknown_address);
        if (is_expected(now, hello->from.view(), frame.src_ip) || discovers_) return;
        return warn_of_stranger(now, hello->from.view(), {frame.src_ip, frame.src_port});
    }
    peers_[index].handshake.set_peer_gone(!answers(now, index));
    if (type == wire::Type::hello) {
        on_hello(now, index, frame, *hello);
    } else {
        on_hello_ack(now, index, frame, *hello);
    }
}

void Controller::warn_of_stranger(Time now, std::string_view name, const wire::UdpAddress& from) {
    const auto namesake =
        std::ranges::find_if(peers_, [&](const Peer& peer) { return peer.configured && peer.name() == name; });
    const std::string advice = namesake == peers_.end()
                                   ? "To accept it, add a peer with that name and address"
                                   : fmt::format(
                                         "The configuration has that peer at {}: correct its address or port, or set "
                                         "`advertise` there if it is behind a NAT",
                                         where(static_cast<PeerIndex>(namesake - peers_.begin())));
    warn(now, fmt::format("'{}' greets from {}, which is the address of no configured peer; it is not answered. {}",
                          name, from.to_string(local_.udp_port), advice));
}

void Controller::on_hello(Time now, PeerIndex index, const Frame& frame, const wire::Hello& hello) {
    Peer& peer = peers_[index];
    const HandshakeRefusal refusal = peer.handshake.on_hello(now, hello);
    if (refusal != HandshakeRefusal::none) refuse(now, refusal, index, hello);
    if (refusal != HandshakeRefusal::none && refusal != HandshakeRefusal::simultaneous) return;
    peer.advertises = peer.advertises || (hello.features & wire::kAdvertises) != 0;
    link_->on_greeted(now, index, Route::back_from(frame));
    service(now, index);
}

void Controller::on_hello_ack(Time now, PeerIndex index, const Frame& frame, const wire::Hello& hello) {
    Peer& peer = peers_[index];
    const HandshakeRefusal refusal = peer.handshake.on_hello_ack(now, hello);
    if (refusal == HandshakeRefusal::none) {
        link_->on_proved(now, index, Route::back_from(frame));
        return on_associated(now, index);
    }
    refuse(now, refusal, index, hello);
    // The peer may be waiting for another HELLO_DONE, or for a HELLO that lets it return.
    if (refusal == HandshakeRefusal::duplicate || refusal == HandshakeRefusal::dead_incarnation) service(now, index);
}

void Controller::on_hello_done(Time now, PeerIndex index, const Frame& frame, const wire::Segment& segment) {
    const wire::Decoded<wire::HelloDone> done = wire::decode_hello_done(segment.content);
    if (!done) return counters_.add(done.error());
    const HandshakeRefusal refusal = peers_[index].handshake.on_hello_done(now, segment.header.tag, *done);
    // Duplicates are normal: the worker usually reports the tag first. The fresh nonces still verify the route.
    const bool is_first = refusal == HandshakeRefusal::none;
    if (!is_first && refusal != HandshakeRefusal::duplicate) return counters_.add(refusal);
    link_->on_proved(now, index, Route::back_from(frame));
    if (is_first) on_associated(now, index);
}

void Controller::refuse(Time now, HandshakeRefusal refusal, PeerIndex index, const wire::Hello& hello) {
    counters_.add(refusal);
    if (refusal == HandshakeRefusal::own_name) {
        warn(now, fmt::format("the node at {} is named '{}', like this node; rename one of them", where(index),
                              hello.from.view()));
    } else if (refusal == HandshakeRefusal::dead_incarnation && answers(now, index)) {
        warn(now, fmt::format("an earlier process of {} is trying to connect. It is refused while the process that "
                              "replaced it answers. If both are running, stop one of them",
                              who(index)));
    } else if (refusal == HandshakeRefusal::wrong_name) {
        counters_.add(Counter::hello_name_mismatch);
        if (hello.to == local_.name && is_expected(now, hello.from.view(), addresses_.of(index).ip)) return;
        warn(now,
             fmt::format("{}: '{}' greets '{}', but this node is '{}' and its configuration has '{}' at that "
                         "address; names and addresses must agree on both sides",
                         where(index), hello.from.view(), hello.to.view(), local_.name.view(), peers_[index].name()));
    }
}

void Controller::on_unknown_tag(Time now, const Notice& notice) {
    Frame frame;
    wire::Segment segment;
    if (!parse_datagram(notice, frame, segment)) return;
    // Never answer a RESET with a RESET. HELLO and HELLO_ACK carry no tag we could know.
    const wire::Type type = segment.header.type;
    if (type == wire::Type::reset || type == wire::Type::hello || type == wire::Type::hello_ack) {
        return counters_.add(Counter::unexpected_type);
    }
    if (!is_secured() && !protocol::mutated("published_tag_by_address")) {
        find_sender_by_number(now, frame, dataplane::peer_of_slot(segment.header.slot));
    }
    const PeerIndex index = frame.sender;
    if (index == dataplane::kNoPeer) return counters_.add(Counter::reset_unknown_address);
    Route back = Route::back_from(frame);
    if (is_secured()) {
        const std::optional<Route> known = route_to(index);
        if (!known) return link_->want_route(now, index);
        back.next_hop = known->next_hop;
    }
    if (!peers_[index].resets.try_take(now)) return counters_.add(Counter::reset_rate_limited);
    counters_.add(Counter::resets_sent);
    transmit(make_reset_frame(segment.header.slot, segment.header.tag, endpoints_to(addresses_.of(index), back),
                              is_secured() ? index : dataplane::kNoPeer, wire::trailer_bytes(security())));
}

void Controller::on_reset(Time now, const Notice& notice) {
    Frame frame;
    wire::Segment segment;
    if (!parse_datagram(notice, frame, segment)) return;
    if (segment.header.type != wire::Type::reset) return counters_.add(Counter::unexpected_type);
    if (!is_secured()) find_sender_of_reset(now, frame, segment.header);
    const PeerIndex index = frame.sender;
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
    Frame frame;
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
