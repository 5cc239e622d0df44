#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>

#include <emmintrin.h>

#include "protocol/wire/address.hpp"
#include "protocol/wire/bytes.hpp"
#include "protocol/wire/checksum.hpp"
#include "protocol/wire/ethernet.hpp"
#include "protocol/wire/frame.hpp"
#include "protocol/wire/header.hpp"

/// Plain packets are nearly all of the traffic: DATA or ACK without extensions, in untagged Ethernet and unfragmented
/// IPv4 without options. They are recognized and read in wide words. What is accepted here agrees with
/// parse_frame() and decode() in every field; a refusal implies nothing. Safe on any input.
namespace bowline::protocol::wire {

/// A copy of a header's ack fields, which outlives the packet.
class PlainAck {
public:
    PlainAck() = default;
    explicit PlainAck(const std::byte* header)
        : numbers_(load_le64(header + offset::kAckConnId)), rest_(load_le64(header + offset::kEcho)) {}

    [[nodiscard]] bool is_present() const { return (field(offset::kFlags) & kFlagAck) != 0; }
    [[nodiscard]] std::uint32_t conn_id() const { return static_cast<std::uint32_t>(numbers_); }
    [[nodiscard]] std::uint32_t cum_ack() const { return static_cast<std::uint32_t>(numbers_ >> 32U); }
    [[nodiscard]] std::uint16_t window() const { return static_cast<std::uint16_t>(field(offset::kWindow)); }
    [[nodiscard]] std::optional<std::uint32_t> echo() const {
        return (field(offset::kFlags) & kFlagEcho) != 0 ? std::optional(field(offset::kEcho)) : std::nullopt;
    }
    [[nodiscard]] std::int64_t delay_ns() const {
        return decode_ack_delay(static_cast<std::uint8_t>(field(offset::kAckDelay)));
    }

private:
    [[nodiscard]] std::uint32_t field(std::size_t at) const {
        return static_cast<std::uint32_t>(rest_ >> (8 * (at - offset::kEcho)));
    }

    std::uint64_t numbers_ = 0;
    std::uint64_t rest_ = 0;  ///< the header's last eight bytes
};

/// A frame that PlainMatcher has passed, or none. It is valid if is_ack(), or if is_data() and content_holds().
class PlainPacket {
public:
    static constexpr std::size_t kIpAt = kEthernetBytes;
    static constexpr std::size_t kUdpAt = kIpAt + kIpv4Bytes;
    static constexpr std::size_t kBowlineAt = kUdpAt + kUdpBytes;
    static constexpr std::size_t kContentAt = kBowlineAt + kHeaderBytes;

    PlainPacket() = default;
    PlainPacket(const std::byte* frame, std::uint32_t content_bytes) : frame_(frame), content_bytes_(content_bytes) {}
    explicit operator bool() const { return frame_ != nullptr; }

    [[nodiscard]] bool is_data() const {
        static_assert(offset::kAckDelay == offset::kFlags + 1);  // read with the flags, and 0 in DATA
        return type() == Type::data &&
               (load_le16(header() + offset::kFlags) & ~std::uint32_t{kFlagAck | kFlagEcho | kFlagBoundary}) == 0;
    }
    [[nodiscard]] bool is_ack() const {
        return type() == Type::ack && flags() == (kFlagAck | kFlagEcho) && content_bytes_ == 0;
    }
    /// True if decode() would accept the frames of this DATA packet. Sets `each` to their equal_message_length().
    [[nodiscard]] bool content_holds(std::uint32_t message_max, std::uint32_t& each) const {
        const std::span<const std::byte> frames(content(), content_bytes_);
        each = equal_message_length(frames);
        if (each != 0) [[likely]] {
            return each <= message_max && says_boundary();
        }
        return validate_frames(frames, message_max) == DecodeError::none &&
               says_boundary() == begins_with_boundary(frames);
    }
    /// True if there is a UDP checksum, and those that are computed are right.
    [[nodiscard]] bool checksums_hold(bool compute_ip, bool compute_udp) const {
        return load_le16(frame_ + kUdpAt + 6) != 0 &&
               (!compute_ip || internet_checksum({frame_ + kIpAt, kIpv4Bytes}) == 0) &&
               (!compute_udp || udp_checksum_holds(frame_));
    }

