#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <span>

#include "protocol/check.hpp"
#include "protocol/wire/address.hpp"
#include "protocol/wire/bytes.hpp"
#include "protocol/wire/checksum.hpp"
#include "protocol/wire/ethernet.hpp"

namespace bowline::protocol::wire {

/// Source and destination addresses for packets to one peer.
struct Endpoints {
    MacAddress src_mac;
    MacAddress dst_mac;
    Ipv4Address src_ip;
    Ipv4Address dst_ip;
    std::uint16_t src_port = 0;
    std::uint16_t dst_port = 0;
    std::uint16_t vlan = kNoVlan;  ///< VLAN id or kNoVlan
    std::uint8_t dscp = 0;         ///< differentiated services code point (RFC 2474), 0..63
};

/// Prebuilt Ethernet, 802.1Q (if any), IPv4 and UDP headers for one peer. They are copied in front of each packet,
/// leaving only lengths and checksums to fill in. TTL is 64, don't-fragment is set, and the IP id is 0 (RFC 6864 §4.1
/// allows this for datagrams that are never fragmented).
///
/// A plain value, built when the peer's address is resolved and used by the worker that owns the peer.
class HeaderTemplate {
public:
    /// write() may overwrite this many bytes before the UDP payload, regardless of size(): a fixed-length copy is
    /// faster.
    static constexpr std::size_t kWriteBytes = 48;

    HeaderTemplate() = default;
    explicit HeaderTemplate(const Endpoints& endpoints);

    /// Total header size: 42 bytes, or 46 with a VLAN tag.
    [[nodiscard]] std::size_t size() const { return size_; }

    /// Writes the headers directly before the UDP payload (the Bowline header), which is `udp_payload_bytes` long (at
    /// most 65507). Leaves the UDP checksum 0, meaning omitted. Returns the start of the frame.
    std::byte* write(std::byte* udp_payload, std::size_t udp_payload_bytes) const {
        BOWLINE_DCHECK(size_ != 0 && udp_payload_bytes <= kUdpPayloadMax);
        const auto udp_bytes = static_cast<std::uint16_t>(kUdpBytes + udp_payload_bytes);
        const std::uint16_t ip_bytes = __builtin_bswap16(static_cast<std::uint16_t>(kIpv4Bytes + udp_bytes));
        const std::uint32_t ip_sum = ip_sum_ + ip_bytes;  // two 16-bit values: one fold is enough
        std::byte* const frame = udp_payload - size_;
        // In pieces: where GCC takes the caller for cold, it turns one copy of 48 bytes into a slow `rep movs`.
        static_assert(kWriteBytes == 48);
        std::memcpy(udp_payload - 48, bytes_.data(), 16);
        std::memcpy(udp_payload - 32, bytes_.data() + 16, 16);
        std::memcpy(udp_payload - 16, bytes_.data() + 32, 16);
        store_le16(udp_payload - kIpFromEnd + 2, ip_bytes);
        store_le16(udp_payload - kIpFromEnd + 10, static_cast<std::uint16_t>(~(ip_sum + (ip_sum >> 16U))));
        store_be16(udp_payload - kUdpBytes + 4, udp_bytes);
        return frame;
    }

    /// Fills in the UDP checksum. Call after write() and the last change to the payload, which must be contiguous.
    [[gnu::noinline, gnu::flatten]] void fill_udp_checksum(std::byte* udp_payload,
                                                           std::size_t udp_payload_bytes) const {
        std::byte* const datagram = udp_payload - kUdpBytes;
        store_le16(datagram + 6, 0);
        const std::uint64_t sum =
            checksum_add(pseudo_sum(udp_payload_bytes), {datagram, kUdpBytes + udp_payload_bytes});
        const auto checksum = static_cast<std::uint16_t>(~checksum_fold(sum));
        // 0 means "no checksum", so send the other one's complement zero (RFC 768).
        store_le16(datagram + 6, checksum == 0 ? std::uint16_t{0xFFFF} : checksum);
    }

    /// Prepares for checksum offload: the device expects the uncomplemented pseudo-header sum in the UDP checksum
    /// field. Call after write().
    void fill_pseudo_header_sum(std::byte* udp_payload, std::size_t udp_payload_bytes) const {
        store_le16(udp_payload - kUdpBytes + 6, checksum_fold(pseudo_sum(udp_payload_bytes)));
    }

    /// Resets the checksum to "omitted", for a packet that is resent a different way. Call after write().
    static void skip_udp_checksum(std::byte* udp_payload) { store_le16(udp_payload - kUdpBytes + 6, 0); }

private:
    static constexpr std::size_t kIpFromEnd = kIpv4Bytes + kUdpBytes;
    static constexpr std::size_t kUdpPayloadMax = 65535 - kIpv4Bytes - kUdpBytes;

    [[nodiscard]] std::uint64_t pseudo_sum(std::size_t udp_payload_bytes) const {
        return pseudo_sum_ + __builtin_bswap16(static_cast<std::uint16_t>(kUdpBytes + udp_payload_bytes));
    }

    std::array<std::byte, kWriteBytes> bytes_{};  ///< the headers, right-aligned; IP total length and checksums are 0
    std::uint64_t pseudo_sum_ = 0;                ///< pseudo-header sum, excluding UDP length
    std::uint32_t ip_sum_ = 0;                    ///< folded IP header sum, excluding total length
    std::uint32_t size_ = 0;
};

}  // namespace bowline::protocol::wire
