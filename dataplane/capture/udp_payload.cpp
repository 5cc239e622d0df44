#include "dataplane/capture/udp_payload.hpp"

#include <algorithm>
#include <bit>
#include <utility>

#include "protocol/wire/bytes.hpp"

namespace bowline::dataplane {

namespace {

using Bytes = std::span<const std::byte>;
using protocol::wire::IpAddress;
using protocol::wire::Ipv4Address;
using protocol::wire::load_be16;
using protocol::wire::load_be32;
using protocol::wire::load_u8;

constexpr std::uint8_t kUdp = 17;
constexpr std::uint8_t kGre = 47;
constexpr std::size_t kUdpHeaderBytes = 8;

UdpPayload skipped(PacketSkip why) { return {why, {}}; }

/// The length field at `at`, or `offloaded` if it was left at 0.
std::size_t length_or(const std::byte* at, std::size_t offloaded) {
    const std::size_t length = load_be16(at);
    return length != 0 ? length : offloaded;
}

IpFragment::Key key_of(Bytes id, Bytes addresses) {
    IpFragment::Key key{};
    std::copy(addresses.begin(), addresses.end(), std::copy(id.begin(), id.end(), key.begin()));
    return key;
}

/// Reads one packet from the outside in, and notes its flow on the way.
struct PacketWalk {
    UdpPayload read_link(Bytes packet, LinkType link);
    UdpPayload read_ip(Bytes packet);
    UdpPayload read_ipv4(Bytes packet);
    UdpPayload read_ipv6(Bytes packet);
    /// Follows the chain of headers from one of type `next`. `addresses` is empty where no fragment may follow.
    UdpPayload read_headers(Bytes rest, std::uint8_t next, Bytes addresses);
    UdpPayload read_fragment(Bytes rest, const IpFragment& fragment);
    UdpPayload read_erspan(Bytes gre);
    UdpPayload read_udp(Bytes datagram);
    /// What lies between an IP packet's `header` and its `total` length, as far as it was captured.
    Bytes body_of(Bytes packet, std::size_t header, std::size_t total);

    [[nodiscard]] UdpPayload with_flow(UdpPayload payload) const {
        payload.flow = flow;
        return payload;
    }

