#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <span>

#include "protocol/wire/address.hpp"

namespace bowline::dataplane {

/// What a captured packet begins with. `cooked`: what Linux writes in place of the link's header for a capture of all
/// interfaces (tcpdump -i any), in its two versions. `loopback`: the address family that BSD, macOS and Windows write.
enum class LinkType : std::uint8_t { ethernet, cooked, cooked2, raw_ip, loopback };

/// Why a captured packet is skipped.
enum class PacketSkip : std::uint8_t {
    none,       ///< not skipped
    other,      ///< not UDP over IPv4 or IPv6
    fragment,   ///< an IP fragment
    truncated,  ///< partly captured, or its lengths are inconsistent
};

/// Where a fragment belongs.
struct IpFragment {
    using Key = std::array<std::byte, 36>;
    Key key{};  ///< the datagram's id, its addresses, and in IPv4 its protocol
    std::size_t offset = 0;
    bool last = false;
    std::uint8_t protocol = 0;
};

/// Who a datagram is from and for. What a fragment or a truncated packet does not show is 0.
struct UdpFlow {
    protocol::wire::IpAddress source;
    protocol::wire::IpAddress destination;
    std::uint16_t port = 0;  ///< the destination's
    std::uint16_t vlan = 0;  ///< of the innermost tag; 0: none
};

/// What a UDP datagram or a fragment carries; the bytes are the packet's.
struct UdpPayload {
    PacketSkip skip = PacketSkip::none;
    std::span<const std::byte> bytes;
    IpFragment fragment{};  ///< with PacketSkip::fragment
    UdpFlow flow{};
};

/// Finds the payload behind Ethernet with any number of VLAN tags (802.1Q, 802.1ad, 0x9100) and IPv4 or IPv6 with their
/// options. Safe on any bytes; checksums are not looked at, for captures from the sending side have none yet.
/// It passes over Arista's timestamp headers, and of an ERSPAN packet it reads the mirrored frame.
/// Segmentation offload leaves lengths at 0; in a packet that was captured `whole`, its size stands in for them.
[[nodiscard]] UdpPayload find_udp_payload(std::span<const std::byte> packet, LinkType link, bool whole = true);

/// The same for the joined fragments of a datagram, which start with a header of `protocol`. `flow` is the first's.
[[nodiscard]] UdpPayload find_reassembled_payload(std::span<const std::byte> datagram, std::uint8_t protocol,
                                                  const UdpFlow& flow);

}  // namespace bowline::dataplane
