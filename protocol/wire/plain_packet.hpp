#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>

#include "processor/processor.hpp"
#include "protocol/wire/address.hpp"
#include "protocol/wire/bytes.hpp"
#include "protocol/wire/checksum.hpp"
#include "protocol/wire/ethernet.hpp"
#include "protocol/wire/frame.hpp"
#include "protocol/wire/header.hpp"

/// Plain packets are nearly all of the traffic: DATA or ACK without extensions, on the node's VLAN and in unfragmented
/// IPv4 or IPv6 without options. They are recognized and read in wide words. What is accepted here agrees with
/// parse_frame() and decode() in every field; a refusal implies nothing. Safe on any input.
namespace bowline::protocol::wire {

/// A copy of a header's ack fields, which outlives the packet.
class PlainAck {
public:
    PlainAck() = default;
    explicit PlainAck(const std::byte* header)
        : numbers_(load_le64(header + offset::kAckConnId)), rest_(load_le64(header + offset::kEcho)) {}

    [[nodiscard]] bool is_present() const { return (field(offset::kFlags) & kFlagAck) != 0; }
    [[nodiscard]] bool leaves_unhandled() const { return (field(offset::kFlags) & kFlagUnhandled) != 0; }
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
    PlainPacket() = default;
    PlainPacket(const std::byte* frame, const std::byte* content, std::uint32_t content_bytes)
        : frame_(frame), content_(content), content_bytes_(content_bytes) {}
    explicit operator bool() const { return frame_ != nullptr; }

    [[nodiscard]] bool is_data() const { return type() == Type::data; }
    [[nodiscard]] bool is_ack() const {
        return type() == Type::ack && (flags() | kFlagUnhandled) == kAckFlags && content_bytes_ == 0;
    }
    /// Valid TOPIC_DATA or TOPIC_ACK, with an ack and an echo.
    [[nodiscard]] bool is_topic_data() const { return type() == Type::topic_data && holds_as_topic_data(); }
    [[nodiscard]] bool holds_as_topic_data() const {
        if (load_le16(header() + offset::kFlags) != (kFlagAck | kFlagEcho)) [[unlikely]] {
            return false;
        }
        return content_bytes_ >= detail::kControlContent[static_cast<std::size_t>(Type::topic_data)].min;
    }
    [[nodiscard]] bool is_topic_ack() const {
        return type() == Type::topic_ack && flags() == (kFlagAck | kFlagEcho) && content_bytes_ == 0;
    }
    /// True if decode() would accept the flags and frames of this DATA packet. Sets `each` to their
    /// equal_message_length().
    [[nodiscard]] bool content_holds(std::uint32_t message_max, std::uint32_t& each) const {
        each = content_bytes_ - std::uint32_t{kFrameHeaderBytes};
        if (each - 1 >= kFrameLengthMax || load_le16(content_) != each) [[unlikely]] {  // not one message
            const std::span<const std::byte> frames(content_, content_bytes_);
            each = equal_message_length(frames);
            if (each == 0) [[unlikely]] {
                return validate_frames(frames, message_max) == DecodeError::none &&
                       data_flags() == (begins_with_boundary(frames) ? kFlagBoundary : 0U);
            }
        }
        return each <= message_max && data_flags() == kFlagBoundary;
    }
    /// True if there is a UDP checksum, and those that are computed are right.
    [[nodiscard]] bool checksums_hold(bool compute_ip, bool compute_udp) const {
        const std::byte* const ip = frame_ + kEthernetBytes;
        const std::byte* const udp = header() - kUdpBytes;
        return load_le16(udp + 6) != 0 &&
               (!compute_ip || load_u8(ip) != 0x45 || internet_checksum({ip, kIpv4Bytes}) == 0) &&
               (!compute_udp || udp_checksum_holds(ip, udp));
    }

    /// Magic, type, slot and tag; never 0.
    [[nodiscard]] std::uint64_t first_word() const { return load_le64(header()); }
    [[nodiscard]] std::uint16_t slot() const { return load_le16(header() + offset::kSlot); }
    [[nodiscard]] std::uint32_t tag() const { return load_le32(header() + offset::kTag); }
    [[nodiscard]] std::uint32_t conn_id() const { return load_le32(header() + offset::kConnId); }
    [[nodiscard]] std::uint32_t seqno() const { return load_le32(header() + offset::kSeqno); }
    [[nodiscard]] std::uint32_t timestamp() const { return load_le32(header() + offset::kTimestamp); }
    [[nodiscard]] PlainAck ack() const { return PlainAck(header()); }
    [[nodiscard]] const std::byte* content() const { return content_; }
    [[nodiscard]] std::uint32_t content_bytes() const { return content_bytes_; }
    /// That of UDP.
    [[nodiscard]] std::span<const std::byte> payload() const { return {header(), content_ + content_bytes_}; }

private:
    static constexpr std::uint32_t kAckFlags = kFlagAck | kFlagEcho | kFlagUnhandled;