    [[nodiscard]] std::uint16_t slot() const { return load_le16(header() + offset::kSlot); }
    [[nodiscard]] std::uint32_t tag() const { return load_le32(header() + offset::kTag); }
    [[nodiscard]] std::uint32_t conn_id() const { return load_le32(header() + offset::kConnId); }
    [[nodiscard]] std::uint32_t seqno() const { return load_le32(header() + offset::kSeqno); }
    [[nodiscard]] std::uint32_t timestamp() const { return load_le32(header() + offset::kTimestamp); }
    [[nodiscard]] PlainAck ack() const { return PlainAck(header()); }
    [[nodiscard]] const std::byte* content() const { return frame_ + kContentAt; }
    [[nodiscard]] std::uint32_t content_bytes() const { return content_bytes_; }

private:
    [[nodiscard]] const std::byte* header() const { return frame_ + kBowlineAt; }
    [[nodiscard]] Type type() const { return static_cast<Type>(load_u8(header() + offset::kType)); }
    [[nodiscard]] std::uint8_t flags() const { return load_u8(header() + offset::kFlags); }
    [[nodiscard]] bool says_boundary() const { return (flags() & kFlagBoundary) != 0; }
    [[nodiscard, gnu::noinline, gnu::flatten]] static bool udp_checksum_holds(const std::byte* frame) {
        const std::size_t udp_bytes = load_be16(frame + kUdpAt + 4);
        const std::uint64_t pseudo = pseudo_header_sum(Ipv4Address{load_be32(frame + kIpAt + 12)},
                                                       Ipv4Address{load_be32(frame + kIpAt + 16)}, udp_bytes);
        return checksum_fold(checksum_add(pseudo, {frame + kUdpAt, udp_bytes})) == 0xFFFF;
    }

    const std::byte* frame_ = nullptr;
    std::uint32_t content_bytes_ = 0;
};

/// Checks everything up to the Bowline header's magic and version, except checksums, with two masked comparisons.
class PlainMatcher {
public:
    /// Matches nothing.
    PlainMatcher() { pattern_[0] = std::byte{1}; }
    PlainMatcher(Ipv4Address dst_ip, std::uint16_t dst_port) {
        expect(PlainPacket::kIpAt - 2, 0xFFFF, kEtherTypeIpv4);
        expect(PlainPacket::kIpAt, 0xFF00, 0x4500);  // version 4, no options
        expect(PlainPacket::kIpAt + 6, 0x3FFF, 0);   // not a fragment
        expect(PlainPacket::kIpAt + 8, 0x00FF, kIpProtocolUdp);
        expect(PlainPacket::kIpAt + 16, 0xFFFF, static_cast<std::uint16_t>(dst_ip.value >> 16U));
        expect(PlainPacket::kIpAt + 18, 0xFFFF, static_cast<std::uint16_t>(dst_ip.value));
        expect(PlainPacket::kUdpAt + 2, 0xFFFF, dst_port);
        expect(PlainPacket::kBowlineAt, 0xFF00, kMagicVersion << 8U);
    }

    [[nodiscard]] PlainPacket match(std::span<const std::byte> frame) const {
        const std::byte* const at = frame.data();
        if (frame.size() < PlainPacket::kContentAt ||
            _mm_movemask_epi8(_mm_and_si128(compare(at, 0), compare(at, 16))) != 0xFFFF) [[unlikely]] {
            return {};
        }
        const std::size_t udp_bytes = load_be16(at + PlainPacket::kUdpAt + 4);
        const std::size_t content_bytes = udp_bytes - kUdpBytes - kHeaderBytes;  // wraps if too short
        if (content_bytes > frame.size() - PlainPacket::kContentAt ||
            load_be16(at + PlainPacket::kIpAt + 2) != udp_bytes + kIpv4Bytes) [[unlikely]] {
            return {};
        }
        return {at, static_cast<std::uint32_t>(content_bytes)};
    }

private:
    static constexpr std::size_t kFrom = PlainPacket::kIpAt - 2;

    void expect(std::size_t at, std::uint16_t mask, std::uint16_t value) {
        store_be16(&mask_[at - kFrom], mask);
        store_be16(&pattern_[at - kFrom], value);
    }
    static __m128i aligned(const std::byte& first) {
        return _mm_load_si128(static_cast<const __m128i*>(static_cast<const void*>(&first)));
    }
    [[nodiscard]] __m128i compare(const std::byte* frame, std::size_t at) const {
        const __m128i masked = _mm_and_si128(detail::load<__m128i>(frame + kFrom + at), aligned(mask_[at]));
        return _mm_cmpeq_epi8(masked, aligned(pattern_[at]));
    }

    alignas(16) std::array<std::byte, 32> mask_{};
    alignas(16) std::array<std::byte, 32> pattern_{};
};

}  // namespace bowline::protocol::wire
