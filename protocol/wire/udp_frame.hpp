#pragma once

#include <cstddef>
#include <cstdint>
#include <span>

#include "protocol/wire/ethernet.hpp"

namespace bowline::protocol::wire {

/// A frame with a whole UDP datagram, to any address and on any VLAN. Unlike a ParsedFrame, it reads a field only when
/// that is asked for, and has verified no checksum. Pure; any thread.
struct UdpFrame {
    [[nodiscard]] IpAddress src_ip() const { return address_at(is_v6 ? 8 : 12); }
    [[nodiscard]] IpAddress dst_ip() const { return address_at(is_v6 ? 24 : 16); }
    [[nodiscard]] std::uint16_t dst_port() const { return load_be16(udp + 2); }
    [[nodiscard]] std::span<const std::byte> payload() const { return {udp + kUdpBytes, udp_bytes - kUdpBytes}; }
    [[nodiscard]] bool has_udp_checksum() const { return load_le16(udp + 6) != 0; }
    [[nodiscard]] bool ip_checksum_holds() const { return is_v6 || internet_checksum({ip, udp}) == 0; }
    /// Needs has_udp_checksum().
    [[nodiscard]] bool udp_checksum_holds() const { return wire::udp_checksum_holds(ip, udp); }
    [[nodiscard]] IpAddress address_at(std::size_t offset) const {
        return is_v6 ? IpAddress::load_v6(ip + offset) : IpAddress(Ipv4Address{load_be32(ip + offset)});
    }

    const std::byte* ip = nullptr;
    const std::byte* udp = nullptr;
    std::size_t udp_bytes = 0;  ///< with its header
    std::uint16_t vlan = 0;     ///< 0: none
    bool is_v6 = false;
    /// The IPv4 packet goes on behind the datagram. The kernel allows that, and parse_frame() does not.
    bool is_padded = false;
};

/// Returns `take(UdpFrame)`, or false if the frame is anything else. `take` is compiled once for each IP version. Safe
/// on any bytes.
/// With `kIsUsual`, it takes only IPv4 without options.
template <bool kIsUsual = false, typename Take>
[[nodiscard, gnu::always_inline]] inline bool take_udp_frame(std::span<const std::byte> frame, Take&& take) {
    constexpr std::size_t kLeast = kIpv4Bytes + kUdpBytes;
    if (frame.size() < kEthernetBytes + kLeast) [[unlikely]] {
        return false;
    }
    const std::byte* ip = frame.data() + kEthernetBytes;
    std::size_t room = frame.size() - kEthernetBytes;
    std::uint16_t vlan = 0;
    if (load_be16(ip - 2) == kEtherTypeVlan) {
        vlan = load_be16(ip) & 0x0FFFU;
        ip += kVlanBytes;
        room -= kVlanBytes;
    }
    if (load_be16(ip - 2) == kEtherTypeIpv4) [[likely]] {
        const std::size_t option_words = load_u8(ip) - std::size_t{0x45};  // wraps for another version
        if (option_words > (kIsUsual ? 0 : 10)) [[unlikely]] {
            return false;
        }
        if ((load_le32(ip + 6) & 0xFF00'FF3FU) != std::uint32_t{kIpProtocolUdp} << 24U) [[unlikely]] {
            return false;  // also a fragment
        }
        const std::size_t total_bytes = load_be16(ip + 2);
        if (total_bytes > room || total_bytes < kLeast + 4 * option_words) [[unlikely]] {
            return false;
        }
        const std::byte* const udp = ip + kIpv4Bytes + 4 * option_words;
        const std::size_t payload_max = total_bytes - (kLeast + 4 * option_words);
        const std::size_t payload_bytes = load_be16(udp + 4) - kUdpBytes;  // wraps if it is too short
        return payload_bytes <= payload_max &&
               take(UdpFrame{ip, udp, payload_bytes + kUdpBytes, vlan, false, payload_bytes != payload_max});
    }
    if (kIsUsual || load_be16(ip - 2) != kEtherTypeIpv6 || room < kIpv6Bytes + kUdpBytes || load_u8(ip) >> 4U != 6 ||
        load_u8(ip + 6) != kIpProtocolUdp) {
        return false;
    }
    const UdpFrame found{ip, ip + kIpv6Bytes, load_be16(ip + 4), vlan, true, false};
    return found.udp_bytes >= kUdpBytes && found.udp_bytes <= room - kIpv6Bytes &&
           load_be16(found.udp + 4) == found.udp_bytes && found.src_ip().is_v6() && found.dst_ip().is_v6() &&
           take(found);
}

}  // namespace bowline::protocol::wire