    [[nodiscard]] const std::byte* header() const { return content_ - kHeaderBytes; }
    [[nodiscard]] Type type() const { return static_cast<Type>(load_u8(header() + offset::kType)); }
    [[nodiscard]] std::uint8_t flags() const { return load_u8(header() + offset::kFlags); }
    /// The flags that are not about the ack, and with them ack_delay, which DATA must not have.
    [[nodiscard]] std::uint32_t data_flags() const {
        static_assert(offset::kAckDelay == offset::kFlags + 1);
        return load_le16(header() + offset::kFlags) & ~kAckFlags;
    }

    const std::byte* frame_ = nullptr;  ///< kEthernetBytes before the IP header
    const std::byte* content_ = nullptr;
    std::uint32_t content_bytes_ = 0;
};

/// A masked comparison of the 16 bytes of a frame that begin at `From`.
template <std::size_t From>
class FramePattern {
public:
    /// Requires the big-endian word at offset `at` of the frame, under `mask`, to be `value`.
    void expect(std::size_t at, std::uint16_t mask, std::uint16_t value) {
        store_be16(&mask_[at - From], mask);
        store_be16(&pattern_[at - From], value);
    }
    void match_nothing() { expect(From, 0, 1); }
    /// All ones in each byte that matches.
    [[nodiscard]] processor::Vector compare(const std::byte* frame) const {
        return processor::equal_bytes(
            processor::bit_and(processor::load_vector(frame + From), processor::load_aligned_vector(mask_.data())),
            processor::load_aligned_vector(pattern_.data()));
    }

private:
    alignas(16) std::array<std::byte, 16> mask_{};
    alignas(16) std::array<std::byte, 16> pattern_{};
};

/// Checks everything up to the Bowline header's magic and version, except checksums, with a few masked comparisons.
/// With a VLAN it looks at the frame from its fifth byte on, so that all behind the tag has the usual offsets.
class PlainMatcher {
public:
    /// Matches nothing.
    PlainMatcher() : PlainMatcher({}, 0) {}
    /// An unspecified address is a wildcard: that destination is not looked at, since the kernel has accepted it. With
    /// the `first_byte` of an envelope, a match has only its payload().
    PlainMatcher(std::optional<Ipv4Address> dst_ip, std::uint16_t dst_port,
                 const std::optional<IpAddress>& dst_ip6 = {}, std::uint8_t first_byte = kMagicVersion,
                 std::uint16_t vlan = kNoVlan) {
        if (vlan != kNoVlan) {
            tag_bytes_ = kVlanBytes;
            headers_bytes_ = kContent4At + kVlanBytes;
            expect_tag(v4_head_, vlan);
            expect_tag(v6_head_, vlan);
        }
        dst_ip ? expect_v4(*dst_ip, dst_port) : v4_head_.match_nothing();
        if (dst_ip6) {
            expect_v6(*dst_ip6, dst_port);
            v6_room_min_ = kIpv6Bytes - kIpv4Bytes;
        }
        v4_tail_.expect(kUdp4At + kUdpBytes, 0xFF00, static_cast<std::uint16_t>(first_byte << 8U));
        v6_tail_.expect(kUdp6At + kUdpBytes, 0xFF00, static_cast<std::uint16_t>(first_byte << 8U));
    }

