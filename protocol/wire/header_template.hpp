#pragma once

#include <array>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <cstring>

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
    IpAddress src_ip;
    IpAddress dst_ip;  ///< of the same family
    std::uint16_t src_port = 0;
    std::uint16_t dst_port = 0;
    std::uint16_t vlan = kNoVlan;        ///< VLAN id or kNoVlan
    std::uint8_t dscp = 0;               ///< differentiated services code point (RFC 2474), 0..63
    std::uint8_t hop_limit = kHopLimit;  ///< or TTL
};

/// Prebuilt Ethernet, 802.1Q (if any), IP and UDP headers for one peer. They are copied in front of each packet,
/// leaving only lengths and checksums to fill in. In IPv4, don't-fragment is set and the id is 0 (RFC 6864 §4.1
/// allows this for datagrams that are never fragmented).
///
/// A plain value, built when the peer's address is resolved and used by the worker that owns the peer.
class HeaderTemplate {
public:
    /// write() may overwrite this many bytes before the UDP payload, regardless of size(): a fixed-length copy is
    /// faster.
    static constexpr std::size_t kWriteBytes = kEthernetBytes + kVlanBytes + kIpv6Bytes + kUdpBytes;

    HeaderTemplate() = default;
    explicit HeaderTemplate(const Endpoints& endpoints);

    /// Total header size: 42 bytes with IPv4, 62 with IPv6, and 4 more with a VLAN tag.
    [[nodiscard]] std::size_t size() const { return size_; }
    /// The packets go to a host_mac().
    [[nodiscard]] bool stays_on_host() const { return stays_on_host_; }
    [[nodiscard]] bool is_v6() const { return size_ > kTailBytes; }
    /// Replaces the destination kKernelMac with kPaddedMac, or the other way round. Any other stays.
    void allow_padding(bool is_allowed);

    /// Writes the headers directly before the UDP payload (the Bowline header), which is `udp_payload_bytes` long (at
    /// most 65507). Leaves the UDP checksum 0, meaning omitted. Returns the start of the frame.
    std::byte* write(std::byte* udp_payload, std::size_t udp_payload_bytes) const {
        BOWLINE_DCHECK(size_ != 0 && udp_payload_bytes <= kUdpPayloadMax);
        const auto udp_bytes = static_cast<std::uint16_t>(kUdpBytes + udp_payload_bytes);
        std::byte* const frame = udp_payload - size_;
        const bool ipv6 = is_v6();
        // In pieces: where GCC takes the caller for cold, it turns one copy of 48 bytes into a slow `rep movs`.
        static_assert(kTailBytes == 48);
        std::memcpy(udp_payload - 48, &bytes_[kWriteBytes - 48], 16);
        std::memcpy(udp_payload - 32, &bytes_[kWriteBytes - 32], 16);
        std::memcpy(udp_payload - 16, &bytes_[kWriteBytes - 16], 16);
        store_be16(udp_payload - kUdpBytes + 4, udp_bytes);
        if (ipv6) {
            std::memcpy(udp_payload - kWriteBytes, bytes_.data(), 2);
            std::memcpy(udp_payload - kWriteBytes + 2, &bytes_[2], 16);
            store_be16(udp_payload - ip_udp_bytes(true) + 4, udp_bytes);
        } else [[likely]] {
            std::byte* const ip = udp_payload - ip_udp_bytes(false);
            const std::uint16_t ip_bytes = std::byteswap(static_cast<std::uint16_t>(kIpv4Bytes + udp_bytes));
            std::uint16_t checksum = 0;
            const bool borrow = __builtin_sub_overflow(ip_checksum_, ip_bytes, &checksum);  // RFC 1624, equation 4
            store_le16(ip + 2, ip_bytes);
            store_le16(ip + 10, static_cast<std::uint16_t>(checksum - borrow));
        }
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
    static constexpr std::size_t kTailBytes = 48;  ///< the end of bytes_, which is all that IPv4 needs
    static constexpr std::size_t kUdpPayloadMax = 65535 - kIpv4Bytes - kUdpBytes;

    [[nodiscard]] std::uint64_t pseudo_sum(std::size_t udp_payload_bytes) const {
        return pseudo_sum_ + std::byteswap(static_cast<std::uint16_t>(kUdpBytes + udp_payload_bytes));
    }

    std::array<std::byte, kWriteBytes> bytes_{};  ///< the headers, right-aligned; IP total length and checksums are 0
    std::uint16_t ip_checksum_ = 0;               ///< IPv4, for a total length of 0
    std::uint16_t size_ = 0;
    bool stays_on_host_ = false;
    std::uint64_t pseudo_sum_ = 0;  ///< pseudo-header sum, excluding UDP length
};

}  // namespace bowline::protocol::wire