    bool whole = true;
    bool is_cut = false;       ///< the innermost IP packet lacks its end
    bool is_mirrored = false;  ///< within ERSPAN, which is followed only once
    UdpFlow flow = {};
};

UdpPayload PacketWalk::read_udp(Bytes datagram) {
    flow.port = datagram.size() < 4 ? 0 : load_be16(datagram.data() + 2);
    if (is_cut || datagram.size() < kUdpHeaderBytes) {
        return skipped(PacketSkip::truncated);
    }
    const std::size_t length = length_or(datagram.data() + 4, datagram.size());
    if (length < kUdpHeaderBytes || length > datagram.size()) {
        return skipped(PacketSkip::truncated);
    }
    return {PacketSkip::none, datagram.subspan(kUdpHeaderBytes, length - kUdpHeaderBytes)};
}

/// RFC 2890 §2, and draft-foschiano-erspan-03 §4.
UdpPayload PacketWalk::read_erspan(Bytes gre) {
    constexpr unsigned has_number = 0x1000;
    constexpr unsigned optional_words = 0x8000U | 0x2000U | has_number;
    constexpr std::uint16_t type_1_or_2 = 0x88BE;
    constexpr std::uint16_t type_3 = 0x22EB;
    const std::uint16_t type = gre.size() < 4 ? 0 : load_be16(gre.data() + 2);
    if (is_mirrored || (type != type_1_or_2 && type != type_3)) {
        return skipped(PacketSkip::other);
    }
    const unsigned flags = load_be16(gre.data());
    const std::size_t at = 4 + 4 * static_cast<std::size_t>(std::popcount(flags & optional_words));
    std::size_t header = type == type_3 ? 12 : (flags & has_number) != 0 ? 8 : 0;
    const unsigned details = type == type_3 && gre.size() >= at + header ? load_be16(&gre[at + 10]) : 0;
    header += (details & 1U) != 0 ? 8 : 0;  // the platform's subheader
    if (gre.size() < at + header) {
        return skipped(PacketSkip::truncated);
    }
    is_mirrored = true;
    flow = {};
    flow.vlan = header == 0 ? 0 : load_be16(&gre[at]) & 0x0FFFU;
    const bool is_bare_ip = (details >> 10U & 0x1FU) == 2;
    return read_link(gre.subspan(at + header), is_bare_ip ? LinkType::raw_ip : LinkType::ethernet);
}

UdpPayload PacketWalk::read_fragment(Bytes rest, const IpFragment& fragment) {
    const UdpPayload payload =
        is_cut ? skipped(PacketSkip::truncated) : UdpPayload{PacketSkip::fragment, rest, fragment};
    if (fragment.offset == 0) {
        read_headers(rest, fragment.protocol, {});  // for the flow
    }
    return payload;
}

Bytes PacketWalk::body_of(Bytes packet, std::size_t header, std::size_t total) {
    is_cut = total < header || total > packet.size();
    return (is_cut ? packet : packet.first(total)).subspan(header);
}

UdpPayload PacketWalk::read_ipv4(Bytes packet) {
    constexpr std::size_t header_min = 20;
    if (packet.size() < header_min) {
        return skipped(PacketSkip::truncated);
    }
    const std::size_t header = (load_u8(packet.data()) & 0xFU) * std::size_t{4};
    const std::uint8_t next = load_u8(packet.data() + 9);
    if (next != kUdp && next != kGre) {
        return skipped(PacketSkip::other);
    }
    if (header < header_min || header > packet.size()) {
        return skipped(PacketSkip::truncated);
    }
    flow.source = Ipv4Address{load_be32(&packet[12])};
    flow.destination = Ipv4Address{load_be32(&packet[16])};
    constexpr unsigned more_fragments = 0x2000;
    constexpr unsigned offset_mask = 0x1FFF;
    const unsigned flags = load_be16(packet.data() + 6);
    const Bytes rest = body_of(packet, header, length_or(packet.data() + 2, whole ? packet.size() : 0));
    if ((flags & (more_fragments | offset_mask)) == 0) {
        return read_headers(rest, next, {});
    }
    IpFragment::Key key = key_of(packet.subspan(4, 2), packet.subspan(12, 8));
    key.back() = std::byte{next};
    return read_fragment(rest, {.key = key,
                                .offset = (flags & offset_mask) * std::size_t{8},
                                .last = (flags & more_fragments) == 0,
                                .protocol = next});
}

UdpPayload PacketWalk::read_headers(Bytes rest, std::uint8_t next, Bytes addresses) {
    constexpr std::uint8_t hop_by_hop = 0;
    constexpr std::uint8_t routing = 43;
    constexpr std::uint8_t fragment = 44;
    constexpr std::uint8_t destination_options = 60;
    constexpr std::size_t fragment_header = 8;
    while (next == hop_by_hop || next == routing || next == destination_options) {
        const std::size_t bytes = rest.size() < 2 ? 8 : (load_u8(rest.data() + 1) + std::size_t{1}) * 8;
        if (bytes > rest.size()) {
            return skipped(PacketSkip::truncated);
        }
        next = load_u8(rest.data());
        rest = rest.subspan(bytes);
    }
    if (next != fragment || addresses.empty()) {
        return next == kUdp ? read_udp(rest) : next == kGre ? read_erspan(rest) : skipped(PacketSkip::other);
    }
    if (rest.size() < fragment_header) {
        return skipped(PacketSkip::truncated);
    }
    const unsigned flags = load_be16(rest.data() + 2);
    return read_fragment(rest.subspan(fragment_header), {.key = key_of(rest.subspan(4, 4), addresses),
                                                         .offset = flags & ~7U,
                                                         .last = (flags & 1U) == 0,
                                                         .protocol = load_u8(rest.data())});
}

UdpPayload PacketWalk::read_ipv6(Bytes packet) {
    constexpr std::size_t header = 40;
    if (packet.size() < header) {
        return skipped(PacketSkip::truncated);
    }
    flow.source = IpAddress::load_v6(&packet[8]);
    flow.destination = IpAddress::load_v6(&packet[24]);
    const std::size_t length = load_be16(packet.data() + 4);
    const Bytes rest = body_of(packet, header, length != 0 ? header + length : whole ? packet.size() : 0);
    return read_headers(rest, load_u8(packet.data() + 6), packet.subspan(8, 32));
}

UdpPayload PacketWalk::read_ip(Bytes packet) {
    const unsigned version = packet.empty() ? 0 : load_u8(packet.data()) >> 4U;
    return version == 4 ? read_ipv4(packet) : version == 6 ? read_ipv6(packet) : skipped(PacketSkip::other);
}

/// The length of Arista's header with the EtherType after it, or 0 if it is no timestamp of 64 or 48 bits.
std::size_t arista_header_bytes(Bytes header) {
    constexpr std::uint16_t timestamp = 1;
    const unsigned format = header.size() >= 4 && load_be16(header.data()) == timestamp ? load_u8(&header[3]) >> 4U : 0;
    return format == 1 ? 14 : format == 2 ? 12 : 0;
}

UdpPayload PacketWalk::read_link(Bytes packet, LinkType link) {
    // EtherType offset and link header length.
    const auto [type_at, header] = link == LinkType::ethernet ? std::pair<std::size_t, std::size_t>{12, 14}
                                   : link == LinkType::cooked ? std::pair<std::size_t, std::size_t>{14, 16}
                                                              : std::pair<std::size_t, std::size_t>{0, 20};
    if (link == LinkType::raw_ip) {
        return read_ip(packet);
    }
    if (link == LinkType::loopback) {
        constexpr std::size_t family = 4;
        return packet.size() < family ? skipped(PacketSkip::truncated) : read_ip(packet.subspan(family));
    }
    if (packet.size() < header) {
        return skipped(PacketSkip::truncated);
    }
    // 802.1Q, 802.1ad, and the outer tags that switches used before 802.1ad.
    constexpr std::array<std::uint16_t, 5> tags = {0x8100, 0x88A8, 0x9100, 0x9200, 0x9300};
    constexpr std::uint16_t arista = 0xD28B;
    constexpr std::uint16_t ipv4 = 0x0800;
    constexpr std::uint16_t ipv6 = 0x86DD;
    std::uint16_t type = load_be16(packet.data() + type_at);
    Bytes rest = packet.subspan(header);
    while (type != ipv4 && type != ipv6) {
        const bool is_tag = std::find(tags.begin(), tags.end(), type) != tags.end();
        const std::size_t bytes = is_tag ? 4 : type == arista ? arista_header_bytes(rest) : 0;
        if (bytes == 0 || rest.size() < bytes) {
            return skipped(bytes == 0 ? PacketSkip::other : PacketSkip::truncated);
        }
        if (is_tag) {
            flow.vlan = load_be16(rest.data()) & 0x0FFFU;
        }
        type = load_be16(&rest[bytes - 2]);
        rest = rest.subspan(bytes);
    }
    return read_ip(rest);
}

}  // namespace

UdpPayload find_reassembled_payload(Bytes datagram, std::uint8_t protocol, const UdpFlow& flow) {
    PacketWalk walk{.flow = flow};
    return walk.with_flow(walk.read_headers(datagram, protocol, {}));
}

UdpPayload find_udp_payload(Bytes packet, LinkType link, bool whole) {
    PacketWalk walk{.whole = whole};
    return walk.with_flow(walk.read_link(packet, link));
}

}  // namespace bowline::dataplane
