#include "wire_checks.hpp"

#include <algorithm>
#include <array>
#include <optional>

#include "protocol/check.hpp"
#include "protocol/printable.hpp"
#include "protocol/security/key_message.hpp"
#include "protocol/wire/control_body.hpp"
#include "protocol/wire/ipv6.hpp"
#include "protocol/wire/listeners.hpp"
#include "protocol/wire/peek.hpp"
#include "protocol/wire/plain_packet.hpp"
#include "protocol/wire/udp_frame.hpp"

namespace bowline::fuzz {

namespace wire = protocol::wire;

namespace {

/// Not the largest, so that there are messages to refuse.
constexpr std::uint32_t kLongestMessage = 1U << 16U;

/// Returns the end of what it has written, as the next two do.
std::byte* write_frames(ByteView content, std::byte* out) {
    const std::uint32_t each = wire::equal_message_length(content);
    for (wire::FrameReader frames(content); !frames.done();) {
        const wire::Frame frame = frames.next();
        BOWLINE_CHECK(frame.total <= kLongestMessage);
        BOWLINE_CHECK(each == 0 || (frame.kind == wire::FrameKind::whole && frame.length == each));
        out += frame.kind == wire::FrameKind::whole    ? wire::encode_whole_frame(out, frame.length)
               : frame.kind == wire::FrameKind::first  ? wire::encode_first_frame(out, frame.length, frame.total)
               : frame.kind == wire::FrameKind::middle ? wire::encode_middle_frame(out, frame.length)
                                                       : wire::encode_last_frame(out, frame.length);
        out = std::copy_n(frame.bytes, frame.length, out);
    }
    return out;
}

/// nullptr if the body is refused.
std::byte* write_content(wire::Type type, ByteView content, std::byte* out) {
    const auto write = [out](const auto& body, auto encode) { return body ? out + encode(*body, out) : nullptr; };
    switch (type) {
        case wire::Type::data:
            return write_frames(content, out);
        case wire::Type::hello:
        case wire::Type::hello_ack: {
            const wire::Decoded<wire::Hello> hello = wire::decode_hello(type, content);
            BOWLINE_CHECK(!hello || protocol::is_printable(hello->from.view()));
            BOWLINE_CHECK(!hello || protocol::is_printable(hello->to.view()));
            return write(hello, wire::encode_hello);
        }
        case wire::Type::hello_done:
            return write(wire::decode_hello_done(content), wire::encode_hello_done);
        case wire::Type::need_first:
            return write(wire::decode_need_first(content), wire::encode_need_first);
        case wire::Type::close:
            return write(wire::decode_close(content), wire::encode_close);
        case wire::Type::topic_data:
        case wire::Type::cast_data:
        case wire::Type::cast_repair:
        case wire::Type::cast_report:
            return std::ranges::copy(content, out).out;
        default:
            return out;
    }
}

std::byte* write_segment(const wire::Segment& segment, std::byte* out) {
    wire::encode(segment.header, out);
    out += wire::kHeaderBytes;
    if (segment.header.has(wire::kFlagFirst)) {
        wire::encode_first_extension(segment.first, out);
        out += wire::kFirstExtensionBytes;
    }
    if (segment.header.has(wire::kFlagSack)) {
        std::vector<std::uint64_t> words;
        for (std::size_t i = 0; i < segment.sack.count(); ++i) {
            words.push_back(segment.sack.word(i));
        }
        out += wire::encode_sack(words, out);
    }
    if (segment.header.has(wire::kFlagHandled)) {
        out += wire::encode_handled_extension(segment.handled, out);
    }
    return write_content(segment.header.type, segment.content, out);
}

void check_packet(ByteView packet) {
    const wire::Decoded<wire::Segment> segment = wire::decode(packet, kLongestMessage);
    if (!segment) {
        BOWLINE_CHECK(static_cast<std::size_t>(segment.error()) < wire::kDecodeErrors);
        return;
    }
    Bytes again(packet.size());
    const std::byte* const end = write_segment(*segment, again.data());
    BOWLINE_CHECK(end == nullptr || std::ranges::equal(ByteView(again.data(), end), packet));
}

void check_key_message(ByteView payload) {
    if (const std::optional<protocol::KeyMessage> message = protocol::KeyMessage::decode(payload)) {
        BOWLINE_CHECK(std::ranges::equal(message->encode(), payload.first(wire::kKeyMessageBytes)));
        BOWLINE_CHECK(!protocol::word_of(message->level).empty());
    }
    if (const ByteView envelope = wire::skip_key_message(payload); wire::is_envelope(envelope)) {
        std::array<std::byte, wire::Nonce::kBytes> again{};
        wire::nonce_of(envelope).store(again.data());
        BOWLINE_CHECK(std::ranges::equal(again, envelope.last(wire::kTrailerBytes).first(again.size())));
    }
}

void check_same_fields(const wire::PlainPacket& plain, const wire::Header& header) {
    BOWLINE_CHECK(plain.slot() == header.slot && plain.tag() == header.tag);
    BOWLINE_CHECK(plain.conn_id() == header.conn_id && plain.seqno() == header.seqno);
    BOWLINE_CHECK(plain.timestamp() == header.timestamp);
    const wire::PlainAck ack = plain.ack();
    BOWLINE_CHECK(ack.is_present() == header.has(wire::kFlagAck));
    BOWLINE_CHECK(ack.leaves_unhandled() == header.has(wire::kFlagUnhandled));
    BOWLINE_CHECK(ack.conn_id() == header.ack_conn_id && ack.cum_ack() == header.cum_ack);
    BOWLINE_CHECK(ack.window() == header.window && ack.delay_ns() == wire::decode_ack_delay(header.ack_delay));
    BOWLINE_CHECK(ack.echo() == (header.has(wire::kFlagEcho) ? std::optional(header.echo) : std::nullopt));
}

/// The matcher expects the frame's own destination, so that chance need not find one.
void check_short_cut(ByteView frame, const wire::ParsedFrame& parsed) {
    const bool is_v6 = parsed.dst_ip.is_v6();
    const wire::PlainMatcher matcher(is_v6 ? std::nullopt : std::optional(parsed.dst_ip.v4()), parsed.dst_port,
                                     is_v6 ? std::optional(parsed.dst_ip) : std::nullopt, wire::kMagicVersion,
                                     parsed.vlan);
    const wire::PlainPacket plain = matcher.match(frame);
    if (!plain) {
        return;
    }
    BOWLINE_CHECK(parsed.kind == wire::FrameClass::udp);
    BOWLINE_CHECK(plain.payload().data() == parsed.payload.data() && plain.payload().size() == parsed.payload.size());
    const wire::ParsedFrame verified = wire::parse_frame(frame, {.demand_udp_checksum = true});
    BOWLINE_CHECK(plain.checksums_hold(true, true) == (verified.kind == wire::FrameClass::udp));
    if (std::uint32_t each = 0; plain.is_ack() || (plain.is_data() && plain.content_holds(kLongestMessage, each))) {
        const wire::Decoded<wire::Segment> segment = wire::decode(parsed.payload, kLongestMessage);
        BOWLINE_CHECK(segment && segment->content.data() == plain.content());
        check_same_fields(plain, segment->header);
    }
}

void check_slot(std::uint32_t peeked, ByteView payload) {
    if (wire::is_envelope(payload)) {
        BOWLINE_CHECK(peeked == 2U * wire::nonce_of(payload).session.peer);
    } else if (const wire::Decoded<wire::Segment> segment = wire::decode(payload)) {
        const wire::Type type = segment->header.type;
        const bool has_none = type == wire::Type::hello || type == wire::Type::hello_ack || type == wire::Type::reset ||
                              type == wire::Type::cast_data;
        BOWLINE_CHECK(peeked == (has_none ? wire::kNoSlot : segment->header.slot));
    }
}

void check_arp(const wire::ParsedFrame& parsed) {
    const std::optional<wire::Arp> arp = wire::parse_arp(parsed);
    BOWLINE_CHECK(arp.has_value());
    if (!parsed.dst_ip.is_v6()) {
        std::array<std::byte, wire::kEthernetFrameMin> again{};
        wire::encode_arp_frame(*arp, parsed.vlan, again.data());
        BOWLINE_CHECK(wire::parse_arp(wire::parse_frame(again, {})) == arp);
    }
}

void check_echo(Bytes frame, const wire::ParsedFrame& request) {
    const std::size_t size = wire::turn_into_echo_reply(frame, request.dst_mac);
    BOWLINE_CHECK(size <= frame.size());
    const wire::ParsedFrame reply = wire::parse_frame(ByteView(frame).first(size), {});
    BOWLINE_CHECK(reply.stray == wire::Stray::other_protocol);  // a reply is never answered
    BOWLINE_CHECK(reply.src_ip == request.dst_ip && reply.dst_ip == request.src_ip);
    constexpr std::size_t kEchoedFrom = 4;  // after type, code and checksum
    BOWLINE_CHECK(std::ranges::equal(reply.payload.subspan(kEchoedFrom), request.payload.subspan(kEchoedFrom)));
}

}  // namespace

void check_payload(ByteView bytes) {
    const Bytes payload(bytes.begin(), bytes.end());
    check_packet(payload);
    check_key_message(payload);
}

void check_frame(ByteView bytes) {
    const Bytes frame(bytes.begin(), bytes.end());
    const wire::ParsedFrame parsed = wire::parse_frame(frame, {.ip_checksum = false, .udp_checksum = false});
    const std::uint32_t slot = wire::peek_slot(frame);
    BOWLINE_CHECK((parsed.kind == wire::FrameClass::stray) == (parsed.stray != wire::Stray::none));
    check_short_cut(frame, parsed);
    const bool is_udp = wire::take_udp_frame(frame, [&](const wire::UdpFrame& udp) {
        BOWLINE_CHECK(udp.is_padded || std::ranges::equal(udp.payload(), parsed.payload));
        return !udp.is_padded;
    });
    BOWLINE_CHECK(is_udp == (parsed.kind == wire::FrameClass::udp));
    switch (parsed.kind) {
        case wire::FrameClass::udp:
            check_slot(slot, parsed.payload);
            return check_payload(parsed.payload);
        case wire::FrameClass::arp:
            return check_arp(parsed);
        case wire::FrameClass::icmp_echo_request:
            return check_echo(frame, parsed);
        case wire::FrameClass::listener_query:
            BOWLINE_CHECK(protocol::is_printable(wire::parse_listener_query(parsed).group.to_string()));
            return;
        case wire::FrameClass::listener_report:
        case wire::FrameClass::stray:
            BOWLINE_CHECK(static_cast<std::size_t>(parsed.stray) < wire::kStrays);
            if (const std::optional<wire::ListenerReport> report = wire::read_report(parsed)) {
                BOWLINE_CHECK(report->count != 0 && report->said().back().group.is_multicast());
            }
    }
}

}  // namespace bowline::fuzz