    [[nodiscard]] PlainPacket match(std::span<const std::byte> whole) const {
        const std::ptrdiff_t room = std::ssize(whole) - headers_bytes_;  // for the content, in IPv4
        if (room < 0) [[unlikely]] {
            return {};
        }
        const std::byte* const at = whole.data() + tag_bytes_;
        const std::span<const std::byte> frame(at, static_cast<std::size_t>(room) + kContent4At);
        if (all_match(v4_head_.compare(at), v4_tail_.compare(at))) [[likely]] {
            // Too small a total length wraps to more than any frame holds.
            return if_lengths_agree(frame, kUdp4At, static_cast<std::uint16_t>(load_be16(at + kIpAt + 2) - kIpv4Bytes));
        }
        // A source with this third word might be IPv4-mapped, which parse_frame() refuses.
        if (room < v6_room_min_ || load_le32(at + kIpAt + 16) == 0xFFFF'0000U ||
            !all_match(v6_head_.compare(at), processor::bit_and(v6_address_.compare(at), v6_tail_.compare(at)))) {
            return {};
        }
        return if_lengths_agree(frame, kUdp6At, load_be16(at + kIpAt + 4));
    }

private:
    static constexpr std::size_t kIpAt = kEthernetBytes;
    static constexpr std::size_t kUdp4At = kIpAt + kIpv4Bytes;
    static constexpr std::size_t kUdp6At = kIpAt + kIpv6Bytes;
    static constexpr std::size_t kContent4At = kUdp4At + kUdpBytes + kHeaderBytes;

    template <std::size_t From>
    static void expect_tag(FramePattern<From>& head, std::uint16_t vlan) {
        head.expect(kIpAt - 6, 0xFFFF, kEtherTypeVlan);
        head.expect(kIpAt - 4, 0x0FFF, vlan);  // with any priority
    }
    void expect_v4(Ipv4Address dst_ip, std::uint16_t dst_port) {
        v4_head_.expect(kIpAt - 2, 0xFFFF, kEtherTypeIpv4);
        v4_head_.expect(kIpAt, 0xFF00, 0x4500);  // version 4, no options
        v4_head_.expect(kIpAt + 6, 0x3FFF, 0);   // not a fragment
        v4_head_.expect(kIpAt + 8, 0x00FF, kIpProtocolUdp);
        const std::uint16_t mask = dst_ip.value != 0 ? 0xFFFF : 0;
        v4_tail_.expect(kIpAt + 16, mask, static_cast<std::uint16_t>(dst_ip.value >> 16U));
        v4_tail_.expect(kIpAt + 18, mask, static_cast<std::uint16_t>(dst_ip.value));
        v4_tail_.expect(kUdp4At + 2, 0xFFFF, dst_port);
    }
    void expect_v6(IpAddress dst_ip, std::uint16_t dst_port) {
        v6_head_.expect(kIpAt - 2, 0xFFFF, kEtherTypeIpv6);
        v6_head_.expect(kIpAt, 0xF000, 0x6000);
        v6_head_.expect(kIpAt + 6, 0xFF00, kIpProtocolUdp << 8U);
        for (std::size_t i = 0; i < dst_ip.words().size() && !dst_ip.is_unspecified(); ++i) {
            v6_address_.expect(kIpAt + 24 + 4 * i, 0xFFFF, static_cast<std::uint16_t>(dst_ip.words()[i] >> 16U));
            v6_address_.expect(kIpAt + 26 + 4 * i, 0xFFFF, static_cast<std::uint16_t>(dst_ip.words()[i]));
        }
        v6_tail_.expect(kUdp6At + 2, 0xFFFF, dst_port);
    }

    static bool all_match(processor::Vector a, processor::Vector b) {
        return processor::are_all_set(processor::bit_and(a, b));
    }
    static PlainPacket if_lengths_agree(std::span<const std::byte> frame, std::size_t udp_at,
                                        std::uint16_t ip_payload_bytes) {
        const std::size_t content_at = udp_at + kUdpBytes + kHeaderBytes;
        const std::uint16_t udp_bytes = load_be16(frame.data() + udp_at + 4);
        const std::size_t content_bytes = udp_bytes - kUdpBytes - kHeaderBytes;  // wraps if too short
        if (content_bytes > frame.size() - content_at || ip_payload_bytes != udp_bytes) [[unlikely]] {
            return {};
        }
        return {frame.data(), frame.data() + content_at, static_cast<std::uint32_t>(content_bytes)};
    }

    std::size_t tag_bytes_ = 0;
    std::ptrdiff_t headers_bytes_ = kContent4At;  ///< with the tag
    std::ptrdiff_t v6_room_min_ = PTRDIFF_MAX;
    FramePattern<kIpAt - 6> v4_head_;
    FramePattern<kIpAt + 14> v4_tail_;
    FramePattern<kIpAt - 8> v6_head_;  ///< not the same bytes as v4_head_, or GCC would keep a copy of them
    FramePattern<kIpAt + 24> v6_address_;
    FramePattern<kUdp6At> v6_tail_;
};

}  // namespace bowline::protocol::wire
