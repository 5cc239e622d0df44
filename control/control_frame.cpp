#include "control/control_frame.hpp"

#include <algorithm>
#include <array>
#include <cstring>
#include <utility>

#include "protocol/check.hpp"
#include "protocol/wire/checksum.hpp"
#include "protocol/wire/control_body.hpp"
#include "protocol/wire/header.hpp"

namespace bowline::control {

namespace wire = protocol::wire;
using dataplane::ControlFrame;

namespace {

constexpr protocol::Duration kPeerAckDelayMax = protocol::Duration::s(1);

static_assert(wire::HeaderTemplate::kWriteBytes + wire::kKeyMessageBytes + wire::kHeaderBytes + wire::kHelloBytesMax +
                  wire::kTrailerBytes <=
              ControlFrame::kBytesMax);
static_assert(wire::kDiscoveryFrameMax <= ControlFrame::kBytesMax &&
              wire::kListenerFrameMax <= ControlFrame::kBytesMax);

/// Builds a complete frame; `write` writes the UDP payload and returns its size.
template <typename Write>
ControlFrame make_frame(const wire::Endpoints& endpoints, dataplane::PeerIndex peer, Write write) {
    const wire::HeaderTemplate headers(endpoints);
    // The template is always copied in full, which needs more headroom than an untagged frame has.
    std::array<std::byte, wire::HeaderTemplate::kWriteBytes + ControlFrame::kBytesMax> buffer{};
    std::byte* const payload = buffer.data() + wire::HeaderTemplate::kWriteBytes;
    const std::size_t payload_bytes = write(payload);
    const std::byte* const start = headers.write(payload, payload_bytes);

    ControlFrame frame;
    const std::size_t length = headers.size() + payload_bytes;
    BOWLINE_CHECK(length <= frame.bytes.size());
    std::memcpy(frame.bytes.data(), start, length);
    frame.length = static_cast<std::uint16_t>(length);
    frame.udp_payload_at = static_cast<std::uint16_t>(headers.size());
    frame.peer = peer;
    return frame;
}

wire::Header header_of(wire::Type type, std::uint16_t slot, std::uint32_t tag) {
    wire::Header header;
    header.type = type;
    header.slot = slot;
    header.tag = tag;
    return header;
}

}  // namespace

ControlFrame make_handshake_frame(const protocol::Handshake::Outgoing& out, const wire::Endpoints& endpoints,
                                  dataplane::PeerIndex peer, std::size_t trailer_bytes) {
    const bool has_hello = out.type != wire::Type::hello_done;
    ControlFrame frame = make_frame(endpoints, peer, [&](std::byte* payload) {
        wire::encode(header_of(out.type, out.slot, out.tag), payload);
        std::byte* const body = payload + wire::kHeaderBytes;
        return wire::kHeaderBytes + trailer_bytes +
               (has_hello ? wire::encode_hello(out.hello, body) : wire::encode_hello_done(out.done, body));
    });
    if (has_hello) frame.hello_at = static_cast<std::uint16_t>(frame.udp_payload_at + wire::kHeaderBytes);
    return frame;
}

ControlFrame make_reset_frame(std::uint16_t slot, std::uint32_t tag, const wire::Endpoints& endpoints,
                              dataplane::PeerIndex peer, std::size_t trailer_bytes) {
    return make_frame(endpoints, peer, [&](std::byte* payload) {
        wire::encode(header_of(wire::Type::reset, slot, tag), payload);
        return wire::kHeaderBytes + trailer_bytes;
    });
}

ControlFrame make_key_frame(const protocol::KeyMessage& message, const wire::Endpoints& endpoints,
                            dataplane::PeerIndex peer) {
    return make_frame(endpoints, peer, [&](std::byte* payload) {
        std::ranges::copy(message.encode(), payload);
        return wire::kKeyMessageBytes;
    });
}

ControlFrame make_response_frame(const protocol::KeyMessage& response, const wire::Hello& hello, std::size_t key_place,
                                 const wire::Endpoints& endpoints, dataplane::PeerIndex peer) {
    constexpr std::size_t hello_at = wire::kKeyMessageBytes + wire::kHeaderBytes;
    ControlFrame frame = make_frame(endpoints, peer, [&](std::byte* payload) {
        std::ranges::copy(response.encode(), payload);
        wire::encode(header_of(wire::Type::hello, 0, 0), payload + wire::kKeyMessageBytes);
        return hello_at + wire::encode_hello(hello, payload + hello_at) + wire::kTrailerBytes;
    });
    frame.hello_at = static_cast<std::uint16_t>(frame.udp_payload_at + hello_at);
    frame.key_place = static_cast<std::uint8_t>(key_place);
    return frame;
}

ControlFrame make_foreign_frame(std::span<const std::byte> payload, const wire::Endpoints& endpoints) {
    BOWLINE_CHECK(payload.size() <= ControlFrame::kBytesMax);
    ControlFrame frame = make_frame(endpoints, dataplane::kNoPeer, [&](std::byte* to) {
        std::ranges::copy(payload, to);
        return payload.size();
    });
    std::byte* const bytes = frame.bytes.data();
    const std::span datagram(bytes + std::exchange(frame.udp_payload_at, 0) - wire::kUdpBytes, bytes + frame.length);
    const std::uint64_t pseudo = wire::pseudo_header_sum(bytes + wire::ip_offset(bytes), datagram.size());
    const auto sum = static_cast<std::uint16_t>(~wire::checksum_fold(wire::checksum_add(pseudo, datagram)));
    wire::store_le16(&datagram[6], sum == 0 ? std::uint16_t{0xFFFF} : sum);
    return frame;
}

ControlFrame make_arp_frame(const wire::Arp& arp, wire::MacAddress to, std::uint16_t vlan) {
    ControlFrame frame;
    frame.length = static_cast<std::uint16_t>(wire::encode_resolution(arp, to, vlan, frame.bytes.data()));
    return frame;
}

ControlFrame make_listener_frame(const wire::ListenerReport& report, wire::MacAddress own_mac, wire::IpAddress own_ip,
                                 std::uint16_t vlan) {
    ControlFrame frame;
    frame.length =
        static_cast<std::uint16_t>(wire::encode_listener_report(report, own_mac, own_ip, vlan, frame.bytes.data()));
    return frame;
}

dataplane::Association make_association(const protocol::Agreement& agreement, const LocalNode& local) {
    const wire::HelloTerms& peer = agreement.peer;
    dataplane::Association association;
    association.local_slot = agreement.local_slot;
    association.local_tag = agreement.local_tag;
    association.remote_slot = peer.slot;
    association.remote_tag = peer.tag;
    association.peer_incarnation = peer.incarnation;
    association.peer_stream_id = peer.stream_id;
    association.peer_memory = {.known = (peer.memory_flags & wire::kMemoryPresent) != 0,
                               .incarnation = peer.memory_incarnation,
                               .stream_id = peer.memory_stream_id,
                               .rcv_nxt = peer.memory_rcv_nxt};
    association.peer_dropped_dirty = (peer.memory_flags & wire::kMemoryDroppedDirty) != 0;
    association.peer_stream_new = (peer.memory_flags & wire::kStreamNew) != 0;
    association.packet_bytes_max = std::min(local.max_packet, peer.max_packet);
    association.peer_window_pkts = peer.window;
    association.message_max = peer.message_max;
    // Cap the peer's advertised ack delay: it is part of every timeout for that peer.
    association.peer_ack_delay = std::min(protocol::Duration::us(peer.ack_delay_us), kPeerAckDelayMax);
    association.peer_takes_ack_delay = (peer.features & wire::kFeatureAckDelay) != 0;
    association.peer_takes_handled = (peer.features & wire::kFeatureHandled) != 0;
    association.peer_takes_topics = (peer.features & wire::kFeatureTopics) != 0;
    association.may_pad = local.takes_padding && (peer.features & wire::kFeaturePadding) != 0;
    association.peer_met_successor = (peer.features & wire::kGreetsReturned) != 0;
    association.peer_states_drops = (peer.features & wire::kFeatureAllDrops) != 0;
    association.rtt = agreement.rtt;
    return association;
}

}  // namespace bowline::control
