#pragma once

#include <cstddef>
#include <cstdint>
#include <span>

#include "protocol/wire/bytes.hpp"
#include "protocol/wire/envelope.hpp"
#include "protocol/wire/ethernet.hpp"
#include "protocol/wire/header.hpp"

namespace bowline::protocol::wire {

/// Returned for a frame without a slot.
inline constexpr std::uint32_t kNoSlot = 0xFFFF'FFFF;

/// Where the UDP payload of a frame begins, if that is long enough for a header; otherwise 0. Validates nothing else.
[[nodiscard]] inline std::size_t peek_payload(std::span<const std::byte> frame) {
    std::size_t ip_at = kEthernetBytes;
    if (frame.size() < kEthernetBytes + kIpv4Bytes + kUdpBytes + kHeaderBytes) {
        return 0;
    }
    std::uint16_t ether_type = load_be16(frame.data() + ip_at - 2);
    if (ether_type == kEtherTypeVlan) {
        ip_at += kVlanBytes;
        ether_type = load_be16(frame.data() + ip_at - 2);
    }
    const std::byte* const ip = frame.data() + ip_at;
    std::size_t bowline_at = ip_at + kUdpBytes;
    if (ether_type == kEtherTypeIpv4 && load_u8(ip + 9) == kIpProtocolUdp) {
        bowline_at += (load_u8(ip) & 0x0FU) * std::size_t{4};
    } else if (ether_type == kEtherTypeIpv6 && load_u8(ip + 6) == kIpProtocolUdp) {
        bowline_at += kIpv6Bytes;
    } else {
        return 0;
    }
    return frame.size() < bowline_at + kHeaderBytes ? 0 : bowline_at;
}

/// Returns the receiver's slot, which every Bowline packet in an association carries. Returns kNoSlot for HELLO,
/// HELLO_ACK, RESET, CAST_DATA and non-Bowline frames. For a protected packet of any type it returns a slot of the peer
/// whose keys it names.
///
/// Reads only enough to locate the slot and validates nothing else, so the frame must still be parsed. Agrees with
/// parse_frame() and decode() on every frame they accept. Safe on any input; any thread.
[[nodiscard]] inline std::uint32_t peek_slot(std::span<const std::byte> frame) {
    const std::size_t bowline_at = peek_payload(frame);
    if (bowline_at == 0) {
        return kNoSlot;
    }
    const std::byte* const header = frame.data() + bowline_at;
    const auto type = static_cast<Type>(load_u8(header + offset::kType));
    if (load_u8(header + offset::kMagicVersion) != kMagicVersion) {
        const std::size_t bytes = load_be16(header - kUdpBytes + 4) - kUdpBytes;  // wraps if too short
        const bool is_protected = bytes <= frame.size() - bowline_at && is_envelope({header, bytes});
        return is_protected ? 2U * nonce_of({header, bytes}).session.peer : kNoSlot;
    }
    if (type < Type::hello_done || type == Type::reset || type == Type::cast_data || type > Type::cast_report) {
        return kNoSlot;
    }
    return load_le16(header + offset::kSlot);
}

}  // namespace bowline::protocol::wire
